#include "processor/job/core/job_core.h"

#include <algorithm>
#include <ranges>

#include "base/util/check.h"
#include "base/util/codec.h"
#include "base/util/memory_account.h"
#include "base/wire/record_batch.h"
#include "processor/expr/dialect.h"
#include "processor/faults.h"
#include "processor/job/core/intake.h"
#include "processor/job/core/operator_graph.h"
#include "processor/job/savepoints/state_match.h"
#include "processor/keys/group_table.h"
#include "processor/ops/journal.h"
#include "processor/ops/state_ttl.h"
#include "processor/plan/event_time.h"
#include "processor/plan/journaled_steps.h"
#include "processor/plan/time_sources.h"
#include "processor/source.h"
#include "processor/sql/options/settings.h"
#include "processor/state/checkpoint_version.h"

namespace weir::processor {

namespace {

constexpr size_t kLastPartBytes = 128 << 10;  // more becomes a part of its own, if the checkpoint has parts
constexpr const char* kWorkersSetting = "parallelism.default";  // apply_setting() has checked that it is a number

uint64_t plan_hash(const std::string& script) { return GroupTable::hash_of(script); }

}  // namespace

size_t FetchedBatches::size() const { return stored ? stored->size() : bytes.size(); }

JobCore::JobCore(std::shared_ptr<const CompiledJob> job, JobCoreOptions options)
    : job_(std::move(job)),
      options_(options),
      partitions_(job_->inputs.size()),
      times_(*job_, partitions_, options.confirms_times),
      side_(*job_) {
  if (job_->state_bytes_max > 0) options_.state_bytes_max = job_->state_bytes_max;
  if (auto set = job_->settings.find(kWorkersSetting); set != job_->settings.end())
    options_.workers = std::stoi(set->second);
  context_.zone = job_->zone.get();
  if (options_.journaled && (has_journal(*job_) || std::ranges::count(undo_steps(*job_), true) > 0))
    journal_ = std::make_unique<Journal>(job_->nodes.size());
  graph_ = std::make_unique<OperatorGraph>(*job_, options_.state_bytes_max, ready_, options_.disk.get(),
                                           options_.around, journal_.get());
  ttl_ = std::make_unique<StateTtl>(job_->state_ttl_ms);
  graph_->age_by(*ttl_);
  if (options_.only_final_rows) graph_->hold_changes();
  if (options_.level >= kLevel0_7) use_own_times();
  // With records to leave out, each has to be seen here.
  const bool may_scan = !options_.ignore_errors && options_.skip.empty();
  for (size_t i = 0; i < job_->inputs.size(); ++i)
    scans_.push_back(may_scan && !times_.is_only_versions(static_cast<int>(i)) ? processor::scan_plan(*job_, i)
                                                                               : std::nullopt);
  intake_ = std::make_unique<Intake>(*job_, options_, *graph_, partitions_, side_, scans_);
  if (journal_ && has_journal(*job_)) intake_->rows().note_failures(journal_->failures(), options_.ignore_errors);
}

JobCore::~JobCore() = default;

const CompiledJob& JobCore::job() const { return *job_; }

void JobCore::set_partitions(int input, const std::vector<PartitionProgress>& partitions) {
  auto& have = partitions_[static_cast<size_t>(input)];
  CHECK(partitions.size() >= have.size(), "partitions never go away");
  for (size_t p = have.size(); p < partitions.size(); ++p)
    set_partition(input, static_cast<PartitionId>(p), partitions[p]);
}

const std::vector<PartitionProgress>& JobCore::partitions(int input) const {
  return partitions_[static_cast<size_t>(input)];
}

PartitionOrigin JobCore::origin(int input, PartitionId partition) const {
  return origin_or(partitions(input)[static_cast<size_t>(partition)].origin,
                   job_->inputs[static_cast<size_t>(input)].table.topic, partition);
}

void JobCore::set_partition(int input, PartitionId partition, const PartitionProgress& progress) {
  auto& have = partitions_[static_cast<size_t>(input)];
  auto p = static_cast<size_t>(partition);
  CHECK(p <= have.size(), "partitions are added in order", partition, have.size());
  intake_->rows().trail.place(input, p, have, progress);
  if (p == have.size()) have.emplace_back();
  have[p] = progress;
}

Status JobCore::advance() {
  for (size_t i = 0; i < partitions_.size(); ++i) TRY(advance(static_cast<int>(i)));
  clock_moved_ = has_clock();
  return follow_clock();
}

void JobCore::use_own_times() {
  has_own_times_ = true;
  graph_->set_pairing_at_once(true);
}

std::optional<int64_t> JobCore::unconfirmed_due() const {
  if (std::ranges::none_of(partitions_ | std::views::join, &PartitionProgress::rests)) return std::nullopt;
  const StepTimes::ByNode reached = times_.reached(), allowed = times_.allowed();
  std::optional<int64_t> first;
  for (size_t n = 0; n < reached.size(); ++n) {
    if (!times_.step(n).is_timed || reached[n] <= allowed[n]) continue;
    if (const int64_t due = graph_->due(n); due > allowed[n] && due <= reached[n])
      first = std::min(first.value_or(due), due);
  }
  return first;
}

std::vector<StepHold> JobCore::holds() const {
  std::vector<StepHold> out;
  for (size_t n = 0; n < job_->nodes.size(); ++n)
    if (const auto hold = times_.hold(n, graph_->due(n)); hold && !graph_->pairs_at_once(n)) out.push_back(*hold);
  return out;
}

std::optional<JobCore::Rest> JobCore::rest_of(int input) const {
  const Table& table = job_->inputs[static_cast<size_t>(input)].table;
  if (table.source.idle_timeout_ms > 0) return Rest{PartitionStatus::idle, table.source.idle_timeout_ms};
  // Each rest costs a checkpoint, so versions rest only while rows wait for them.
  for (size_t n = 0; has_own_times_ && n < job_->nodes.size(); ++n)
    if (times_.step(n).takes(input, Say::as_versions) && graph_->due(n) != kEndOfInput)
      return Rest{PartitionStatus::quiet, constant_watermark_delay(table).value_or(0)};
  return std::nullopt;
}

bool JobCore::holds_backlog(int input) const {
  return job_->inputs[static_cast<size_t>(input)].table.source.holds_backlog ||
         (has_own_times_ && times_.is_only_versions(input));
}

Status JobCore::pair_at_once() {
  if (!graph_->busy()) TRY(graph_->pair_at_once(context_));
  return state_status();
}

Status JobCore::give_final_rows() {
  TRY(graph_->give_held_changes(context_));
  return state_status();
}

Status JobCore::follow_clock() {
  if (graph_->busy() || !std::exchange(clock_moved_, false)) return {};  // resume() comes back
  TRY(graph_->follow_clock(context_));
  clock_ended_ = graph_->clock() == kEndOfInput;
  return graph_->busy() ? state_status() : flush_all();
}

Status JobCore::flush_all() {
  for (size_t i = 0; i < partitions_.size(); ++i) TRY(graph_->flush(static_cast<int>(i), context_));
  return state_status();
}

bool JobCore::has_ttl() const { return ttl_->is_used(); }
void JobCore::set_state_time(int64_t ms) { ttl_->set_time(ms); }
int64_t JobCore::resume_state_time(WallMillis now, WallMillis sure) { return ttl_->resume(now, sure); }
bool JobCore::follow_wall(WallMillis now) { return ttl_->follow_wall(now); }
int64_t JobCore::expiry_due() const { return ttl_->due(); }
void JobCore::expire_state() { ttl_->expire(); }

void JobCore::follow_ttl(int64_t ms) {
  set_state_time(ms);
  if (!busy() && expiry_due() <= ms) expire_state();
}

bool JobCore::has_clock() const { return graph_->has_clock(); }
int64_t JobCore::clock() const { return graph_->clock(); }
void JobCore::set_clock(int64_t ms) { graph_->set_clock(ms); }
int64_t JobCore::clock_due() const { return graph_->clock_due(); }
int64_t JobCore::clock_span_ms() const { return graph_->clock_span_ms(); }
void JobCore::rewind_clock(int64_t ms) { graph_->rewind_clock(ms); }

int64_t JobCore::latest_window_end(int output) const {
  return graph_->lives_by_clock(job_->outputs[static_cast<size_t>(output)].node) ? clock() : kEndOfInput;
}

Status JobCore::give_early_rows() {
  TRY(graph_->early(context_));
  return flush_all();
}

bool JobCore::load_undo_notes() {
  for (int o = 0; o < std::ssize(job_->outputs); ++o)
    if (!graph_->sink(o).load_undo()) return false;
  return true;
}

void JobCore::undo_stale_rows() {
  for (int o = 0; o < std::ssize(job_->outputs); ++o) graph_->sink(o).undo();
}

void JobCore::end_replay() {
  graph_->set_replaying(replays_ = false);
  undo_stale_rows();
}

void JobCore::skip_sequences(int output, int64_t lane, int64_t sequence) {
  graph_->sink(output).skip_to(lane, sequence);
}

Status JobCore::add(const std::vector<FetchedBatches>& fetched, std::function<void()> on_rows) {
  ready_.on_batch = [&] {
    // While a window is sent from disk, its rows stay in `ready_`: that is the backpressure from the sink.
    if (on_rows && !(options_.disk && graph_->busy())) on_rows();
  };
  const Status taken = take_all(fetched);
  ready_.on_batch = nullptr;
  if (is_full()) broken_.reset();  // what went wrong after that may follow from it
  return is_full() ? state_status() : taken;
}

Status JobCore::take_all(const std::vector<FetchedBatches>& fetched) {
  for (bool share = true;; share = false) {
    Status taken = take(fetched, share);
    if (taken) break;
    if (!options_.ignore_errors || !broken_) return taken;
    // Everything before this record's batch of rows has been taken and counted in next_offset: retry from there without
    // the record. Nothing is read ahead now, since there may be many such records.
    options_.skip.push_back(*std::exchange(broken_, std::nullopt));
  }
  for (const FetchedBatches& f : fetched)
    if (!f.scanned && !f.stored)
      side_.write(f.input, f.partition, partitions(f.input)[static_cast<size_t>(f.partition)].origin, f.bytes, *graph_);
  std::vector<bool> moved(partitions_.size());
  for (const FetchedBatches& f : fetched) {
    PartitionProgress& p = partitions_[static_cast<size_t>(f.input)][static_cast<size_t>(f.partition)];
    if (p.status == PartitionStatus::ended) continue;
    moved[static_cast<size_t>(f.input)] = true;
    if (p.end_offset >= 0 && p.next_offset >= p.end_offset) p.status = PartitionStatus::ended;
  }
  for (size_t i = 0; i < moved.size(); ++i)
    if (moved[i]) TRY(advance(static_cast<int>(i)));
  return {};
}

Status JobCore::take(const std::vector<FetchedBatches>& fetched, bool share) {
  size_t bytes = 0;
  for (const FetchedBatches& f : fetched) bytes += f.size();
  // Windows fire while the other workers still read. Not with a disk: a busy graph could not take the rest.
  Status advanced;
  auto on_step = [&] {
    for (size_t i = 0; i < partitions_.size() && advanced && !options_.disk; ++i)
      advanced = advance(static_cast<int>(i));
    return advanced.ok();
  };
  auto failure = intake_->take(fetched, share && options_.workers > 1 && bytes >= options_.shared_bytes_min, on_step);
  if (!failure) return advanced;
  if (failure->of_no_record) return Error::complete(ErrorCode::invalid_record, "job", failure->why);
  if (failure->unread) return Error(ErrorCode::kafka_storage_error, "job", failure->why);
  const RecordRange& at = failure->records;
  if (!failure->in_log) broken_ = at;
  const PartitionOrigin from = origin(at.input, at.partition);
  return Error::complete(
      ErrorCode::invalid_record, "job",
      from.topic + "/" + std::to_string(from.partition) + "/" + std::to_string(at.from) + ": " + failure->why);
}

Status JobCore::add_records(int input, PartitionId partition, const std::vector<Record>& records) {
  if (records.empty()) return advance(input);
  wire::RecordBatchBuilder batch({.base_offset = records[0].offset});
  for (const Record& r : records) {
    batch.append_at(r.offset, r.timestamp, r.key ? std::optional(as_bytes(*r.key)) : std::nullopt,
                    r.tombstone ? std::nullopt : std::optional(as_bytes(r.value)));
  }
  return add_batches(input, partition, batch.build());
}

int64_t JobCore::event_time_watermark(int input) const {
  const auto& partitions = partitions_[static_cast<size_t>(input)];
  int64_t low = kEndOfInput;
  bool active = false, ended = !partitions.empty();
  int64_t idle_high = kNoWatermark;
  for (const PartitionProgress& p : partitions) {
    ended = ended && p.status == PartitionStatus::ended;
    const int64_t own = p.effective_watermark();
    if (p.status == PartitionStatus::active || p.status == PartitionStatus::quiet) {
      active = true;
      low = std::min(low, own);
    } else {
      idle_high = std::max(idle_high, own);
    }
  }
  if (ended) return kEndOfInput;
  // Without an active partition, the highest watermark of the others counts.
  return active ? low : idle_high;
}

WindowWait::Look JobCore::look_at_windows(int input) const {
  WindowWait::Look out;
  for (const PartitionProgress& p : partitions(input)) out.newest = std::max(out.newest, p.offered_watermark);
  for (const int peer : times_.peers(input))
    for (const PartitionProgress& p : partitions(peer)) out.highest = std::max(out.highest, p.event_time_watermark);
  const std::optional<int64_t> delay_ms = constant_watermark_delay(job_->inputs[static_cast<size_t>(input)].table);
  for (size_t n = 0; n < job_->nodes.size(); ++n) {
    const StepSources& step = times_.step(n);
    if (!step.inputs.contains(input) || step.by_clock || graph_->due(n) >= out.due) continue;
    out.due = graph_->due(n);
    out.late_window_ms = graph_->step(n).late_window_ms();
    if (out.newest != kNoWatermark && delay_ms)
      out.last_due = out.newest + *delay_ms + longest_window_ms(job_->nodes[n]) - 1;
  }
  return out;
}

void JobCore::raise_watermark(int input, PartitionId partition, int64_t watermark) {
  PartitionProgress& p = partitions_[static_cast<size_t>(input)][static_cast<size_t>(partition)];
  p.event_time_watermark = std::max(p.event_time_watermark, watermark);
}

bool JobCore::is_backlog_too_large() const {
  const auto holds = [](const auto& of_input) {
    return std::ranges::any_of(of_input, &PartitionProgress::is_in_backlog);
  };
  if (std::ranges::none_of(partitions_, holds)) return false;
  // All these windows become rows at once, and the records of one more round may come first.
  const size_t bytes_max = std::min(static_cast<size_t>(options_.state_bytes_max) / 4, read_ahead_allowance());
  return static_cast<size_t>(graph_->stats().state_bytes) > bytes_max;
}

void JobCore::end_backlogs() {
  for (std::vector<PartitionProgress>& of_input : partitions_)
    for (PartitionProgress& p : of_input) {
      p.first_backlog_end = p.old_records_end();
      p.backlog_end = std::min(p.backlog_end, p.next_offset);
    }
}

void JobCore::set_watermark_ceiling(int64_t ms) { intake_->rows().watermark_ceiling = ms; }
int64_t JobCore::watermark_ceiling() const { return intake_->rows().watermark_ceiling; }

int64_t JobCore::event_time_at(WallMillis instant) const {
  const TimeZone* zone = event_time_zone(*job_);
  return zone ? zone->to_local(instant) : instant;
}

bool JobCore::busy() const { return graph_->busy(); }

Status JobCore::resume() {
  if (graph_->busy()) TRY(graph_->resume(context_));
  while (!graph_->busy() && !waiting_inputs_.empty()) {
    int next = waiting_inputs_.back();
    waiting_inputs_.pop_back();
    TRY(advance(next));
  }
  TRY(follow_clock());
  if (!graph_->busy()) TRY(flush_all());
  return state_status();
}

bool JobCore::is_full() const { return graph_->stats().refused_rows > refused_before_ || graph_->has_outgrown(); }

Status JobCore::state_status() const {
  if (!is_full()) return options_.disk ? options_.disk->status() : Status();
  return Error(ErrorCode::limit_reached, "job",
               "the state of a step needs more memory than the " + std::to_string(options_.state_bytes_max) +
                   " bytes of 'weir.job.state.bytes.max'; raise that, let old keys expire with 'table.exec.state.ttl', "
                   "or keep groups on disk with 'state.backend.type' = 'rocksdb'");
}

StepTimes::ByNode JobCore::allowed_times(int input) const {
  StepTimes::ByNode times = times_.allowed();
  if (has_own_times_) return times;
  int64_t shared = kEndOfInput;
  for (const int i : graph_->inputs_with(input)) shared = std::min(shared, event_time_watermark(i));
  for (int64_t& time : times) time = std::min(time, shared);
  return times;
}

Status JobCore::advance(int input) {
  if (graph_->busy()) return waiting_inputs_.push_back(input), Status();
  TRY(state_status());
  TRY(graph_->flush(input, context_));
  if (options_.only_final_rows)
    graph_->note_ended_inputs([this](int i) { return event_time_watermark(i) == kEndOfInput; });
  TRY(graph_->watermark(input, allowed_times(input), context_));
  // Windows may have given rows to a GROUP BY without one.
  if (!graph_->busy()) TRY(graph_->flush(input, context_));
  return state_status();
}

Status JobCore::end_partition(int input, PartitionId partition) {
  partitions_[static_cast<size_t>(input)][static_cast<size_t>(partition)].status = PartitionStatus::ended;
  return advance(input);
}

Status JobCore::set_idle(int input, PartitionId partition, bool idle) {
  PartitionProgress& p = partitions_[static_cast<size_t>(input)][static_cast<size_t>(partition)];
  if (p.status == PartitionStatus::ended) return {};
  const std::optional<Rest> rest = rest_of(input);
  p.status = !idle ? PartitionStatus::active : rest ? rest->status : PartitionStatus::idle;
  return advance(input);
}

bool JobCore::finished() const { return ended() && !graph_->busy() && (!has_clock() || clock_ended_); }

bool JobCore::ended() const {
  for (const auto& partitions : partitions_) {
    for (const PartitionProgress& p : partitions)
      if (p.status != PartitionStatus::ended) return false;
    if (partitions.empty()) return false;
  }
  return true;
}

std::vector<OutputRow> JobCore::take_output() {
  if (!ready_.rows.empty() && is_full()) ready_.rows.clear();  // they may lack what was refused
  std::vector<OutputRow> rows = std::exchange(ready_.rows, {});
  ready_.rows.reserve(rows.size());  // growing would move the rows several times
  return rows;
}

void JobCore::recycle(std::vector<OutputRow> rows) {
  constexpr size_t kValuesMax = 2 * kBatchRows, kValueBytesMax = 512;
  for (OutputRow& row : rows)
    if (ready_.spare_values.size() < kValuesMax && row.value.capacity() <= kValueBytesMax)
      ready_.spare_values.push_back(std::move(row.value));
}

std::vector<LateRow> JobCore::take_late() { return std::exchange(intake_->rows().late, {}); }

Buffer JobCore::checkpoint() const { return checkpoint(nullptr); }

Buffer JobCore::checkpoint(PartSink* parts) const {
  CHECK(ready_.rows.empty() && !graph_->busy(), "rows not taken would be lost");
  graph_->write_back();
  StateWriter out(parts);
  out.u8(static_cast<uint8_t>(has_own_times_ ? StateVersion::current : StateVersion::shared_time));
  out.u64(plan_hash(job_->sql));
  out.i64(intake_->rows().rows_in);
  out.i64(intake_->rows().rows_skipped);
  out.count(partitions_.size());
  for (size_t i = 0; i < partitions_.size(); ++i) {
    out.count(partitions_[i].size());
    for (const PartitionProgress& p : partitions_[i]) {
      out.i64(p.next_offset + (faults().checkpoint_ahead ? 1 : 0));
      out.i64(p.end_offset);
      out.i64(p.event_time_watermark);
      out.u8(static_cast<uint8_t>(p.status));
      if (job_->inputs[i].table.source.max_wait_ms > 0) out.i64(p.offered_watermark);
      if (has_own_times_ || job_->inputs[i].table.source.holds_backlog) out.i64(p.backlog_end);
      if (!job_->inputs[i].table.continues_lines()) continue;
      out.i64(p.continued.since_ms);
      out.i64(p.continued.unindented);
      if (job_->inputs[i].table.joins_lines()) out.string(p.first_line);
    }
    if (job_->inputs[i].table.source.max_wait_ms > 0) out.i64(watermark_ceiling());
  }
  if (journal_ && has_journal(*job_)) journal_->save(out);
  graph_->checkpoint(out);
  if (has_own_times_) graph_->save_gaps(out);
  ttl_->save(out);
  if (options_.journaled && job_->dialect >= Dialect::v0_3) {
    if (!ttl_->is_used()) out.count(0);
    intake_->rows().trail.save(out, partitions_);
  }
  if (out.bytes().size() > kLastPartBytes) out.end_part();
  return out.sealed();
}

Status JobCore::restore(ConstBytes bytes, PartSource* parts, const CompiledJob* writer) {
  TRY_ASSIGN(StateReader in, StateReader::open(bytes, parts));
  const auto version = static_cast<StateVersion>(in.u8());
  if (version < StateVersion::first || version > StateVersion::current)
    return unknown_checkpoint_version(static_cast<int>(version));
  has_own_times_ = version == StateVersion::current;
  graph_->set_pairing_at_once(has_own_times_);
  if (in.u64() != plan_hash(writer ? writer->sql : job_->sql))
    return Error(ErrorCode::invalid_argument, "checkpoint", "it belongs to another script");
  Error bad(ErrorCode::malformed, "checkpoint", "its contents do not fit the job");
  intake_->rows().rows_in = in.i64();
  intake_->rows().rows_skipped = in.i64();
  if (in.count() != partitions_.size()) return bad;
  for (size_t i = 0; i < partitions_.size(); ++i) {
    std::vector<PartitionProgress>& partitions = partitions_[i];
    const SourceOptions& written = (writer ? *writer : *job_).inputs[i].table.source;
    const bool has_wait = written.max_wait_ms > 0;
    uint64_t n = in.count(25);
    partitions.clear();
    for (uint64_t p = 0; p < n; ++p) {
      PartitionProgress progress;
      progress.next_offset = in.i64();
      progress.end_offset = in.i64();
      progress.event_time_watermark = in.i64();
      uint8_t status = in.u8();
      if (status > static_cast<uint8_t>(PartitionStatus::quiet)) return bad;
      progress.status = static_cast<PartitionStatus>(status);
      progress.offered_watermark = has_wait ? in.i64() : progress.event_time_watermark;
      const Offset backlog_end = has_own_times_ || written.holds_backlog ? in.i64() : 0;
      if (holds_backlog(static_cast<int>(i))) progress.backlog_end = backlog_end;
      if ((writer ? *writer : *job_).inputs[i].table.continues_lines()) progress.continued = {in.i64(), in.i64()};
      if ((writer ? *writer : *job_).inputs[i].table.joins_lines()) progress.first_line = in.string();
      partitions.push_back(progress);
    }
    if (has_wait) set_watermark_ceiling(in.i64());
  }
  if (!writer && journal_ && has_journal(*job_)) journal_->load(in);
  if (writer && options_.journaled && has_journal(*writer)) Journal(writer->nodes.size()).load(in);
  const ScriptChanges changes = writer ? changes_between(*writer, *job_) : ScriptChanges();
  if (version == StateVersion::first && !changes.regrouped.empty()) return bad;
  if (!(version == StateVersion::first ? graph_->restore_first_version(in)
                                       : graph_->restore(in, writer, changes.regrouped)))
    return bad;
  graph_->load_gaps(has_own_times_ ? &in : nullptr, changes.regrouped);
  ttl_->load(in);
  intake_->rows().trail.load(in, partitions_,
                             writer && (has_setting(*job_, kAcceptChanges, "true") || !changes.all.empty()));
  if (!in.ok() || !in.at_end()) return bad;
  if (writer && options_.level >= kLevel0_7) use_own_times();  // it repeats no rows
  if (!has_own_times_ && graph_->has_gaps())
    return Error(ErrorCode::invalid_argument, "job",
                 std::string("a new aggregate needs weir.version 7: ") + kLevelAdvice);
  refused_before_ = graph_->stats().refused_rows;
  graph_->set_replaying(replays_ = options_.journaled && !writer);
  return {};
}

void JobCore::commit() { graph_->commit(); }

JobStats JobCore::stats() const {
  OperatorStats operators = graph_->stats();
  JobStats s;
  s.rows_in = intake_->rows().rows_in;
  s.rows_grouped = intake_->rows_grouped();
  s.rows_skipped = intake_->rows().rows_skipped;
  s.rows_dropped = intake_->rows().rows_dropped;
  s.rows_set_aside = intake_->rows().rows_set_aside;
  s.backlog = intake_->backlog();
  s.misfits = intake_->rows().misfits;
  s.emptied = intake_->rows().null_columns.emptied();
  for (size_t o = 0; o < job_->outputs.size(); ++o)
    if (job_->outputs[o].is_insert()) s.rows_out += rows(static_cast<int>(o));
  s.lookups = graph_->lookups();
  s.rows_late = operators.late_rows;
  s.rows_refused = operators.refused_rows;
  s.groups = operators.groups;
  s.state_bytes = operators.state_bytes + ttl_->bytes();
  return s;
}

std::vector<StepStats> JobCore::step_stats() const {
  std::vector<StepStats> out;
  out.reserve(job_->nodes.size());
  const StepTimes::ByNode times = times_.allowed();
  for (size_t n = 0; n < job_->nodes.size(); ++n) {
    const OperatorStats s = graph_->stats(n);
    const StepSources& step = times_.step(n);
    out.push_back({s.late_rows, s.groups, s.state_bytes, graph_->pairs_at_once(n) ? kEndOfInput : graph_->due(n),
                   step.by_clock ? clock() : times[n], step.feeds_timed, s.late_versions});
  }
  return out;
}

JobPosition JobCore::position() const {
  JobPosition out{.inputs = intake_->rows().trail.positions(partitions_), .skipped = options_.skip};
  for (size_t n = 0; n < job_->nodes.size(); ++n)
    out.steps.push_back({graph_->step(n).fired(), graph_->step(n).oldest_session()});
  return out;
}

int64_t JobCore::row_sequence(int output, int64_t lane) const { return graph_->sink(output).sequence(lane); }
int64_t JobCore::rows(int output) const { return graph_->sink(output).rows(); }

}  // namespace weir::processor
