#include "replication/controller/deleted_ends.h"

#include <gtest/gtest.h>

#include "base/cluster/version_levels.h"
#include "replication/metadata/history.h"
#include "replication/metadata/image_builder.h"

namespace weir::replication {
namespace {

/// Broker 1 leads the first partition. The second has no leader, and broker 2 was the last in sync.
ImageBuilder after_a_deletion(const Uuid& id, WeirVersion level) {
  ImageBuilder builder("c");
  builder.replay(wire::FeatureLevelRecord{kWeirVersionFeature, level});
  builder.replay(wire::TopicRecord{"t", id});
  builder.replay(
      wire::PartitionRecord{.partition_id = 0, .topic_id = id, .replicas = {2, 1}, .isr = {2, 1}, .leader = 1});
  builder.replay(wire::PartitionRecord{.partition_id = 1, .topic_id = id, .replicas = {1, 2}, .isr = {2}});
  builder.replay(wire::RemoveTopicRecord{id});
  return builder;
}

TEST(DeletedEnds, AreTakenOnceAndOnlyFromTheirReporters) {
  const Uuid id = Uuid::from_random(1, 2);
  ImageBuilder builder = after_a_deletion(id, kOldestLevel);
  wire::BrokerHeartbeatRequest heartbeat{.broker_id = 1,
                                         .deleted_ends = {{id, 0, 70}, {id, 1, 5}, {id, 2, 5}, {{}, 0, 5}}};
  for (const auto& record : record_deleted_ends(builder.state(), heartbeat)) builder.replay(record);
  EXPECT_TRUE(record_deleted_ends(builder.state(), heartbeat).empty());
  const std::vector<wire::TopicHistory> histories = all_histories(builder.state());
  ASSERT_EQ(histories.size(), 1U);
  EXPECT_EQ(histories[0].name, "t");
  EXPECT_EQ(histories[0].partitions.at(0).end, 70);
  EXPECT_TRUE(awaits_end(builder.state(), id, 1, 2));
  EXPECT_EQ(builder.state().deleted_ids->size(), 1U);
}

TEST(DeletedEnds, AreNotKeptWhileAnOlderNodeWouldDropThem) {
  const Uuid id = Uuid::from_random(1, 2);
  const ImageBuilder builder = after_a_deletion(id, 4);
  EXPECT_TRUE(builder.state().deleted.empty());
  EXPECT_TRUE(record_deleted_ends(builder.state(), {.broker_id = 1, .deleted_ends = {{id, 0, 70}}}).empty());
  EXPECT_TRUE(all_histories(builder.state()).at(0).deleted);
}

}  // namespace
}  // namespace weir::replication
