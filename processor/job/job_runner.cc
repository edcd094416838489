#include "processor/job/job_runner.h"

#include <algorithm>

#include "base/io/bulk_work.h"
#include "base/util/check.h"
#include "base/util/diag.h"
#include "base/wire/record_batch.h"
#include "processor/faults.h"
#include "processor/job/row_partition.h"
#include "processor/job/scanned_rows.h"

namespace weir::processor {

namespace {

constexpr size_t kRoundBytes = 2 << 20;                  // the core takes about as much at once, if it has one worker
constexpr size_t kWorkerRoundBytes = 12 << 20;           // per worker, if there are several
constexpr size_t kFetchBytesMax = 4 << 20;               // per partition
constexpr int64_t kWindowRowsInFlight = 50'000;          // more rows of a window on disk wait
constexpr size_t kDelayedBytes = 128 << 10;              // per partition: they stay in memory until they are old enough
constexpr int64_t kRoundPerWait = 4, kWaitMsMax = 1000;  // see take_held()

bool retriable(const Error& e) { return error_is_retriable(e.code); }

/// When a batch is old enough. A time in the future counts as that of the fetch, so that no clock can hold up a job.
WallMillis due_ms(const wire::RecordBatchView& batch, WallMillis fetched_ms, int64_t delay_ms) {
  return std::min(batch.max_timestamp(), fetched_ms) + delay_ms;
}

}  // namespace

JobRunner::JobRunner(io::Runtime& runtime, std::string id, std::shared_ptr<const CompiledJob> job, Source& source,
                     Sink& sink, CheckpointStore& store, JobRunnerOptions options, Observer observer)
    : runtime_(runtime),
      id_(std::move(id)),
      job_(std::move(job)),
      source_(runtime, source, *job_, [this](size_t input) { return inputs_[input].id; }),
      sink_(sink),
      store_(store),
      options_(std::move(options)),
      observer_(std::move(observer)),
      next_part_(runtime.random().next()),
      checkpoint_timer_([this] {
        take_checkpoint();
        if (state_ == JobState::running) runtime_.arm_in(checkpoint_timer_, options_.checkpoint_interval);
      }),
      idle_timer_([this] { check_idle(); }),
      look_timer_([this] { look_for_partitions(); }),
      clock_timer_([this] { watch_clock(); }),
      expiry_timer_([this] { watch_expiry(); }),
      early_timer_([this] { give_early_rows(); }),
      delay_timer_([this] {
        for (size_t i = 0; i < inputs_.size(); ++i)
          for (size_t p = 0; p < inputs_[i].parts.size(); ++p)
            if (inputs_[i].parts[p].due_ms > 0) bring_on(i, p);
      }),
      retry_timer_([this] {
        for (auto& task : std::exchange(retries_, {})) task();
      }),
      checkpoint_wait_timer_([this] {
        if (!ended()) take_held();
      }) {
  if (job_->checkpoint_interval_ms > 0)
    options_.checkpoint_interval = std::chrono::milliseconds(job_->checkpoint_interval_ms);
  auto backend = job_->settings.find("state.backend.type");
  if (backend != job_->settings.end() && backend->second == "rocksdb" && !options_.state_dir.empty())
    disk_ = make_rocks_state(options_.state_dir + "/" + id_ + "-" + std::to_string(next_part_));
  options_.core.disk = disk_;
  core_ = std::make_unique<JobCore>(job_, options_.core);
  if (core_->has_ttl()) core_->set_state_time(runtime_.wall_now());
  for (const std::string& warning : job_->warnings) WEIR_WARN("job {}: {}", job_->name, warning);
  inputs_.resize(job_->inputs.size());
  outputs_.resize(job_->outputs.size());
}

JobRunner::~JobRunner() {
  source_.close();
  sink_.close();
  // Closing and removing its files takes a moment, for which the owner need not wait.
  snapshot_.reset();
  core_.reset();
  options_.core.disk.reset();
  if (disk_) runtime_.post([disk = std::move(disk_)] {});
}

void JobRunner::set_state(JobState s) {
  if (state_ == s) return;
  state_ = s;
  since_ms_ = runtime_.wall_now();
  if (observer_.on_state) observer_.on_state(info());
}

void JobRunner::fail(const Error& e, std::optional<BrokenRecord> broken) {
  if (over_ || state_ == JobState::failed || state_ == JobState::dropped) return;
  failure_ = e.detail.empty() ? e.message() : e.detail;
  broken_record_ = std::move(broken);
  state_full_ = e.code == ErrorCode::limit_reached && core_->is_full();
  source_.close();
  retries_.clear();
  for (auto& w : std::exchange(savepoint_waiters_, {})) w(e);
  for (auto& w : std::exchange(savepoint_waiters_next_, {})) w(e);
  set_state(JobState::failed);
}

/// Called when the core has failed at a record.
void JobRunner::fail_at_record(const Error& e) {
  if (e.code == ErrorCode::kafka_storage_error) return stop_for_restart({e.detail, std::nullopt});
  const auto& r = core_->broken_record();
  if (!r) return fail(e);
  if (options_.core.ignore_errors) return stop_for_restart({e.detail + "; the record is left out", r});
  fail(e, BrokenRecord{input_topic(static_cast<size_t>(r->input)), r->partition, r->from, r->end});
}

void JobRunner::stop_for_restart(Restart restart) {
  if (std::exchange(over_, true)) return;
  source_.close();
  retries_.clear();
  const Error why(ErrorCode::cancelled, "job", "it restarts: " + restart.why);
  for (auto& w : std::exchange(savepoint_waiters_, {})) w(why);
  for (auto& w : std::exchange(savepoint_waiters_next_, {})) w(why);
  if (observer_.on_restart) observer_.on_restart(restart);
}

void JobRunner::retry(std::function<void()> task) {
  retries_.push_back(std::move(task));
  if (!retry_timer_.armed()) runtime_.arm_in(retry_timer_, options_.retry_delay);
}

// --- reading

void JobRunner::fetch_all() {
  for (size_t i = 0; i < inputs_.size(); ++i)
    for (size_t p = 0; p < inputs_[i].partitions; ++p) fetch(i, p);
}

void JobRunner::fetch(size_t i, size_t p) {
  InputPartition& in = inputs_[i].parts[p];
  const PartitionProgress& at = progress(i, p);
  if (over_ || in.fetching || in.lost || !in.held.empty() || state_ != JobState::running ||
      at.status == PartitionStatus::ended)
    return;
  in.next_fetch = std::max(in.next_fetch, at.next_offset);
  if (at.end_offset >= 0 && in.next_fetch >= at.end_offset) return;
  if (unacknowledged_rows_ > options_.unacknowledged_rows_max) return;  // on_appended() fetches again
  in.fetching = true;
  in.waiting_since = runtime_.now();
  auto done = guard<Result<Source::Batches>>([this, i, p, life = in.life](auto result) {
    if (inputs_[i].parts[p].life == life) on_fetched(i, p, std::move(result));
  });
  const auto partition = static_cast<PartitionId>(p);
  const size_t bytes = job_->inputs[i].table.source.delay_ms > 0 ? kDelayedBytes : fetch_bytes();
  if (core_->scan_plan(static_cast<int>(i)) && !in.scan_refused)
    source_.scan({i, at.end_offset}, input_topic(i), inputs_[i].id, partition, in.next_fetch, bytes, std::move(done));
  else
    source_.fetch(input_topic(i), inputs_[i].id, partition, in.next_fetch, bytes, std::move(done));
}

/// Workers wait for each other at the end of a round, so rounds are longer when there are several.
size_t JobRunner::round_bytes() const {
  return core_->workers() == 1 ? kRoundBytes : kWorkerRoundBytes * static_cast<size_t>(core_->workers());
}

/// Several workers need more at a time than one, unless it comes from many partitions.
size_t JobRunner::fetch_bytes() const {
  if (core_->workers() == 1) return options_.fetch_bytes;
  size_t partitions = 0;
  for (const InputTopic& in : inputs_) partitions += in.partitions;
  return std::max(options_.fetch_bytes, std::min(kFetchBytesMax, round_bytes() / partitions));
}

void JobRunner::on_fetched(size_t i, size_t p, Result<Source::Batches> result) {
  InputPartition& in = inputs_[i].parts[p];
  in.fetching = false;
  if (!result) {
    if (result.code() == ErrorCode::inconsistent_topic_id) return describe_again(i);
    if (result.code() == ErrorCode::unknown_topic_or_partition) inputs_[i].missing = true;
    if (retriable(result.error())) return retry([this, i, p] { fetch(i, p); });
    if (result.code() == ErrorCode::offset_out_of_range) return find_what_is_left(i, p);
    return fail(result.error());
  }
  inputs_[i].missing = false;
  in.fetched_ms = runtime_.wall_now();
  in.high_watermark = result->high_watermark;
  if (!hold(i, p, std::move(*result))) return fetch(i, p);
  bring_on(i, p);
  fetch(i, p);
}

/// Keeps what was fetched until the core takes it. False: the rows of another node make no sense, and this one has to
/// read the records.
bool JobRunner::hold(size_t i, size_t p, Source::Batches batches) {
  InputPartition& in = inputs_[i].parts[p];
  const auto input = static_cast<int>(i);
  const auto partition = static_cast<PartitionId>(p);
  in.scanned_by = batches.scanned_by;
  if (!batches.rows.empty()) {
    const Status sound = check_scanned_rows(batches.rows, *core_->scan_plan(input), in.next_fetch);
    const Offset end = sound ? scanned_range(batches.rows).end : 0;
    if (!sound || end > batches.high_watermark) {
      WEIR_WARN("job {}: node {} gives bad rows of {}/{}, which are read here from now on: {}", id_, batches.scanned_by,
                input_topic(i), p, sound ? "they end behind the partition" : sound.error().message());
      in.scan_refused = true;
      return false;
    }
    in.next_fetch = end;
    in.held.push_back({input, partition, std::move(batches.rows), nullptr, true});
    return true;
  }
  if (!batches.stored.empty()) {
    in.next_fetch = batches.stored_next;
    for (auto& stored : batches.stored) in.held.push_back({input, partition, {}, nullptr, false, std::move(stored)});
    return true;
  }
  const int64_t delay_ms = job_->inputs[i].table.source.delay_ms;
  for (const Buffer& b : batches.buffers) {
    wire::BatchIterator all(b.bytes());
    while (auto batch = all.next()) {
      in.next_fetch = std::max(in.next_fetch, batch->end_offset());
      if (delay_ms > 0 && in.due_ms == 0) in.due_ms = due_ms(*batch, in.fetched_ms, delay_ms);
    }
  }
  batches.shared.resize(batches.buffers.size());
  for (size_t b = 0; b < batches.buffers.size(); ++b)
    in.held.push_back({input, partition, std::move(batches.buffers[b]), std::move(batches.shared[b])});
  return true;
}

/// Whether records of the partition must wait. The core would reactivate an idle partition at once, at a point that a
/// restart would not repeat.
bool JobRunner::holds(size_t i, size_t p) const {
  return state_ != JobState::running || at_barrier_ || core_->busy() || progress(i, p).status == PartitionStatus::idle;
}

void JobRunner::release_held() {
  for (size_t i = 0; i < inputs_.size(); ++i)
    for (size_t p = 0; p < inputs_[i].parts.size(); ++p)
      if (!inputs_[i].parts[p].held.empty()) take_soon(i, p);
  fetch_all();
}

/// What arrives in one turn is processed together, so that the workers have something to share.
void JobRunner::take_soon(size_t i, size_t p) {
  if (arrivals_.empty()) runtime_.defer(guarded([this] { take_held(); }));
  arrivals_.push_back({i, p, runtime_.now()});
}

void JobRunner::take_held() {
  // Each part of a checkpoint needs a turn, so without this wait a lagging job would write only one part per round.
  if (const Duration wait = std::exchange(checkpoint_wait_, {}); wait > Duration{} && writing_checkpoint_)
    return runtime_.arm_in(checkpoint_wait_timer_, wait);
  std::vector<FetchedBatches> fetched;
  const MonoTime arrived = arrivals_.front().at;
  for (size_t bytes = 0; !arrivals_.empty() && bytes < round_bytes(); arrivals_.pop_front()) {
    const auto [i, p, at] = arrivals_.front();
    if (holds(i, p)) continue;  // release_held() comes back to it
    for (FetchedBatches& f : take_aged(i, p)) {
      bytes += f.size();
      fetched.push_back(std::move(f));
    }
    fetch(i, p);  // reads ahead while these batches are processed
  }
  // In another turn: other jobs may share this thread.
  if (!arrivals_.empty()) runtime_.post(guarded([this] { take_held(); }));
  const WallMillis began_ms = runtime_.wall_now();  // now() stands still during a turn
  process(fetched, arrived);
  checkpoint_wait_ = std::chrono::milliseconds(std::min((runtime_.wall_now() - began_ms) / kRoundPerWait, kWaitMsMax));
}

/// Lets the core have what was fetched: at once, or when it is as old as 'scan.delay' demands.
void JobRunner::bring_on(size_t i, size_t p) {
  InputPartition& in = inputs_[i].parts[p];
  if (awaits_age(i, p)) {
    const MonoTime at = runtime_.now() + std::chrono::milliseconds(in.due_ms - runtime_.wall_now());
    if (!delay_timer_.armed() || at < delay_timer_.due()) runtime_.arm(delay_timer_, at);
  } else if (!holds(i, p)) {
    take_soon(i, p);
  } else if (progress(i, p).status == PartitionStatus::idle && !in.held.empty()) {
    request({Change::Kind::active, i, p, {}});
  }
}

/// Whether all records that are old enough have been read.
bool JobRunner::awaits_age(size_t i, size_t p) const { return inputs_[i].parts[p].due_ms > runtime_.wall_now(); }

/// What the core may take of a partition. With 'scan.delay', a batch waits until its newest record is old enough, and
/// later ones wait behind it.
std::vector<FetchedBatches> JobRunner::take_aged(size_t i, size_t p) {
  InputPartition& in = inputs_[i].parts[p];
  const int64_t delay_ms = job_->inputs[i].table.source.delay_ms;
  std::vector<FetchedBatches> held = std::exchange(in.held, {});
  if (delay_ms == 0) return held;
  const WallMillis now = runtime_.wall_now();
  std::vector<FetchedBatches> aged;
  in.due_ms = 0;
  for (FetchedBatches& f : held) {
    size_t end = 0;
    wire::BatchIterator batches(f.bytes.bytes());
    for (auto batch = batches.next(); batch && in.due_ms <= now; batch = batches.next()) {
      in.due_ms = due_ms(*batch, in.fetched_ms, delay_ms);
      if (in.due_ms <= now) end += batch->size_in_bytes();
    }
    if (in.due_ms <= now) end = f.bytes.size();  // what cannot be read is for the core to report
    if (end > 0) aged.push_back({f.input, f.partition, f.bytes.slice(0, end)});
    if (end == f.bytes.size()) continue;
    Buffer rest = f.bytes.slice(end);
    // A slice would keep the whole fetch in memory.
    if (rest.block_size() > 2 * rest.size()) rest = Buffer::copy_of(rest);
    in.held.push_back({f.input, f.partition, std::move(rest)});
  }
  if (in.held.empty())
    in.due_ms = 0;
  else
    bring_on(i, p);
  return aged;
}

void JobRunner::process(const std::vector<FetchedBatches>& fetched, MonoTime arrived) {
  size_t bytes = 0;
  for (const FetchedBatches& f : fetched) bytes += f.size();
  std::optional<io::BulkWork> bulk;
  if (options_.core.pool && bytes >= options_.core.shared_bytes_min) bulk.emplace();
  follow_clock();
  if (!fetched.empty()) {
    Status s = core_->add(fetched, [&] { emit(arrived); });
    dirty_ = true;
    emit(arrived);
    if (!s) return fail_at_record(s.error());
  }
  for (const FetchedBatches& f : fetched) {
    InputPartition& in = inputs_[static_cast<size_t>(f.input)].parts[static_cast<size_t>(f.partition)];
    if (f.scanned || f.stored) {
      const WallMillis newest = f.stored ? f.stored->newest_timestamp : scanned_range(f.bytes).newest;
      in.read_timestamp = std::max(in.read_timestamp, newest);
      continue;
    }
    wire::BatchIterator batches(f.bytes.bytes());
    while (auto batch = batches.next()) in.read_timestamp = std::max(in.read_timestamp, batch->max_timestamp());
  }
  if (!caught_up_ && input_lag() == 0) {
    caught_up_ = true;
    since_ms_ = runtime_.wall_now();
  }
  if (job_->early_fire_ms > 0 && !early_timer_.armed())
    runtime_.arm_in(early_timer_, std::chrono::milliseconds(job_->early_fire_ms));
  watch_clock();
  send_more();
  apply_changes();
  maybe_finish();
}

/// A window that does not fit into memory sends its rows in steps, at the pace of the sink. No records enter the core
/// in the meantime, and no snapshot is taken.
void JobRunner::send_more() {
  if (sending_ || !core_->busy() || unacknowledged_rows_ > kWindowRowsInFlight) return;
  sending_ = true;
  runtime_.post([step = guard<int>([this](int) {
                   sending_ = false;
                   Status s = core_->resume();
                   emit(runtime_.now());
                   if (!s) return fail_at_record(s.error());
                   core_->busy() ? send_more() : on_all_sent();
                 })]() mutable { step(0); });
}

void JobRunner::on_all_sent() {
  watch_expiry();
  if (state_ == JobState::paused || !savepoint_waiters_next_.empty()) take_checkpoint();
  release_held();
  apply_changes();
  maybe_finish();
}

int64_t JobRunner::input_lag() const {
  int64_t lag = 0;
  for (size_t i = 0; i < inputs_.size(); ++i)
    for (size_t p = 0; p < inputs_[i].partitions; ++p) lag += partition_lag(i, p);
  return lag;
}

int64_t JobRunner::partition_lag(size_t i, size_t p) const {
  if (awaits_age(i, p)) return 0;
  const PartitionProgress& at = progress(i, p);
  Offset end = at.end_offset >= 0 ? at.end_offset : inputs_[i].parts[p].high_watermark;
  return std::max<int64_t>(0, end - at.next_offset);
}

// --- writing

void JobRunner::emit(MonoTime arrived) {
  std::vector<OutputRow> rows = core_->take_output();
  if (rows.empty()) return;
  struct Part {
    int64_t first_number = 0;  // among all rows of the output since this host started
    std::vector<OutputRow> rows;
  };
  std::vector<std::vector<Part>> parts(outputs_.size());
  for (size_t o = 0; o < outputs_.size(); ++o) parts[o].resize(outputs_[o].positions.size());
  for (OutputRow& r : rows) {
    auto o = static_cast<size_t>(r.output);
    OutputTopic& out = outputs_[o];
    const size_t p = partition_of_row(job_->outputs[o], r, out.positions.size());
    ++out.emitted_rows;
    if (is_written(out, p, r)) {
      ++out.acknowledged_rows;
      continue;
    }
    Part& part = parts[o][p];
    if (part.rows.empty()) {
      part.first_number = out.emitted_rows;
      part.rows.reserve(rows.size() / parts[o].size() / parts.size());
    }
    part.rows.push_back(std::move(r));
    ++unacknowledged_rows_;
  }
  for (size_t o = 0; o < outputs_.size(); ++o) {
    for (size_t p = 0; p < parts[o].size(); ++p) {
      Part& part = parts[o][p];
      if (part.rows.empty()) continue;
      const Append append{o, static_cast<PartitionId>(p), part.first_number, std::ssize(part.rows), arrived};
      outputs_[o].open.insert(append.first_number);
      sink_.append(job_->outputs[o].table.topic, append.partition, job_header_value(id_, static_cast<int>(o)),
                   part.rows, guard<Result<Offset>>([this, append](auto end) { on_appended(append, std::move(end)); }));
      core_->recycle(std::move(part.rows));
    }
  }
}

/// Whether the partition has the row already.
bool JobRunner::is_written(OutputTopic& out, size_t p, const OutputRow& r) {
  // A row that replaces earlier ones may come twice, and how many there are depends on how the records arrived.
  if (job_->outputs[static_cast<size_t>(r.output)].updating || faults().rows_written_again) return false;
  if (r.lane == kUnorderedLane) {
    auto& rows = out.unordered[p];
    const auto row = rows.find(r.key_hash);
    if (row == rows.end()) return false;
    rows.erase(row);
    return true;
  }
  if (out.already_written[p].has(r.lane, r.sequence)) return true;
  if (!out.closed.empty() && r.lane == kReleasedLane) {
    WrittenRows& closed = out.closed[p];
    if (r.window_end_ms < closed.last_window_end_ms) return true;
    if (r.window_end_ms == closed.last_window_end_ms) {
      const auto& keys = closed.last_window_keys;
      if (std::binary_search(keys.begin(), keys.end(), r.key_hash)) return true;
    } else {
      closed = {};
    }
  }
  return false;
}

void JobRunner::on_appended(const Append& append, Result<Offset> end) {
  const size_t o = append.output;
  if (!end) {
    std::string why = "cannot write to topic `" + job_->outputs[o].table.topic + "`: " + end.error().message();
    return lost_output(end.code()) ? stop_for_restart({why, {}}) : fail(Error(end.code(), "job", why));
  }
  OutputTopic& out = outputs_[o];
  // Until then, the partition may have rows of earlier hosts that this one has still to produce, in other lanes.
  if (replayed()) out.positions[static_cast<size_t>(append.partition)] = *end;
  out.acknowledged_rows += append.rows;
  unacknowledged_rows_ -= append.rows;
  emit_latency_.record(runtime_.now() - append.arrived, runtime_.now());
  const size_t was_open = out.open.erase(append.first_number);
  CHECK(was_open == 1, "acknowledged rows that are not open", append.first_number);
  send_more();
  write_checkpoint_if_covered();
  fetch_all();
  maybe_finish();
}

// --- checkpoints

void JobRunner::take_checkpoint() {
  if (over_ || (state_ != JobState::running && state_ != JobState::paused)) return;
  if (snapshot_ || writing_checkpoint_ || core_->busy()) return;
  if (!dirty_ && savepoint_waiters_.empty() && savepoint_waiters_next_.empty() && !core_->finished()) return;
  if (awaits_unordered_rows()) return;
  take_snapshot();
}

void JobRunner::write_checkpoint_if_covered() {
  if (!snapshot_ || writing_checkpoint_) return;
  for (size_t o = 0; o < outputs_.size(); ++o) {
    const auto& open = outputs_[o].open;
    if (!open.empty() && *open.begin() <= snapshot_->numbers[o]) return;
  }
  writing_checkpoint_ = true;
  write_next_part();
}

/// Writes the parts one by one, then the checkpoint, which makes them count.
void JobRunner::write_next_part() {
  Snapshot& s = *snapshot_;
  if (s.missing_written == s.missing.size()) {
    s.bytes_written += static_cast<int64_t>(s.bytes.size());
    return store_.write(id_, s.bytes, guard<Status>([this](Status written) { on_checkpoint_written(written); }));
  }
  NewParts::Part& part = s.missing[s.missing_written];
  auto bytes = part.read();
  if (!bytes) return on_checkpoint_written(bytes.error());
  auto size = static_cast<int64_t>(bytes->size());
  store_.write_part(id_, part.id, std::move(*bytes), guard<Status>([this, size](Status written) {
                      if (!written) return on_checkpoint_written(written);
                      snapshot_->missing[snapshot_->missing_written++].read = nullptr;
                      snapshot_->bytes_written += size;
                      write_next_part();
                    }));
}

void JobRunner::on_checkpoint_written(const Status& written) {
  writing_checkpoint_ = false;
  if (checkpoint_wait_timer_.armed()) runtime_.arm_in(checkpoint_wait_timer_, {});
  if (!written) {
    if (!retriable(written.error()))
      return fail(Error(written.error().code, "job", "cannot write the checkpoint: " + written.error().message()));
    return retry([this] { write_checkpoint_if_covered(); });
  }
  ++checkpoints_;
  last_checkpoint_ms_ = runtime_.wall_now();
  last_checkpoint_bytes_ = snapshot_->bytes_written;
  stored_parts_ = std::move(snapshot_->parts);
  last_checkpoint_duration_ = runtime_.now() - snapshot_->taken;
  snapshot_.reset();
  core_->commit();
  for (auto& w : std::exchange(savepoint_waiters_, {})) w({});
  if (state_ == JobState::starting) return run();
  if (final_checkpoint_) return set_state(JobState::finished);
  if (at_barrier_) end_barrier();
  if (!savepoint_waiters_next_.empty()) take_checkpoint();
  apply_changes();
  maybe_finish();
}

void JobRunner::maybe_finish() {
  if (state_ == JobState::running && core_->finished() && unacknowledged_rows_ == 0 && !final_checkpoint_)
    take_checkpoint();
}

// --- commands

void JobRunner::pause() {
  pause_wanted_ = true;
  if (state_ != JobState::running) return;
  set_state(JobState::paused);
  take_checkpoint();
  follow_ends();
}

void JobRunner::resume() {
  pause_wanted_ = false;
  if (state_ != JobState::paused) return;
  caught_up_ = false;
  set_state(JobState::running);
  if (!checkpoint_timer_.armed()) runtime_.arm_in(checkpoint_timer_, options_.checkpoint_interval);
  for (InputTopic& in : inputs_)
    for (InputPartition& p : in.parts) p.waiting_since = runtime_.now();
  check_idle();
  look_for_partitions();
  if (!at_barrier_) end_barrier();  // a barrier may have ended during the pause
  apply_changes();
}

void JobRunner::savepoint(std::function<void(Status)> done) {
  if (state_ == JobState::finished) return done({});
  if (over_ || (state_ != JobState::running && state_ != JobState::paused))
    return done(Error(ErrorCode::invalid_argument, "job", "it is " + std::string(job_state_name(state_))));
  if (state_ == JobState::paused && awaits_unordered_rows())
    return done(Error(ErrorCode::invalid_argument, "job",
                      "it was paused while it read again what it had read before a failure; resume it for a moment"));
  savepoint_waiters_next_.push_back(std::move(done));
  take_checkpoint();
}

void JobRunner::drop(std::function<void()> done) {
  source_.close();
  set_state(JobState::dropped);
  store_.remove(id_, [done = std::move(done)](Status) { done(); });
}

JobInfo JobRunner::info() const {
  JobInfo out;
  out.id = id_;
  out.name = job_->name;
  out.sql = job_->sql;
  out.state = over_ ? JobState::starting : state_;
  out.since_ms = since_ms_;
  out.failure = failure_;
  out.broken_record = broken_record_;
  out.state_lost = state_lost_;
  out.state_full = state_full_;
  out.warnings = job_->warnings;
  for (size_t i = 0; i < inputs_.size(); ++i) {
    JobInputInfo in;
    in.table = job_->inputs[i].table.name;
    in.topic = input_topic(i);
    in.event_time_watermark_ms = core_->event_time_watermark(static_cast<int>(i));
    for (size_t p = 0; p < inputs_[i].partitions; ++p) {
      const InputPartition& part = inputs_[i].parts[p];
      in.partitions.push_back(
          {progress(i, p), part.high_watermark, partition_lag(i, p), part.read_timestamp, part.scanned_by});
      if (out.waiting_for.empty() && job_->inputs[i].table.watermark && in.event_time_watermark_ms == INT64_MIN &&
          inputs_[i].partitions > 1 && progress(i, p).status == PartitionStatus::active &&
          progress(i, p).event_time_watermark == INT64_MIN)
        out.waiting_for = "the first record of " + in.topic + "/" + std::to_string(p);
    }
    if (inputs_[i].missing) out.waiting_for = "topic `" + in.topic + "`, which does not exist";
    out.inputs.push_back(std::move(in));
  }
  if (out.waiting_for.empty()) out.waiting_for = sink_.waiting_for();
  if (state_ != JobState::running && state_ != JobState::starting) out.waiting_for.clear();
  out.catching_up = state_ == JobState::running && !caught_up_ && input_lag() > 0;
  for (size_t o = 0; o < outputs_.size(); ++o)
    out.outputs.push_back({job_->outputs[o].table.name, job_->outputs[o].table.topic, core_->rows(static_cast<int>(o)),
                           outputs_[o].acknowledged_rows, sink_.refused_rows(job_->outputs[o].table.topic)});
  out.printed = sink_.printed_rows();
  out.stats = core_->stats();
  out.workers = core_->workers();
  out.started_ms = started_ms_;
  out.last_checkpoint_ms = last_checkpoint_ms_;
  out.last_checkpoint_bytes = last_checkpoint_bytes_;
  out.last_checkpoint_duration = last_checkpoint_duration_;
  out.checkpoints = checkpoints_;
  out.emit_p50_us = emit_latency_.quantile_us(0.5, runtime_.now());
  out.emit_p99_us = emit_latency_.quantile_us(0.99, runtime_.now());
  return out;
}

}  // namespace weir::processor
