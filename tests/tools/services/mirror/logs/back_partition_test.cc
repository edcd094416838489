#include "tools/services/mirror/logs/back_partition.h"

#include <algorithm>
#include <random>

#include <gtest/gtest.h>

#include "tests/tools/services/mirror/memory_log.h"
#include "tools/services/mirror/logs/back_records.h"

namespace weir::mirror {
namespace {

struct BackPartition : testing::Test {
  BackPartition() { cut_over(); }

  /// Two records before the cut, and then 30 committed ones among markers and aborted ones.
  void cut_over() {
    source = {};
    source.add("k", "before");
    source.add("k", "the cut");
    here = source;
    stored = {.at = {2, 2}, .landmarks = {{2, 2}}, .producer = 99};
    for (int i = 0; i < 20; ++i) {
      here.add("k", std::to_string(100 + *here.end()), 7);
      here.add("k", std::to_string(100 + *here.end()));
      here.finish(7, i % 2 == 0);
    }
  }
  Status run(MemoryLog& replica, const std::set<Offset>& stops = {}) {
    MemoryLogSet theirs({&source}), ours({&replica});
    ReturnJob job{{"t", 0}, stored, rules, *replica.end(), stops};
    return return_records(theirs, ours, {&job, 1}, [&](const auto&) -> Status {
      if (save_fails()) return ErrorCode::not_leader_or_follower;
      stored = job.progress;
      return {};
    });
  }
  Offset translate(Offset offset) { return *PartitionReturn(source, here, stored, rules).translate(offset); }

  MemoryLog source, here;
  ReturnProgress stored;
  std::function<bool()> save_fails = [] { return false; };
  PartitionReturn::Rules rules{.batch_bytes_max = 200};
};

TEST_F(BackPartition, EveryOffsetLeadsToTheSameRecords) {
  ASSERT_TRUE(run(here, {0, 2, 7, 30, 62, 70}));
  EXPECT_EQ(stored.written, 30);
  for (const bool compacted : {false, true}) {
    rules.compacted = compacted;
    for (Offset offset = 0; offset <= 63; ++offset)
      EXPECT_EQ(source.values(translate(offset)), here.values(offset)) << offset;
  }
}

TEST_F(BackPartition, DeletedRecordsAreCountedAndLeftOut) {
  here.first = 20;
  ASSERT_TRUE(run(here, {10, 20}));
  EXPECT_EQ(stored.deleted, 18);
  for (Offset offset = 2; offset <= 62; ++offset)
    EXPECT_EQ(source.values(translate(offset)), here.values(offset)) << offset;
}

TEST_F(BackPartition, RefusesAnotherWriterButNotAnAbort) {
  source.add("k", "aborted", 5);
  source.finish(5, false);
  source.before_append = [&](const Buffer&) -> Status {
    if (stored.written > 0 && !rules.force) source.add("k", "stray");
    return {};
  };
  EXPECT_EQ(run(here).code(), ErrorCode::policy_violation);
  EXPECT_GT(stored.written, 0);
  rules.force = true;
  ASSERT_TRUE(run(here));
  for (Offset offset = 0; offset <= 62; ++offset) {
    auto values = source.values(translate(offset));
    std::erase(values, "stray");
    EXPECT_EQ(values, here.values(offset)) << offset;
  }
}

TEST_F(BackPartition, RefusesASourceThatHasLostRecords) {
  source = {};
  EXPECT_EQ(run(here).code(), ErrorCode::policy_violation);
}

TEST_F(BackPartition, SplitsBatchesUntilOneRecordIsTooLarge) {
  source.bytes_max = 100;
  here.add("k", std::string(500, 'x'));
  EXPECT_EQ(run(here).code(), ErrorCode::message_too_large);
  EXPECT_EQ(stored.written, 30);
  source.bytes_max = 1'000;
  ASSERT_TRUE(run(here));
  EXPECT_EQ(source.values(0), here.values(0));
}

TEST_F(BackPartition, AKeyWhoseTombstoneHasExpiredIsDeletedOnce) {
  source = {};
  for (const char* key : {"kept", "deleted"}) source.add(key, key);
  here = source;
  here.add("deleted", "");
  here.add("new", "new");
  here.remove(1);
  here.remove(2);
  rules.compacted = true;
  rules.tombstone_time = 5;
  save_fails = [saves = 0]() mutable { return ++saves == 2; };
  ASSERT_FALSE(run(here, {3}));
  ASSERT_TRUE(run(here, {3}));
  EXPECT_EQ(source.values(2), (std::vector<std::string>{"", "new"}));
  EXPECT_EQ(translate(3), 3);
}

TEST_F(BackPartition, CrashesLateBatchesAndUnequalReplicasDoubleAndLoseNothing) {
  rules.compacted = true;
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    cut_over();
    MemoryLog cleaned = here;
    for (Offset offset = 3; offset < 60; offset += 3)
      if (random() % 2 == 0) cleaned.remove(offset);
    std::vector<Buffer> delayed;
    save_fails = [&] { return random() % 4 == 0; };
    source.before_append = [&](const Buffer& batch) -> Status {
      if (!delayed.empty() && random() % 2 == 0) (void)source.deliver(delayed[random() % delayed.size()]);
      delayed.push_back(batch);
      return random() % 3 == 0 ? ErrorCode::request_timed_out : ErrorCode::none;
    };
    const Offset group = 2 + random() % 60;
    for (Status status = ErrorCode::cancelled; !status;) {
      ASSERT_TRUE(error_is_retriable(status.code())) << seed << status.error().message();
      rules.batch_bytes_max = 100 + random() % 100;
      status = run(random() % 2 == 0 ? here : cleaned, {group});
    }
    for (const Buffer& batch : delayed) (void)source.deliver(batch);
    const auto written = source.values(2), unread = source.values(translate(group));
    ASSERT_TRUE(std::ranges::is_sorted(written)) << seed;
    ASSERT_TRUE(std::ranges::includes(here.values(2), written)) << seed;
    ASSERT_TRUE(std::ranges::includes(written, cleaned.values(2))) << seed;
    ASSERT_TRUE(std::ranges::includes(unread, cleaned.values(group))) << seed;
    ASSERT_TRUE(std::ranges::includes(here.values(group), unread)) << seed;
  }
}

}  // namespace
}  // namespace weir::mirror
