#include "log/producers/producer_table.h"

#include <gtest/gtest.h>

#include <map>
#include <utility>

#include "base/util/rng.h"

namespace weir::log {
namespace {

using TimesById = std::map<ProducerId, WallMillis>;

void expect_table(const ProducerTable& table, const TimesById& model) {
  ASSERT_EQ(table.size(), model.size());
  auto next = model.begin();
  table.for_each([&](const ProducerEntry& e) {
    EXPECT_TRUE(e.id == next->first && e.last_timestamp == next->second && table.find(e.id) == &e) << e.id;
    ++next;
  });
  EXPECT_EQ(table.highest(), model.empty() ? nullptr : table.find(model.rbegin()->first));
}

TEST(ProducerTable, AgreesWithAMapAndLeavesItsCopiesAlone) {
  SplitMix64 random(5);
  ProducerTable table;
  TimesById model;
  std::vector<std::pair<ProducerTable, TimesById>> copies;
  for (WallMillis step = 0; step < 12'000; ++step) {
    const auto id = random.chance(1, 10) ? step : static_cast<ProducerId>(random.below(1500));
    if (random.chance(step < 6000 ? 1 : 9, 10)) {
      table.erase(id);
      model.erase(id);
      ASSERT_EQ(table.find(id), nullptr);
    } else {
      table.edit(id).last_timestamp = model[id] = step;
    }
    if (step % 1000 == 0) copies.emplace_back(table, model);
  }
  expect_table(table, model);
  for (const auto& [id, time] : model) table.erase(id);
  expect_table(table, {});
  for (const auto& [copy, then] : copies) expect_table(copy, then);
}

}  // namespace
}  // namespace weir::log
