// Situations that seeds have found, built step by step. A seed stops reaching its situation when any timing changes;
// these tests assert each step on the way.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/text/diag.h"
#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/delete_topics.h"
#include "base/wire/messages/produce.h"
#include "base/wire/record_batch.h"
#include "broker/diagnosis/status/rolling_readiness.h"
#include "tests/sim/mutations.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/workload/client.h"

namespace weir::sim {
namespace {

struct Reply {
  ErrorCode code = ErrorCode::none;
  Offset base_offset = -1;
};
/// Empty until the response has arrived.
using PendingReply = std::shared_ptr<std::optional<Reply>>;

/// Sends single requests about the topic `t` to the machine that the test chooses, and never retries.
class DirectClient final : public Client {
 public:
  using Client::Client;

  PendingReply create(int machine, std::vector<BrokerId> replicas, const char* name = "t") {
    wire::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = -1;
    topic.replication_factor = -1;
    topic.assignments.emplace_back().broker_ids = std::move(replicas);
    request.timeout_ms = 0;  // does not wait for the leader
    return send<wire::CreateTopicsResponse>(machine, request, 7, [](const auto& response) {
      return Reply{static_cast<ErrorCode>(response.topics.at(0).error_code)};
    });
  }

  PendingReply remove(int machine) {
    wire::DeleteTopicsRequest request;
    request.topics.emplace_back().name = "t";
    request.timeout_ms = 10'000;
    return send<wire::DeleteTopicsResponse>(machine, request, 6, [](const auto& response) {
      return Reply{static_cast<ErrorCode>(response.responses.at(0).error_code)};
    });
  }

  /// A batch of one record from an idempotent producer.
  PendingReply produce(int machine, int32_t sequence, int32_t timeout_ms = 5000) {
    wire::RecordBatchBuilder batch({.producer_id = 1, .producer_epoch = 0, .base_sequence = sequence});
    batch.append(runtime().wall_now(), std::nullopt, as_bytes(std::string_view("v")));
    wire::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = timeout_ms;
    auto& topic = request.topic_data.emplace_back();
    topic.name = "t";
    topic.partition_data.push_back({0, BufferChain{batch.build()}});
    return send<wire::ProduceResponse>(machine, request, 12, [](const auto& response) {
      const auto& partition = response.responses.at(0).partition_responses.at(0);
      return Reply{static_cast<ErrorCode>(partition.error_code), partition.base_offset};
    });
  }

 private:
  template <class Response, class Request, class Read>
  PendingReply send(int machine, const Request& request, int16_t version, Read read) {
    auto reply = std::make_shared<std::optional<Reply>>();
    runtime().post([=, this] {
      call<Response>(machine + 1, Lane::append, request, version, 60s, [=](const Result<Response>& response) {
        *reply = response ? read(*response) : Reply{response.code()};
      });
    });
    return reply;
  }
};

/// Three nodes. `controller` leads the quorum at first; `second` and `third` are the other machines.
class Situation : public ::testing::Test {
 protected:
  explicit Situation(ClusterOptions options = {}) : cluster(world, std::move(options)) {}
  void SetUp() override {
    diag::set_level(diag::Level::off);
    cluster.start_all();
    ASSERT_TRUE(world.run_until([&] { return sees_all(0) && sees_all(1) && sees_all(2); }));
    while (!is_controller(controller)) ++controller;
    second = (controller + 1) % 3;
    third = (controller + 2) % 3;
  }
  void TearDown() override { client.shut(); }

  broker::Services& node(int machine) { return cluster.node(machine)->services(); }
  bool sees_all(int machine) {
    return cluster.node(machine)->ready() &&
           std::ranges::count_if(node(machine).image().brokers, [](const auto& b) { return !b.second->fenced; }) == 3;
  }
  bool is_controller(int machine) { return node(machine).quorum.is_leader(); }
  bool knows_topic(int machine) { return node(machine).image().topic("t") != nullptr; }
  bool leads(int machine) {
    const replication::Partition* partition = node(machine).replicas.find({"t", 0});
    return partition != nullptr && partition->leads();
  }
  Offset log_end(int machine) { return node(machine).replicas.find({"t", 0})->log_end_offset(); }

