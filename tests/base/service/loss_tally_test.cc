#include "base/service/loss_tally.h"

#include <gmock/gmock.h>

namespace weir::service {
namespace {

TEST(LossTally, ACounterKeepsItsSourceUntilItIsForgotten) {
  LossTally tally(1);
  const auto first = [&] {
    std::vector<Loss> all;
    tally.add_to(all, 10);
    EXPECT_LE(all.size(), LossTally::kLossesMax);
    return std::pair(all.at(0).source, all.at(0).mark);
  };
  tally.count({"kind", "a", "late", 0, 2}, 1);
  tally.count({"kind", "a", "late", 0, 3}, 2);
  EXPECT_THAT(first(), testing::Pair("late/1/1", 5));
  for (size_t i = 0; i < LossTally::kLossesMax; ++i) tally.note({"kind", "b", std::to_string(i), 1}, 3);
  tally.count({"kind", "a", "late", 0, 1}, 4);
  EXPECT_THAT(first(), testing::Pair("late/1/4", 1));
}

}  // namespace
}  // namespace weir::service
