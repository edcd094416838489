#include "processor/monitor/alerting/alert_host.h"

#include <gtest/gtest.h>
#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/service/fault_scope.h"
#include "base/text/diag.h"
#include "base/wire/record_batch.h"
#include "broker/context/topic_creator.h"
#include "tests/sim/mutations.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/workload/alert_load.h"

namespace weir::processor::monitor {
namespace {

using namespace std::chrono_literals;

using namespace processor::alert;

constexpr const char* kRules = R"(
groups:
- name: g
  interval: 1s
  rules:
  - {alert: ErrorsHigh, expr: error_rate > 0.05, for: 2s, keep_firing_for: 15s}
)";
constexpr const char* kNotifications = R"(
route: {receiver: ops, group_by: [service], group_wait: 1s, group_interval: 5s, repeat_interval: 10h}
receivers: [{name: ops, webhook_configs: [{url: "http://127.0.0.1/"}]}]
flapping: {starts: 0}
)";

class AlertCluster {
 public:
  AlertCluster(uint64_t seed, int nodes) : world_(seed), cluster_(world_, options(nodes)) {
    diag::set_level(diag::Level::off);
    for (int i = 0; i < nodes; ++i) cluster_.start(i);
    for (int i = 0; i < nodes; ++i) EXPECT_TRUE(world_.run_until([&] { return cluster_.node(i)->ready(); }, 60s));
    // The topic gets a replica for each broker that the first node knows of.
    for (BrokerId id = 1; id <= nodes; ++id)
      EXPECT_TRUE(world_.run_until([&] { return cluster_.node(0)->services().image().alive(id); }, 60s));
    std::optional<ErrorCode> made;
    cluster_.node(0)->services().topics.ensure("metrics", [&](ErrorCode code) { made = code; });
    EXPECT_TRUE(world_.run_until([&] { return made.has_value(); }, 60s));
    EXPECT_EQ(call("POST", "/v1/alerts/rules", "notifications", kNotifications).status, 200);
    EXPECT_EQ(call("POST", "/v1/alerts/rules", "rules", kRules).status, 200);
  }
  ~AlertCluster() { service::g_inject_fault = nullptr; }

  /// `node` -1: the first one that is up.
  ApiReply call(const std::string& method, const std::string& path, const std::string& name = "",
                const std::string& body = "", int node = -1) {
    if (node < 0)
      for (node = 0; !up(node);) ++node;
    const auto reply = std::make_shared<ApiReply>(ApiReply{0, "no reply"});
    cluster_.local(node).routes.call({method, path, "file=" + name, body, "application/json"},
                                     [reply](const service::Reply& r) {
                                       *reply = {r.status, r.body};
                                     });
    EXPECT_TRUE(world_.run_until([&] { return reply->status != 0; }, 60s)) << method << " " << path;
    return *reply;
  }
  testing::AssertionResult shows(const std::string& path, const std::string& part, int node = -1) {
    const std::string json = call("GET", path, "", "", node).json;
    return json.find(part) != std::string::npos ? testing::AssertionSuccess() : testing::AssertionFailure() << json;
  }
  /// Writes to the topic of alerts, as any Kafka client can.
  void write(const std::string& key, const std::optional<std::string>& value) {
    wire::RecordBatchBuilder batch;
    batch.append(cluster_.machine(0).wall(), as_bytes(key), value ? std::optional(as_bytes(*value)) : std::nullopt);
    produce(kAlertsTopic, batch);
  }
  /// From now on, work for these subjects throws. The first time, the subject also fails as after a crash.
  static void break_subjects(const std::string& beginning, bool crashes) {
    broken = {beginning, crashes};
    service::g_inject_fault = [](const service::FaultScope& subject) {
      if (!subject.name().starts_with(broken.beginning)) return;
      if (++broken.attempts == 1 && broken.crashes)
        service::FaultScope::current()->fail("it crashed the node", [] { broken.marked = true; });
      throw std::bad_alloc();
    };
  }
  struct Broken {
    std::string beginning;
    bool crashes;
    bool marked;
    int attempts;
  };
  static inline Broken broken;
  void until_marked() {
    EXPECT_TRUE(world_.run_until([] { return broken.marked; }, 60s));
  }

