#include "processor/monitor/host/alert_host.h"

#include <gtest/gtest.h>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/util/diag.h"
#include "base/wire/record_batch.h"
#include "broker/topic_creator.h"
#include "tests/sim/mutations.h"
#include "tests/sim/sim_cluster.h"

namespace weir::processor::monitor {
namespace {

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

class SameThread final : public processor::JobThread {
 public:
  explicit SameThread(io::Runtime& runtime) : runtime_(runtime) {}
  io::Runtime& runtime() override { return runtime_; }
  void call(const std::function<void()>& task) override { task(); }

 private:
  io::Runtime& runtime_;
};

/// Drops notifications whose id it knows, as docs/alerts.md advises.
struct Receiver {
  std::set<std::string> ids;
  std::map<std::string, std::vector<std::string>> told;  // by service
  int repeated = 0;

  void take(const Notification& n) {
    if (!ids.insert(n.id).second) return (void)++repeated;
    for (const auto& [alert, resolved] : n.alerts)
      told[std::string(label_value(alert.labels, "service"))].push_back(resolved ? "resolved" : "firing");
  }
};

/// A request reaches the receiver at once or just before the response. If its node dies in between, nobody knows.
class SlowSender final : public NotificationSender {
 public:
  SlowSender(io::Runtime& runtime, Receiver& receiver) : runtime_(runtime), receiver_(receiver) {}
  void send(Notification n, std::function<void(Outcome)> done) override {
    const bool at_once = runtime_.random().chance(1, 2);
    if (at_once) receiver_.take(n);
    auto& timer = timers_.emplace_back();
    timer = std::make_unique<io::Timer>([this, at_once, n = std::move(n), done = std::move(done)] {
      if (!at_once) receiver_.take(n);
      done({n.channel, n.id, ""});
    });
    runtime_.arm_in(*timer, std::chrono::milliseconds(runtime_.random().below(2000)));
  }
  void withdraw_all() override {}

 private:
  io::Runtime& runtime_;
  Receiver& receiver_;
  std::vector<std::unique_ptr<io::Timer>> timers_;
};

/// The parts of a process that deal with alerts.
struct Alerting {
  Alerting(service::Node& node, Receiver& receiver)
      : monitor(node, std::make_unique<SameThread>(node.runtime), {{"metrics"}, {}}),
        writer(node, node.runtime, "metrics"),
        sender(node.runtime, receiver),
        host(node, monitor, writer, sender) {
    host.start();
  }
  Monitor monitor;
  MetricWriter writer;
  SlowSender sender;
  AlertHost host;
};

class AlertCluster {
 public:
  AlertCluster(uint64_t seed, int nodes) : world_(seed), cluster_(world_, options(nodes)) {
    diag::set_level(diag::Level::off);
    cluster_.start_all();
    EXPECT_TRUE(world_.run_until([&] { return alerting_.size() == static_cast<size_t>(nodes); }, 60s));
    std::optional<ErrorCode> made;
    cluster_.node(0)->services().topics.ensure("metrics", [&](ErrorCode code) { made = code; });
    EXPECT_TRUE(world_.run_until([&] { return made.has_value(); }, 60s));
    EXPECT_EQ(call("POST", "/v1/alerts/rules", "notifications", kNotifications).status, 200);
    EXPECT_EQ(call("POST", "/v1/alerts/rules", "rules", kRules).status, 200);
  }

  ApiReply call(const std::string& method, const std::string& path, const std::string& name = "",
                const std::string& body = "") {
    std::optional<ApiReply> reply;
    alerting_.begin()->second->host.call({method, path, name, body}, [&](ApiReply r) { reply = std::move(r); });
    EXPECT_TRUE(world_.run_until([&] { return reply.has_value(); }, 60s)) << method << " " << path;
    return reply.value_or(ApiReply{0, "no reply"});
  }

  /// Writes the error rates and lets some time pass.
  void second(Duration pause = 1s) {
    wire::RecordBatchBuilder batch;
    for (const auto& [service, rate] : rates) {
      const std::string json = fmt::format(R"({{"service":"{}","metric":"error_rate","value":{}}})", service, rate);
      batch.append(cluster_.machine(0).wall(), std::nullopt, as_bytes(json));
    }
    const int node = leader("metrics");
    if (node >= 0 && !batch.empty())
      cluster_.node(node)
          ->services()
          .replicas.find({"metrics", 0})
          ->produce(batch.build(), -1, 5s, log::PartitionLog::Origin::client, [](const auto&) {});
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
  void kill(int i) {
    cluster_.kill(i);
    alerting_.erase(i);
  }
  void start(int i) { cluster_.start(i); }
  bool up(int i) { return cluster_.up(i); }

  std::map<std::string, double> rates;
  Receiver receiver;

 private:
  sim::ClusterOptions options(int nodes) {
    sim::ClusterOptions o;
    o.nodes = nodes;
    o.companion = [this](int i, service::Node& node) {
      auto made = std::make_shared<Alerting>(node, receiver);
      alerting_[i] = made.get();
      return made;
    };
    return o;
  }

  sim::SimWorld world_;
  std::map<int, Alerting*> alerting_;  // of the nodes that serve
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
  for (const char* name : {"notified-before-record", "silences-forgotten", "alerts-forgotten"}) {
    ASSERT_TRUE(sim::set_mutation(name));
    uint64_t seed = 10;
    while (seed < 20 && with_failovers(seed).empty()) ++seed;
    EXPECT_LT(seed, 20u) << name << " was not found";
  }
  ASSERT_TRUE(sim::set_mutation(""));
}

}  // namespace
}  // namespace weir::processor::monitor
