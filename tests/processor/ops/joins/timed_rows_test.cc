#include "processor/ops/joins/timed_rows.h"

#include <gtest/gtest.h>

#include <deque>
#include <string>

#include "base/util/rng.h"
#include "processor/keys/group_table.h"

namespace weir::processor {
namespace {

struct ModelRow {
  int64_t time, lane;
  std::string key, values;
  bool operator==(const ModelRow&) const = default;
};

ModelRow model_of(const TimedRows::Row& r) { return {r.time, r.lane, std::string(r.key()), std::string(r.values())}; }

std::vector<ModelRow> found(TimedRows& rows, const std::string& key, uint64_t end) {
  std::vector<ModelRow> out;
  rows.find(GroupTable::hash_of(key), key, end, [&](TimedRows::Row& r) { out.push_back(model_of(r)); });
  return out;
}

/// Rows come in any order, the watermark passes them, others look for them by key, and the oldest are forgotten.
TEST(TimedRows, FindsWhatAPlainListFinds) {
  SplitMix64 random(3);
  for (uint64_t keys : {3u, 2000u}) {
    WindowRows::Budget budget{0, INT64_MAX, 0};
    TimedRows rows(budget);
    std::vector<ModelRow> ahead;
    std::deque<ModelRow> passed;
    int64_t w = 0;
    for (int round = 0; round < 400; ++round) {
      for (uint64_t i = random.below(40); i > 0; --i) {
        const ModelRow row{w + 1 + static_cast<int64_t>(random.below(300)), static_cast<int64_t>(random.below(3)),
                           "k" + std::to_string(random.below(keys)), std::to_string(random.below(1'000'000))};
        ASSERT_TRUE(rows.add({row.time, row.time}, row.lane, TimedRows::State::open, row.key, row.values));
        ahead.push_back(row);
      }
      w += static_cast<int64_t>(random.below(100));
      rows.pass(w);
      std::stable_sort(ahead.begin(), ahead.end(), [](const ModelRow& a, const ModelRow& b) {
        return std::tie(a.time, a.lane) < std::tie(b.time, b.lane);
      });
      while (!ahead.empty() && ahead[0].time <= w) passed.push_back(ahead[0]), ahead.erase(ahead.begin());
      ASSERT_EQ(rows.end() - rows.first(), passed.size());
      EXPECT_EQ(rows.next_ahead(), ahead.empty() ? INT64_MAX : ahead[0].time);
      // Sometimes nobody looks, sometimes so many that it is worth an index.
      for (uint64_t looks = random.below(3) * random.below(30); looks > 0; --looks) {
        const std::string key = "k" + std::to_string(random.below(keys));
        std::vector<ModelRow> want;
        for (const ModelRow& r : passed)
          if (r.key == key) want.push_back(r);
        ASSERT_EQ(found(rows, key, rows.end()), want);
      }
      for (uint64_t n = random.below(passed.size() + 1) / 2; n > 0; --n) rows.drop_first(), passed.pop_front();
      rows.free_bytes();
      ASSERT_EQ(budget.rows, static_cast<int64_t>(passed.size() + ahead.size()));
    }
    while (rows.first() < rows.end()) rows.drop_first();
    rows.pass(INT64_MAX - 1);
    while (rows.first() < rows.end()) rows.drop_first();
    EXPECT_EQ(budget.bytes, 0);
  }
}

TEST(TimedRows, RefusesWhatTheBudgetDoesNotHold) {
  WindowRows::Budget budget{0, 200, 0};
  TimedRows rows(budget);
  EXPECT_TRUE(rows.add({1, 1}, 0, TimedRows::State::open, "key", "values"));
  EXPECT_FALSE(rows.add({1, 1}, 0, TimedRows::State::open, "key", std::string(200, 'v')));
  rows.pass(1);
  EXPECT_EQ(found(rows, "key", rows.end()).size(), 1u);
}

}  // namespace
}  // namespace weir::processor
