#include "processor/monitor/host/monitor.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/util/diag.h"
#include "base/wire/record_batch.h"
#include "processor/monitor/series/record_reader.h"

namespace weir::processor::monitor {
namespace {

using processor::SampleOutcome;

constexpr size_t kDecompressedMax = 64 << 20;  // of a batch
constexpr Duration kWarningInterval = std::chrono::minutes(10);
constexpr Duration kSeriesPoll = std::chrono::milliseconds(100);

/// `tables`: those that write these records; if empty, the records are metrics.
template <class Tables>
void add_records(processor::SeriesStore& store, const BufferChain& buffers, Offset from, const Tables& tables) {
  for (const Buffer& b : buffers) {
    wire::BatchIterator batches(b);
    while (auto batch = batches.next()) {
      if (batch->is_control()) continue;
      // With several tables in one topic, a batch may hold another table's rows.
      if (tables.size() == 1 && batch->base_offset() >= from && tables[0]->skip_if_too_old(store, *batch)) continue;
      auto records = wire::RecordIterator::open(*batch, kDecompressedMax);
      if (!records) {
        store.count_malformed();
        continue;
      }
      while (auto r = records->next()) {
        if (r->offset < from || !r->value) continue;
        const std::string_view json = as_string(*r->value);
        if (tables.empty()) add_record(store, json, r->timestamp);
        for (const auto& table : tables) table->add(store, json, r->timestamp);
      }
    }
  }
}

}  // namespace

Monitor::Monitor(service::Node& node, std::unique_ptr<processor::JobThread> thread, Options options)
    : node_(node),
      options_(std::move(options)),
      thread_(std::move(thread)),
      series_(std::make_shared<KeptSeries>(KeptSeries::Options{options_.limits, options_.directory})),
      feed_(node, std::chrono::milliseconds(options_.limits.retention_ms),
            [this](RecordFeed::Records records, std::shared_ptr<const void> done) {
              take(std::move(records), std::move(done));
            }) {}

Monitor::~Monitor() {
  stop();
  thread_->call([this] { series_->close(); });
}

void Monitor::stop() {
  *alive_ = false;
  node_.runtime.disarm(series_wait_);
  feed_.stop();
}

void Monitor::start() {
  if (std::exchange(started_, true)) return;
  runtime().post([this, alive = alive_, &here = runtime(), &shard = node_.runtime, series = series_] {
    shard.post([this, alive, progress = series->load(here.wall_now())]() mutable {
      if (*alive) on_loaded(std::move(progress));
    });
  });
}

void Monitor::on_loaded(std::vector<KeptSeries::Progress> progress) {
  loaded_ = true;
  progress_ = std::move(progress);
  std::erase_if(progress_, [this](const KeptSeries::Progress& p) {
    const auto topic = node_.topic(p.target.tp.topic);
    if (topic && topic->id == p.target.topic_id) return false;
    runtime().post([series = series_, id = p.target.topic_id] { series->forget(id); });
    return true;
  });
  for (const std::string& topic : options_.topics) follow(topic);
  for (const auto& [job, tables] : results_)
    for (const auto& table : tables) follow(table->topic);
}

/// Continues where the series on disk end, if the records still mean the same.
void Monitor::follow(const std::string& topic) {
  const uint64_t meaning = meaning_of(topic);
  std::map<service::ReadTarget, Offset> starts;
  for (const KeptSeries::Progress& p : progress_)
    if (p.target.tp.topic == topic && p.meaning == meaning) starts.emplace(p.target, p.next);
  std::erase_if(progress_, [&](const auto& p) { return p.target.tp.topic == topic; });
  feed_.follow(topic, std::move(starts));
}

uint64_t Monitor::meaning_of(const std::string& topic) const {
  processor::Labels text;
  for (const auto& table : tables_of(topic))
    text.push_back({table->name,
                    fmt::format("{} {}", fmt::join(table->columns.keys, ","), fmt::join(table->columns.metrics, ","))});
  return processor::hash_labels(text);
}

void Monitor::on_job(const std::string& name, const processor::CompiledJob& job) {
  for (ResultTable& table : ResultTable::of(job)) {
    // A job may write metrics itself.
    if (has_metrics(table.topic)) continue;
    const std::string topic = table.topic;
    if (!tables_of(topic).empty()) feed_.forget(topic);  // so that its records are read again for the new table
    results_[name].push_back(std::make_shared<const ResultTable>(std::move(table)));
    if (loaded_) follow(topic);
  }
}

void Monitor::on_job_gone(const std::string& name) {
  const auto gone = results_.extract(name);
  if (gone.empty()) return;
  for (const auto& table : gone.mapped())
    if (tables_of(table->topic).empty()) feed_.forget(table->topic);
}

bool Monitor::has_metrics(const std::string& topic) const {
  return std::find(options_.topics.begin(), options_.topics.end(), topic) != options_.topics.end();
}

Monitor::Tables Monitor::tables_of(const std::string& topic) const {
  Tables out;
  for (const auto& [job, tables] : results_)
    for (const auto& table : tables)
      if (table->topic == topic) out.push_back(table);
  return out;
}

void Monitor::take(RecordFeed::Records records, std::shared_ptr<const void> done) {
  const std::string& topic = records.target.tp.topic;
  const auto current = node_.topic(topic);
  if (!current || current->id != records.target.topic_id) return;  // the topic has just been deleted
  Tables tables = tables_of(topic);
  if (tables.empty() && !has_metrics(topic)) return;  // the job has just been dropped
  runtime().post([this, alive = alive_, &here = runtime(), &shard = node_.runtime, series = series_,
                  tables = std::move(tables), meaning = meaning_of(topic), records = std::move(records),
                  done = std::move(done)] {
    series->begin(records.target, here.wall_now());
    add_records(series->store(), records.batches, records.from, tables);
    series->added({records.target, meaning, records.next}, here.wall_now());
    shard.post([this, alive, usage = series->store().usage(), incomplete = series->incomplete()] {
      if (!*alive) return;
      on_usage(usage);
      if (incomplete && !reading_again_) read_again();
    });
  });
}

/// Reads all topics from their beginning, into an empty store.
void Monitor::read_again() {
  reading_again_ = true;
  std::set<std::string> topics(options_.topics.begin(), options_.topics.end());
  for (const auto& [job, tables] : results_)
    for (const auto& table : tables) topics.insert(table->topic);
  for (const std::string& topic : topics) feed_.forget(topic);
  // Records that were handed over before are still on their way to the old store; those that follow come after this.
  runtime().post([series = series_, &here = runtime()] { series->start_again(here.wall_now()); });
  for (const std::string& topic : topics) feed_.follow(topic);
  wait_for_series();
}

void Monitor::wait_for_series() {
  if (!feed_.caught_up()) return node_.runtime.arm_in(series_wait_, kSeriesPoll);
  runtime().post([this, alive = alive_, &shard = node_.runtime, series = series_] {
    series->complete();
    shard.post([this, alive] {
      if (*alive) reading_again_ = false;
    });
  });
}

void Monitor::on_usage(const processor::SeriesUsage& usage) {
  const bool refused = usage.count(SampleOutcome::too_many) > usage_.count(SampleOutcome::too_many);
  usage_ = usage;
  if (!refused || node_.runtime.now() < next_warning_) return;
  next_warning_ = node_.runtime.now() + kWarningInterval;
  WEIR_WARN(
      "new series are left out of queries and alerts: there are already {}, or one metric or column of a job has as "
      "many as it may have (docs/monitoring.md, Limits). Remove labels with many different values, such as ids, or "
      "raise weir.series.memory.bytes",
      usage.series);
}

void Monitor::run(std::function<void(const processor::SeriesSource&)> work) {
  runtime().post([series = series_, work = std::move(work)] { work(series->store()); });
}

}  // namespace weir::processor::monitor
