#include "processor/ops/windows/wake_queue.h"

#include <gtest/gtest.h>

#include <set>

#include "base/util/rng.h"

namespace weir::processor {
namespace {

std::vector<int64_t> taken(WakeQueue<int>& queue, int64_t until) {
  std::vector<WakeQueue<int>::Entry> entries;
  queue.take_until(until, entries);
  std::vector<int64_t> times;
  for (const auto& e : entries) times.push_back(e.time);
  std::sort(times.begin(), times.end());
  return times;
}

TEST(WakeQueue, GivesAllUpToATime) {
  SplitMix64 random(7);
  WakeQueue<int> queue;
  std::multiset<int64_t> model;
  EXPECT_EQ(queue.next(), kEndOfInput);
  for (int i = 0; i < 20'000; ++i) {
    if (random.below(20) > 0) {
      const int64_t time = static_cast<int64_t>(random.below(50'000)) - 20'000;  // also before 1970
      queue.add(time, i);
      model.insert(time);
    } else {
      // Mostly some entries, now and then those of several spans.
      const int64_t until = queue.next() + static_cast<int64_t>(random.below(random.below(10) > 0 ? 100 : 5'000));
      const auto end = model.upper_bound(until);
      ASSERT_EQ(taken(queue, until), std::vector<int64_t>(model.begin(), end));
      model.erase(model.begin(), end);
    }
    ASSERT_EQ(queue.next(), model.empty() ? kEndOfInput : *model.begin());
  }
  EXPECT_EQ(taken(queue, kEndOfInput).size(), model.size());
  EXPECT_TRUE(queue.empty());
}

TEST(WakeQueue, TakesTheEndOfTime) {
  WakeQueue<int> queue;
  queue.add(kEndOfInput, 1);
  queue.add(INT64_MIN, 2);
  queue.add(0, 3);
  EXPECT_EQ(taken(queue, INT64_MIN), std::vector<int64_t>{INT64_MIN});
  EXPECT_EQ(taken(queue, 0), std::vector<int64_t>{0});
  EXPECT_EQ(taken(queue, kEndOfInput), std::vector<int64_t>{kEndOfInput});
}

}  // namespace
}  // namespace weir::processor