  /// Writes the error rates and lets some time pass.
  void second(Duration pause = 1s) {
    wire::RecordBatchBuilder batch;
    for (const auto& [service, rate] : rates) {
      const std::string json = fmt::format(R"({{"service":"{}","metric":"{}","value":{}}})", service, metric, rate);
      batch.append(cluster_.machine(0).wall(), std::nullopt, as_bytes(json));
    }
    if (!batch.empty()) produce("metrics", batch);
    world_.run_for(pause);
  }
  /// Returns as soon as the receiver gets something: its response has not arrived yet.
  void until_notified() {
    const size_t before = receiver.ids.size();
    for (int i = 0; i < 60 && receiver.ids.size() == before; ++i) {
      second(std::chrono::milliseconds(0));
      world_.run_until([&] { return receiver.ids.size() != before; }, 1s);
    }
  }
  bool wait_for(const std::string& service, const std::vector<std::string>& told) {
    for (int i = 0; i < 120 && receiver.told[service] != told; ++i) second();
    return receiver.told[service] == told;
  }

  /// The node that leads a topic's partition; -1: none.
  int leader(const std::string& topic) {
    for (int i = 0; i < cluster_.size(); ++i) {
      auto* partition = cluster_.up(i) ? cluster_.node(i)->services().replicas.find({topic, 0}) : nullptr;
      if (partition && partition->leads()) return i;
    }
    return -1;
  }
  void kill(int i) { cluster_.kill(i); }
  void start(int i, bool safe_mode = false) { cluster_.start(i, safe_mode); }
  void restart(int i, bool safe_mode = false) {
    kill(i);
    start(i, safe_mode);
    EXPECT_TRUE(world_.run_until([&] { return cluster_.node(i)->ready(); }, 60s));
  }
  /// The series of this name that the topic of metrics holds, with their last value or "stale".
  std::map<std::string, std::string> written(const std::string& name) {
    std::map<std::string, std::string> out;
    bool done = false;
    const auto partitions = cluster_.local(leader("metrics")).partitions();
    partitions->read(TopicPartition{"metrics", 0}, 0, 1 << 24, [&](const Result<service::ReadBatches>& read) {
      service::each_record(read->buffers, 0, [&](const wire::RecordView& r) {
        const auto m = parse_metric_record(as_string(*r.value), 0);
        if (metric_name(m->labels) == name)
          out[labels_text(m->labels)] = is_stale(m->sample.value) ? "stale" : fmt::format("{}", m->sample.value);
      });
      done = true;
    });
    EXPECT_TRUE(world_.run_until([&] { return done; }));
    partitions->close();
    return out;
  }
  void slow_down_disk(int i, uint32_t factor) { cluster_.machine(i).fs().slow_factor = factor; }
  void step_clock(int i, Duration by) { cluster_.machine(i).step_wall(by); }
  bool up(int i) { return cluster_.up(i); }

  std::string metric = "error_rate";
  std::map<std::string, double> rates;
  sim::AlertReceiver receiver;

 private:
  void produce(const std::string& topic, wire::RecordBatchBuilder& batch) {
    const int node = leader(topic);
    if (node < 0) return;
    replication::Partition& partition = *cluster_.node(node)->services().replicas.find({topic, 0});
    partition.produce(batch.build(), -1, 5s, log::PartitionLog::Origin::client, [](const auto&) {});
  }
  sim::ClusterOptions options(int nodes) {
    sim::ClusterOptions o;
    o.nodes = nodes;
    o.config["weir.scrape.targets"] = "unused=http://127.0.0.1/";  // there is no scraper
    o.services.emplace_back([this](service::Node& node) { return sim::make_alerting(node, receiver); });
    return o;
  }

