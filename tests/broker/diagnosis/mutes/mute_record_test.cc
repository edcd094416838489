#include "broker/diagnosis/mutes/mute_record.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "base/cluster/time_marks.h"
#include "base/text/json_writer.h"
#include "broker/diagnosis/losses/loss_store.h"

namespace weir::broker {
namespace {

constexpr WallMillis kMutedAt = 1'700'000'000'000;

TEST(MuteRecord, IsAnAccountThatShowsNoLoss) {
  const service::MuteView mute{"group_behind", "a/\"b\"", service::Severity::critical, kMutedAt, kMutedAt + 5, "u", 7};
  const auto account = LossStore::parse(JsonWriter().value(account_of_mute({}, mute, kMutedAt)).take());
  ASSERT_TRUE(account.ok());
  EXPECT_FALSE(account->finding(kMutedAt));
  const service::MuteView read = mute_in(*account).value_or(service::MuteView{});
  EXPECT_EQ(JsonWriter().value(read).take(), JsonWriter().value(mute).take());
  EXPECT_EQ(read.n, 7);
}

TEST(MuteRecord, DamagedTextMutesNothingElse) {
  const LossAccount whole = account_of_mute({}, {"node_down", "2"}, kMutedAt);
  std::mt19937 random(whole.detail.size());
  for (int i = 0; i < 1000; ++i) {
    LossAccount damaged = whole;
    damaged.detail[random() % damaged.detail.size()] = static_cast<char>(random());
    const auto mute = mute_in(damaged);
    EXPECT_TRUE(!mute || (mute->kind == "node_down" && mute->subject == "2")) << damaged.detail;
  }
}

TEST(MuteRecord, NeverHasMoreTimeLeftThanItWasGiven) {
  const service::MuteView mute{.since_ms = kMutedAt, .until_ms = kMutedAt + 1000};
  EXPECT_FALSE(is_over(mute, kMutedAt + 999));
  EXPECT_TRUE(is_over(mute, kMutedAt + 1000));
  EXPECT_FALSE(is_over(mute, kMutedAt - kMarkAheadMsMax));
  EXPECT_TRUE(is_over(mute, kMutedAt - kMarkAheadMsMax - 1));
  EXPECT_FALSE(is_over({.since_ms = kMutedAt}, 0));
}

TEST(MuteRecord, OnlyEndedOnesGiveWayInTheBook) {
  LossBook book;
  book.merge(account_of_mute(book, {"node_down", "2"}, 0), true, 0);
  for (size_t i = 0; i < 3 * LossBook::kSubjectsMax; ++i)
    book.merge(end_of_mute(account_of_mute(book, {"group_behind", std::to_string(i)}, 5)), true, kMutedAt);
  EXPECT_EQ(book.entries.size(), LossBook::kSubjectsMax);
  EXPECT_NE(book.find(key_of_mute("node_down", "2")), nullptr);
}

/// Nodes with wrong clocks mute and unmute. Another gets their records in any order, and must end with the last word.
TEST(MuteRecord, TheLastChangeCountsWhateverTheClocksAndTheOrder) {
  for (uint32_t seed = 0; seed < 50; ++seed) {
    std::mt19937 random(seed);
    LossBook current, other;
    std::vector<LossAccount> records;
    std::map<std::string, int64_t> last;  // the step that has muted the subject; -1: none
    for (int64_t step = 0; step < 20; ++step) {
      const std::string subject = std::to_string(random() % 3);
      const WallMillis now = kMutedAt + static_cast<int64_t>(random() % 3) * 3'600'000;
      const LossAccount* before = current.find(key_of_mute("node_down", subject));
      const bool ends = before && before->holds_mute() && random() % 2 == 0;
      // A node that has not heard of the new mute yet may end the old one, whose time is up.
      if (before && before->holds_mute()) records.push_back(end_of_mute(*before));
      if (!ends) records.push_back(account_of_mute(current, {.kind = "node_down", .subject = subject, .n = step}, now));
      current.merge(records.back(), true, now);
      last[subject] = ends ? -1 : step;
    }
    std::ranges::shuffle(records, random);
    for (const LossAccount& record : records) other.merge(record, true, kMutedAt);
    for (const auto& [subject, step] : last) {
      const auto mute = mute_in(other.entries.at(key_of_mute("node_down", subject)).account);
      ASSERT_EQ(mute ? mute->n : -1, step) << "seed " << seed;
    }
  }
}

}  // namespace
}  // namespace weir::broker
