#include "processor/host/run/job_view.h"

#include <algorithm>

#include "processor/table/values.h"

namespace weir::processor::host {

JobStatus status_of(const JobDefinition& job, const processor::JobInfo& info, BrokerId node) {
  const auto unless = [](int64_t value, bool unknown) { return unknown ? JobStatus::Number() : value; };
  JobStatus s{.id = job.id, .state = info.state};
  s.name = job.name;
  s.attempt = job.attempt;
  s.node = node;
  if (!info.failure.empty()) s.error = info.failure;
  s.wait = info.wait;
  if (const auto& r = info.broken_record) s.broken = {{r->topic, r->partition, r->offset, r->end_offset}, r->gone};
  s.state_lost = info.state_lost;
  s.state_full = info.state_full;
  s.catching_up = info.catching_up;
  s.awaits_first_records = info.awaits_first_records;
  s.since_ms = info.since_ms;
  s.started_ms = info.started_ms;
  s.workers = info.workers;
  s.rows_in = info.stats.rows_in;
  s.rows_out = info.stats.rows_out;
  s.late = info.stats.rows_late;
  s.skipped = info.stats.rows_skipped;
  s.refused = info.stats.rows_refused;
  s.state_bytes = info.stats.state_bytes;
  s.keys = info.stats.groups;
  s.checkpoints = info.checkpoints;
  s.last_checkpoint_bytes = info.last_checkpoint_bytes;
  s.last_checkpoint_ms = unless(info.last_checkpoint_ms, info.last_checkpoint_ms <= 0);
  s.checkpoint_us = info.last_checkpoint_duration.count() / 1000;
  s.emit_p50_us = unless(info.emit_p50_us, info.emit_p50_us < 0);
  s.emit_p99_us = unless(info.emit_p99_us, info.emit_p50_us < 0);
  if (const auto& l = info.stats.lookups) {
    s.lookup_keys = l->keys;
    s.lookup_cache_hits = l->cache_hits;
    s.lookup_misses = l->misses;
    s.lookup_wait_ms = l->wait_ms;
  }
  s.printed = info.printed;
  s.warnings = info.warnings;
  int64_t watermark = INT64_MAX;
  for (const auto& in : info.inputs) {
    if (in.topic == processor::kValuesTopic) continue;
    watermark = std::min(watermark, in.event_time_watermark_ms);
    PartitionId number = 0;
    for (const auto& part : in.partitions) {
      const int64_t reached = part.progress.event_time_watermark;
      const PartitionOrigin from = origin_or(part.progress.origin, in.topic, number++);
      s.inputs.push_back({from.topic, from.partition, part.progress.next_offset, part.lag,
                          unless(part.read_timestamp, part.read_timestamp < 0), unless(reached, reached == INT64_MIN),
                          part.progress.status == processor::PartitionStatus::idle,
                          part.scanned_by == kNoBroker ? node : part.scanned_by,
                          unless(part.progress.end_offset, part.progress.end_offset < 0),
                          unless(part.progress.latest_first, part.progress.latest_first < 0),
                          unless(part.progress.latest_last, part.progress.latest_last < 0)});
    }
  }
  // No step waits for an input that rests.
  if (!info.steps.empty())
    watermark = std::max(watermark, std::ranges::min(info.steps, {}, &processor::StepStats::time).time);
  s.watermark_ms = unless(watermark, watermark == INT64_MIN || watermark == INT64_MAX);
  constexpr size_t kStepsMax = 100;
  for (size_t n = 0; n < info.steps.size() && s.steps.size() < kStepsMax; ++n) {
    const processor::StepStats& step = info.steps[n];
    if (step.rows_late == 0 && step.groups == 0 && step.due == INT64_MAX) continue;
    s.steps.push_back({static_cast<int64_t>(n), step.rows_late, step.groups, step.state_bytes,
                       unless(step.due, step.due == INT64_MAX)});
  }
  for (const auto& o : info.outputs) s.outputs.push_back({o.table, o.topic, o.rows, o.acknowledged, o.refused});
  for (const auto& o : info.outputs) {
    if (!o.files) continue;
    service::JobFilesView& sum = s.files ? *s.files : s.files.emplace();
    sum.published += o.files->published;
    sum.published_bytes += o.files->published_bytes;
    sum.open += o.files->open;
    sum.pending_rows += o.files->pending_rows;
    sum.waiting_partitions += o.files->waiting_partitions;
  }
  return s;
}

service::JobView job_view(const JobDefinition& job, const JobStatus& s, WallMillis now) {
  service::JobView v{.name = job.name, .state = JobState::starting};
  v.guarantee = "exactly_once";
  if (job.created_ms > 0) v.created_ms = job.created_ms;
  if (!job.owns(s)) return v;
  v.state = s.state == JobState::running && s.catching_up ? JobState::backfilling : s.state;
  v.error = s.error;
  v.way_forward = way_forward(job.name, s);
  v.wait = s.wait;
  v.remedy = s.remedy();
  v.node = s.node;
  v.workers = s.workers;
  v.since_ms = s.since_ms;
  v.started_ms = s.started_ms;
  v.rows_in = s.rows_in;
  v.rows_out = s.rows_out;
  v.late_rows = s.late;
  v.dropped_rows = s.skipped;
  v.state_bytes = s.state_bytes;
  v.state_keys = s.keys;
  v.watermark_ms = s.watermark_ms;
  v.checkpoints = s.checkpoints;
  v.last_checkpoint_ms = s.last_checkpoint_ms;
  v.lookup_keys = s.lookup_keys;
  v.lookup_cache_hits = s.lookup_cache_hits;
  v.lookup_misses = s.lookup_misses;
  v.lookup_wait_ms = s.lookup_wait_ms;
  v.warnings = s.warnings;
  v.trends = s.trends;
  v.files = s.files;
  v.progress = s.progress;
  for (const JobStatus::Step& step : s.steps)
    if (step.due_ms) v.due_ms = std::min(v.due_ms.value_or(INT64_MAX), *step.due_ms);
  v.lag = s.lag();
  v.lag_ms = s.lag_ms(now);
  if (s.checkpoint_us) v.checkpoint_duration_ms = static_cast<double>(*s.checkpoint_us) / 1000;
  if (s.emit_p50_us) v.emit_p50_ms = static_cast<double>(*s.emit_p50_us) / 1000;
  if (s.emit_p99_us) v.emit_p99_ms = static_cast<double>(*s.emit_p99_us) / 1000;
  for (const JobStatus::Input& in : s.inputs) {
    service::JobInputView& i = v.inputs.emplace_back();
    i.topic = in.topic;
    i.partition = in.partition;
    i.position = in.position;
    i.node = in.node;
    i.lag = in.lag;
    i.lag_ms = in.lag_ms(now);
    i.watermark_ms = in.watermark_ms;
    i.idle = in.idle;
    i.latest_first = in.latest_first;
    i.latest_last = in.latest_last;
    if (s.state != JobState::failed) i.broken_at = in.left_out_at;
    if (s.broken && s.broken->range.topic == in.topic && s.broken->range.partition == in.partition)
      i.broken_at = s.broken->range.from;
  }
  for (const JobStatus::Output& o : s.outputs) {
    v.output_topic += (v.output_topic.empty() ? "" : ", ") + o.topic;
    if (o.refused > 0) v.refused_rows = v.refused_rows.value_or(0) + *o.refused;
  }
  return v;
}

void RowRates::look(service::JobView& view, WallMillis now) {
  if (!view.rows_in || !view.rows_out) return looks_.clear();
  if (view.state != JobState::running && view.state != JobState::backfilling) {
    view.rows_in_rate = view.rows_out_rate = 0;
    return looks_.clear();
  }
  bool again = !looks_.empty() && (*view.rows_in < looks_.back().rows_in || *view.rows_out < looks_.back().rows_out ||
                                   now < looks_.back().at);
  if (again) looks_.clear();
  looks_.push_back({now, *view.rows_in, *view.rows_out});
  while (looks_.size() > 2 && looks_[1].at <= now - kSpan) looks_.pop_front();
  double seconds = static_cast<double>(now - looks_.front().at) / 1000;
  if (seconds < 1) return;
  view.rows_in_rate = static_cast<double>(*view.rows_in - looks_.front().rows_in) / seconds;
  view.rows_out_rate = static_cast<double>(*view.rows_out - looks_.front().rows_out) / seconds;
}

}  // namespace weir::processor::host