  sim::SimWorld world_;
  sim::SimCluster cluster_;
};

TEST(AlertHost, TellsTheReceiverOfAStartAndAnEnd) {
  AlertCluster c(1, 1);
  c.rates = {{"cart", 0.5}, {"pay", 0.01}};
  EXPECT_TRUE(c.wait_for("cart", {"firing"}));
  const std::string shown = c.call("GET", "/v1/alerts").json;
  EXPECT_NE(shown.find("sent to `ops` (webhook)"), std::string::npos) << shown;
  c.rates["cart"] = 0;
  EXPECT_TRUE(c.wait_for("cart", {"firing", "resolved"}));
  EXPECT_TRUE(c.receiver.told["pay"].empty());
}

TEST(AlertHost, ListsARuleWhoseMetricWasRenamed) {
  AlertCluster c(1, 1);
  c.rates = {{"cart", 0.01}};
  for (int i = 0; i < 5; ++i) c.second(5s);
  EXPECT_TRUE(c.shows("/v1/alerts", R"("rules_without_data":[])"));
  c.metric = "renamed";
  for (int i = 0; i < 16; ++i) c.second(5s);
  EXPECT_TRUE(c.shows("/v1/alerts", "the samples of `error_rate` have stopped"));
  c.metric = "error_rate";
  for (int i = 0; i < 4; ++i) c.second(5s);
  EXPECT_TRUE(c.shows("/v1/alerts", R"("rules_without_data":[])"));
}

TEST(AlertHost, ARuleThatCannotFireLooksWellNowhere) {
  AlertCluster c(1, 3);
  c.rates = {{"cart", 0.01}};
  for (int i = 0; i < 5; ++i) c.second();
  const std::string rules = R"(groups: [{name: g, interval: 1h, rules: [
      {alert: A, expr: eror_rate > 1}, {alert: B, expr: error_rate > 1, min_count: {expr: calls, least: 9}}, {alert: C, expr: lost, absent: 1m},
      {alert: Fine, expr: absent(gone)}, {alert: Fine, expr: doubled > 1}, {record: doubled, expr: error_rate * 2}]}])";
  std::vector<std::string> replies = {c.call("POST", "/v1/alerts/test/60", "", rules).json,
                                      c.call("POST", "/v1/alerts/rules", "more", rules).json};
  for (int node = 0; node < 3; ++node) replies.push_back(c.call("GET", "/v1/alerts/rules", "", "", node).json);
  for (const std::string& json : replies) {
    for (const char* part :
         {"no metric `eror_rate`; did you mean `error_rate`?", "no metric `calls`", "no metric `lost`"})
      EXPECT_NE(json.find(part), std::string::npos) << part << " in " << json;
    for (const char* part : {"`gone`", "`doubled`"}) EXPECT_EQ(json.find(part), std::string::npos) << json;
  }
}

TEST(AlertHost, AllNodesShowThePresentValue) {
  AlertCluster c(1, 3);
  c.rates = {{"cart", 0.5}};
  ASSERT_TRUE(c.wait_for("cart", {"firing"}));
  c.rates["cart"] = 0.75;
  for (int i = 0; i < 8; ++i) c.second();
  for (int node = 0; node < 3; ++node) EXPECT_TRUE(c.shows("/api/v1/alerts", R"("value":"7.5e-01")", node));
  EXPECT_EQ(c.receiver.told["cart"], std::vector<std::string>{"firing"});
}

