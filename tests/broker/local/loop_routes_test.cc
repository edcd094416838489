#include "base/service/loop_routes.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <map>
#include <stdexcept>

#include "base/text/diag.h"
#include "tests/base/service/any_permission.h"
#include "tests/sim/sim_cluster.h"

namespace weir::broker {
namespace {

constexpr const char* kCounterTopic = "__weir_state";

/// What the nodes have done, which outlasts their processes.
struct CounterWitness {
  std::vector<std::string> done;  // "node principal query" for each request that was carried out
  std::map<int, int> tries;       // calls of the handler, by node
  bool refuses = false;           // no node is ready to lead
  bool hangs = false;             // the leader carries requests out, and does not respond
  std::vector<service::Respond> unanswered;
};

/// POST /count must be carried out once, by the leader of the topic.
class CounterService final : public service::Service {
 public:
  CounterService(service::Node& node, CounterWitness& witness)
      : node_(node), witness_(witness), routes_(node, service::text_reply(503, "unavailable")) {}

  void add_routes(service::RouteTable& routes) override {
    routes.add(routes_.leader_route("POST", "/count", service::kAnyWrite, std::bind_front(&CounterService::count, this),
                                    {{kCounterTopic, 0}}));
    routes.add(routes_.route("GET", "/throw", service::kAnyRead,
                             [](const auto&, const auto&) -> Status { throw std::logic_error("a bug"); }));
  }
  void stop(std::function<void()> done) override {
    routes_.stop();
    done();
  }

 private:
  Status count(const service::Request& request, const service::Respond& respond) {
    ++witness_.tries[node_.node_id() - 1];
    if (request.body == "bad") return Error(ErrorCode::invalid_request, "count", "a bad body");
    if (witness_.refuses || node_.leader({kCounterTopic, 0}) != node_.node_id())
      return Error(ErrorCode::not_leader_or_follower, "count", "no leader");
    witness_.done.push_back(
        fmt::format("{} {} {}", node_.node_id() - 1, request.rights.who().principal, request.query));
    witness_.hangs ? witness_.unanswered.push_back(respond) : respond(service::json_reply("{}", 201));
    return {};
  }

  service::Node& node_;
  CounterWitness& witness_;
  service::LoopRoutes routes_;
};

class LeaderRoutes : public testing::Test {
 protected:
  using Replies = std::shared_ptr<std::vector<service::Reply>>;

  LeaderRoutes() {
    diag::set_level(diag::Level::off);
    cluster_.start_all();
    for (int i = 0; i < 3; ++i) EXPECT_TRUE(world_.run_until([&] { return cluster_.node(i)->ready(); }));
  }
  ~LeaderRoutes() override {
    witness_.unanswered.clear();
    diag::set_level(diag::Level::info);
  }

  /// Creates the topic, and returns its leader.
  int elect() {
    cluster_.local(0).ensure_topic(kCounterTopic, [](ErrorCode) {});
    EXPECT_TRUE(world_.run_until([&] { return leader_at(0) >= 0 && leader_at(1) >= 0 && leader_at(2) >= 0; }));
    return leader_at(0);
  }
  int leader_at(int node) { return cluster_.local(node).leader({kCounterTopic, 0}) - 1; }
  Replies send(int node, service::Request request = {"POST", "/count"}) {
    const auto replies = std::make_shared<std::vector<service::Reply>>();
    request.content_type = "application/json";
    request.rights = {cluster_.local(node).authority, {"User:alice", "host"}};
    cluster_.local(node).routes.call(request, [replies](const service::Reply& reply) { replies->push_back(reply); });
    return replies;
  }
  service::Reply await(const Replies& replies) {
    EXPECT_TRUE(world_.run_until([&] { return !replies->empty(); }));
    world_.run_for(1s);
    EXPECT_EQ(replies->size(), 1u);
    return replies->at(0);
  }

