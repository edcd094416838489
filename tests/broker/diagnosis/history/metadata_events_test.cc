#include "broker/diagnosis/history/metadata_events.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "replication/metadata/image_builder.h"

namespace weir::broker {
namespace {

TEST(MetadataEvents, APartitionWithTwoRecordsInABatchCountsOnce) {
  const Uuid id = Uuid::from_random(1, 2);
  replication::ImageBuilder before("cluster");
  before.replay(wire::TopicRecord{.name = "t", .topic_id = id});
  replication::MetadataRecords records;
  for (PartitionId p = 0; p < 3; ++p) {
    before.replay(
        wire::PartitionRecord{.partition_id = p, .topic_id = id, .replicas = {1, 2}, .isr = {2}, .leader = 2});
    const wire::PartitionChangeRecord change{.partition_id = p, .topic_id = id, .isr = std::vector{2, 1}, .leader = 1};
    records.insert(records.end(), 2, change);
  }
  wire::RecordBatchBuilder builder;
  builder.append(1000, std::nullopt, std::nullopt);
  const Buffer batch = builder.build();
  std::vector<std::string> lines;
  for (const auto& event : metadata_events(*wire::RecordBatchView::parse(batch.bytes()), records, before.state()))
    lines.push_back(event.text);
  EXPECT_THAT(lines,
              testing::ElementsAre("3 partitions of t: leader 2 → 1", "3 partitions of t: node 1 is in the ISR again"));
}

TEST(MetadataEvents, SayWhetherALeaderHasSteppedDownOrFailed) {
  const Uuid id = Uuid::from_random(1, 2);
  replication::ImageBuilder before("cluster");
  before.replay(wire::RegisterBrokerRecord{.broker_id = 2, .fenced = false});
  before.replay(wire::TopicRecord{.name = "t", .topic_id = id});
  before.replay(
      wire::PartitionRecord{.partition_id = 0, .topic_id = id, .replicas = {1, 2}, .isr = {1, 2}, .leader = 2});
  wire::RecordBatchBuilder builder;
  builder.append(1000, std::nullopt, std::nullopt);
  const Buffer batch = builder.build();
  const auto state_after = [&](const replication::MetadataRecords& records) {
    for (const auto& event : metadata_events(*wire::RecordBatchView::parse(batch.bytes()), records, before.state()))
      if (event.kind == service::EventKind::leader_change) return event.state;
    return std::string("no event");
  };
  const wire::PartitionChangeRecord preferred{.partition_id = 0, .topic_id = id, .leader = 1};
  const wire::PartitionChangeRecord without{.partition_id = 0, .topic_id = id, .isr = std::vector{1}, .leader = 1};
  const wire::BrokerRegistrationChangeRecord stop{.broker_id = 2, .in_controlled_shutdown = 1};
  EXPECT_EQ(state_after({preferred}), "planned");
  EXPECT_EQ(state_after({stop, without}), "planned");
  EXPECT_EQ(state_after({without}), "failover");
}

}  // namespace
}  // namespace weir::broker
