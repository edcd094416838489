#include "processor/host/run/job_losses.h"

#include <gmock/gmock.h>

namespace weir::processor::host {
namespace {

struct JobLossesTest : testing::Test {
  JobLossesTest() { second(0); }
  /// What a second with so many rows loses.
  std::string second(int64_t rows) {
    info.stats.rows_in += rows;
    std::string out;
    for (const service::Loss& loss : losses.look(info, now += 1000))
      out += std::to_string(loss.count) + " " + loss.source + (loss.severity == service::Severity::info ? "" : "!");
    return out;
  }
  JobInfo info{.name = "j", .state = JobState::running};
  JobLosses losses;
  WallMillis now = 0;
};

TEST_F(JobLossesTest, ATrickleIsANoteAndOneInFiftyAWarning) {
  for (int i = 0; i < 3600; ++i) {
    info.stats.rows_late += 1;
    ASSERT_EQ(second(200), "1 late");
  }
  std::string last;
  for (int i = 0; i < 30; ++i) {
    info.stats.rows_late += 4;
    last = second(200);
  }
  EXPECT_EQ(last, "4 late!");
}

TEST_F(JobLossesTest, TombstonesAndRecordsInASideTopicAreNotLost) {
  info.keeps_late = true;
  info.stats.rows_skipped = info.stats.rows_late = 50;
  EXPECT_EQ(second(50), "");
  info.stats.rows_skipped += 20;
  info.stats.rows_dropped = 17;
  EXPECT_EQ(second(0), "17 unreadable!");
}

TEST_F(JobLossesTest, AReplayOrASavepointLosesNothingAgain) {
  losses.begin_run({.late = 30, .skipped = 30});
  info.outputs = {{.refused = 4}};
  EXPECT_EQ(second(0), "");
  info.stats.rows_late = info.stats.rows_skipped = info.stats.rows_dropped = 30;
  EXPECT_EQ(second(100), "");
  losses.begin_run({});
  info.stats.rows_late = 500;
  EXPECT_EQ(second(1000), "");
  info.outputs[0].refused = 5;
  info.records_gone = 2;
  EXPECT_EQ(second(1000), "2 deleted!1 refused!");
}

}  // namespace
}  // namespace weir::processor::host