TEST(AlertHost, TestsRulesOnThePast) {
  AlertCluster c(4, 1);
  for (double rate : {0.01, 0.5, 0.01, 0.5}) {
    c.rates = {{"cart", rate}};
    for (int i = 0; i < 20; ++i) c.second();
  }
  const std::string rules = R"(
groups:
- name: g
  interval: 1s
  rules:
  - {record: rate, expr: error_rate * 2}
  - {alert: High, expr: rate > 0.9, for: 5s}
)";
  const ApiReply all = c.call("POST", "/v1/alerts/test/3600", "", rules);
  EXPECT_EQ(all.status, 200) << all.json;
  EXPECT_NE(all.json.find(R"("count":2,"alerts":[{"labels":{"alertname":"High","service":"cart"})"), std::string::npos)
      << all.json;
  EXPECT_NE(c.call("POST", "/v1/alerts/test/10", "", rules).json.find(R"("count":1,)"), std::string::npos);
  EXPECT_EQ(c.call("POST", "/v1/alerts/test/3600", "", "groups: [{name: g, rules: [{}]}]").status, 400);
  EXPECT_EQ(c.call("POST", "/v1/alerts/test/now", "", rules).status, 400);
}

TEST(AlertHost, ARestartContinuesFromTheTopic) {
  AlertCluster c(2, 1);
  c.rates = {{"cart", 0.5}};
  ASSERT_TRUE(c.wait_for("cart", {"firing"}));
  c.kill(0);
  c.start(0);
  for (int i = 0; i < 30; ++i) c.second();
  EXPECT_EQ(c.receiver.told["cart"], std::vector<std::string>{"firing"});
  c.rates["cart"] = 0;
  EXPECT_TRUE(c.wait_for("cart", {"firing", "resolved"}));
}

TEST(AlertHost, RefusesWrongRules) {
  AlertCluster c(3, 1);
  const ApiReply reply = c.call("POST", "/v1/alerts/rules", "x",
                                "groups: [{name: g, rules: [{alert: A, expr: 'sum('}]}]");
  EXPECT_EQ(reply.status, 400) << reply.json;
}

TEST(AlertHost, EveryNodeRepliesWithTheVerdictOfTheLeader) {
  AlertCluster c(3, 3);
  for (size_t i = 1; i < AlertDesk::kFilesMax; ++i)
    ASSERT_EQ(c.call("POST", "/v1/alerts/rules", "f" + std::to_string(i), "groups: []").status, 200);
  for (int node = 0; node < 2; c.kill(node++)) {  // calls go to the first node that is up
    const ApiReply reply = c.call("POST", "/v1/alerts/rules", "more", "groups: []");
    EXPECT_EQ(reply.status, 429);
    EXPECT_NE(reply.json.find("there are already 1000 rule files"), std::string::npos) << reply.json;
  }
}

TEST(AlertHost, EveryNodeShowsAChangeAsSoonAsItIsAcknowledged) {
  AlertCluster c(5, 3);
  for (int i = 0; i < 6; ++i) {
    const std::string name = fmt::format("file{}", i);
    ASSERT_EQ(c.call("POST", "/v1/alerts/rules", name, "groups: []", i % 3).status, 200);
    EXPECT_TRUE(c.shows("/v1/alerts/rules", name, (i + 1) % 3));
  }
  c.restart(2);
  EXPECT_TRUE(c.shows("/v1/alerts/rules", "file5", 2)) << "a node that has just started has to read the topic first";
}

TEST(AlertHost, RecordedSeriesEndAcrossAFailover) {
  AlertCluster c(6, 3);
  const std::string rules = "groups: [{name: g, interval: 1s, rules: [{record: high, expr: error_rate > 0.05}]}]";
  ASSERT_EQ(c.call("POST", "/v1/alerts/rules", "rules", rules).status, 200);
  c.rates = {{"cart", 0.5}, {"pay", 0.5}};
  for (int i = 0; i < 5; ++i) c.second();
  const int first = c.leader(kAlertsTopic);
  c.kill(first);
  c.rates["cart"] = 0;
  for (int i = 0; i < 10; ++i) c.second();
  using Written = std::map<std::string, std::string>;
  EXPECT_EQ(c.written("high"), (Written{{R"(high{service="cart"})", "stale"}, {R"(high{service="pay"})", "0.5"}}));
  ASSERT_EQ(c.call("DELETE", "/v1/alerts/rules", "rules").status, 200);
  c.second();
  EXPECT_EQ(c.written("high").at(R"(high{service="pay"})"), "stale");
}

