#include "tools/drill/outage.h"

#include <gtest/gtest.h>

namespace weir::drill {
namespace {

TEST(LongestSilence, IsTheLongestThatTouchesTheTime) {
  const std::vector<int64_t> acks{0, 500, 510, 900, 910, 2000};
  EXPECT_EQ(longest_silence(acks, 505, 910), 390);
  EXPECT_EQ(longest_silence(acks, 100, 505), 500);
  EXPECT_EQ(longest_silence(acks, 905, 1500), 1090);
}

TEST(LongestSilence, WithoutALaterAcknowledgementItLastsToTheEnd) {
  EXPECT_EQ(longest_silence({100}, 200, 1100), 1000);
  EXPECT_EQ(longest_silence({}, 200, 1100), 900);
}

TEST(Outage, PartitionsOfTheVictimAreApart) {
  const Outage o = outage_of({{0, 10, 400, 410}, {0, 10, 30, 410}, {0, 200, 410}}, {true, false, false}, 10, 410);
  EXPECT_EQ(o.led_ms, 390);
  EXPECT_EQ(o.others_ms, 380);
  EXPECT_EQ(o.all_ms, 390);
  EXPECT_FALSE(outage_of({{0, 10}}, {false}, 0, 10).led_ms);
}

TEST(Stalls, OverlappingOnesAreJoinedAndTheLastLastsUntilNow) {
  const AckTimes acks{{500, 510, 900, 910, 920}, {600, 1000, 1010, 1020, 1100, 1190}, {}};
  EXPECT_EQ(stalls_of(acks, 930, 100), (std::vector<Stall>{{510, 1000, 400}}));
  EXPECT_EQ(stalls_of({{0, 200, 210}}, 900, 100), (std::vector<Stall>{{0, 200, 200}, {210, 900, 690}}));
}

TEST(Throughput, CountsCompleteStepsAndStaysSmall) {
  const AckTimes acks{{0, 99, 250}, {100, 310}};
  EXPECT_EQ(throughput_of(acks, 320, 4).records, (std::vector<int64_t>{8, 4, 4}));
  const Throughput day = throughput_of(acks, 86'400'000, 4);
  EXPECT_LE(std::ssize(day.records), Throughput::kStepsMax);
  EXPECT_EQ(day.records[0], 20);
}

}  // namespace
}  // namespace weir::drill
