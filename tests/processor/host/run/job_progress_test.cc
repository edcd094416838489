// What the host measures, together with the verdict that the diagnosis makes of it.
#include "processor/host/run/job_progress.h"

#include <functional>

#include <gmock/gmock.h>

#include "broker/diagnosis/health/diagnosis.h"
#include "processor/host/run/job_trends.h"
#include "processor/host/run/job_view.h"

namespace weir::processor::host {
namespace {

using testing::HasSubstr;

struct JobProgressTest : testing::Test {
  JobProgressTest() {
    info.inputs = {{.topic = "in", .partitions = {{}}}};
    info.outputs = {{.table = "out", .topic = "out"}};
    info.steps.resize(1);
  }
  /// The worst problem after ten records a second: its kind and message, "note", or nothing.
  std::string after(int seconds, const std::function<void()>& change = nullptr) {
    for (int i = 0; i < seconds; ++i) {
      now += 1000;
      info.stats.rows_in += 10;
      partition().progress.next_offset += 10;
      if (change) change();
      find_hold();
      JobStatus next = status_of(job, info, 1);
      next.progress = progress.look(info, now);
      next.trends = job_trends(status, next, now);
      status = std::move(next);
    }
    const auto problems = broker::health::diagnose_job(job_view(job, *JobStatus::parse(status.to_json()), now), now);
    if (problems.empty()) return "";
    return problems[0].severity == service::Severity::info ? "note" : problems[0].kind + ": " + problems[0].message;
  }
  /// All partitions flow into the only step.
  void find_hold() {
    info.hold.reset();
    std::vector<int64_t> watermarks;
    for (const JobInputInfo& in : info.inputs) {
      for (size_t p = 0; p < in.partitions.size(); ++p) {
        const int64_t own = watermarks.emplace_back(in.partitions[p].progress.event_time_watermark);
        if (info.steps[0].due == INT64_MAX || (info.hold && info.hold->watermark <= own)) continue;
        info.hold = StepHold{.due = info.steps[0].due, .watermark = own};
        info.holder = {in.topic, {}, static_cast<PartitionId>(p)};
        info.holder_figures = in.partitions[p];
      }
    }
    if (info.hold && watermarks.size() > 1) info.hold->others = std::ranges::max(watermarks);
  }
  JobInputInfo::Partition& partition(size_t input = 0) { return info.inputs[input].partitions[0]; }
  int64_t& event_ms(size_t input = 0) { return partition(input).progress.event_time_watermark; }
  /// The job emits ten rows, and its sink takes `taken`.
  void write(int64_t taken = 10) {
    info.stats.rows_out += 10;
    info.outputs[0].rows += 10;
    info.outputs[0].acknowledged += taken;
  }
  std::string flowing(int seconds) {
    return after(seconds, [&] { write(); });
  }

