#include "replication/partition/fetch_pace.h"

#include <gtest/gtest.h>

namespace weir::replication {
namespace {

constexpr MonoTime kPaceStart{1'000'000'000};

class FetchPaceTest : public ::testing::Test {
 protected:
  /// Has got records twice, `pause` apart, and has sent a fetch at kPaceStart.
  FetchPace pace_after_records(Duration round_trip, Duration pause) {
    link_.told(round_trip);
    FetchPace pace(link_);
    pace.answered(true, kPaceStart - pause);
    pace.answered(true, kPaceStart);
    pace.sent(kPaceStart);
    return pace;
  }

  ResourceModel link_{flow::kLink};
};

TEST_F(FetchPaceTest, APollAfterRecordsWaitsForTheirAcknowledgment) {
  FetchPace pace = pace_after_records(100us, 100us);
  EXPECT_EQ(pace.next_fetch(0, false), kPaceStart + flow::kFetchGrace);
  EXPECT_LE(pace.next_fetch(0, true), kPaceStart);
  pace.answered(false, kPaceStart);
  EXPECT_LE(pace.next_fetch(0, false), kPaceStart);
}

TEST_F(FetchPaceTest, AShortLinkHasOnePollAndFewReports) {
  const FetchPace pace = pace_after_records(2ms, 2ms);
  EXPECT_EQ(pace.next_fetch(1, false), MonoTime::max());
  EXPECT_LE(pace.next_fetch(flow::kOpenFetchesMax - 1, true), kPaceStart);
  EXPECT_EQ(pace.next_fetch(flow::kOpenFetchesMax, true), MonoTime::max());
}

TEST_F(FetchPaceTest, ALongLinkIsFilledWhileRecordsKeepComing) {
  FetchPace pace = pace_after_records(32ms, 40ms);
  EXPECT_NEAR((pace.next_fetch(1, false) - kPaceStart) / 1us, 4000, 1);
  EXPECT_NEAR((pace.next_fetch(10, true) - kPaceStart) / 1us, 2000, 1);
  EXPECT_EQ(pace.next_fetch(24, true), MonoTime::max());
  pace.sent(kPaceStart + 130ms);
  EXPECT_EQ(pace.next_fetch(1, false), MonoTime::max()) << "the records have ended";
  EXPECT_EQ(pace_after_records(32ms, 1s).next_fetch(1, false), MonoTime::max()) << "they are rare";
}

}  // namespace
}  // namespace weir::replication
