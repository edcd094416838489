#include "processor/host/run/job_flow.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/counts.h"
#include "base/text/duration.h"
#include "base/text/time_text.h"

namespace weir::processor::host {
namespace {

using service::JobView;

/// A job has no input, or no output, after this time without any.
constexpr int64_t kFlowQuietMs = 10'000;
/// What lasts for less is no cause yet: statuses come once a second.
constexpr int64_t kCauseSettlesMs = 4000;
/// An event time that is older than this does not follow the clock.
constexpr int64_t kPresentTimeMs = 86'400'000;

std::string rough_span(int64_t ms) {
  const int64_t unit = ms < 600'000 ? 1000 : ms < 86'400'000 ? 60'000 : 3'600'000;
  return duration_text(std::max(ms / unit, int64_t{1}) * unit);
}

std::string input_topics(const JobView& job) {
  std::set<std::string> topics;
  for (const service::JobInputView& in : job.inputs) topics.insert(in.topic);
  return fmt::format("{}", fmt::join(topics, ", "));
}

std::optional<JobFlow> held_up(const JobView& job, WallMillis now) {
  if (job.wait && job.wait->kind != service::WaitKind::first_record)
    return JobFlow{.kind = "waiting", .message = "The job waits for " + job.wait->text + ".", .about = job.wait->text};
  if (job.state == JobState::starting || job.state == JobState::created)
    return JobFlow{"starting", false, "The job is starting."};
  if (job.lag.value_or(0) == 0) return std::nullopt;
  JobFlow f{.kind = "behind", .about = input_topics(job), .count = job.lag, .span_ms = job.lag_ms};
  if (now - job.trends.input_ms.value_or(now) >= kCauseSettlesMs) {
    f.kind = "blocked";
    f.message = fmt::format("The job does not get to read the {} records that wait in `{}`.", grouped(*f.count),
                            f.about);
    return f;
  }
  if (std::min(now - job.trends.lagging_since_ms.value_or(now), job.lag_ms.value_or(0)) < kCauseSettlesMs)
    return std::nullopt;
  f.message = fmt::format("The job is behind by {} records, or {}.", grouped(*f.count), rough_span(*f.span_ms));
  return f;
}

JobFlow flow_of_hold(const service::JobHold& hold, WallMillis now) {
  JobFlow f{.kind = "idle_partition",
            .about = fmt::format("{}/{}", hold.topic, hold.partition),
            .time_ms = hold.watermark_ms,
            .span_ms = now - hold.since_ms};
  f.message = fmt::format(
      "Rows wait for {}-{}, which has had no newer records for {}. 'scan.watermark.idle-timeout' on that table lets "
      "the job go on without them.",
      hold.topic, hold.partition, rough_span(*f.span_ms));
  return f;
}

/// Whether rows would have come but for one silent partition.
bool waits_for_silence(const service::JobHold& hold, WallMillis now) {
  return hold.others_ms >= hold.due_ms && hold.lag == 0 && !hold.gets_records && !hold.in_transaction &&
         now - hold.since_ms >= kCauseSettlesMs;
}

JobFlow unhindered(const JobView& job, WallMillis now) {
  const service::JobProgressView& progress = job.progress;
  if (progress.hold && waits_for_silence(*progress.hold, now)) return flow_of_hold(*progress.hold, now);
  const bool has_read = job.rows_in > 0;
  if (progress.empty_windows ||
      (!job.due_ms && has_read && (job.rows_out == 0 || progress.silent.span_ms() >= kFlowQuietMs)))
    return {"filtered", false,
            "The job reads records, and its WHERE, HAVING, join or deduplication filters all of them out."};
  JobFlow f{"flowing", false, "The job keeps up with its input."};
  if (job.due_ms) f.time_ms = *job.due_ms + 1;  // a window ends a millisecond after the watermark that closes it
  if (const int64_t quiet_ms = now - job.trends.input_ms.value_or(now); !has_read || quiet_ms >= kFlowQuietMs) {
    const bool open = f.time_ms && job.watermark_ms;
    f.kind = open ? "no_input_open_window" : "no_input";
    f.about = input_topics(job);
    f.span_ms = quiet_ms;
    f.message = fmt::format(
        "No new records have come from `{}` for {}{}.", f.about, rough_span(quiet_ms),
        open ? "; the open window closes when a record moves the watermark to " + rfc3339(*f.time_ms) : "");
  } else if (f.time_ms && (job.rows_out == 0 || progress.silent.span_ms() >= kCauseSettlesMs)) {
    f.kind = "window_open";
    f.message = "The job's next rows come when a record moves the watermark to " + rfc3339(*f.time_ms) + ".";
    // Only an event time that follows the clock tells how long that takes.
    const WallMillis reached_ms = job.watermark_ms.value_or(now);
    if (progress.standing.span_ms() >= kCauseSettlesMs || reached_ms < now - kPresentTimeMs) return f;
    f.span_ms = std::max<int64_t>(*f.time_ms - reached_ms, 0);
    f.message = fmt::format("The job keeps up; its next rows come when the window closes at {}, in about {}.",
                            rfc3339(*f.time_ms), rough_span(*f.span_ms));
  }
  return f;
}

/// Gives a problem the kind and the values that it has as a flow. `plain` is the flow without that problem.
JobFlow flow_of_problem(const service::ProblemView& p, const JobView& job, const JobFlow& plain, bool is_held_up,
                        WallMillis now) {
  const service::JobTrendsView& t = job.trends;
  if (p.kind == "job_drops_late" || (p.kind == "job_watermark_ahead" && t.late_rows > 0))
    return {
        .kind = job.watermark_ms > t.late_last_ms.value_or(0) + service::kWatermarkSkewMs ? "future_watermark" : "late",
        .count = t.late_rows,
        .of = t.late_of_rows,
        .time_ms = job.watermark_ms};
  if (p.kind == "job_skips_records") return {.kind = "unreadable", .count = t.skipped_rows, .of = t.skipped_of_rows};
  if (p.kind == "sink_refusing") return {.kind = "refused", .count = job.refused_rows};
  if (job.progress.hold && p.kind == "job_held_by_partition") return flow_of_hold(*job.progress.hold, now);
  const bool explains = is_held_up ? p.kind != "sink_slow" : plain.kind == "filtered" && p.kind == "job_without_output";
  return explains ? plain : JobFlow{.kind = p.kind};
}

}  // namespace

std::optional<JobFlow> flow_of(const JobView& job, const std::vector<service::ProblemView>& problems, WallMillis now) {
  if (job.state != JobState::running && job.state != JobState::backfilling && job.state != JobState::starting &&
      job.state != JobState::created)
    return std::nullopt;
  const std::optional<JobFlow> held = held_up(job, now);
  const JobFlow plain = held ? *held : unhindered(job, now);
  const auto worst = std::ranges::find_if(problems, [&](const service::ProblemView& p) {
    if (p.kind.starts_with("transaction_") && job.progress.hold && job.progress.hold->in_transaction) return true;
    return p.severity > service::Severity::info || p.kind.starts_with("job_held_by_") || p.kind == "sink_slow";
  });
  if (worst == problems.end()) return plain;
  JobFlow flow = flow_of_problem(*worst, job, plain, held.has_value(), now);
  flow.warns = worst->severity > service::Severity::info;
  flow.message = worst->message;
  return flow;
}

}  // namespace weir::processor::host