TEST(AlertHost, SaysWhenARuleNeedsMoreThanTheRetention) {
  AlertCluster c(7, 1);
  const ApiReply reply = c.call("POST", "/v1/alerts/rules", "old",
                                "groups: [{name: g, rules: [{alert: Old, expr: x offset 1w}]}]");
  EXPECT_EQ(reply.status, 200);
  EXPECT_NE(reply.json.find(R"("warnings":["The rule `Old` cannot work)"), std::string::npos) << reply.json;
  c.second();
  EXPECT_TRUE(c.shows("/api/v1/rules", "weir.series.retention.ms"));
}

TEST(AlertHost, SaysWhenARuleCanMatchOnlyInPrometheus) {
  AlertCluster c(7, 1);
  c.metric = "wait_bucket";
  c.rates["cart"] = 1;
  c.second(5s);
  for (const char* name : {"moved&check=true", "moved"}) {
    const ApiReply reply = c.call(
        "POST", "/v1/alerts/rules", name,
        R"(groups: [{name: g, rules: [{alert: A, expr: '{"a.b"}'}, {alert: B, expr: wait}]}])");
    EXPECT_EQ(reply.status, 200);
    for (const char* advice : {"`a_b`", "`wait_bucket`"})
      EXPECT_NE(reply.json.find(advice), std::string::npos) << reply.json;
  }
  EXPECT_TRUE(c.shows("/api/v1/rules", "`a_b`"));
}

TEST(AlertHost, TellsTheSenderOfAnAlertThatItDrops) {
  AlertCluster c(7, 3);
  const std::string alerts = R"([{"labels":{"core":1}},{"labels":{"trace":")" + std::string(70'000, 'x') + "\"}}]";
  for (int node = 0; node < 3; ++node) {
    const ApiReply reply = c.call("POST", "/api/v2/alerts", "", alerts, node);
    EXPECT_EQ(reply.status, 400);
    EXPECT_NE(reply.json.find("1 of 2 alerts are dropped"), std::string::npos) << reply.json;
  }
  EXPECT_TRUE(c.shows("/api/v2/alerts", R"("core":"1")"));
}

TEST(AlertHost, AnExceptionFailsOnlyItsRuleAndOnlyWhileItOccurs) {
  AlertCluster c(8, 1);
  AlertCluster::break_subjects("rule Broken", false);
  ASSERT_EQ(
      c.call("POST", "/v1/alerts/rules", "more", "groups: [{name: g, rules: [{alert: Broken, expr: up}]}]").status,
      200);
  c.rates = {{"cart", 0.5}};
  EXPECT_TRUE(c.wait_for("cart", {"firing"}));
  EXPECT_TRUE(c.shows("/v1/alerts", "`Broken` cannot be evaluated, so its alerts stay as they are: the node ran out"));
  service::g_inject_fault = nullptr;
  c.second();
  EXPECT_TRUE(c.shows("/v1/alerts", R"("problems":[])"));
}

TEST(AlertHost, ARuleThatHasCrashedANodeStaysOffUntilItsFileIsAppliedAgain) {
  AlertCluster c(9, 3);
  AlertCluster::break_subjects("rule ErrorsHigh", true);
  c.until_marked();
  c.kill(c.leader(kAlertsTopic));
  const int attempts = AlertCluster::broken.attempts;
  c.rates = {{"cart", 0.5}};
  for (int i = 0; i < 20; ++i) c.second();
  EXPECT_EQ(AlertCluster::broken.attempts, attempts);
  EXPECT_TRUE(c.shows("/api/v1/rules", "it crashed the node; it is off until its file is applied again"));
  service::g_inject_fault = nullptr;
  ASSERT_EQ(c.call("POST", "/v1/alerts/rules", "rules", kRules).status, 200);
  EXPECT_TRUE(c.wait_for("cart", {"firing"}));
}

