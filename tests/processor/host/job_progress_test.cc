#include "processor/host/job_progress.h"

#include <gmock/gmock.h>

namespace weir::processor::host {
namespace {

struct JobProgressTest : testing::Test {
  JobProgressTest() {
    info.inputs = {{.topic = "in", .partitions = {{}}}};
    info.steps.resize(1);
  }
  /// The warning after ten records a second, if there is any.
  std::string after(int seconds, const std::function<void()>& change = nullptr) {
    for (int i = 0; i < seconds; ++i) {
      now += 1000, info.stats.rows_in += 10;
      if (change) change();
      progress.look(info, now);
    }
    const auto finding = progress.finding();
    return !finding ? "" : finding->severity == service::Severity::info ? "note" : finding->detail;
  }
  int64_t& event_ms(size_t input = 0) { return info.inputs[input].partitions[0].progress.event_time_watermark; }

  JobInfo info{.name = "j", .state = JobState::running};
  JobProgress progress;
  WallMillis now = 1'700'000'000'000;
};

TEST_F(JobProgressTest, ALongWindowIsHealthyUntilItIsOverdue) {
  info.steps[0].due = now + 3'600'000;
  EXPECT_EQ(after(3000, [&] { event_ms() = now; }), "");
  EXPECT_EQ(after(60), "note");
  EXPECT_THAT(after(600), testing::HasSubstr("which stands at"));
  EXPECT_EQ(after(1, [&] { event_ms() = now; }), "");
}

TEST_F(JobProgressTest, TimesInSecondsAreNamed) {
  info.steps[0].due = now / 1000 + 60'000;
  EXPECT_THAT(after(35, [&] { event_ms() = now / 1000; }), testing::HasSubstr("seem to be seconds"));
}

TEST_F(JobProgressTest, TimesThatAreRoundedToMinutesStandRegularly) {
  const auto tick = [&] { event_ms() = now / 60'000 * 60'000, info.steps[0].due = event_ms() + 5000; };
  after(120, tick);
  for (int i = 0; i < 120; ++i) ASSERT_THAT(after(1, tick), testing::AnyOf("", "note"));
}

TEST_F(JobProgressTest, TheSilentSideOfAJoinIsNamed) {
  info.inputs.push_back({.topic = "rates", .partitions = {{}}});
  event_ms(1) = now, info.steps[0].due = now + 1000;
  EXPECT_THAT(after(35, [&] { event_ms() = now; }), testing::HasSubstr("`rates`"));
}

TEST_F(JobProgressTest, OnlyAFilterThatUsedToPassMuchWarns) {
  info.stats.rows_out = 1;
  EXPECT_EQ(after(100), "note");
  EXPECT_EQ(after(100, [&] { info.stats.rows_out += 9; }), "");
  EXPECT_THAT(after(35), testing::HasSubstr("None of the last 350"));
  info.state = JobState::paused;
  EXPECT_EQ(after(1), "");
}

TEST_F(JobProgressTest, AColumnThatStaysNullIsNamedAlthoughRowsFlow) {
  info.stats.emptied.emplace(), info.emptied_column = "amount";
  EXPECT_THAT(after(35, [&] { ++info.stats.emptied->nulls, ++info.stats.rows_out; }), testing::HasSubstr("`amount`"));
}

TEST_F(JobProgressTest, CheckpointsHaveToAdvance) {
  EXPECT_THAT(after(35, [&] { progress.on_restart(now); }), testing::HasSubstr("again and again"));
  EXPECT_EQ(after(1, [&] { ++info.checkpoints, ++info.stats.rows_out; }), "");
  info.checkpoint_stalled = std::chrono::seconds(30);
  EXPECT_THAT(after(1), testing::HasSubstr("__weir_jobs"));
}

TEST_F(JobProgressTest, ASmallWindowHasNoTrend) {
  info.state_bytes_max = 1000;
  info.steps = {{.state_bytes = 100}, {.state_bytes = 400, .due = now}};
  after(1);
  EXPECT_EQ(progress.usage()->used, 100);
  after(1, [&] { info.steps[1].state_bytes = 600; });
  EXPECT_EQ(progress.usage()->used, 600);
}

TEST(JobSaturation, NeedsAFullCoreAndABacklog) {
  const auto after_a_minute = [](int64_t busy_ms, int64_t lag, int64_t growth) {
    JobProgress progress;
    JobInfo info{.name = "j", .state = JobState::running};
    info.inputs.emplace_back().partitions.emplace_back();
    for (int64_t s = 0; s <= 60; ++s) {
      info.busy_ms = s * busy_ms, info.stats.rows_in = s * 1000, info.inputs[0].partitions[0].lag = lag + s * growth;
      progress.look(info, s * 1000);
    }
    return progress.saturation();
  };
  EXPECT_EQ(after_a_minute(950, 1, 500).value().next, "weir job handover j --flink URL");
  EXPECT_EQ(after_a_minute(950, 1, 500).value().severity, service::Severity::warning);
  EXPECT_EQ(after_a_minute(950, 900'000, -1000).value().severity, service::Severity::info);
  EXPECT_FALSE(after_a_minute(950, 100, 0)) << "it keeps up";
  EXPECT_FALSE(after_a_minute(100, 1, 500)) << "something else holds it back";
}

}  // namespace
}  // namespace weir::processor::host
