// What the host counts, together with the gauge and with the verdict that the diagnosis makes of it.
#include "processor/host/run/recent_records.h"

#include <gmock/gmock.h>

#include "base/views/left_out.h"
#include "broker/diagnosis/health/diagnosis.h"
#include "processor/host/run/job_losses.h"
#include "processor/host/run/job_trends.h"
#include "processor/host/run/job_view.h"

namespace weir::processor::host {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

struct RecentRecordsTest : testing::Test {
  RecentRecordsTest() {
    info.inputs = {{.topic = "in", .partitions = {{}, {}, {}}}};
    report();
  }
  /// Adds records to a partition. The unreadable ones go to another topic.
  void read(const RecordCounts& counts, size_t partition = 0) {
    info.stats.rows_in += counts.records - counts.unreadable;
    info.stats.rows_late += counts.late;
    info.stats.rows_skipped += counts.unreadable;
    info.stats.rows_set_aside += counts.unreadable;
    PartitionProgress& progress = info.inputs[0].partitions[partition].progress;
    progress.next_offset += counts.records;
    progress.left_out += counts.left_out();
    if (counts.left_out() > 0) progress.left_out_at = progress.next_offset - 1;
  }
  void report() {
    losses.look(info, now += 1000);
    JobStatus next = status_of(job, info, 1);
    next.trends = job_trends(status, next, now);
    losses.recent().add_to(next);
    status = std::move(next);
  }
  /// The problems after so many seconds, of which each has these records.
  std::string after(int seconds, const RecordCounts& counts = {}) {
    for (int i = 0; i < seconds; ++i) {
      read(counts);
      report();
    }
    std::string out;
    problems = broker::health::diagnose_job(job_view(job, *JobStatus::parse(status.to_json()), now), now);
    for (const service::ProblemView& p : problems)
      out += (p.severity == service::Severity::critical ? "critical " : "") + p.kind + ": " + p.message;
    return out;
  }
  double gauge() const { return service::left_out_ratio(status.trends, now); }

  JobDefinition job{.id = "id", .name = "j"};
  JobInfo info{.name = "j", .state = JobState::running, .keeps_late = true};
  JobLosses losses;
  JobStatus status;
  std::vector<service::ProblemView> problems;
  WallMillis now = 1'700'000'000'000;
};

TEST_F(RecentRecordsTest, AFastLogWarnsWithinSecondsAndForThreeMinutes) {
  EXPECT_EQ(after(600, {100'000, 500}), "");
  EXPECT_DOUBLE_EQ(gauge(), 0.005);
  EXPECT_THAT(after(4, {100'000, 5000}),
              StartsWith("job_drops_late: Job j drops records as late: 33,000 of the last 3,000,000"));
  EXPECT_THAT(after(179, {100'000}), HasSubstr("The records are from in-0."));
  EXPECT_DOUBLE_EQ(gauge(), 0.011);
  EXPECT_EQ(after(2, {100'000}), "");
  EXPECT_EQ(gauge(), 0);
}

TEST_F(RecentRecordsTest, ALogWithOneRecordAMinuteWarnsAtTheFifth) {
  const auto minutes = [&](int count, const RecordCounts& counts) {
    for (int i = 0; i < count; ++i) {
      after(59);
      after(1, counts);
    }
    return after(0);
  };
  EXPECT_EQ(minutes(100, {1}), "");
  EXPECT_EQ(minutes(4, {1, 0, 1}), "");
  EXPECT_EQ(gauge(), 0);
  EXPECT_THAT(minutes(1, {1, 0, 1}), HasSubstr("skips records that it cannot read: 5 of the last 60."));
  EXPECT_EQ(minutes(4, {1}), "");
  EXPECT_EQ(minutes(1, {1, 0, 1}), "") << "one more does not bring the warning back";
}

TEST_F(RecentRecordsTest, LateAndUnreadableRecordsCountTogether) {
  EXPECT_THAT(after(1, {100, 2, 3}), StartsWith("job_skips_records"));
  EXPECT_EQ(problems.size(), 1u);
  EXPECT_DOUBLE_EQ(gauge(), 0.05);
  after(1, {100, 20, 20});
  EXPECT_EQ(problems.size(), 2u);
}

TEST_F(RecentRecordsTest, TombstonesAndABacklogAreNotLeftOut) {
  info.stats.rows_skipped += 500;
  EXPECT_EQ(after(1), "");
  info.stats.backlog = {1000, 100, 400};
  EXPECT_EQ(after(1, info.stats.backlog), "");
  EXPECT_THAT(after(1, {20, 0, 10}), HasSubstr("10 of the last 520"));
}

TEST_F(RecentRecordsTest, NamesThePartitionsThatLoseMuch) {
  read({100, 1}, 0);
  read({100, 50}, 2);
  EXPECT_THAT(after(1), testing::EndsWith("The records are from in-2."));
  EXPECT_EQ(problems.at(0).next, "weir consume -p 2 -o 90 --to 100 in");
}

TEST_F(RecentRecordsTest, IsCriticalOnlyWhileNearlyAllAreLate) {
  after(100, {10});
  EXPECT_THAT(after(1, {10, 10}), StartsWith("job_drops_late"));
  EXPECT_THAT(after(3, {10, 10}), StartsWith("critical job_drops_late"));
  EXPECT_EQ(gauge(), 1);
  EXPECT_THAT(after(11, {10}), StartsWith("job_drops_late"));
}

TEST_F(RecentRecordsTest, AnotherNodeContinuesTheWarning) {
  const JobInfo checkpoint = info;
  const std::string warning = after(1, {100, 0, 10});
  losses = {};
  losses.begin_run(status);
  info = checkpoint;
  EXPECT_EQ(after(1), warning);
  EXPECT_EQ(after(1, {100, 0, 10}), warning) << "it reads the same records again";
  EXPECT_THAT(after(1, {1, 0, 1}), HasSubstr("11 of the last 101"));
}

TEST_F(RecentRecordsTest, TheNextRunOnTheSameNodeCountsFromItsFirstRecord) {
  after(1, {100, 0, 10});
  losses.begin_run(status);
  // No checkpoint has these.
  info.stats.rows_set_aside = 0;
  info.inputs[0].partitions[0].progress.left_out = 0;
  after(1);
  EXPECT_THAT(after(1, {100, 0, 5}), HasSubstr("15 of the last 200"));
}

TEST_F(RecentRecordsTest, AnIdleJobKeepsItsStatus) {
  after(1, {100, 1});
  const std::string written = status.to_json();
  after(4000);
  EXPECT_EQ(status.to_json(), written);
}

}  // namespace
}  // namespace weir::processor::host