  /// Cuts a machine off from the other nodes, but not from the client.
  void cut_off(int machine) {
    for (int other = 0; other < 3; ++other)
      if (other != machine) world.network().cut_both(cluster.machine(machine).index(), cluster.machine(other).index());
  }
  Reply await(const PendingReply& reply) {
    EXPECT_TRUE(world.run_until([&] { return reply->has_value(); }));
    return reply->value_or(Reply{ErrorCode::request_timed_out});
  }
  /// Creates the topic on all nodes, with `second` as its leader.
  void create_topic() {
    ASSERT_EQ(await(client.create(controller, {second + 1, third + 1, controller + 1})).code, ErrorCode::none);
    ASSERT_TRUE(world.run_until([&] { return leads(second) && knows_topic(third); }));
  }
  void expect_written(int machine, int32_t sequence) {
    const Reply reply = await(client.produce(machine, sequence));
    EXPECT_EQ(reply.code, ErrorCode::none) << "sequence " << sequence;
    EXPECT_EQ(reply.base_offset, sequence);
  }

  SimWorld world{7};
  SimCluster cluster;
  Ledger ledger{world};
  DirectClient client{world, ledger, "client", 3};
  int controller = 0, second = 0, third = 0;
};

/// The topic has one record, and the default retention of seven days.
class WrongClock : public Situation {
 protected:
  WrongClock() : Situation({.config = {{"log.retention.check.interval.ms", "1000"}}}) {}
  void SetUp() override {
    Situation::SetUp();
    create_topic();
    expect_written(second, 0);
  }
  int copies() {
    return static_cast<int>(std::ranges::count_if(std::vector{0, 1, 2}, [&](int machine) {
      const replication::Partition* partition = node(machine).replicas.find({"t", 0});
      return partition == nullptr || partition->log_start_offset() == 0;
    }));
  }
  bool keeps_all_copies(Duration time) {
    return !world.run_until([&] { return copies() < 3; }, time);
  }
  void step_all(Duration by) {
    for (int machine = 0; machine < 3; ++machine) cluster.machine(machine).step_wall(by);
  }
  static constexpr Duration kMonth = std::chrono::days(30);
};

TEST_F(WrongClock, OnOneNodeErasesNothingHoweverLongItLasts) {
  for (const int machine : {third, second}) {
    cluster.machine(machine).step_wall(kMonth);
    EXPECT_TRUE(keeps_all_copies(120s));
    EXPECT_NEAR(node(machine).runtime.wall_now(), cluster.machine(controller).wall(), 1000);
    cluster.machine(machine).step_wall(-kMonth);
    EXPECT_TRUE(keeps_all_copies(40s));
  }
}

TEST_F(WrongClock, OnBothFollowersForOverAMinuteErasesNothing) {
  for (const int machine : {third, controller}) cluster.machine(machine).step_wall(kMonth);
  EXPECT_TRUE(keeps_all_copies(85s));
  for (const int machine : {third, controller}) cluster.machine(machine).step_wall(-kMonth);
  EXPECT_TRUE(keeps_all_copies(120s));
}

TEST_F(WrongClock, AStepIsStampedWithOnceMostNodesHaveIt) {
  const auto lead_of = [&](int machine) {
    return std::chrono::milliseconds(node(machine).runtime.wall_now() - node(machine).runtime.lasting_now());
  };
  world.run_for(6s);  // all nodes have asked each other for the time
  cluster.machine(third).step_wall(kMonth);
  EXPECT_FALSE(world.run_until([&] { return lead_of(third) > 1s; }, 10s));
  for (const int machine : {second, controller}) cluster.machine(machine).step_wall(kMonth);
  world.run_for(1500ms);
  for (int machine = 0; machine < 3; ++machine) EXPECT_GT(lead_of(machine), kMonth - 1s);
  EXPECT_TRUE(keeps_all_copies(20s));
}

TEST_F(WrongClock, AtTheStartOfAllNodesErasesNothing) {
  for (int machine = 0; machine < 3; ++machine) cluster.kill(machine);  // before their first checkpoint
  step_all(kMonth);
  cluster.start_all();
  EXPECT_TRUE(keeps_all_copies(45s));
  step_all(-kMonth);
  EXPECT_TRUE(keeps_all_copies(120s));
}

TEST_F(WrongClock, ThatAllNodesKeepIsTrustedAndIdleFollowersDeleteWithTheirLeader) {
  step_all(kMonth);
  EXPECT_TRUE(keeps_all_copies(85s));
  EXPECT_TRUE(world.run_until([&] { return copies() == 0; }, 15s));
}

class ShortRetentionOnOneNode : public Situation {
 protected:
  ShortRetentionOnOneNode()
      : Situation({.config = {{"log.retention.check.interval.ms", "1000"}},
                   .machine_config = {{0, {{"log.retention.ms", "1000"}}}}}) {}
};

TEST_F(ShortRetentionOnOneNode, ErasesNothingWhileThatNodeFollows) {
  ASSERT_EQ(await(client.create(controller, {2, 1, 3})).code, ErrorCode::none);
  ASSERT_TRUE(world.run_until([&] { return leads(1) && knows_topic(0); }));
  expect_written(1, 0);
  world.run_for(30s);
  EXPECT_EQ(node(0).replicas.find({"t", 0})->log().config().retention_ms, 1000);
  EXPECT_EQ(node(0).replicas.find({"t", 0})->log_start_offset(), 0);
}

/// All nodes have the topic, and have been ready.
class Rolling : public Situation {
 protected:
  void SetUp() override {
    Situation::SetUp();
    create_topic();
    ASSERT_TRUE(gets_ready(0) && gets_ready(1) && gets_ready(2));
  }
  std::string obstacle(int machine) {
    return probes[{machine, cluster.life(machine)}].obstacle(*cluster.node(machine));
  }
  bool gets_ready(int machine, Duration limit = 30s) {
    return world.run_until([&] { return obstacle(machine).empty(); }, limit);
  }
  bool stays_ready(int machine) {
    return !world.run_until([&] { return !obstacle(machine).empty(); }, 20s);
  }
  void restart(int machine) {
    cluster.kill(machine);
    ASSERT_TRUE(cluster.start(machine));
  }