TEST(AlertHost, RespondsToAFileBeforeItsRulesCanCrashTheNode) {
  AlertCluster c(16, 1);
  c.second();
  AlertCluster::break_subjects("rule Poison", true);
  c.slow_down_disk(0, 5000);
  const std::string rules = "groups: [{name: g, interval: 100ms, rules: [{alert: Poison, expr: up}]}]";
  ASSERT_EQ(c.call("POST", "/v1/alerts/rules", "more", rules).status, 200);
  EXPECT_EQ(AlertCluster::broken.attempts, 0);
  c.slow_down_disk(0, 1);
  c.until_marked();
}

TEST(AlertHost, AStoredFileThatHasCrashedANodeIsNotReadAgain) {
  for (const auto& [subject, name, text] : {std::tuple("alert file", "rules", kRules),
                                            std::tuple("alert configuration", "notifications", kNotifications)}) {
    AlertCluster c(10, 1);
    AlertCluster::break_subjects(subject, true);
    c.restart(0);
    c.until_marked();
    c.restart(0);
    EXPECT_TRUE(c.shows("/v1/alerts", "it crashed the node"));
    EXPECT_EQ(AlertCluster::broken.attempts, 1);
    service::g_inject_fault = nullptr;
    ASSERT_EQ(c.call("POST", "/v1/alerts/rules", name, text).status, 200);
    c.restart(0);
    c.rates = {{"cart", 0.5}};
    EXPECT_TRUE(c.wait_for("cart", {"firing"})) << name;
  }
}

TEST(AlertHost, AfterACrashInRoutingTheNextLeaderLeavesTheConfigurationOff) {
  AlertCluster c(17, 3);
  for (int node = 0; node < 3; ++node) EXPECT_TRUE(c.shows("/v1/alerts", R"("problems":[])", node));
  AlertCluster::break_subjects("alert routing", true);
  c.until_marked();
  c.kill(c.leader(kAlertsTopic));
  service::g_inject_fault = nullptr;
  c.rates = {{"cart", 0.5}};
  for (int i = 0; i < 20; ++i) c.second();
  EXPECT_TRUE(c.shows("/v1/alerts", "is not in force; apply it again: it crashed the node"));
  EXPECT_TRUE(c.receiver.ids.empty());
  ASSERT_EQ(c.call("POST", "/v1/alerts/rules", "notifications", kNotifications).status, 200);
  EXPECT_TRUE(c.wait_for("cart", {"firing"}));
}

TEST(AlertHost, AfterALongOutageRulesWaitForTheFirstScrapes) {
  AlertCluster c(19, 1);
  ASSERT_EQ(
      c.call("POST", "/v1/alerts/rules", "up", "groups: [{name: g, rules: [{alert: Down, expr: up == 0}]}]").status,
      200);
  c.metric = "up";
  c.rates = {{"cart", 0}};
  ASSERT_TRUE(c.wait_for("cart", {"firing"}));
  c.kill(0);
  c.second(360s);
  c.start(0);
  for (int i = 0; i < 4; ++i) c.second(14s);
  EXPECT_EQ(c.receiver.told["cart"], std::vector<std::string>{"firing"});
  c.rates = {{"cart", 1}};
  EXPECT_TRUE(c.wait_for("cart", {"firing", "resolved"}));
}

TEST(AlertHost, WarnsWhenAFileReplacesOneWithOtherRules) {
  AlertCluster c(20, 1);
  EXPECT_EQ(c.call("POST", "/v1/alerts/rules", "rules", kRules).json.find("replaced"), std::string::npos);
  const ApiReply reply = c.call("POST", "/v1/alerts/rules", "rules",
                                "groups: [{name: g, rules: [{alert: A, expr: up}]}]");
  EXPECT_NE(reply.json.find("replaced all earlier rules of that name, such as `ErrorsHigh`"), std::string::npos)
      << reply.json;
}

