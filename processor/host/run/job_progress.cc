#include "processor/host/run/job_progress.h"

#include <algorithm>
#include <utility>

#include "base/cluster/time_marks.h"

namespace weir::processor::host {
namespace {

/// Event time stands if the clock is this many times as fast.
constexpr int64_t kStandingRatio = 100;
constexpr int64_t kLoadSpanMs = 20'000;
/// A sink that is back sooner has only responded late, or had a request repeated.
constexpr int64_t kSinkOutageMs = 2500;
/// A status lists so many occurrences, and those that follow each other closely are one.
constexpr size_t kOccurrencesMax = 10;
constexpr int64_t kSameOccurrenceMs = 5000;

void add_occurrence(std::vector<WallMillis>& times, WallMillis now) {
  std::erase_if(times, [now](WallMillis at) { return lies_ahead(at, now); });
  if (!times.empty() && now - times.back() < kSameOccurrenceMs) return;
  if (times.size() >= kOccurrencesMax) times.erase(times.begin());
  times.push_back(now);
}

void extend_stretch(service::JobStretch& stretch, WallMillis now) {
  if (stretch.times++ == 0) stretch.since_ms = now;
  stretch.last_ms = now;
}

/// Whether a window has closed whose rows would go to an output without waiting again.
bool has_closed_last_window(const JobInfo& before, const JobInfo& now) {
  for (size_t n = 0; n < std::min(before.steps.size(), now.steps.size()); ++n) {
    const StepStats& step = now.steps[n];
    if (!step.feeds_timed && step.due > before.steps[n].due && step.time >= before.steps[n].due) return true;
  }
  return false;
}

std::optional<int64_t> known_watermark(int64_t ms) { return ms == INT64_MIN ? std::nullopt : std::optional(ms); }

int64_t late_versions(const JobInfo& info) {
  int64_t versions = 0;
  for (const StepStats& step : info.steps) versions += step.late_versions;
  return versions;
}

int64_t unread_records(const JobInfo& info) {
  int64_t records = 0;
  for (const JobInputInfo& input : info.inputs)
    for (const JobInputInfo::Partition& p : input.partitions) records += p.lag;
  return records;
}

int64_t unwritten_rows(const JobOutputInfo& output) { return std::max<int64_t>(0, output.rows - output.acknowledged); }

int64_t whole_backlog(const JobInfo& info) {
  int64_t backlog = unread_records(info);
  for (const JobOutputInfo& output : info.outputs) backlog += unwritten_rows(output);
  return backlog;
}

int64_t lookup_wait_ms(const JobInfo& info) { return info.stats.lookups ? info.stats.lookups->wait_ms : 0; }

}  // namespace

JobProgress::JobProgress(const JobStatus& last, const std::optional<std::string>& restart_reason, WallMillis now) {
  view_.restarts_ms = last.progress.restarts_ms;
  view_.restart_reason = last.progress.restart_reason;
  view_.sink_outages_ms = last.progress.sink_outages_ms;
  view_.failed_sink = last.progress.failed_sink;
  if (const std::optional<std::string>& reason = last.state == JobState::failed ? last.error : restart_reason) {
    add_occurrence(view_.restarts_ms, now);
    view_.restart_reason = *reason;
  }
}

const service::JobProgressView& JobProgress::look(const JobInfo& info, WallMillis now) {
  if (lies_ahead(looked_ms_, now)) *this = {};
  looked_ms_ = now;
  const JobStats &before = last_.stats, &stats = info.stats;
  const bool follows = info.state == JobState::running && last_.state == JobState::running && !info.catching_up;
  // Records that are mostly late say nothing about the job's filters or its event time.
  const bool arrived = follows && stats.rows_in - before.rows_in > 2 * (stats.rows_late - before.rows_late);
  if (follows && stats.rows_out == before.rows_out) {
    follow_rows(info, arrived, now);
  } else {
    view_.silent = {};
    view_.silent_records = 0;
    view_.empty_windows = false;
  }
  follow_event_time(info, arrived, now);
  follow_hold(info, arrived, now);
  follow_late_versions(info, now);
  follow_columns(info, now);
  follow_sinks(info, now);
  follow_load(info, now);
  std::optional<WallMillis>& stalled = view_.checkpoint_stalled_since_ms;
  stalled = info.checkpoint_stalled >= std::chrono::seconds(5) ? std::optional(stalled.value_or(now)) : std::nullopt;
  view_.keeps_late = info.keeps_late;
  last_ = info;
  return view_;
}

/// No row has been written since the last report.
void JobProgress::follow_rows(const JobInfo& info, bool arrived, WallMillis now) {
  if (arrived) extend_stretch(view_.silent, now);
  view_.silent_records += info.stats.rows_in - last_.stats.rows_in;
  view_.empty_windows |= has_closed_last_window(last_, info);
}

void JobProgress::follow_event_time(const JobInfo& info, bool arrived, WallMillis now) {
  const int64_t event_ms = info.hold ? std::max(info.hold->watermark, info.hold->others) : INT64_MIN;
  const int64_t creep_ms = std::max<int64_t>(view_.standing.span_ms(), 1000) / kStandingRatio;
  const int64_t at_ms = view_.standing_at_ms;
  if (event_ms == INT64_MIN || event_ms < at_ms || event_ms - creep_ms > at_ms) {
    view_.last_stand_ms = std::exchange(view_.standing, {}).span_ms();
    view_.standing_at_ms = known_watermark(event_ms).value_or(0);
  } else if (arrived) {
    extend_stretch(view_.standing, now);
  }
  view_.standing_topic = info.hold ? info.holder.topic : "";
}

void JobProgress::follow_hold(const JobInfo& info, bool arrived, WallMillis now) {
  const std::optional<service::JobHold> before = std::exchange(view_.hold, {});
  if (!info.hold) return;
  const JobInputInfo::Partition& figures = info.holder_figures;
  service::JobHold& hold = view_.hold.emplace();
  hold.step = static_cast<int64_t>(info.hold->node);
  hold.topic = info.holder.topic;
  hold.partition = info.holder.partition;
  hold.watermark_ms = known_watermark(info.hold->watermark);
  hold.lag = figures.lag;
  hold.in_transaction = figures.in_transaction;
  hold.others_ms = known_watermark(info.hold->others);
  hold.due_ms = info.hold->due;
  const bool is_same = before && before->topic == hold.topic && before->partition == hold.partition;
  hold.since_ms = is_same && before->watermark_ms == hold.watermark_ms ? before->since_ms : now;
  if (!is_same)
    holder_read_ms_.reset();
  else if (figures.progress.next_offset > last_.holder_figures.progress.next_offset)
    holder_read_ms_ = now;
  hold.gets_records = holder_read_ms_ && now - *holder_read_ms_ < kLoadSpanMs;
  if (!info.hold->is_overdue()) return;
  if (is_same && before->due_ms >= hold.due_ms) hold.overdue = before->overdue;
  if (arrived) extend_stretch(hold.overdue, now);
}

void JobProgress::follow_late_versions(const JobInfo& info, WallMillis now) {
  const int64_t more = last_.steps.empty() ? 0 : late_versions(info) - late_versions(last_);
  if (now - view_.late_versions.last_ms > service::kLateStretchMs) view_.late_versions = {};
  if (more > 0) extend_stretch(view_.late_versions, now);
  view_.late_version_count = late_versions(info);
  view_.late_versions_topic = info.late_versions_topic;
}

void JobProgress::follow_columns(const JobInfo& info, WallMillis now) {
  const auto &before = last_.stats.emptied, &column = info.stats.emptied;
  if (!column || !before || column->nulls < before->nulls) {
    view_.emptied = {};
    view_.emptied_column.clear();
    view_.emptied_topic.clear();
  } else if (column->nulls > before->nulls) {
    extend_stretch(view_.emptied, now);
    view_.emptied_column = info.emptied_column;
    view_.emptied_topic = info.inputs.at(column->input).topic;
  }
}

void JobProgress::follow_sinks(const JobInfo& info, WallMillis now) {
  if (info.wait && info.wait->kind == service::WaitKind::sink) {
    sink_failing_since_ms_ = sink_failing_since_ms_.value_or(now);
    view_.failed_sink = info.wait->name;
  } else if (const auto since = std::exchange(sink_failing_since_ms_, {}); since && now - *since >= kSinkOutageMs) {
    add_occurrence(view_.sink_outages_ms, now);
  }
}

void JobProgress::follow_load(const JobInfo& info, WallMillis now) {
  // What piles up during an outage of a sink says nothing about its speed. Each late response is a short wait, too.
  const bool in_outage = now - sink_failing_since_ms_.value_or(now) >= kSinkOutageMs;
  if (info.state != JobState::running || whole_backlog(info) == 0 || in_outage) {
    span_.reset();
    view_.load.reset();
    return;
  }
  if (!span_) span_ = Span{now, info};
  const JobInfo& first = span_->first;
  const int64_t span_ms = now - span_->since_ms;
  const auto output = std::ranges::max_element(info.outputs, {}, unwritten_rows);
  const int64_t unwritten = output == info.outputs.end() ? 0 : unwritten_rows(*output);
  // The rows of a window that has just closed are no backlog.
  span_->unwritten = span_ms <= kLoadSpanMs / 2 ? unwritten : std::min(span_->unwritten, unwritten);
  const bool in_step = info.busy_ms == last_.busy_ms && unread_records(info) > 0 && unwritten == 0;
  if (span_ms < (in_step ? 3 : 1) * kLoadSpanMs) return;  // the time of a step counts when it ends

  service::JobLoad& load = view_.load.emplace();
  load.span_ms = span_ms;
  load.lookup_ms = lookup_wait_ms(info) - lookup_wait_ms(first);
  load.busy_ms = info.busy_ms - first.busy_ms - load.lookup_ms;
  load.read = info.stats.rows_in - first.stats.rows_in;
  load.lag = unread_records(info);
  load.growth = whole_backlog(info) - whole_backlog(first);
  if (output != info.outputs.end() && first.outputs.size() == info.outputs.size()) {
    load.output = output->table;
    load.written = output->acknowledged -
                   first.outputs[static_cast<size_t>(output - info.outputs.begin())].acknowledged;
    load.unwritten = span_->unwritten;
  }
  span_ = Span{now, info, unwritten};
}

std::optional<service::Usage> JobProgress::usage() const {
  int64_t used = 0;
  // An open window grows until it closes, so its trend says nothing while it is small.
  for (const StepStats& step : last_.steps)
    if (step.due == INT64_MAX || step.state_bytes > last_.state_bytes_max / 2) used = std::max(used, step.state_bytes);
  if (used == 0 || last_.state_bytes_max == 0) return std::nullopt;
  return service::Usage{"memory for the state of job " + last_.name,
                        used,
                        last_.state_bytes_max,
                        "The job fails at the limit. Set 'table.exec.state.ttl', or raise 'weir.job.state.bytes.max'.",
                        "",
                        {.job = last_.name}};
}

}  // namespace weir::processor::host