  std::map<std::pair<int, uint64_t>, broker::RollingReadiness> probes;
};

TEST_F(Rolling, ARestartByTheProbesSurvivesTheLossOfEachDisk) {
  expect_written(second, 0);
  for (const int machine : {second, third, controller}) {
    cluster.kill(machine);
    cluster.machine(machine).fs().wipe();
    ASSERT_TRUE(cluster.start(machine));
    ASSERT_TRUE(gets_ready(machine)) << obstacle(machine);
    EXPECT_EQ(log_end(machine), 1);
  }
}

TEST_F(Rolling, ANodeStaysReadyWithoutAPeerOrTheQuorum) {
  cluster.power_off(controller);
  EXPECT_TRUE(stays_ready(third)) << obstacle(third);
  cluster.kill(second);
  EXPECT_TRUE(stays_ready(third)) << obstacle(third);
}

TEST_F(Rolling, ARestartWaitsForAMissingNodeButAColdStartDoesNot) {
  cluster.kill(third);
  restart(second);
  EXPECT_FALSE(gets_ready(second));
  EXPECT_EQ(obstacle(controller), "");
  restart(second);
  restart(controller);
  EXPECT_TRUE(gets_ready(second)) << obstacle(second);
  EXPECT_TRUE(gets_ready(controller)) << obstacle(controller);
}

TEST_F(Rolling, ANodeThatAloneLacksTheLeaderIsNotReady) {
  world.network().cut_both(cluster.machine(third).index(), cluster.machine(controller).index());
  EXPECT_FALSE(stays_ready(third));
  EXPECT_TRUE(stays_ready(controller)) << obstacle(controller);
  world.network().heal_all();
  EXPECT_TRUE(gets_ready(third)) << obstacle(third);
}

TEST_F(Rolling, ANodeIsReadySoonAfterItsNameLeadsToIt) {
  SimNode& silent = world.add_node("silent");
  world.network().isolate({silent.index()});
  for (SimNode* stale : {static_cast<SimNode*>(nullptr), &silent, &cluster.machine(second)}) {
    world.network().point(SimCluster::host(third), stale);
    restart(third);
    EXPECT_FALSE(gets_ready(third, 22s));
    world.network().point(SimCluster::host(third), &cluster.machine(third));
    ASSERT_TRUE(gets_ready(third, 6s)) << obstacle(third);
  }
}

TEST_F(Rolling, ANodeLeadsAgainOnlyWhenItsNameLeadsToIt) {
  cluster.kill(second);
  ASSERT_TRUE(world.run_until([&] { return leads(third) || leads(controller); }));
  world.network().point(SimCluster::host(second), nullptr);
  ASSERT_TRUE(cluster.start(second));
  EXPECT_FALSE(world.run_until([&] { return cluster.node(second)->ready() && leads(second); }, 70s));
  EXPECT_EQ(obstacle(third) + obstacle(controller), "");
  world.network().point(SimCluster::host(second), &cluster.machine(second));
  EXPECT_TRUE(world.run_until([&] { return leads(second); }, 70s));
}

/// A node refuses the first of two batches in flight because it does not lead the new partition yet, and leads it when
/// the second one arrives.
TEST_F(Situation, ANewPartitionTakesAProducersFirstBatchFirst) {
  cut_off(second);
  ASSERT_EQ(await(client.create(controller, {second + 1})).code, ErrorCode::none);
  ASSERT_EQ(await(client.produce(second, 0)).code, ErrorCode::unknown_topic_or_partition);
  world.network().heal_all();
  ASSERT_TRUE(world.run_until([&] { return leads(second); }));

  EXPECT_TRUE(error_is_retriable(await(client.produce(second, 1)).code));
  EXPECT_EQ(log_end(second), 0);
  expect_written(second, 0);
  expect_written(second, 1);
}

/// The first of several batches in flight times out, and later ones are acknowledged. Its retry is recognized as a
/// duplicate as long as no sixth batch was sent, which is why Producer stays within five.
TEST_F(Situation, ABatchThatTimedOutIsKnownAgainBehindAcknowledgedOnes) {
  ASSERT_NO_FATAL_FAILURE(create_topic());
  cluster.machine(third).pause();
  ASSERT_EQ(await(client.produce(second, 0, 100)).code, ErrorCode::request_timed_out);
  ASSERT_EQ(log_end(second), 1);
  cluster.machine(third).resume();
  for (int32_t sequence = 1; sequence < 5; ++sequence) expect_written(second, sequence);

  expect_written(second, 0);
  EXPECT_EQ(log_end(second), 5);
  expect_written(second, 5);
  EXPECT_EQ(await(client.produce(second, 0)).code, ErrorCode::out_of_order_sequence_number);
  EXPECT_EQ(log_end(second), 6);
}

/// A node that was cut off still believes that it leads, and lacks the batch that its successor has accepted. Its
/// refusal of the next one is not final, which is why Producer tries again.
TEST_F(Situation, AProducerOutlivesALeaderThatMissesItsSuccessor) {
  ASSERT_NO_FATAL_FAILURE(create_topic());
  expect_written(second, 0);
  cut_off(second);
  ASSERT_TRUE(world.run_until([&] { return leads(third) || leads(controller); }));
  const int successor = leads(third) ? third : controller;
  expect_written(successor, 1);
  ASSERT_TRUE(leads(second));
  ASSERT_EQ(await(client.produce(second, 2)).code, ErrorCode::out_of_order_sequence_number);

  world.network().heal_all();
  ASSERT_TRUE(world.run_until([&] { return !leads(second); }));
  EXPECT_EQ(await(client.produce(second, 2)).code, ErrorCode::not_leader_or_follower);
  expect_written(successor, 2);
}

/// The quorum's leader is paused until another takes over. When it wakes, it answers a waiting request from what it
/// knows: a topic that was created meanwhile does not exist. That is why Admin asks again.
TEST_F(Situation, ATopicIsNotGoneBecauseADeposedControllerSaysSo) {
  ASSERT_EQ(await(client.remove(controller)).code, ErrorCode::unknown_topic_or_partition);  // opens the connection
  cluster.machine(controller).pause();
  cut_off(controller);
  ASSERT_TRUE(world.run_until([&] { return is_controller(second) || is_controller(third); }));
  const int successor = is_controller(second) ? second : third;
  ASSERT_EQ(await(client.create(successor, {successor + 1})).code, ErrorCode::none);
  const PendingReply waiting = client.remove(controller);
  world.run_for(100ms);
  cluster.machine(controller).resume();
  ASSERT_EQ(await(waiting).code, ErrorCode::unknown_topic_or_partition);
  EXPECT_TRUE(knows_topic(successor));

  world.network().heal_all();
  ASSERT_TRUE(world.run_until([&] { return knows_topic(controller); }));
  EXPECT_EQ(await(client.remove(controller)).code, ErrorCode::none);
  EXPECT_TRUE(world.run_until([&] { return !knows_topic(0) && !knows_topic(1) && !knows_topic(2); }));
}

/// Two brokers and a controller, with min.insync.replicas=1. Both have three records of `t`, which the first one leads.
struct TwoReplicas {
  explicit TwoReplicas(const char* mutation, const char* unclean = "false")
      : cluster(world, {.nodes = 2,
                        .config = {{"min.insync.replicas", "1"}, {"unclean.leader.election.enable", unclean}},
                        .controllers = 1}) {
    diag::set_level(diag::Level::off);
    EXPECT_TRUE(set_mutation(mutation).ok());
    cluster.start_all();
    world.run_for(5s);
    for (const char* topic : {"t", "other"}) client.create(0, {1, 2}, topic);
    world.run_for(1s);
    write(3);
  }
  ~TwoReplicas() {
    client.shut();
    EXPECT_TRUE(set_mutation("").ok());
  }
  void write(int records) {
    for (int i = 0; i < records; ++i) {
      const PendingReply reply = client.produce(0, written++);
      ASSERT_TRUE(world.run_until([&] { return reply->has_value(); }));
      ASSERT_EQ((*reply)->code, ErrorCode::none);
    }
  }
  void start(int machine) {
    ASSERT_TRUE(cluster.start(machine));
    world.run_for(5s);
  }
  broker::Services& node(int machine) { return cluster.node(machine)->services(); }
  BrokerId leader(const char* topic) { return node(2).image().partition({topic, 0})->leader; }
  Offset log_end(int machine) { return node(machine).replicas.find({"t", 0})->log_end_offset(); }