TEST(AlertHost, AClockThatWasWrongEndsNoAlertAndHoldsUpNoOther) {
  for (const Duration error : {24h, -24h, 20 * 8760h}) {
    for (const bool restarts : {false, true}) {
      AlertCluster c(18, 1);
      c.rates = {{"cart", 0.5}};
      ASSERT_TRUE(c.wait_for("cart", {"firing"}));
      c.step_clock(0, error);
      for (int i = 0; i < 80; ++i) c.second();
      c.step_clock(0, -error);
      if (restarts) c.restart(0);
      c.rates["pay"] = 0.5;
      for (int i = 0; i < 50; ++i) c.second();
      SCOPED_TRACE(fmt::format("{} h, restarts: {}", error / 1h, restarts));
      EXPECT_EQ(std::ranges::count(c.receiver.told["cart"], "resolved"), 0);
      EXPECT_GT(std::ranges::count(c.receiver.told["pay"], "firing"), 0);
      EXPECT_TRUE(c.shows("/v1/alerts", R"("problems":[])"));
    }
  }
}

TEST(AlertHost, ARequestThatThrowsIsRefusedAndGone) {
  AlertCluster c(11, 1);
  AlertCluster::break_subjects("alert request", false);
  EXPECT_EQ(c.call("DELETE", "/v1/alerts/rules", "rules").status, 500);
  c.rates = {{"cart", 0.5}};
  EXPECT_TRUE(c.wait_for("cart", {"firing"}));
  EXPECT_EQ(AlertCluster::broken.attempts, 1);
}

TEST(AlertHost, SkipsRecordsThatCannotBeReadAndHonoursThoseOfReleasedCommands) {
  AlertCluster c(12, 1);
  static std::string logged;
  diag::set_level(diag::Level::error);
  diag::set_sink([](diag::Level, std::string_view line) { logged += line; });
  for (const char* key : {"request/x", "rules/garbled", "rules/rules", "state/a/b", "notifications",
                          "alert/0123456789abcdef", "retired/x", "evaluated/x", "other"})
    c.write(key, "{\xff");
  c.write("request/cli-1", R"({"apply":"released","text":"groups: [{name: g, rules: [{alert: R, expr: up}]}]"})");
  c.second();
  diag::set_sink(nullptr);
  diag::set_level(diag::Level::off);
  EXPECT_NE(logged.find(R"(the record "rules/garbled" at offset)"), std::string::npos) << logged;
  EXPECT_EQ(logged.find("rules/released"), std::string::npos) << logged;
  c.restart(0);
  c.rates = {{"cart", 0.5}};
  EXPECT_TRUE(c.wait_for("cart", {"firing"}));
  EXPECT_TRUE(c.shows("/api/v1/rules", R"("file":"released")"));
  EXPECT_TRUE(c.shows("/v1/alerts", "The rules `garbled` are not in force"));
  EXPECT_TRUE(c.shows("/v1/alerts", "The rules `rules` keep their previous text"));
  EXPECT_TRUE(c.shows("/v1/alerts", "The stored configuration of notifications is not in force"));
}

TEST(AlertHost, KeepsAConfigurationThatOnlyReleasedCommandsAccept) {
  AlertCluster c(15, 1);
  const std::string text =
      "{route: {receiver: released}, receivers: [{name: released, webhook_configs: [{url: "
      "'http://127.0.0.1/'}]}, {name: other, webhook_configs: [{url: 'http://127.0.0.1:port/'}]}]}";
  EXPECT_EQ(c.call("POST", "/v1/alerts/rules", "notifications", text).status, 400);
  c.write("request/cli-1", fmt::format(R"({{"notifications":"{}"}})", text));
  c.second();
  c.restart(0);
  EXPECT_TRUE(c.shows("/api/v2/receivers", "released"));
  EXPECT_TRUE(c.shows("/v1/alerts", R"("problems":[])"));
}

