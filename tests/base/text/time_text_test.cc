#include "base/text/time_text.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"

namespace weir {
namespace {

TEST(TimeText, TakesZonesAndShortForms) {
  for (const char* text : {"2023-11-14T22:13:00Z", "2023-11-14 22:13:00", "2023-11-14T22:13", "2023-11-14T23:13+01:00",
                           "2023-11-14 16:43:00.000000001-05:30"})
    EXPECT_EQ(parse_time(text), 1'699'999'980'000) << text;
  EXPECT_EQ(parse_time("2023-11-14"), 1'699'920'000'000);
  for (const char* text :
       {"", "2023-11-14T", "2023-02-30", "2023-11-14T25:00", "2023-11-14T22:13:00+25:00", "yesterday!"})
    EXPECT_EQ(parse_time(text), std::nullopt) << text;
}

TEST(TimeText, ReadsWhatItWrites) {
  EXPECT_EQ(rfc3339(1'700'000'000'500), "2023-11-14T22:13:20.5Z");
  SplitMix64 random(7);
  for (int i = 0; i < 2000; ++i) {
    const int64_t ms = static_cast<int64_t>(random.below(310'000'000'000'000)) - 60'000'000'000'000;
    ASSERT_EQ(parse_time(rfc3339(ms)), ms);
  }
}

}  // namespace
}  // namespace weir
