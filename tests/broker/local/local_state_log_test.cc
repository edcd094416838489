#include "broker/local/local_state_log.h"

#include <gtest/gtest.h>

#include <map>
#include <stdexcept>

#include "base/text/diag.h"
#include "tests/sim/sim_cluster.h"

namespace weir::broker {
namespace {

constexpr const char* kStateTopic = "__weir_state";
using StateMap = std::map<std::string, std::string>;

service::StateRecord state_put(const std::string& key, const std::string& value) {
  return {key, Buffer::copy_of(as_bytes(value))};
}

/// Keeps the newest value of each key, and notes what it is told.
class MapFollower final : public service::Service, public service::StateLog::Follower {
 public:
  explicit MapFollower(service::Node& node) : log(node.state_log(kStateTopic, *this, 1 << 30)) {}
  void start() override { log->start(); }
  void stop(std::function<void()> done) override {
    log->stop();
    done();
  }

  void on_reset() override {
    state.clear();
    ++resets;
  }
  Status replay(const wire::RecordView& record, bool again) override {
    const std::string key(as_string(*record.key));
    replayed.push_back(key + (again ? " again" : ""));
    if (key == "throws") throw std::logic_error("a bug");
    if (key == "unreadable") return ErrorCode::malformed;
    record.value ? (void)(state[key] = as_string(*record.value)) : (void)state.erase(key);
    return {};
  }
  void on_elected() override { roles += "elected "; }
  void on_lead() override {
    roles += "lead ";
    state_at_lead = state;
  }
  void on_resigned() override { roles += "resigned "; }
  void write_state(service::StateLog::Done done) override {
    std::vector<service::StateRecord> all;
    for (const auto& [key, value] : state) all.push_back(state_put(key, value));
    log->write(all, std::move(done));
  }
  void on_shrunk() override { ++shrunk; }

  const std::unique_ptr<service::StateLog> log;
  StateMap state, state_at_lead;
  std::vector<std::string> replayed;
  std::string roles;
  int resets = 0, shrunk = 0;
};

class StateLogs : public testing::Test {
 protected:
  /// The fourth node has no replica of the log.
  static constexpr int kNodes = 4;

  StateLogs() {
    diag::set_level(diag::Level::off);
    cluster_.start_all();
    for (int i = 0; i < kNodes; ++i) EXPECT_TRUE(world_.run_until([&] { return cluster_.node(i)->ready(); }));
    world_.run_for(1s);
    EXPECT_TRUE(request(0, state_put("a", "1")));
  }
  ~StateLogs() override { diag::set_level(diag::Level::info); }

  Status await(const std::function<void(service::StateLog::Done)>& begin) {
    const auto result = std::make_shared<std::optional<Status>>();
    begin([result](Status s) { *result = std::move(s); });
    EXPECT_TRUE(world_.run_until([&] { return result->has_value(); }));
    return result->value_or(Status(ErrorCode::request_timed_out));
  }
  Status request(int node, const service::StateRecord& record) {
    return await([&](const auto& done) { at(node).log->request(record, done); });
  }
  Status write(int node, const std::vector<service::StateRecord>& records) {
    return await([&](const auto& done) { at(node).log->write(records, done); });
  }
  /// Waits for one that is not `former`.
  int leader(int former = -1) {
    int found = -1;
    EXPECT_TRUE(world_.run_until([&] {
      for (int i = 0; i < kNodes; ++i)
        if (i != former && cluster_.up(i) && at(i).log->leads()) found = i;
      return found >= 0;
    }));
    return found;
  }
  int follower(bool with_replica) {
    for (int i = 0; i < kNodes; ++i)
      if (i != leader() && (cluster_.node(i)->services().replicas.find({kStateTopic, 0}) != nullptr) == with_replica)
        return i;
    return -1;
  }
  void expect_everywhere(const StateMap& state) {
    for (int i = 0; i < kNodes; ++i) {
      if (!cluster_.up(i)) continue;
      world_.run_until([&] { return at(i).state == state; });
      EXPECT_EQ(at(i).state, state) << "node " << i + 1;
    }
  }
  MapFollower& at(int node) { return *followers_.at(node); }

