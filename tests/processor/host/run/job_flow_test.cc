#include "processor/host/run/job_flow.h"

#include <gmock/gmock.h>

namespace weir::processor::host {
namespace {

/// A running job that reads two partitions, and has just written a row.
struct JobFlowTest : testing::Test {
  JobFlowTest() {
    job.inputs = {{"in", 0, 10, 0}, {"in", 1, 10, 0}};
    job.trends.input_ms = now;
  }
  JobFlow flow() const { return flow_of(job, problems, now).value_or(JobFlow()); }

  WallMillis now = 1'700'000'000'000;
  service::JobView job{.name = "j", .state = JobState::running, .rows_in = 20, .rows_out = 1, .lag = 0};
  std::vector<service::ProblemView> problems;
};

TEST_F(JobFlowTest, FlowsUntilItsInputEnds) {
  EXPECT_EQ(flow().kind, "flowing");
  now += 12'000;
  EXPECT_EQ(flow().message, "No new records have come from `in` for 12s.");
  job.state = JobState::paused;
  EXPECT_EQ(flow().kind, "");
}

TEST_F(JobFlowTest, PromisesRowsOnlyIfEventTimeFollowsTheClock) {
  job.rows_out = 0;
  job.watermark_ms = now;
  job.due_ms = now + 49'999;
  EXPECT_THAT(flow().message, testing::EndsWith("in about 50s."));
  job.progress.standing = {now - 5000, now, 5};
  EXPECT_EQ(flow().span_ms, std::nullopt);
  job.progress.standing = {};
  job.watermark_ms = now / 1000;
  job.due_ms = now / 1000 + 4000;
  EXPECT_EQ(flow().kind, "window_open");
  EXPECT_THAT(flow().message, testing::Not(testing::HasSubstr("in about")));
  now += 12'000;
  EXPECT_EQ(flow().kind, "no_input_open_window");
}

TEST_F(JobFlowTest, IsFilteredIfNothingPassesOrWindowsCloseWithoutRows) {
  job.rows_out = 0;
  EXPECT_EQ(flow().kind, "filtered");
  job.due_ms = now;
  job.progress.empty_windows = true;
  EXPECT_EQ(flow().kind, "filtered");
}

TEST_F(JobFlowTest, TellsABacklogFromABlock) {
  job.lag = 5000;
  job.lag_ms = 70'000;
  job.trends.lagging_since_ms = now - 10'000;
  EXPECT_EQ(flow().message, "The job is behind by 5,000 records, or 1m10s.");
  now += 5000;
  EXPECT_EQ(flow().kind, "blocked");
  job.wait = service::JobWait::of(service::WaitKind::stalled_output, "out");
  EXPECT_EQ(flow().message, "The job waits for `out`, which takes no rows.");
  EXPECT_FALSE(flow().warns) << "only the diagnosis warns";
}

TEST_F(JobFlowTest, NeverKeepsUpBesideAWarning) {
  job.progress.hold = {.topic = "in", .partition = 1};
  for (const auto& [kind, as_flow] : {std::pair{"job_drops_late", "late"},
                                      {"job_skips_records", "unreadable"},
                                      {"sink_refusing", "refused"},
                                      {"job_held_by_partition", "idle_partition"},
                                      {"not_advancing", "not_advancing"}}) {
    problems = {{.kind = kind, .message = "It is ill."}};
    EXPECT_EQ(flow().kind, as_flow);
    EXPECT_EQ(flow().message, "It is ill.");
    EXPECT_TRUE(flow().warns);
  }
  problems = {{.kind = "job_held_by_partition", .severity = service::Severity::info}};
  EXPECT_EQ(flow().about, "in/1");
  EXPECT_FALSE(flow().warns);
}

}  // namespace
}  // namespace weir::processor::host
