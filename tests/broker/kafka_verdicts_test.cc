// Compares Weir's verdict on special values of every setting with Apache Kafka's (KafkaVerdicts.java).
#include <fnmatch.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <set>
#include <sstream>

#include "base/text/split.h"
#include "broker/context/topic_settings.h"
#include "broker/setup/listen_plan.h"
#include "tests/source_path.h"

namespace weir::broker {
namespace {

/// Weir deliberately decides otherwise for `values` of `keys`. Both are patterns of the shell, with @(A|B).
struct Difference {
  const char *keys, *values;
  bool accepts;  // Weir
  const char* why;
};
constexpr const char* kAnyPositive = "@(1|32768|2147483647)";
constexpr Difference kDifferences[] = {
    {"broker controller.quorum.*.timeout.ms", "0", false, "no election could end"},
    {"broker broker.@(heartbeat.interval|session.timeout).ms", "@(0|-?)", false, "no broker could stay registered"},
    {"broker default.replication.factor", "@(0|-?|32768|2147483647)", false, "no topic could be created"},
    {"broker log.cleaner.io.max.bytes.per.second", "@(0|0.5)", false, "compaction would stop"},
    {"broker replica.selector.class", "*", false, "Kafka fails later, when it loads the class"},
    {"broker @(sasl.oauthbearer.jwt.validator|sasl.server.callback.handler|principal.builder|ssl.engine.factory).class",
     "*", true, "it is checked where a listener uses it"},
    {"broker ssl.client.auth", "*", true, "it is checked where a listener uses it"},
    {"broker max.connections.per.ip.overrides", "*", true, "it is checked when the node opens its listeners"},
    {"broker max.connections.per.ip", "0", true, "it is checked when the node opens its listeners"},
    {"broker connection.failed.authentication.delay.ms", "2147483647", true, "Kafka compares it with the idle time"},
    {"broker quota.window.*", "@(32768|2147483647)", false,
     "each client's rate keeps that many windows, for that long"},
    {"broker sasl.@(server.max.receive.size|oauthbearer.jwks.endpoint.refresh.ms|oauthbearer.clock.skew.seconds)", "*",
     true, "it is checked only on a node that has a secured listener"},
    {"broker security.inter.broker.protocol", "", true, "empty means unset, as compose files use it"},
    {"broker num.network.threads", "0", true, "the event loop then serves the sockets itself"},
    {"broker node.id", "-1", true, "it means unset, and broker.id may give the id"},
    {"broker broker.id", "*", true, "node.id wins, so that it can override the image's broker.id"},
    {"broker @(log.dir|log.dirs|advertised.listeners|inter.broker.listener.name|group.consumer.assignors)", "", true,
     "empty means unset, as compose files use it"},
    {"broker controller.@(listener.names|quorum.bootstrap.servers)", "*", true,
     "a node needs neither voters nor a listener for controllers"},
    {"broker @(replica.lag.time.max|replica.fetch.wait.max|connections.max.idle).ms", kAnyPositive, true,
     "Kafka compares them with keys that Weir adapts or does not have"},
    {"broker group.@(consumer|share|streams).*", kAnyPositive, true,
     "a node's defaults for groups need not lie within the bounds for single groups, and these have no bounds"},
    {"broker share.coordinator.state.topic.min.isr", kAnyPositive, true, "no more than the replicas count"},
    {"broker *.@(ms|seconds|minutes|hours)", "1d", true, "a time may have a unit"},
};

std::vector<std::string> split_at(const std::string& text, char separator) {
  std::vector<std::string> parts;
  std::istringstream in(text);
  for (std::string part; std::getline(in, part, separator);) parts.push_back(part);
  return parts;
}

bool node_accepts(const std::string& name, const std::string& value) {
  config::Values values{{"listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093"}};
  values[name] = value;
  config::Warnings warnings;
  const auto config = config::make_broker_config(values, warnings);
  return config && plan_listeners(*config) &&
         std::ranges::all_of(config->controller_quorum_voters, [](const auto& v) { return parse_voter(v).ok(); });
}

bool weir_accepts(const std::string& kind, const std::string& name, const std::string& value) {
  using replication::ConfigType;
  if (kind == "broker") return node_accepts(name, value);
  const config::BrokerConfig defaults;
  replication::ConfigMap overrides{{name, value}};
  const auto type = kind == "topic"   ? ConfigType::topic
                    : kind == "group" ? ConfigType::group
                                      : ConfigType::client_metrics;
  return config_rules(defaults).validate(type, "name", overrides).ok();
}

TEST(KafkaVerdicts, EveryKeyIsKnownAndItsSpecialValuesAreJudgedAlike) {
  std::ifstream table(source_path("tests/broker/kafka_verdicts.tsv"));
  const std::map<std::string, std::span<const config::KeyInfo>> effective{
      {"broker", config::broker_keys()},
      {"topic", config::topic_keys()},
      {"group", config::group_keys()},
      {"client_metrics", config::client_metrics_keys()}};
  std::vector<std::string> values;
  std::set<std::string> compared;
  std::set<const Difference*> used;
  for (std::string line; std::getline(table, line);) {
    const std::vector<std::string> row = split_at(line, '\t');
    if (row[0] == "values") values = split_at(row[1], ',');
    if (row.size() < 3) continue;
    const std::string &kind = row[0], &name = row[1], key = kind + " " + name;
    if (std::ranges::count(effective.at(kind), name, &config::KeyInfo::name) == 0) {
      const auto* known = kind == "topic" ? config::find_topic_key(name) : config::find_group_key(name);
      EXPECT_TRUE(kind == "broker" ? config::is_accepted_key(name) : known != nullptr) << key << " is unknown";
      for (size_t i = 0; kind == "topic" && i < values.size(); ++i)
        EXPECT_TRUE(row[2].at(i) != 'y' || weir_accepts(kind, name, values[i])) << key << "=" << values[i];
      continue;
    }
    compared.insert(key);
    for (size_t i = 0; i < values.size(); ++i) {
      const bool accepts = weir_accepts(kind, name, values[i]);
      if (accepts == (row[2].at(i) == 'y')) continue;
      const auto* difference = std::ranges::find_if(kDifferences, [&](const Difference& d) {
        return d.accepts == accepts && ::fnmatch(d.keys, key.c_str(), FNM_EXTMATCH) == 0 &&
               ::fnmatch(d.values, values[i].c_str(), FNM_EXTMATCH) == 0;
      });
      EXPECT_NE(difference, std::end(kDifferences))
          << key << "=" << values[i] << " is " << (accepts ? "accepted" : "refused") << " only by Weir";
      used.insert(difference);
    }
  }
  for (const Difference& d : kDifferences) EXPECT_TRUE(used.contains(&d)) << d.keys << " does not differ: " << d.why;
  for (const auto& [kind, keys] : effective) {
    // Kafka's authorizer reads these by itself, so its table of keys lacks them.
    compared.insert({"broker super.users", "broker allow.everyone.if.no.acl.found"});
    compared.insert({"broker ssl.key.location", "broker ssl.certificate.location"});  // librdkafka's names
    for (const config::KeyInfo& key : keys)
      EXPECT_TRUE(key.name.starts_with("weir.") || compared.contains(kind + " " + key.name)) << key.name;
  }
}

}  // namespace
}  // namespace weir::broker