  JobDefinition job{.id = "id", .name = "j"};
  JobInfo info{.name = "j", .state = JobState::running};
  JobProgress progress;
  JobStatus status;
  WallMillis now = 1'700'000'000'000;
};

TEST_F(JobProgressTest, ALongWindowIsHealthyUntilItIsOverdue) {
  info.steps[0].due = now + 600'000;
  EXPECT_EQ(after(400, [&] { event_ms() = now; }), "");
  EXPECT_EQ(after(60), "note");
  EXPECT_THAT(after(200), HasSubstr("which stands at"));
  EXPECT_EQ(after(1, [&] { event_ms() = now; }), "");
}

TEST_F(JobProgressTest, TimesInSecondsAreNamed) {
  info.steps[0].due = now / 1000 + 60'000;
  EXPECT_THAT(after(35, [&] { event_ms() = now / 1000; }), HasSubstr("fit seconds"));
}

TEST_F(JobProgressTest, TimesThatAreRoundedToMinutesStandRegularly) {
  const auto tick = [&] {
    event_ms() = now / 60'000 * 60'000;
    info.steps[0].due = event_ms() + 5000;
  };
  after(120, tick);
  for (int i = 0; i < 120; ++i) ASSERT_THAT(after(1, tick), testing::AnyOf("", "note"));
}

TEST_F(JobProgressTest, TheSilentSideOfAJoinIsNamed) {
  info.inputs.push_back({.topic = "rates", .partitions = {{}}});
  event_ms(1) = now;
  info.steps[0].due = now + 1000;
  EXPECT_THAT(after(35, [&] { event_ms() = now; }), HasSubstr("rates-0 gets no newer records"));
}

TEST_F(JobProgressTest, APartitionWithoutRecordsWarnsOnceAWindowIsOverdue) {
  info.inputs[0].partitions.emplace_back();
  info.steps[0].due = now + 60'000;
  EXPECT_EQ(after(50, [&] { event_ms() = now; }), "note");
  EXPECT_THAT(after(30, [&] { event_ms() = now; }), HasSubstr("in-1 gets no newer records"));
}

TEST_F(JobProgressTest, APartitionWithAnOpenTransactionIsNotCalledSilent) {
  info.inputs[0].partitions.emplace_back().in_transaction = true;
  info.steps[0].due = now + 1000;
  EXPECT_EQ(after(300, [&] { event_ms() = now; }), "") << "the transaction has a problem of its own";
}

TEST_F(JobProgressTest, LateVersionsWarnWhileTheyKeepComing) {
  info.late_versions_topic = "rates";
  const auto come_late = [&] {
    ++info.steps[0].late_versions;
    write();
  };
  EXPECT_EQ(after(3, come_late), "note");
  EXPECT_THAT(after(40, come_late), HasSubstr("43 versions from rates"));
  EXPECT_EQ(flowing(70), "");
}

TEST_F(JobProgressTest, OnlyTheLastWindowsCanBeEmpty) {
  const auto close = [&] {
    info.steps[0].time = now;
    info.steps[0].due = now + 500;
  };
  info.steps[0].feeds_timed = true;
  after(3, close);
  EXPECT_FALSE(status.progress.empty_windows);
  info.steps[0].feeds_timed = false;
  after(3, close);
  EXPECT_TRUE(status.progress.empty_windows);
}

TEST_F(JobProgressTest, OnlyAFilterThatUsedToPassMuchWarns) {
  info.stats.rows_out = 1;
  EXPECT_EQ(after(100), "note");
  EXPECT_EQ(flowing(100), "");
  EXPECT_THAT(after(35), HasSubstr("None of the last 350"));
  info.state = JobState::paused;
  EXPECT_EQ(after(1), "note");
}

TEST_F(JobProgressTest, AColumnThatStaysNullIsNamedAlthoughRowsFlow) {
  info.stats.emptied.emplace();
  info.emptied_column = "amount";
  const auto empty = [&] {
    ++info.stats.emptied->nulls;
    write();
  };
  EXPECT_THAT(after(35, empty), testing::StartsWith("not_advancing: The column `amount` of job j is now always NULL"));
}

TEST_F(JobProgressTest, AWatermarkThatWaitsForTheBacklogIsNoWarning) {
  info.catching_up = true;
  info.inputs[0].partitions.emplace_back().progress.status = PartitionStatus::idle;
  info.steps[0].due = event_ms() = now - 86'400'000;
  partition().lag = partition().progress.backlog_end = 5000;
  partition().read_timestamp = event_ms();
  for (int i = 0; i < 400; ++i) ASSERT_THAT(after(1, [&] { partition().lag -= 10; }), testing::AnyOf("", "note")) << i;
}

TEST_F(JobProgressTest, CheckpointsHaveToAdvance) {
  info.checkpoint_stalled = std::chrono::seconds(30);
  EXPECT_THAT(flowing(35), HasSubstr("__weir_jobs"));
  info.checkpoint_stalled = {};
  EXPECT_EQ(flowing(1), "");
}

TEST_F(JobProgressTest, FailuresAndRestartsThatRecurAreOneLastingProblem) {
  progress = JobProgress(status, "its output is gone", now);
  EXPECT_EQ(flowing(20), "");
  const auto fail_and_resume = [&] {
    status.state = JobState::failed;
    status.error = "bad record";
    ++job.attempt;
    progress = JobProgress(status, std::nullopt, now);
  };
  fail_and_resume();
  EXPECT_EQ(flowing(20), "");
  fail_and_resume();
  EXPECT_THAT(flowing(20), HasSubstr("3 times in 1m. The last reason: bad record"));
  EXPECT_EQ(flowing(60), "");
}

TEST_F(JobProgressTest, ASinkThatKeepsFailingIsOneLastingProblem) {
  const auto fail_for = [&](int seconds) {
    info.wait = service::JobWait::of(service::WaitKind::sink, "out");
    flowing(seconds);
    info.wait.reset();
    return flowing(10);
  };
  for (int i = 0; i < 5; ++i) EXPECT_EQ(fail_for(1), "") << "a request was repeated";
  EXPECT_EQ(fail_for(5), "");
  EXPECT_EQ(fail_for(5), "");
  EXPECT_THAT(fail_for(5), HasSubstr("`out` again and again"));
  EXPECT_EQ(flowing(60), "");
}

TEST_F(JobProgressTest, ASlowSinkIsBlamedUntilItsBacklogShrinks) {
  EXPECT_THAT(after(25, [&] { write(3); }), testing::StartsWith("sink_slow: The sink `out` of job j is slow"));
  after(100, [&] { write(3); });
  EXPECT_EQ(after(45, [&] { write(20); }), "note");
}

TEST_F(JobProgressTest, ASinkWhoseResponsesComeLateIsSlow) {
  const auto respond_every_third_second = [&] {
    const bool responds = now / 1000 % 3 == 0;
    info.wait = responds ? std::nullopt : std::optional(service::JobWait::of(service::WaitKind::sink, "out"));
    write(responds ? 10 : 0);
  };
  after(25, respond_every_third_second);
  for (int i = 0; i < 6; ++i) EXPECT_THAT(after(1, respond_every_third_second), testing::StartsWith("sink_slow"));
}

TEST_F(JobProgressTest, ABacklogIsANoteWhileItShrinks) {
  partition().lag = 100'000;
  partition().read_timestamp = now - 86'400'000;
  const auto work = [&](int64_t busy_ms, int64_t growth) {
    return after(60, [&] {
      info.busy_ms += busy_ms;
      partition().lag += growth;
      write();
    });
  };
  EXPECT_EQ(work(950, -10), "note");
  EXPECT_THAT(work(950, 5), testing::StartsWith("job_saturated"));
  EXPECT_THAT(work(100, 5), testing::StartsWith("job_behind"));
  partition().lag = 3;
  EXPECT_EQ(work(950, 0), "") << "it keeps up with old records";
}

TEST_F(JobProgressTest, OfAnIdleJobDoesNotChange) {
  after(5, [&] { event_ms() = now; });
  const std::string written = status.to_json();
  for (int i = 0; i < 100; ++i) status.progress = progress.look(info, now += 1000);
  EXPECT_EQ(status.to_json(), written);
}

TEST_F(JobProgressTest, ASmallWindowHasNoTrend) {
  info.state_bytes_max = 1000;
  info.steps = {{.state_bytes = 100}, {.state_bytes = 400, .due = now}};
  after(1);
  EXPECT_EQ(progress.usage()->used, 100);
  after(1, [&] { info.steps[1].state_bytes = 600; });
  EXPECT_EQ(progress.usage()->used, 600);
}

}  // namespace
}  // namespace weir::processor::host
