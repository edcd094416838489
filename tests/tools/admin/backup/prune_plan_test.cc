#include "tools/admin/backup/prune_plan.h"

#include <gtest/gtest.h>

namespace weir::backup {
namespace {

/// There is a backup on each day, and it is the day of the last one.
struct PrunePlans : testing::Test {
  using Numbers = std::vector<int64_t>;
  static constexpr int64_t kDayMs = 86'400'000;
  PruneFacts facts;

  /// `topics` has the number of records for each id.
  PruneFacts::Backup& add(const std::map<uint64_t, uint64_t>& topics) {
    PruneFacts::Backup& backup = facts.backups.emplace_back();
    backup.number = std::ssize(facts.backups);
    facts.now_ms = facts.store_now_ms = backup.time_ms = backup.stored_ms = backup.number * kDayMs;
    for (const auto& [id, records] : topics) {
      backup.topics.insert(Uuid::from_random(id, id));
      backup.has_records |= records > 0;
    }
    return backup;
  }
  /// After the last backup so far.
  void lose_topic(uint64_t id) {
    facts.losses.push_back(
        {.tp = {"orders", 2}, .topic_id = Uuid::from_random(id, id), .backup = std::ssize(facts.backups)});
  }
  void lose_disks() { facts.losses.push_back({.backup = std::ssize(facts.backups)}); }
  Numbers kept(const PruneOptions& options = {}) const { return plan_prune(facts, options).kept; }
};

TEST_F(PrunePlans, KeepTheLastBackupBeforeALossUntilItIsRestored) {
  add({{1, 10}, {2, 10}});
  add({{1, 20}, {2, 20}});
  lose_topic(1);
  add({{1, 5}, {2, 30}});
  EXPECT_EQ(kept(), (Numbers{2, 3}));
  add({{1, 100}, {2, 100}});
  EXPECT_EQ(kept(), (Numbers{2, 4}));
  const copy::Review review = plan_prune(facts, {}).review;
  EXPECT_TRUE(review.allows());
  ASSERT_EQ(review.warnings.size(), 1U);
  EXPECT_NE(review.warnings[0].find("--backup 2 --topics orders --rename"), std::string::npos);
  facts.backups.erase(facts.backups.begin() + 1);
  EXPECT_EQ(kept(), (Numbers{1, 4})) << "the one before takes its place";
  facts.backups[0].topics.erase(Uuid::from_random(1, 1));
  EXPECT_EQ(kept(), Numbers{4}) << "unless it is older than the topic";
}

TEST_F(PrunePlans, LetDeletedTopicsGoUnlessNoneIsLeft) {
  add({{1, 10}});
  add({{1, 20}});
  add({});
  EXPECT_EQ(kept(), (Numbers{2, 3}));
  EXPECT_EQ(plan_prune(facts, {}).unread, (Numbers{3, 2}));
  add({{2, 0}});
  EXPECT_EQ(kept(), (Numbers{2, 4})) << "clients have created their topics again";
  add({{2, 1}});
  EXPECT_EQ(kept(), Numbers{5});
  EXPECT_TRUE(plan_prune(facts, {}).review.warnings.empty());
}

TEST_F(PrunePlans, KeepTheSchemasOfALostClusterWithoutTopics) {
  add({}).names = {"subject/orders-value"};
  lose_disks();
  add({});
  EXPECT_EQ(kept(), (Numbers{1, 2}));
}

TEST_F(PrunePlans, KeepTheJobsThatARestoreOfTopicsHasLeftOut) {
  add({{1, 10}}).names = {"job/billing"};
  EXPECT_FALSE(spans_a_loss(facts));
  lose_disks();
  add({{1, 10}});
  EXPECT_TRUE(spans_a_loss(facts));
  EXPECT_EQ(kept(), (Numbers{1, 2}));
  add({{1, 10}}).names = {"job/billing"};
  EXPECT_EQ(kept(), Numbers{3});
}

TEST_F(PrunePlans, CountOnlyWholeBackupsAndObjectToADamagedNewestOne) {
  add({{1, 10}});
  add({{1, 20}});
  add({{1, 30}}).damage = "a pack is damaged";
  EXPECT_FALSE(plan_prune(facts, {}).review.allows());
  EXPECT_TRUE(plan_prune(facts, {.numbers = {1}}).review.allows());
  add({{1, 40}});
  EXPECT_TRUE(plan_prune(facts, {.keep = 2}).review.allows());
  EXPECT_EQ(kept({.keep = 2}), (Numbers{2, 3, 4}));
  EXPECT_EQ(plan_prune(facts, {.keep = 2}).unread, Numbers{4});
  EXPECT_EQ(plan_prune(facts, {.keep = 3}).unread, Numbers{});
}

TEST_F(PrunePlans, RemoveNothingMoreBecauseOneClockIsWrong) {
  for (int day = 0; day < 4; ++day) add({{1, 10}});
  const PruneFacts right = facts;
  const PruneOptions options{.older_than_ms = 2 * kDayMs};
  EXPECT_EQ(kept(options), (Numbers{3, 4}));
  facts.now_ms += 100 * kDayMs;
  EXPECT_EQ(kept(options), (Numbers{3, 4})) << "this machine";
  facts.backups.back().stored_ms = facts.store_now_ms = facts.now_ms;
  EXPECT_EQ(kept(options), (Numbers{3, 4})) << "this machine, which also has the directory";
  facts = right;
  facts.backups[2].time_ms = 1;
  EXPECT_EQ(kept(options), (Numbers{3, 4})) << "the cluster";
  facts = right;
  facts.now_ms = facts.store_now_ms += 100 * kDayMs;
  EXPECT_EQ(kept(options), Numbers{4}) << "the time has really passed";
}

}  // namespace
}  // namespace weir::backup
