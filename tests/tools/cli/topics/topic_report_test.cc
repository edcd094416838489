#include "tools/cli/topics/topic_report.h"

#include <gtest/gtest.h>

namespace weir::cli {
namespace {

wire::MetadataResponse::MetadataResponsePartition led_by_first(std::vector<BrokerId> isr) {
  return {.leader_id = 1, .replica_nodes = {1, 2, 3}, .isr_nodes = std::move(isr)};
}

TEST(PartitionCondition, TakesNoWritesBelowItsMinimum) {
  EXPECT_TRUE(condition_of(led_by_first({1, 2}), 2, {}).under_replicated);
  EXPECT_FALSE(condition_of(led_by_first({1, 2}), 2, {}).refuses_writes);
  EXPECT_TRUE(condition_of(led_by_first({1}), 2, {}).refuses_writes);
  EXPECT_FALSE(condition_of(led_by_first({1, 2, 3}), 5, {}).refuses_writes);
}

TEST(PartitionCondition, DoesNotBelieveMetadataAboutSilentNodes) {
  NodeStorage nodes;
  nodes.silent = {2};
  EXPECT_TRUE(condition_of(led_by_first({1, 2}), 1, nodes).refuses_writes);
  EXPECT_FALSE(condition_of(led_by_first({1, 3}), 1, nodes).refuses_writes);
}

TEST(PartitionCondition, AMoveIsNotAFailureAndHidesNone) {
  const PartitionCondition move{.adding = {3}, .removing = {2}};
  EXPECT_TRUE(condition_of(led_by_first({1, 2}), 2, {}, move).moves());
  EXPECT_FALSE(condition_of(led_by_first({1, 2}), 2, {}, move).under_replicated);
  EXPECT_TRUE(condition_of(led_by_first({1}), 1, {}, move).under_replicated);
}

}  // namespace
}  // namespace weir::cli
