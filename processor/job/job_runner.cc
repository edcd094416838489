#include "processor/job/job_runner.h"

#include <algorithm>

#include "base/io/bulk_work.h"
#include "base/text/diag.h"
#include "base/util/check.h"
#include "base/util/contain.h"
#include "processor/expr/time_range.h"
#include "processor/job/savepoints/state_meaning.h"
#include "processor/plan/event_time.h"
#include "processor/table/refused_rows.h"

namespace weir::processor {

constexpr int64_t kWindowRowsInFlight = 50'000;          // more rows of a window on disk wait
constexpr int64_t kRoundPerWait = 4, kWaitMsMax = 1000;  // see on_records()
constexpr Duration kWaitForRoom = std::chrono::minutes(1);

JobRunner::JobRunner(io::Runtime& on, std::string job_id, std::shared_ptr<const CompiledJob> compiled, Source& source,
                     Sink& sink, CheckpointStore& store, JobRunnerOptions with, Observer observer)
    : RunContext(on, std::move(job_id), std::move(compiled), std::move(with)),
      store_(store),
      observer_(std::move(observer)),
      inputs_(*this, source),
      outputs_(*this, sink, journal_) {
  if (job->checkpoint_interval_ms > 0)
    options.checkpoint_interval = std::chrono::milliseconds(job->checkpoint_interval_ms);
  const bool on_disk = uses_rocksdb(*job) && !options.state_dir.empty();
  const std::string directory = options.state_dir + "/" + id + "-" + std::to_string(host_);
  options.core.disk = on_disk ? make_rocks_state(directory, options.disk_memory_bytes) : nullptr;
  options.core.journaled = options.core.confirms_times = true;
  options.core.around.clock = [this] { return runtime.wall_now(); };
  options.core.around.seed = host_;
  core = std::make_unique<JobCore>(job, options.core);
  if (core->has_ttl()) core->set_state_time(runtime.lasting_now());
  for (const std::string& warning : job->warnings) warn(warning);
  info_.id = id, info_.name = job->name, info_.sql = job->sql;
  info_.keeps_late = std::ranges::any_of(job->inputs, [](const InputPlan& in) { return !in.late_topic.empty(); }) &&
                     std::ranges::none_of(
                         job->inputs, [](const InputPlan& in) { return in.table.watermark && in.late_topic.empty(); });
  if (!on_disk) info_.state_bytes_max = job->state_bytes_max > 0 ? job->state_bytes_max : options.core.state_bytes_max;
}

JobRunner::~JobRunner() {
  core.reset();  // first, because what follows needs memory, and the job may have ended for lack of it
  (void)contain("job", [this] {
    inputs_.close();
    outputs_.close();
    // Closing and removing its files takes a moment, for which the owner need not wait.
    if (options.core.disk) runtime.post([disk = options.core.disk] {});
    return Status();
  });
}

void JobRunner::set_state(JobState s) {
  if (std::exchange(state_, s) == s) return;
  info_.since_ms = runtime.wall_now();
  if (observer_.on_state) observer_.on_state(info());
}

void JobRunner::fail(const Error& e, std::optional<BrokenRecord> broken) {
  if (ended()) return;
  info_.failure = e.detail.empty() ? e.message() : e.detail;
  info_.broken_record = std::move(broken);
  info_.state_lost = start_.state_lost();
  info_.state_full = e.code == ErrorCode::limit_reached && core->is_full();
  inputs_.close();
  checkpoints_.abandon(e);
  set_state(JobState::failed);
}

void JobRunner::fail_at_record(const Error& e) {
  if (e.code == ErrorCode::kafka_storage_error) return restart({e.detail});
  const auto& r = core->broken_record();
  if (!r) return fail(e);
  if (options.core.ignore_errors) return restart({e.detail + "; the record is left out", r});
  const PartitionOrigin from = core->origin(r->input, r->partition);
  fail(e, BrokenRecord{from.topic, from.partition, r->from, r->end});
}

void JobRunner::restart(const Restart& restart) {
  if (std::exchange(over_, true)) return;
  inputs_.close();
  checkpoints_.abandon(Error(ErrorCode::cancelled, "job", "it restarts: " + restart.why));
  if (observer_.on_restart) observer_.on_restart(restart);
}

void JobRunner::start() {
  CHECK(state_ == JobState::created, "start() once");
  info_.started_ms = runtime.wall_now();
  set_state(JobState::starting);
  journal_.read([this] { start_.start(); });
}

void JobRunner::warn(const std::string& text) {
  WEIR_WARN("job {}: {}", job->name, text);
  info_.warnings.push_back({.kind = service::WarningKind::job, .text = text});
}

void JobRunner::on_started() {
  outputs_.begin();
  changes_.begin();
  if (start_.leaves_drafts()) {
    warn(
        "Some rows before the savepoint are in unpublished files below another 'path'. Start a job with that path from "
        "the savepoint to publish them.");
  }
  if (pause_wanted_) checkpoints_.close_outputs();
  set_state(pause_wanted_ ? JobState::paused : JobState::running);
  // Partitions with nothing to read end at once.
  for (int i = 0; i < std::ssize(job->inputs); ++i) {
    for (PartitionId p = 0; p < std::ssize(core->partitions(i)); ++p) {
      const PartitionProgress& at = core->partitions(i)[static_cast<size_t>(p)];
      if (at.status == PartitionStatus::ended || at.end_offset < 0 || at.next_offset < at.end_offset) continue;
      if (Status s = core->end_partition(i, p); !s) return fail(s.error());
    }
  }
  // A change made durable by the last checkpoint may have let windows fire whose rows are not written yet.
  if (!advance()) return;
  checkpoints_.take_regularly();
  changes_.follow_level(options.core.level);
  changes_.watch_inputs();
  changes_.watch_clock();
  changes_.apply();
  // The drafts of earlier hosts are removed with this host's first checkpoint.
  if (checkpoints_.is_closing() || (outputs_.commits().has_files() && outputs_.commits().is_due())) checkpoints_.take();
  inputs_.fetch_all();
  maybe_finish();
}

void JobRunner::on_records() {
  // Each part of a checkpoint needs a turn, so without this wait a lagging job would write only one part per round.
  if (const Duration wait = std::exchange(checkpoint_wait_, {}); wait > Duration{} && checkpoints_.writing())
    return runtime.arm_in(checkpoint_wait_timer_, wait);
  const InputReader::Round round = inputs_.take_round();
  const WallMillis began_ms = runtime.lasting_now();  // now() stands still during a turn
  process(round);
  const int64_t took_ms = std::max<int64_t>(runtime.lasting_now() - began_ms, 0);
  info_.busy_ms += took_ms;
  checkpoint_wait_ = std::chrono::milliseconds(std::min(took_ms / kRoundPerWait, kWaitMsMax));
  // The barrier that lets the windows close has to wait for the checkpoint, and the state must not grow meanwhile.
  if (running() && core->is_backlog_too_large()) checkpoint_wait_ = kWaitForRoom;
}

void JobRunner::process(const InputReader::Round& round) {
  size_t bytes = 0;
  for (const FetchedBatches& f : round.fetched) bytes += f.size();
  std::optional<io::BulkWork> bulk;
  if (options.core.pool && bytes >= options.core.shared_bytes_min) bulk.emplace();
  changes_.follow_clock();
  if (!round.fetched.empty()) {
    const Status s = core->add(round.fetched, [&] { outputs_.emit(round.arrived); });
    unsaved = true;
    outputs_.emit(round.arrived);
    if (!s) return fail_at_record(s.error());
  }
  inputs_.note_read(round);
  if (!give_waiting_rows()) return;
  report_own_memory();
  if (!round.fetched.empty() && !std::exchange(has_read_, true) && observer_.on_state) observer_.on_state(info());
  if (!caught_up_ && inputs_.lag() == 0) caught_up_ = true, info_.since_ms = runtime.wall_now();
  if (job->early_fire_ms > 0 && !early_timer_.armed())
    runtime.arm_in(early_timer_, std::chrono::milliseconds(job->early_fire_ms));
  if (core->is_backlog_too_large()) request({Change::Kind::backlog});
  changes_.watch_clock();
  send_more();
  changes_.apply();
  if (journal_.relieve()) checkpoints_.take();
  maybe_finish();
}

/// Writes the rows of the windows that are due. False: the job has failed.
bool JobRunner::advance() {
  if (Status s = core->advance(); !s) return fail(s.error()), false;
  outputs_.emit(runtime.now());
  if (!give_waiting_rows()) return false;
  send_more();
  return true;
}

/// Gives the rows that need no further record. Those that earlier hosts have written need no look at the logs either,
/// and time passes only as far as they demand. False: the job has failed.
bool JobRunner::give_waiting_rows() {
  if (at_barrier) return true;
  const auto repeats_rows = [this] { return !outputs_.replayed() || !forks.ahead.empty(); };
  Status given = repeats_rows() || inputs_.lag() == 0 ? core->pair_at_once() : Status();
  outputs_.emit(runtime.now());
  while (given && !core->busy() && repeats_rows()) {
    const std::optional<int64_t> due = core->unconfirmed_due();
    if (!due) break;
    StepTimes::ByNode times = core->times().reached();
    for (int64_t& time : times) time = std::min(time, *due);
    core->confirm_times(times);
    given = core->advance();
    outputs_.emit(runtime.now());
  }
  if (!given) fail(given.error());
  changes_.confirm_due_rows();
  return given.ok();
}

void JobRunner::on_confirmed() {
  if (!core_is_free()) return;  // whatever frees the core advances it
  const int64_t rows_before = core->stats().rows_out;
  if (!advance()) return;
  unsaved |= core->stats().rows_out > rows_before;
  changes_.watch_clock();
  changes_.apply();
}

void JobRunner::set_level(WeirVersion level) {
  changes_.follow_level(level);
  changes_.apply();
}

void JobRunner::end_barrier() {
  if (!changes_.end_barrier() || !advance()) return;
  inputs_.release_held();
  changes_.watch_clock();
}

/// A window that does not fit into memory sends its rows in steps, at the pace of the sink. No records enter the core
/// in the meantime, and no snapshot is taken.
void JobRunner::send_more() {
  if (sending_ || !core->busy() || unacknowledged_rows > kWindowRowsInFlight) return;
  sending_ = true;
  runtime.post(guard([this] {
    sending_ = false;
    const Status s = core->resume();
    outputs_.emit(runtime.now());
    if (!s) return fail_at_record(s.error());
    if (core->busy()) return send_more();
    if (!advance() || core->busy()) return;
    changes_.watch_clock();
    if (state_ == JobState::paused || checkpoints_.savepoint_waits()) checkpoints_.take();
    inputs_.release_held();
    changes_.apply();
    maybe_finish();
  }));
}

/// Such rows replace each other, so that they may come twice or not at all.
void JobRunner::give_early_rows() {
  if (!core_is_free()) return;
  if (Status s = core->give_early_rows(); !s) return fail(s.error());
  outputs_.emit(runtime.now());
}

void JobRunner::on_acknowledged() {
  send_more();
  checkpoints_.write_if_covered();
  inputs_.fetch_all();
  maybe_finish();
}

void JobRunner::on_checkpoint(bool last) {
  report_own_memory();
  if (checkpoint_wait_timer_.armed()) runtime.arm_in(checkpoint_wait_timer_, {});
  if (state_ == JobState::starting) return on_started();
  if (last) return set_state(JobState::finished);
  if (at_barrier) end_barrier();
  if (checkpoints_.savepoint_waits() || checkpoints_.is_closing()) checkpoints_.take();
  if (state_ == JobState::paused && outputs_.commits().has_files() && observer_.on_state) observer_.on_state(info());
  changes_.apply();
  maybe_finish();
}

void JobRunner::report_own_memory() const {
  const size_t of_disk = options.core.disk ? options.disk_memory_bytes : 0;
  report_memory(core->stats().state_bytes +
                static_cast<int64_t>(of_disk + inputs_.read_ahead_bytes() + unacknowledged_bytes));
}

void JobRunner::maybe_finish() {
  if (running() && core->finished() && unacknowledged_rows == 0) checkpoints_.take();
}

void JobRunner::pause() {
  pause_wanted_ = true;
  if (!running()) return;
  checkpoints_.close_outputs();
  set_state(JobState::paused);
  checkpoints_.take();
  changes_.watch_inputs();
}

void JobRunner::hold(const std::function<void(Status)>& done) {
  if (ended()) return;
  // The next record may be one that fails the job, so it reads on only if it has rows to repeat.
  if (state_ == JobState::starting)
    pause_wanted_ = true;
  else if (!outputs_.replayed())
    resume();
  if (state_ == JobState::starting || at_barrier || core->busy() || !outputs_.replayed())
    return retry([this, done] { hold(done); });
  pause();
  if (advance()) checkpoints_.savepoint(done);  // a barrier may have ended during an earlier pause
}

void JobRunner::resume() {
  pause_wanted_ = false;
  if (state_ != JobState::paused) return;
  caught_up_ = false;
  set_state(JobState::running);
  checkpoints_.take_regularly();
  inputs_.end_pause();
  changes_.watch_inputs();
  if (!at_barrier) end_barrier();  // a barrier may have ended during the pause
  changes_.apply();
}

void JobRunner::drop(std::function<void()> done) {
  inputs_.close();
  set_state(JobState::dropped);
  store_.remove(id, [done = std::move(done)](const Status&) { done(); });
}

/// Those who look at a job compare its event times with the clock.
static void make_instants(const TimeZone& zone, JobInfo& info) {
  const auto convert = [&zone](int64_t& time_ms) {
    if (is_valid_time(time_ms)) time_ms = zone.to_utc(time_ms);
  };
  for (StepStats& step : info.steps)
    for (int64_t* time : {&step.due, &step.time}) convert(*time);
  if (info.hold)
    for (int64_t* time : {&info.hold->due, &info.hold->watermark, &info.hold->others}) convert(*time);
  for (JobInputInfo& input : info.inputs) {
    convert(input.event_time_watermark_ms);
    for (auto& partition : input.partitions) convert(partition.progress.event_time_watermark);
  }
}

JobInfo JobRunner::info() const {
  JobInfo out = info_;
  out.state = over_ ? JobState::starting : state_;
  if (out.state == JobState::paused && checkpoints_.is_closing()) out.state = JobState::running;
  out.catching_up = state_ == JobState::running && !caught_up_ && inputs_.lag() > 0;
  out.stats = core->stats();
  if (const auto& lookups = out.stats.lookups; lookups && lookups->broken_records > 0)
    out.warnings.insert(
        out.warnings.begin(),
        {.kind = service::WarningKind::job,
         .text = "Broken records in its lookup files are left out: " + std::to_string(lookups->broken_records) +
                 ". A SELECT without 'ignore-parse-errors' names the first one."});
  out.steps = core->step_stats();
  out.awaits_first_records = out.catching_up && !has_read_;
  const std::vector<StepHold> holds = core->holds();
  const auto urgency = [](const StepHold& hold) { return std::pair(!hold.is_overdue(), hold.due); };
  if (!holds.empty()) out.hold = std::ranges::min(holds, {}, urgency);
  if (const auto late = std::ranges::find_if(out.steps, &StepStats::late_versions); late != out.steps.end()) {
    const PlanNode& join = job->nodes[static_cast<size_t>(late - out.steps.begin())];
    const int input = core->times().step(static_cast<size_t>(join.inputs[1])).inputs.begin()->first;
    out.late_versions_topic = job->inputs[static_cast<size_t>(input)].table.topic;
  }
  out.workers = core->workers();
  out.records_gone = records_gone;
  if (const auto& column = out.stats.emptied; column && column->index < job->inputs[column->input].table.columns.size())
    out.emptied_column = job->inputs[column->input].table.columns[column->index].name;
  inputs_.add_to(out);
  if (const TimeZone* zone = event_time_zone(*job); zone && !core->has_clock()) make_instants(*zone, out);
  if (state_ != JobState::running && state_ != JobState::starting) out.wait.reset();
  outputs_.add_to(out);
  for (size_t o = 0; o < out.outputs.size(); ++o)
    if (job->outputs[o].table.outside)
      out.outputs[o].keeps_refused = !refused_rows(*job->outputs[o].table.outside).topic.empty();
  checkpoints_.add_to(out);
  changes_.add_to(out);
  return out;
}

}  // namespace weir::processor
