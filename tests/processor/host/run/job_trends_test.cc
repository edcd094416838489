#include "processor/host/run/job_trends.h"

#include <gtest/gtest.h>

namespace weir::processor::host {
namespace {

/// A running job that reports once a second.
struct ReportingJob {
  JobStatus status{.id = "id",
                   .state = JobState::running,
                   .rows_in = 0,
                   .rows_out = 0,
                   .late = 0,
                   .watermark_ms = 0,
                   .inputs = {{"t", 0, 40, 0}}};
  WallMillis now = 0;

  const service::JobTrendsView& report(int64_t rows, int64_t watermark_moves_ms) {
    const JobStatus before = status;
    *status.rows_in += rows;
    *status.inputs[0].position += rows;
    *status.watermark_ms += watermark_moves_ms;
    return status.trends = job_trends(before, status, now += 1000);
  }
};

TEST(JobTrends, OfAnIdleJobDoNotChange) {
  ReportingJob job;
  job.report(5, 1000);
  const std::string written = job.status.to_json();
  for (int i = 0; i < 100; ++i) job.report(0, 0);
  EXPECT_EQ(job.status.to_json(), written);
  EXPECT_EQ(JobStatus::parse(written)->trends.input_ms, 1000);
}

TEST(JobStatus, CountsWhatWaitsBehindATransactionOrForAJobThatStands) {
  struct Ends final : service::PartitionEnds {
    void refresh(std::function<void()> then) override { then(); }
    std::optional<End> end_of(const TopicPartition&) const override { return End{100, held_at}; }
    std::optional<Offset> held_at;
  };
  const auto lag_of = [](JobState state, std::optional<Offset> held_at, JobStatus::Number end_offset = {}) {
    Ends ends;
    ends.held_at = held_at;
    JobStatus status = ReportingJob().status;
    status.state = state;
    status.inputs[0].end_offset = end_offset;
    status.count_waiting(ends);
    return status.lag();
  };
  EXPECT_EQ(lag_of(JobState::running, std::nullopt), 0);
  EXPECT_EQ(lag_of(JobState::running, 40), 60);
  EXPECT_EQ(lag_of(JobState::running, 30), 0) << "it reads uncommitted records";
  EXPECT_EQ(lag_of(JobState::failed, std::nullopt), 60);
  EXPECT_EQ(lag_of(JobState::paused, std::nullopt, 50), 10);
  EXPECT_EQ(lag_of(JobState::finished, std::nullopt), 0);
}

}  // namespace
}  // namespace weir::processor::host