  CounterWitness witness_;
  std::map<int, CounterService*> services_;
  sim::SimWorld world_{1};
  sim::SimCluster cluster_{world_, {.services = {[this](LocalNode& node) {
                                      auto made = std::make_unique<CounterService>(node, witness_);
                                      services_[node.node_id() - 1] = made.get();
                                      return made;
                                    }}}};
};

TEST_F(LeaderRoutes, TheLeaderServesWithTheRightsOfTheSender) {
  const int leader = elect(), other = (leader + 1) % 3;
  EXPECT_EQ(await(send(leader, {"POST", "/count", "a=1"})).status, 201);
  EXPECT_EQ(await(send(other, {"POST", "/count", "a=2"})).status, 201);
  EXPECT_THAT(witness_.done, testing::ElementsAre(fmt::format("{} User:alice a=1", leader),
                                                  fmt::format("{} User:alice forwarded=true&a=2", leader)));
}

TEST_F(LeaderRoutes, OtherErrorsAndExceptionsAreRepliesOfTheFirstNode) {
  const int leader = elect(), other = (leader + 1) % 3;
  EXPECT_EQ(await(send(other, {"POST", "/count", "", "bad"})).status, 400);
  EXPECT_EQ(await(send(other, {"GET", "/throw"})).status, 500);
  EXPECT_EQ(witness_.tries, (std::map<int, int>{{other, 1}}));
}

TEST_F(LeaderRoutes, ARequestWaitsForALeaderButNotForEver) {
  EXPECT_THAT(await(send(0)).body, testing::HasSubstr("no leader"));
  const Replies early = send(1);
  world_.run_for(1s);
  EXPECT_TRUE(early->empty());
  elect();
  EXPECT_EQ(await(early).status, 201);
  EXPECT_EQ(witness_.done.size(), 1u);
}

TEST_F(LeaderRoutes, FewRequestsWaitAndAStopEndsThem) {
  std::vector<Replies> waiting;
  while (waiting.size() < service::LoopRoutes::kWaitingMax) waiting.push_back(send(0));
  EXPECT_THAT(await(send(0)).body, testing::HasSubstr("no leader"));
  EXPECT_TRUE(waiting.back()->empty());
  services_[0]->stop([] {});
  for (const Replies& replies : waiting) EXPECT_EQ(replies->at(0).body, "unavailable");
  EXPECT_EQ(await(send(0)).body, "unavailable");
}

TEST_F(LeaderRoutes, ARequestIsPassedOnOnlyOnce) {
  const int leader = elect();
  EXPECT_EQ(await(send((leader + 1) % 3, {"POST", "/count", "forwarded=true"})).status, 503);
  EXPECT_FALSE(witness_.tries.contains(leader));
  witness_.tries.clear();
  witness_.refuses = true;
  EXPECT_THAT(await(send((leader + 1) % 3)).body, testing::HasSubstr("no leader"));
  EXPECT_EQ(witness_.tries[(leader + 1) % 3], 1);
}

TEST_F(LeaderRoutes, ARequestWithoutAResponseIsNotRepeated) {
  witness_.hangs = true;
  EXPECT_EQ(await(send((elect() + 1) % 3)).body, "unavailable");
  world_.run_for(10s);
  EXPECT_EQ(witness_.done.size(), 1u);
}

TEST_F(LeaderRoutes, TheNextLeaderGetsOnlyNewRequests) {
  const int first = elect(), other = (first + 1) % 3;
  witness_.hangs = true;
  const Replies lost = send(other);
  ASSERT_TRUE(world_.run_until([&] { return !witness_.done.empty(); }));
  witness_.hangs = false;
  cluster_.machine(first).pause();
  EXPECT_EQ(await(lost).body, "unavailable");
  ASSERT_TRUE(world_.run_until([&] { return leader_at(other) >= 0 && leader_at(other) != first; }));
  EXPECT_EQ(await(send(other)).status, 201);
  ASSERT_EQ(witness_.done.size(), 2u);
  EXPECT_THAT(witness_.done[1], testing::StartsWith(std::to_string(leader_at(other))));
}

}  // namespace
}  // namespace weir::broker