  SimWorld world{7};
  SimCluster cluster;
  Ledger ledger{world};
  DirectClient client{world, ledger, "client", 2};
  int32_t written = 0;
};

TEST(DamagedReplica, CostsNoOtherPartitionItsLeader) {
  const auto leader_of_other = [](const char* mutation) {
    TwoReplicas s(mutation);
    s.cluster.kill(1);
    s.world.run_for(12s);  // a checkpoint
    s.cluster.kill(0);
    const std::string segment = std::string(SimCluster::kLogDir) + "/t-0/00000000000000000000.log";
    EXPECT_TRUE(s.cluster.machine(0).fs().remove(segment).ok());
    s.start(0);
    EXPECT_EQ(s.leader("t"), kNoBroker);
    return s.leader("other");
  };
  EXPECT_EQ(leader_of_other(""), 1);
  EXPECT_EQ(leader_of_other("loss-concerns-node"), kNoBroker);
}

TEST(DamagedReplica, DoesNotTruncateAWholeOneByReturningFirst) {
  const auto records_left = [](const char* mutation) {
    TwoReplicas s(mutation);
    for (int machine = 0; machine < 3; ++machine) s.cluster.kill(machine);
    flip_last_group(s.cluster.machine(0).fs(), s.world.random());
    for (const int machine : {0, 2, 1}) s.start(machine);
    EXPECT_EQ(s.log_end(0), s.log_end(1));
    return s.log_end(1);
  };
  EXPECT_EQ(records_left(""), 3);
  EXPECT_EQ(records_left("doubt-ignored"), 2);
}

TEST(UncleanElection, TheFormerLeaderSetsAsideWhatItTruncates) {
  TwoReplicas s("", "true");
  s.cluster.kill(1);
  s.world.run_for(3s);
  s.write(4);
  s.cluster.kill(0);  // before its high watermark is stored
  for (const int machine : {1, 0}) s.start(machine);
  EXPECT_EQ(s.log_end(0), 3);
  const auto kept = s.cluster.machine(0).fs().open(
      std::string(SimCluster::kLogDir) + "/t-0.1-stray/00000000000000000003.1.log", false);
  ASSERT_TRUE(kept.ok());
  std::vector<Offset> offsets;
  for (wire::BatchIterator it((*kept)->data()); const auto batch = it.next();) offsets.push_back(batch->last_offset());
  EXPECT_EQ(offsets, (std::vector<Offset>{3, 4, 5, 6}));
}

}  // namespace
}  // namespace weir::sim
