#include "processor/monitor/host/replay.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>
#include <algorithm>

#include "base/text/diag.h"
#include "processor/monitor/ingest/telemetry.h"

namespace weir::processor::monitor {
namespace {

/// For SeriesStore::arrive_at(). The metrics in the first hour of the history may be older than that history.
int64_t arrival_of(const wire::RecordBatchView& batch, const RecordFeed::Records& records, const SeriesStore& store,
                   WallMillis now) {
  constexpr int64_t kHourMs = 3'600'000;
  if (batch.base_offset() >= records.live_from) return now;
  const int64_t written_ms = std::clamp<int64_t>(batch.max_timestamp(), 0, now);
  return store.is_too_old(written_ms - kHourMs) ? 0 : written_ms;
}

bool is_object_without_value(std::string_view json) {
  const auto lacks = [json](std::string_view field) { return json.find(field) == std::string_view::npos; };
  return json.starts_with('{') && lacks("\"value\"") && lacks("\"delta\"");
}

}  // namespace

uint64_t Replay::Meaning::hash() const { return rows && !metrics ? rows->hash() : hash_labels({}); }

std::vector<KeptSeries::Progress> Replay::load(WallMillis now) {
  if (!directory_.empty()) {
    std::ifstream file(directory_ + "/crashed");
    for (std::string line; std::getline(file, line);) crashed_.insert(line);
  }
  std::vector<KeptSeries::Progress> progress;
  if (const Status loaded = scope_->attempt([&] { progress = series_->load(now); }); !loaded) {
    WEIR_ERROR("metrics: their files were not loaded, so they are read from their topics: {}", loaded.error().detail);
    series_->start_again(now);
  }
  return progress;
}

Replay::Added Replay::add(const RecordFeed::Records& records, const Meaning& meaning, WallMillis now) {
  const auto succeeded = [&](Offset first, Offset end, const Status& done) {
    if (done) return true;
    ++failures_;
    if (std::abs(now - reported_ms_) < 60'000) return false;
    reported_ms_ = now;
    WEIR_ERROR("metrics: queries and alerts on this node may lack offsets {} to {} of {}-{} (failure number {}): {}",
               first, end - 1, records.target.tp.topic, records.target.tp.partition, failures_, done.error().detail);
    return false;
  };
  const bool for_series = records.from != RecordFeed::kNone;
  Added added;
  read_ = {records.target.tp, for_series ? records.next : 0};
  if (for_series) succeeded(records.from, records.next, scope_->attempt([&] { series_->begin(records.target, now); }));
  if (for_series && meaning.rows && !meaning.metrics)
    meaning.rows->begin(series_->jobs_of(records.target.topic_id), series_->ends_at(records.target, records.from));
  series_->note_deleted(records.target, records.deleted_before, now);
  for (const Buffer& bytes : records.batches) {
    wire::BatchIterator batches(bytes);
    while (const auto batch = batches.next()) {
      if (batch->is_control() || batch->records_count() == 0) continue;
      if (for_series && batch->base_offset() <= records.from && records.from < records.live_from)
        series_->date_gap(records.target, records.from, batch->max_timestamp() + 1);
      const auto before = series_->store().outcomes();
      const Status done = attempt_batch(records.target, batch->base_offset(),
                                        [&] { add_batch(*batch, records, meaning, now, added); });
      if (!succeeded(batch->base_offset(), batch->end_offset(), done)) {
        series_->store().count_malformed();
        read_.failed.push_back(batch->base_offset());
      }
      if (!added.obstacle.empty()) return added;
      if (batch->base_offset() < records.live_from) continue;
      // Every other outcome is a loss. add_batch() decides on old samples.
      for (size_t i = 0; i < before.size(); ++i)
        if (const auto outcome = static_cast<SampleOutcome>(i); outcome != SampleOutcome::added &&
                                                                outcome != SampleOutcome::too_old &&
                                                                series_->store().outcomes()[i] > before[i])
          read_.lost_before[i] = batch->end_offset();
    }
  }
  if (for_series)
    succeeded(records.from, records.next, scope_->attempt([&] {
      series_->added({records.target, meaning.hash(), records.next}, now);
    }));
  return added;
}

Status Replay::attempt_batch(const service::ReadPartition& target, Offset base_offset,
                             const std::function<void()>& work) {
  std::string name = fmt::format("metrics at offset {} of {}-{}", base_offset, target.tp.topic, target.tp.partition);
  std::string line = name + " " + target.topic_id.to_string();
  if (crashed_.contains(line))
    return Error(ErrorCode::unknown_server_error, "metrics", "they are skipped, because they have crashed this node");
  return make_scope(std::move(name), std::move(line))->attempt(work);
}

std::shared_ptr<service::FaultScope> Replay::make_scope(std::string name, std::string line) const {
  const auto note = [directory = directory_, line = std::move(line), on_crash = on_crash_](
                        const std::string&, const std::function<void()>& done) {
    std::error_code failed;
    std::filesystem::create_directories(directory, failed);
    if (!directory.empty() && !line.empty()) std::ofstream(directory + "/crashed", std::ios::app) << line << '\n';
    on_crash();
    done();
  };
  auto scope = service::FaultScope::make(loop_, std::move(name), note);
  scope->on_several_nodes = true;
  return scope;
}

void Replay::add_batch(const wire::RecordBatchView& batch, const RecordFeed::Records& records, const Meaning& meaning,
                       WallMillis now, Added& added) {
  constexpr size_t kDecompressedMax = 64 << 20;
  SeriesStore& store = series_->store();
  const RecordWriter writer = records.target.tp.topic == kMetricsTopic ? RecordWriter::node : RecordWriter::anybody;
  store.expect_updates(writer == RecordWriter::node);  // a node may write a round twice
  store.use_reserve(writer == RecordWriter::node || !meaning.metrics);
  store.arrive_at(meaning.metrics ? arrival_of(batch, records, store, now) : INT64_MAX);
  if (!meaning.metrics && meaning.rows && batch.base_offset() >= records.from &&
      batch.end_offset() <= records.shown_from && meaning.rows->skip_if_too_old(store, batch))
    return;
  auto opened = wire::RecordIterator::open(batch, kDecompressedMax);
  if (!opened) {
    store.count_malformed();
    return;
  }
  JobSuccession& stored_jobs = series_->jobs_of(records.target.topic_id);
  while (const auto record = opened->next()) {
    const bool is_new = record->offset >= records.from, is_shown = record->offset >= records.shown_from;
    const bool is_input = meaning.feeds_job && record->value && is_object_without_value(as_string(*record->value));
    if (is_new && !is_input && meaning.metrics && record->value) {
      const std::string_view json = as_string(*record->value);
      const SampleOutcome outcome = add_record(store, json, record->timestamp, writer);
      if (outcome != SampleOutcome::added) read_.left_out.emplace_back(record->offset, outcome);
      Offset& lost_before = read_.lost_before[static_cast<size_t>(outcome)];
      if (outcome == SampleOutcome::too_old && record->offset >= std::max(records.live_from, lost_before) &&
          !is_repetition(store, json, record->timestamp, writer))
        lost_before = batch.end_offset();
    }
    const bool has_samples = is_new && !meaning.metrics;
    if (!meaning.rows || (!has_samples && !is_shown)) continue;
    const Status read = meaning.rows->read(
        *record, {has_samples ? &store : nullptr, &stored_jobs, is_shown ? &added.shown : nullptr});
    if (read || meaning.metrics) continue;
    added.obstacle = read.error().detail;
    return;
  }
}

}  // namespace weir::processor::monitor
