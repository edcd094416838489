#include "processor/job/job_changes.h"

#include <algorithm>

#include "base/cluster/time_marks.h"
#include "base/text/time_text.h"
#include "processor/ops/journal.h"

namespace weir::processor {

constexpr int64_t kClockWaitMsMax = 5000;  // the wall clock may jump, and a TTL may be longer than any timer
constexpr Duration kCheckWaitsEvery = std::chrono::milliseconds(500);
constexpr int64_t kCheckRestsMsMax = 500;
constexpr Duration kWatchEndsEvery = std::chrono::seconds(1);
constexpr int64_t kPausePerLook = 9;  // so the leaders are asked for their ends a tenth of the time at most
constexpr Duration kLookPauseMax = std::chrono::milliseconds(100);
constexpr Duration kFollowEvery = std::chrono::seconds(2);
constexpr int64_t kCheckpointsPerExpiry = 4;  // a job reads for the time of so many between two barriers for its TTL

bool JobChanges::has_event_time() const {
  return std::ranges::any_of(run_.job->inputs, [](const InputPlan& in) { return in.table.watermark != nullptr; });
}

/// Versions rest at every pause, so the job must not spend its time at barriers for them.
Duration JobChanges::wait_before(const JobCore::Rest& rest) const {
  const Duration wait = std::chrono::milliseconds(rest.after_ms);
  if (rest.status == PartitionStatus::idle) return wait;
  return std::max({wait, kCheckWaitsEvery, kCheckpointsPerExpiry * checkpoints_.last_duration()});
}

void JobChanges::check_idle() {
  if (!run_.running() || !has_event_time()) return;
  int64_t next_ms = kCheckRestsMsMax;
  for (size_t i = 0; i < run_.job->inputs.size(); ++i) {
    const std::optional<JobCore::Rest> rest = run_.core->rest_of(static_cast<int>(i));
    if (!rest) continue;
    const Duration wait = wait_before(*rest);
    next_ms = std::clamp<int64_t>(wait / 4 / std::chrono::milliseconds(1), 1, next_ms);
    const auto& partitions = run_.core->partitions(static_cast<int>(i));
    std::vector<size_t> silent;
    for (size_t p = 0; p < partitions.size(); ++p)
      if (partitions[p].status == PartitionStatus::active && inputs_.is_silent(i, p, wait)) silent.push_back(p);
    if (silent.empty()) continue;
    // The request is posted behind the records that have arrived while this thread waited for another system.
    run_.runtime.post(run_.guard([this, i, silent = std::move(silent)] {
      for (const size_t p : silent) note({Change::Kind::idle, i, p});
      apply();
    }));
  }
  run_.runtime.arm_in(idle_timer_, std::chrono::milliseconds(next_ms));
}

void JobChanges::check_waits() {
  if (waits_.empty() || !run_.running()) return;
  run_.runtime.arm_in(wait_timer_, kCheckWaitsEvery);
  for (const auto& [input, wait] : waits_) {
    if (run_.core_is_free() && WindowWait::is_stale(run_.core->watermark_ceiling(), look_at_windows(input)))
      request({Change::Kind::ceiling});
    if (run_.core_is_free() && !overdue_partitions(input).empty()) look_at_ends();
  }
}

/// Time also has to pass where no rows are due, so that steps forget old ones. And the diagnosis has to know whether a
/// transaction holds a step.
void JobChanges::watch_ends() {
  if (!run_.running() || !has_event_time()) return;
  run_.runtime.arm_in(ends_timer_, kWatchEndsEvery);
  const JobCore& core = *run_.core;
  if (core.times().reached() != core.times().allowed() || std::ranges::any_of(core.holds(), &StepHold::is_overdue))
    look_at_ends();
}

void JobChanges::confirm_due_rows() {
  if (!run_.core_is_free() || looks_at_ends_ || confirm_timer_.armed() || !run_.core->unconfirmed_due()) return;
  if (run_.runtime.now() < next_look_at_ends_) return run_.runtime.arm(confirm_timer_, next_look_at_ends_);
  look_at_ends();
}

void JobChanges::look_at_ends() {
  if (!run_.core_is_free() || looks_at_ends_ || confirmed_) return;
  const JobCore& core = *run_.core;
  std::vector<bool> is_asked(run_.job->inputs.size());
  for (const StepHold& hold : core.holds())
    if (hold.is_overdue()) is_asked[static_cast<size_t>(hold.input)] = true;
  std::vector<size_t> asked;
  for (size_t i = 0; i < is_asked.size(); ++i) {
    const bool rests = std::ranges::any_of(core.partitions(static_cast<int>(i)), &PartitionProgress::rests);
    if (is_asked[i] || rests || waits_.contains(i)) asked.push_back(i);
  }
  looks_at_ends_ = true;
  inputs_.find_log_ends(asked, [this, asked, reached = core.times().reached(), began = run_.runtime.now()](bool found) {
    looks_at_ends_ = false;
    const MonoTime now = run_.runtime.now();
    next_look_at_ends_ = now + (found ? std::min(kPausePerLook * (now - began), kLookPauseMax) : kWatchEndsEvery);
    if (found) on_ends_found(asked, reached);
  });
}

void JobChanges::on_ends_found(const std::vector<size_t>& inputs, StepTimes::ByNode reached) {
  bool wakes = false;
  for (const size_t i : inputs) {
    const auto& partitions = run_.core->partitions(static_cast<int>(i));
    for (size_t p = 0; p < partitions.size(); ++p) {
      if (!partitions[p].rests() || !inputs_.has_unread(i, p)) continue;
      note({Change::Kind::active, i, p});
      wakes = true;
    }
    if (waits_.contains(i) && run_.core_is_free() && !overdue_partitions(i).empty()) note({Change::Kind::waited, i});
  }
  if (wakes)
    confirmed_ = std::move(reached);
  else
    run_.core->confirm_times(reached);
  run_.on_confirmed();
}

/// A restored job repeats the original's rows by the original's rule, and starts anew at its fork.
void JobChanges::follow_level(WeirVersion level) {
  run_.options.core.level = level;
  if (run_.state() == JobState::starting || !run_.forks.ahead.empty()) return;
  if (level >= kLevel0_7 && !run_.core->has_own_times()) note({Change::Kind::own_times});
}

WindowWait::Look JobChanges::look_at_windows(size_t input) const {
  const auto& partitions = run_.core->partitions(static_cast<int>(input));
  WindowWait::Look look = run_.core->look_at_windows(static_cast<int>(input));
  look.now = run_.runtime.now();
  look.wall_ms = run_.core->event_time_at(run_.runtime.lasting_now());
  look.has_read_all = true;
  for (size_t p = 0; p < partitions.size(); ++p) look.has_read_all &= inputs_.is_at_end(input, p);
  return look;
}

std::vector<std::pair<PartitionId, int64_t>> JobChanges::overdue_partitions(size_t input) {
  const auto& partitions = run_.core->partitions(static_cast<int>(input));
  const std::optional<int64_t> watermark = waits_.at(input).look(look_at_windows(input));
  std::vector<std::pair<PartitionId, int64_t>> out;
  for (size_t p = 0; watermark && p < partitions.size(); ++p) {
    const PartitionProgress& at = partitions[p];
    if (at.status != PartitionStatus::ended && at.event_time_watermark < *watermark && inputs_.is_at_end(input, p))
      out.emplace_back(static_cast<PartitionId>(p), *watermark);
  }
  return out;
}

void JobChanges::look_for_partitions() {
  if (run_.ended()) return;
  if (run_.state() == JobState::paused) return inputs_.follow_ends(), run_.runtime.arm_in(look_timer_, kFollowEvery);
  MonoTime next = MonoTime::max();
  for (size_t i = 0; i < next_looks_.size(); ++i) {
    const auto& source = run_.job->inputs[i].table.source;
    if (source.bounded != BoundedMode::unbounded || source.partition_discovery_ms <= 0) continue;
    if (next_looks_[i] <= run_.runtime.now()) {
      next_looks_[i] = run_.runtime.now() + std::chrono::milliseconds(source.partition_discovery_ms);
      inputs_.look(i);
    }
    next = std::min(next, next_looks_[i]);
  }
  if (next != MonoTime::max()) run_.runtime.arm(look_timer_, next);
}

void JobChanges::begin() {
  began_ = run_.runtime.now();
  began_ms_ = run_.core->resume_state_time(run_.runtime.lasting_now(), run_.runtime.sure_now());
  follow_state_time();
  for (size_t i = 0; i < run_.job->inputs.size(); ++i)
    if (const int64_t wait_ms = run_.job->inputs[i].table.source.max_wait_ms; wait_ms > 0)
      waits_.try_emplace(i, std::chrono::milliseconds(wait_ms), run_.core->stats().rows_in == 0);
}

/// Brings the time by which keys age to the present, and returns it.
int64_t JobChanges::follow_state_time() {
  const int64_t time_ms = began_ms_ + (run_.runtime.now() - began_) / std::chrono::milliseconds(1);
  if (!run_.core->has_ttl()) return time_ms;
  run_.core->set_state_time(time_ms);
  run_.unsaved |= run_.core->follow_wall(run_.runtime.lasting_now());
  return time_ms;
}

/// A clock that is ahead by less than a window waits instead, because that window would be written twice.
bool JobChanges::clock_goes_back() const {
  const int64_t clock = run_.core->clock(), now = run_.runtime.lasting_now();
  return !run_.core->ended() && lies_ahead(clock, now) && clock - now > run_.core->clock_span_ms();
}

/// Where a barrier takes the job's clock.
int64_t JobChanges::next_clock() const {
  const JobCore& core = *run_.core;
  if (core.ended()) return kEndOfInput;
  if (!clock_goes_back() || core.clock_due() == kEndOfInput) return run_.runtime.lasting_now();
  return std::max(core.clock(), core.clock_due()) + core.clock_span_ms();
}

void JobChanges::follow_clock() {
  JobCore& core = *run_.core;
  follow_state_time();
  if (!core.has_clock() || core.busy()) return;
  const WallMillis now = run_.runtime.lasting_now();
  if (clock_goes_back() && core.clock_due() == kEndOfInput) core.rewind_clock(now);
  core.set_clock(std::min(now, core.clock_due() - 1));
}

void JobChanges::watch_clock() {
  watch_expiry();
  if (!run_.core->has_clock() || !run_.core_is_free() || run_.core->finished()) return;
  const int64_t due = run_.core->clock_due(), now = run_.runtime.lasting_now();
  if (run_.core->ended() || due <= now) return request({Change::Kind::clock});
  if (due == kEndOfInput) return;
  if (clock_goes_back()) return request({Change::Kind::clock});
  run_.runtime.arm_in(clock_timer_, std::chrono::milliseconds(std::min(due - now, kClockWaitMsMax)));
}

void JobChanges::watch_expiry() {
  const JobCore& core = *run_.core;
  if (!core.has_ttl() || !run_.core_is_free() || core.ended() || core.expiry_due() == kEndOfInput) return;
  const int64_t checkpoint_ms = checkpoints_.last_duration() / std::chrono::milliseconds(1);
  const int64_t due = std::max(core.expiry_due(), expired_ms_ + (kCheckpointsPerExpiry + 1) * checkpoint_ms);
  const int64_t now = follow_state_time();
  if (due <= now) return request({Change::Kind::expiry});
  run_.runtime.arm_in(expiry_timer_, std::chrono::milliseconds(std::min(due - now, kClockWaitMsMax)));
}

void JobChanges::note(Change change) {
  for (const Change& c : changes_)
    if (c.kind == change.kind && c.input == change.input && c.partition == change.partition) return;
  changes_.push_back(std::move(change));
}

void JobChanges::request(Change change) {
  note(std::move(change));
  apply();
}

void JobChanges::apply() {
  if (!run_.core_is_free() || checkpoints_.busy()) return;
  if (!run_.forks.ahead.empty()) return approach_fork();
  bool any = !outputs_.replayed();
  if (any) {
    // If the inputs were read again without producing all rows, the end of one was lost.
    const bool lost = cannot_replay() || inputs_.has_read_again();
    if (!lost || run_.ended()) return;  // the next round tries again
    outputs_.give_up_replay();
  }
  any |= end_replay();
  for (const Change& c : std::exchange(changes_, {})) any |= apply(c);
  if (const auto times = std::exchange(confirmed_, {})) run_.core->confirm_times(*times);
  if (!any) return;
  run_.at_barrier = true;
  checkpoints_.take_snapshot();
}

/// Whether records are gone that rows of earlier hosts may have come from. That fails the job unless it may skip them.
bool JobChanges::cannot_replay() {
  const auto loss = std::ranges::find_if(changes_, [this](const Change& c) {
    return c.kind == Change::Kind::lost ||
           (c.kind == Change::Kind::topology && inputs_.is_recreated(c.input, c.bounds.id));
  });
  if (loss == changes_.end()) return false;
  if (!run_.options.skip_lost)
    loss->kind == Change::Kind::lost ? inputs_.fail_lost(*loss) : inputs_.fail_recreated(loss->input);
  return true;
}

/// The job repeats the original's rows until it has read all records that the two share. A change ends that sooner,
/// because the original has made it at another point, or not at all.
void JobChanges::approach_fork() {
  if (!inputs_.has_read_again()) {
    if (changes_.empty()) return;
    if (!outputs_.replayed()) {
      if (!cannot_replay() || run_.ended()) return;
      outputs_.give_up_replay();
    }
  }
  end_replay();
  run_.forks.pass();
  at_fork_ = run_.at_barrier = true;
  checkpoints_.take_snapshot();
}

/// Once the inputs have been read again, undoes stale rows and drops the notes that no row can need any more. True if
/// there were such notes.
bool JobChanges::end_replay() {
  if (!run_.core->replays() || !inputs_.has_read_again()) return false;
  run_.core->end_replay();
  outputs_.emit(run_.runtime.now());
  Journal* journal = run_.core->journal();
  if (!journal || !journal->replays()) return false;
  journal->forget();
  return true;
}

/// The partition may have received records since the change was requested.
PartitionStatus JobChanges::status_in_silence(const Change& c) const {
  if (inputs_.is_deleted(c.input, c.partition)) return PartitionStatus::idle;
  const std::optional<JobCore::Rest> rest = run_.core->rest_of(static_cast<int>(c.input));
  if (rest && inputs_.is_silent(c.input, c.partition, std::chrono::milliseconds(rest->after_ms))) return rest->status;
  return run_.core->partitions(static_cast<int>(c.input))[c.partition].status;
}

/// False if the change no longer applies.
bool JobChanges::apply(const Change& c) {
  using enum Change::Kind;
  JobCore& core = *run_.core;
  if (c.kind == topology) {
    inputs_.adopt(c.input, c.bounds);
  } else if (c.kind == lost && !run_.options.skip_lost) {
    lost_ = c;
  } else if (c.kind == clock) {
    core.set_clock(next_clock());
  } else if (c.kind == expiry) {
    expired_ms_ = follow_state_time();
    core.expire_state();
  } else if (c.kind == ceiling) {
    core.set_watermark_ceiling(WindowWait::ceiling_at(core.event_time_at(run_.runtime.lasting_now())));
  } else if (c.kind == backlog) {
    core.end_backlogs();
  } else if (c.kind == own_times) {
    core.use_own_times();
  } else if (c.kind == waited) {
    const auto overdue = overdue_partitions(c.input);  // records may have come meanwhile
    for (const auto& [p, watermark] : overdue) core.raise_watermark(static_cast<int>(c.input), p, watermark);
    return !overdue.empty();
  } else {
    PartitionProgress at = core.partitions(static_cast<int>(c.input))[c.partition];
    if (at.status == PartitionStatus::ended) return false;
    if (c.kind == lost) {
      inputs_.skip(c);
      at.next_offset = c.next_offset;
    } else if (const PartitionStatus status = c.kind == idle ? status_in_silence(c) : PartitionStatus::active;
               std::exchange(at.status, status) == status) {
      return false;
    }
    core.set_partition(static_cast<int>(c.input), static_cast<PartitionId>(c.partition), at);
  }
  return true;
}

bool JobChanges::end_barrier() {
  run_.at_barrier = false;
  if (at_fork_) run_.restart({"it was restored from a backup, and writes its further rows under a new name"});
  if (run_.running() && lost_) inputs_.fail_lost(*lost_);
  if (run_.running()) follow_state_time();
  return run_.running();
}

void JobChanges::add_to(JobInfo& info) const {
  const JobCore& core = *run_.core;
  if (!run_.running() || !core.has_clock() || core.ended()) return;
  if (!lies_ahead(core.clock(), run_.runtime.lasting_now()) || clock_goes_back()) return;
  const std::string text = "The node's clock has gone back, so the job's processing time is stalled until " +
                           rfc3339(core.clock() / 1000 * 1000) + ". Its windows close after that.";
  info.warnings.insert(info.warnings.begin(), {.kind = service::WarningKind::job, .text = text});
}

}  // namespace weir::processor