  std::map<int, MapFollower*> followers_;
  sim::SimWorld world_{1};
  sim::SimCluster cluster_{world_, {.nodes = kNodes, .services = {[this](LocalNode& node) {
                                                       auto made = std::make_unique<MapFollower>(node);
                                                       followers_[node.node_id() - 1] = made.get();
                                                       return made;
                                                     }}}};
};

TEST_F(StateLogs, EveryNodeFollowsAndOnlyTheLeaderWrites) {
  ASSERT_TRUE(write(leader(), {state_put("b", "2"), {"a", std::nullopt}}));
  ASSERT_TRUE(request(follower(false), state_put("c", "3")));
  EXPECT_EQ(write(follower(true), {state_put("d", "4")}).code(), ErrorCode::not_leader_or_follower);
  expect_everywhere({{"b", "2"}, {"c", "3"}});
  for (int i = 0; i < kNodes; ++i) {
    EXPECT_EQ(at(i).roles, i == leader() ? "elected lead " : "");
    EXPECT_EQ(at(i).replayed, (std::vector<std::string>{"a", "b", "a", "c"}));
    EXPECT_EQ(at(i).log->replayed_offset(), 4);
  }
}

TEST_F(StateLogs, AnElectedNodeHasEverythingBeforeItLeads) {
  expect_everywhere({{"a", "1"}});
  const int first = leader();
  ASSERT_TRUE(write(first, {state_put("b", "2")}));
  cluster_.kill(first);
  const MapFollower& second = at(leader());
  EXPECT_EQ(second.roles, "elected lead ");
  EXPECT_EQ(second.state_at_lead, (StateMap{{"a", "1"}, {"b", "2"}}));
  EXPECT_EQ(std::ranges::count(second.replayed, "a again"), 1);
  EXPECT_EQ(std::ranges::count(second.replayed, "b"), 1);
}

TEST_F(StateLogs, ALeaderThatWasReplacedResignsAndFollows) {
  const int first = leader();
  cluster_.machine(first).pause();
  ASSERT_TRUE(write(leader(first), {state_put("b", "2")}));
  cluster_.machine(first).resume();
  EXPECT_FALSE(write(first, {state_put("lost", "3")}));
  expect_everywhere({{"a", "1"}, {"b", "2"}});
  EXPECT_TRUE(at(first).roles.starts_with("elected lead resigned ")) << at(first).roles;
}

TEST_F(StateLogs, ALeaderCanStartOver) {
  MapFollower& first = at(leader());
  first.state["never written"] = "1";
  first.log->start_over();
  EXPECT_FALSE(first.log->leads());
  ASSERT_EQ(&at(leader()), &first);
  EXPECT_EQ(first.roles, "elected lead resigned elected lead ");
  EXPECT_EQ(first.state_at_lead, (StateMap{{"a", "1"}}));
}

TEST_F(StateLogs, ANodeThatWasAwayDuringAShrinkLearnsOfDeletions) {
  for (const bool with_replica : {true, false}) {
    ASSERT_TRUE(write(leader(), {state_put("gone", "1")}));
    expect_everywhere({{"a", "1"}, {"gone", "1"}});
    const int away = follower(with_replica), resets = at(away).resets;
    cluster_.machine(away).pause();
    world_.run_for(30s);  // the response to its read waits in its socket, and holds nothing that follows
    MapFollower& leading = at(leader(away));
    ASSERT_TRUE(write(leader(away), {state_put("a", "1")}));
    world_.run_for(1s);
    ASSERT_TRUE(write(leader(away), {{"gone", std::nullopt}}));
    world_.run_for(1s);
    const int shrunk = leading.shrunk;
    leading.log->shrink();
    ASSERT_TRUE(world_.run_until([&] { return leading.shrunk > shrunk; }));
    EXPECT_EQ(leading.log->log_start_offset(), leading.log->replayed_offset() - (leading.replayed.back() == "a"));
    cluster_.machine(away).resume();
    expect_everywhere({{"a", "1"}});
    EXPECT_GT(at(away).resets, resets);
    world_.run_for(30s);
  }
  const int restarted = follower(true);
  cluster_.kill(restarted);
  ASSERT_TRUE(cluster_.start(restarted));
  expect_everywhere({{"a", "1"}});
}

TEST_F(StateLogs, ACatchUpSeesWhatWasCommittedAlsoAcrossAnElection) {
  const int first = leader(), reader = follower(false), replica = follower(true);
  const auto sees = [&](int node, const std::string& value) {
    return await([&](const auto& done) {
      at(node).log->catch_up(60s, [&, done](const Status& current) {
        EXPECT_EQ(at(node).state["a"], value) << "node " << node + 1;
        done(current);
      });
    });
  };
  for (int node = 0; node < kNodes; ++node) {
    ASSERT_TRUE(write(first, {state_put("a", std::to_string(node))}));
    EXPECT_TRUE(sees(node, std::to_string(node)));
  }
  ASSERT_TRUE(write(first, {state_put("a", "last")}));
  cluster_.machine(first).pause();
  EXPECT_TRUE(sees(reader, "last"));
  EXPECT_TRUE(sees(replica, "last"));
}

TEST_F(StateLogs, ACatchUpEndsWithoutALeaderAndAtAStop) {
  service::StateLog& log = *at(follower(true)).log;
  cluster_.machine(leader()).pause();
  EXPECT_EQ(await([&](const auto& done) { log.catch_up(100ms, done); }).code(), ErrorCode::leader_not_available);
  const Status stopped = await([&](const auto& done) {
    log.catch_up(60s, done);
    log.stop();
  });
  EXPECT_EQ(stopped.code(), ErrorCode::broker_not_available);
}

TEST_F(StateLogs, RecordsThatCannotBeReplayedAreSkipped) {
  const int first = leader();
  ASSERT_TRUE(write(first, {state_put("unreadable", ""), state_put("throws", ""), state_put("b", "2")}));
  expect_everywhere({{"a", "1"}, {"b", "2"}});
  cluster_.kill(first);
  EXPECT_EQ(at(leader()).state_at_lead, (StateMap{{"a", "1"}, {"b", "2"}}));
}

}  // namespace
}  // namespace weir::broker