TEST(AlertHost, SafeModeReadsEvaluatesAndSendsNothingButTakesChanges) {
  AlertCluster c(13, 1);
  c.rates = {{"cart", 0.5}};
  ASSERT_TRUE(c.wait_for("cart", {"firing"}));
  for (const char* subjects : {"alert file", "alert configuration", "rule"}) {
    AlertCluster::break_subjects(subjects, false);
    c.restart(0, true);
    c.rates["pay"] = 0.5;
    for (int i = 0; i < 10; ++i) c.second();
    EXPECT_TRUE(c.shows("/v1/alerts", "Node 1 runs in safe mode"));
    EXPECT_EQ(AlertCluster::broken.attempts, 0) << subjects;
  }
  service::g_inject_fault = nullptr;
  EXPECT_TRUE(c.shows("/v1/alerts/rules", "ErrorsHigh"));
  EXPECT_TRUE(c.shows("/v1/alerts/rules", "webhook_configs"));
  EXPECT_EQ(c.call("GET", "/api/v1/rules").status, 503);
  EXPECT_EQ(c.call("POST", "/api/v2/alerts", "", R"([{"labels":{"service":"raised"}}])").status, 503);
  EXPECT_EQ(c.call("POST", "/v1/alerts/rules", "other", "groups: []").status, 200);
  EXPECT_EQ(c.call("DELETE", "/v1/alerts/rules", "rules").status, 200);
  EXPECT_EQ(c.receiver.ids.size(), 1u);
  c.restart(0);
  EXPECT_TRUE(c.wait_for("cart", {"firing", "resolved"})) << "its rule was deleted";
  EXPECT_TRUE(c.shows("/v1/alerts", R"("problems":[])"));
}

/// Kills the node that decides again and again while alerts start and end. Returns what went wrong, or "".
std::string with_failovers(uint64_t seed) {
  AlertCluster c(seed, 3);
  SplitMix64 rng(seed);
  c.call("POST", "/v1/alerts/silences", "", R"({"matchers":"service=\"muted\"","ends_ms":9999999999999})");
  c.rates["muted"] = 0.5;
  std::map<std::string, std::vector<std::string>> expected;
  for (int round = 0; round < 10; ++round) {
    const std::string service = fmt::format("s{}", round % 4);
    const bool fires = c.rates[service] == 0;
    c.rates[service] = fires ? 0.5 : 0;
    expected[service].push_back(fires ? "firing" : "resolved");
    if (rng.chance(1, 2))
      c.until_notified();
    else
      for (uint64_t i = rng.below(16); i > 0; --i) c.second();
    const int leader = c.leader(kAlertsTopic);
    if (leader >= 0) c.kill(leader);
    if (!c.wait_for(service, expected[service]))
      return fmt::format("round {}: {} was told {}", round, service, fmt::join(c.receiver.told[service], ", "));
    if (leader >= 0) c.start(leader);
    for (int i = 0; i < 10; ++i) c.second();
  }
  for (int i = 0; i < 20; ++i) c.second();
  for (const auto& [service, told] : c.receiver.told)
    if (told != expected[service]) return fmt::format("{} was told {}", service, fmt::join(told, ", "));
  return {};
}

TEST(AlertHost, FailoversLoseAndRepeatNothing) {
  for (uint64_t seed = 10; seed < 20; ++seed) EXPECT_EQ(with_failovers(seed), "") << "seed " << seed;
}

TEST(AlertHost, TheSimulationFindsDeliberateBugs) {
  for (const char* name : {"notified-before-record", "alerts-forgotten"}) {
    ASSERT_TRUE(sim::set_mutation(name));
    uint64_t seed = 10;
    while (seed < 20 && with_failovers(seed).empty()) ++seed;
    EXPECT_LT(seed, 20u) << name << " was not found";
  }
  ASSERT_TRUE(sim::set_mutation(""));
}

}  // namespace
}  // namespace weir::processor::monitor
