// Fetches between real nodes: from followers, and by followers that are throttled.
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/alter_partition_reassignments.h"
#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

using replication::ConfigType;

wire::FetchResponse::PartitionData fetch(NodeWorld& w, Offset from, const std::string& rack, int16_t version = 12) {
  wire::FetchRequest request;
  request.min_bytes = 1;
  request.max_wait_ms = 50;
  request.rack_id = rack;
  auto& topic = request.topics.emplace_back();
  topic.topic = "t";
  topic.partitions.push_back({.fetch_offset = from, .partition_max_bytes = 1 << 20});
  return w.call<wire::FetchResponse>(request, version).responses.at(0).partitions.at(0);
}

struct RackAwareFetch : testing::Test {
  RackAwareFetch() {
    w.create("t");
    w.produce("t", 3);
  }
  NodeWorld w{{{"replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector"}}, 3};
};

TEST_F(RackAwareFetch, LeaderNamesTheFollowerInTheConsumersRack) {
  const auto sent_away = fetch(w, 0, "rack2");
  EXPECT_EQ(sent_away.preferred_read_replica, 2);
  EXPECT_EQ(chain_size(*sent_away.records), 0u);
  for (const char* rack : {"rack1", "elsewhere", ""}) {
    const auto served = fetch(w, 0, rack);
    EXPECT_EQ(served.preferred_read_replica, kNoBroker) << rack;
    EXPECT_GT(chain_size(*served.records), 0u) << rack;
  }
}

TEST_F(RackAwareFetch, FollowerServesWhatIsCommittedWithoutWaitingForItsNextFetch) {
  w.target = 2;
  const auto served = fetch(w, 0, "rack2");
  EXPECT_EQ(served.high_watermark, 3);
  EXPECT_GT(chain_size(*served.records), 0u);
  EXPECT_EQ(fetch(w, 4, "rack2").error_code, number(ErrorCode::offset_not_available));
  EXPECT_EQ(fetch(w, 0, "").error_code, number(ErrorCode::not_leader_or_follower));
}

TEST_F(RackAwareFetch, AFollowerOutsideTheIsrIsNotNamed) {
  w.cluster.kill(1);
  ASSERT_TRUE(w.world.run_until([&] { return w.node().services().image().partition({"t", 0})->isr.size() == 2; }));
  EXPECT_EQ(fetch(w, 0, "rack2").preferred_read_replica, kNoBroker);
}

TEST(Fetch, AnOldClientCannotReadAZstdTopic) {
  NodeWorld w;
  w.create("t", 1, {{"compression.type", "zstd"}});
  EXPECT_EQ(fetch(w, 0, "", 9).error_code, number(ErrorCode::unsupported_compression_type));
  EXPECT_EQ(fetch(w, 0, "", 10).error_code, 0);
}

/// A partition of 1 MB on node 1 alone, throttled on the side that the parameter names.
struct ThrottledMove : testing::TestWithParam<std::string> {
  ThrottledMove() {
    w.create("t", 1, {{"min.insync.replicas", "1"}});
    move_to(std::vector<BrokerId>{1});
    EXPECT_TRUE(w.world.run_until([&] { return moved(); }));
    for (int i = 0; i < 100; ++i) w.produce("t", 1000);
    set_rate("100000");
    EXPECT_EQ(w.configure(ConfigType::topic, "t", {{GetParam() + ".replication.throttled.replicas", "0:1,0:2"}}), 0);
  }
  void set_rate(const char* rate) {
    for (const char* node : {"1", "2"})
      EXPECT_EQ(w.configure(ConfigType::broker, node, {{GetParam() + ".replication.throttled.rate", rate}}), 0);
  }
  void move_to(std::optional<std::vector<BrokerId>> replicas) {
    wire::AlterPartitionReassignmentsRequest request{.topics = {{"t", {{0, std::move(replicas)}}}}};
    EXPECT_EQ(w.call<wire::AlterPartitionReassignmentsResponse>(request, 0).responses.at(0).partitions.at(0).error_code,
              0);
    w.world.run_for(100ms);
  }
  const replication::PartitionImage& partition() { return *w.node().services().image().partition({"t", 0}); }
  bool moved() { return !partition().reassigning(); }
  NodeWorld w{{}, 3};
};
INSTANTIATE_TEST_SUITE_P(Side, ThrottledMove, testing::Values("leader", "follower"));

TEST_P(ThrottledMove, TakesAsLongAsTheRateSaysAndThenHoldsUpNoProducer) {
  move_to(std::vector<BrokerId>{1, 2});
  w.world.run_for(7s);
  EXPECT_FALSE(moved());
  w.world.run_for(6s);
  ASSERT_TRUE(moved());
  for (int i = 0; i < 50; ++i) EXPECT_EQ(w.produce("t", 20'000), 0);
  EXPECT_EQ(partition().isr.size(), 2u);
}

TEST_P(ThrottledMove, FollowsANewRate) {
  set_rate("1");
  move_to(std::vector<BrokerId>{1, 2});
  w.world.run_for(30s);
  EXPECT_FALSE(moved());
  set_rate("10000000");
  w.world.run_for(3s);
  EXPECT_TRUE(moved());
}

TEST_P(ThrottledMove, CanBeCancelled) {
  move_to(std::vector<BrokerId>{2});
  EXPECT_EQ(partition().adding_replicas, std::vector<BrokerId>{2});
  move_to(std::nullopt);
  EXPECT_EQ(partition().replicas, std::vector<BrokerId>{1});
  EXPECT_FALSE(w.cluster.node(1)->services().logs.find({"t", 0}));
}

TEST(Fetch, AWaitEndsWhenTheTopicIsDeleted) {
  NodeWorld w;
  w.create("t");
  wire::FetchRequest request{.max_wait_ms = 20'000, .min_bytes = 1};
  request.topics.push_back({"t", {}, {{.partition_max_bytes = 1 << 20}}});
  std::optional<wire::FetchResponse> response;
  w.send<wire::FetchResponse>(request, 12, replication::Lane::fetch, [&](auto r) { response = std::move(*r); });
  w.world.run_for(1s);
  ASSERT_FALSE(response);
  w.remove("t");
  w.world.run_for(1s);
  ASSERT_TRUE(response);
  EXPECT_EQ(response->responses.at(0).partitions.at(0).error_code, number(ErrorCode::unknown_topic_or_partition));
}

}  // namespace
}  // namespace weir::broker
