#include "base/util/diag.h"
#include "log/faults.h"
#include "log/recovery/checkpoint_text.h"
#include "log/set/log_set_impl.h"

namespace weir::log {

/// One write of the state to its slot: syncs the directory if names in it changed, writes, syncs. One at a time.
struct LogSetImpl::StateWrite : io::Completion {
  explicit StateWrite(LogSetImpl& owner) : set(&owner), alive(owner.lifetime_.watch()) {}
  LogSetImpl* set;
  Lifetime::Watch alive;
  LogState state;
  std::vector<uint8_t> bytes;
  std::vector<LogPtr> logs;
  std::vector<std::function<void(Status)>> waiting;
  io::FileId file = -1;
  bool recycle = false;
  enum class Step { names, write, copy, sync } step = Step::write;
};

std::vector<LogSetImpl::LogPtr> LogSetImpl::listed_logs() const {
  // A log whose create entry is not durable yet is left out: the entry comes after any current mark and is replayed.
  std::vector<LogPtr> out;
  for (const auto& [tp, log] : logs_) {
    if (log->created()) out.push_back(log);
  }
  return out;
}

LogState LogSetImpl::gather_state() {
  LogState s;
  if (journal_.ring_bytes() > noted_journal_bytes()) note_journal_bytes(journal_.ring_bytes());
  // Never the slot of the last complete write: after a failure the same slot is tried again.
  s.sequence = state_.sequence + 1;
  s.journal = state_.journal;
  s.incarnation = state_.incarnation;
  s.cells = cells_;
  for (const LogPtr& log : listed_logs()) {
    // Above the durable offset, the disk may still hold truncated records, which a restart would take for committed.
    const Offset high_watermark = std::min(log->high_watermark_checkpoint(), log->durable_offset());
    const SegmentStore& store = log->store();
    if (const auto& end = log->abandoned_end(); end && !mutations().forget_abandoned_end)
      s.cells[abandoned_cell(log->topic_partition())] = encode_end(*end);
    // No list has this digest, so the next start reads the log for its aborted transactions.
    constexpr AbortedDigest kUnknown{INT64_MAX, INT64_MAX, 0};
    const auto aborted = log->aborted_list_suspect() ? kUnknown : store.aborted_digest();
    s.logs.push_back(
        {log->topic_partition(),
         log->topic_id(),
         {store.recovery_point(), store.log_start_to_store(), high_watermark, aborted, log->segment_times()}});
  }
  return s;
}

void LogSetImpl::store_state(const JournalMark* mark, bool clean, std::function<void(Status)> done) {
  if (offline_ || memory_only()) {
    if (done) done(offline_ ? Status(*failure_) : Status());
    return;
  }
  if (mark) mark_wanted_ = *mark;
  clean_wanted_ = clean_wanted_ || clean;  // never cleared: nothing is written after a clean state
  store_wanted_ = true;
  if (done) store_done_.push_back(std::move(done));
  begin_state_write();
}

void LogSetImpl::store_points_soon() {
  if (store_scheduled_ || offline_ || state_waits_) return;  // on a full disk, try_again() stores it
  store_scheduled_ = true;
  runtime_.defer(lifetime_.guard([this] {
    store_scheduled_ = false;
    store_state(nullptr, false, nullptr);
  }));
}

void LogSetImpl::begin_state_write() {
  if (state_write_ || !store_wanted_ || offline_) return;
  store_wanted_ = false;
  auto w = std::make_shared<StateWrite>(*this);
  w->logs = listed_logs();
  w->state = gather_state();
  w->state.clean = clean_wanted_;
  w->recycle = mark_wanted_.has_value();
  if (w->recycle) w->state.journal = *std::exchange(mark_wanted_, std::nullopt);
  w->waiting = std::exchange(store_done_, {});
  w->bytes = w->state.encode();
  w->file = state_files_[w->state.sequence % 2];
  CHECK(w->file >= 0, "the state files are not open");
  state_changed_ = false;
  w->done = [](io::Completion& c, int32_t result) noexcept {
    auto& write = static_cast<StateWrite&>(c);
    if (write.alive) write.set->state_write_step(result);
  };
  state_write_ = std::move(w);
  for (const LogPtr& log : state_write_->logs) log->store().point_storing();
  // A recovery point depends on its segment, so the directory names on the way to it are synced first.
  if (std::exchange(dirs_changed_, false)) {
    state_write_->step = StateWrite::Step::names;
    return runtime_.disk().sync_dir(options_.dir, *state_write_);
  }
  runtime_.disk().write(state_write_->file, 0, state_write_->bytes, *state_write_);
}

void LogSetImpl::state_write_step(int32_t result) {
  StateWrite& w = *state_write_;
  using Step = StateWrite::Step;
  // The directory could not even be opened: try again after closing other files.
  if (result < 0 && w.step == Step::names && io::error_of_errno(result, "").code == ErrorCode::limit_reached &&
      close_unused_files())
    return runtime_.disk().sync_dir(options_.dir, w);
  if (result < 0 && w.step == Step::write && make_room(io::error_of_errno(result, "state write")))
    return runtime_.disk().write(w.file, 0, w.bytes, w);
  // A start would find the first copy, so the state must count as written even without room for the second.
  if (result < 0 && !(w.step == Step::copy && io::error_of_errno(result, "").code == ErrorCode::no_space))
    return end_state_write(io::error_of_errno(result, w.step == Step::write ? "state write" : "state sync"));
  switch (w.step) {
    case Step::names:
      w.step = Step::write;
      return runtime_.disk().write(w.file, 0, w.bytes, w);
    case Step::write:
      w.step = Step::copy;
      return runtime_.disk().write(w.file, LogState::copy_position(w.bytes.size()), w.bytes, w);
    case Step::copy:
      w.step = Step::sync;
      return runtime_.disk().sync(w.file, w);
    case Step::sync:
      return end_state_write({});
  }
}

void LogSetImpl::end_state_write(Status result) {
  std::shared_ptr<StateWrite> w = std::move(state_write_);
  bool waits = w->step == StateWrite::Step::write && !result && result.code() == ErrorCode::no_space;  // a full disk is
                                                                                                       // waited out
  if (result) {
    state_ = std::move(w->state);
    if (w->recycle) {
      journal_.recycled(state_.journal);
      last_checkpoint_ = runtime_.now();
      write_kafka_checkpoints();
    }
  } else {
    state_changed_ = true;
    if (!waits) storage_failed(result.error());
  }
  state_waits_ = waits;
  if (waits && closing_)
    give_up_closing(result.error());
  else if (waits)
    note_full(result.error());
  auto alive = lifetime_.watch();
  for (const LogPtr& log : w->logs) log->store().point_stored(result.ok());
  for (auto& done : w->waiting) {
    done(result);
    if (!alive) return;
  }
  begin_state_write();
}

Status LogSetImpl::write_state_now() {
  CHECK(!state_write_, "a state is being written");
  if (dirs_changed_ || dirs_removed_) TRY(sync_dir_now());
  dirs_changed_ = dirs_removed_ = false;
  LogState s = gather_state();
  std::vector<LogPtr> logs = listed_logs();
  io::FileId file = state_files_[s.sequence % 2];
  CHECK(file >= 0, "the state files are not open");
  for (const LogPtr& log : logs) log->store().point_storing();
  std::vector<uint8_t> bytes = s.encode();
  TRY(runtime_.disk().write_now(file, 0, bytes));
  const Status copied = runtime_.disk().write_now(file, LogState::copy_position(bytes.size()), bytes);
  if (!copied && copied.code() != ErrorCode::no_space) return copied;
  TRY(runtime_.disk().sync_now(file));
  state_ = std::move(s);
  state_changed_ = false;
  for (const LogPtr& log : logs) log->store().point_stored(true);
  return {};
}

}  // namespace weir::log
