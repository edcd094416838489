#include "broker/diagnosis/status/change_log.h"

#include <gtest/gtest.h>

namespace weir::broker {
namespace {

ReplicaFigures replica_at(PartitionId partition, Offset end, bool removed = false) {
  return {{.topic = "t", .partition = partition, .log_end = end, .size_bytes = end, .removed = removed}};
}

/// Returns how many entries that took.
size_t catch_up(ListMirror& mirror, const ChangeLog& log) {
  size_t entries = 0;
  for (bool more = true; more;) {
    NodeState page;
    log.add_changes({wire::WeirNodeViewRequest::kChanges, mirror.log_id, mirror.seen}, page);
    EXPECT_LE(page.partitions.size(), ChangeLog::kPageEntries);
    entries += page.partitions.size() + page.parts.size();
    more = page.more;
    mirror.take(page);
  }
  return entries;
}

TEST(ChangeLog, AReaderGetsOnlyWhatHasChangedAndSnapshotsStay) {
  ChangeLog log(7);
  ListMirror mirror;
  for (PartitionId p = 0; p < 2500; ++p) log.put(replica_at(p, 1));
  log.put(NodeState::Part{3, {{"g"}}});
  EXPECT_EQ(catch_up(mirror, log), 2501U);
  const auto before = mirror.lists.snapshot();
  log.put(replica_at(0, 1));
  log.put(NodeState::Part{3, {{"g"}}});
  EXPECT_EQ(catch_up(mirror, log), 0U);
  log.put(replica_at(1, 5));
  log.put(replica_at(1, 9));
  log.put(replica_at(2, 0, true));
  log.put(NodeState::Part{3});
  EXPECT_EQ(catch_up(mirror, log), 3U);
  EXPECT_EQ(mirror.lists.replicas.find("t", 2), nullptr);
  EXPECT_EQ(mirror.lists.replicas.bytes(), 2498 + 9);
  EXPECT_EQ(mirror.lists.part_entries, 0U);
  EXPECT_EQ(before->replicas.find("t", 1)->log_end, 1);
  EXPECT_NE(before->replicas.find("t", 2), nullptr);
}

TEST(ChangeLog, AReaderStartsOverWhenRemovalsAreForgotten) {
  ChangeLog log(7);
  ListMirror mirror;
  log.put(replica_at(0, 1));
  log.put(replica_at(1, 1));
  catch_up(mirror, log);
  for (size_t i = 0; i <= ChangeLog::kRemovalsKept; ++i) {
    log.put(replica_at(1, 1));
    log.put(replica_at(1, 0, true));
  }
  EXPECT_EQ(catch_up(mirror, log), 1U);
  EXPECT_EQ(mirror.lists.replicas.size(), 1U);
}

}  // namespace
}  // namespace weir::broker
