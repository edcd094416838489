#include "log/upkeep/compactor.h"

#include <algorithm>
#include <utility>

#include "base/text/diag.h"
#include "log/batch.h"
#include "log/faults.h"

namespace weir::log {
namespace {

constexpr size_t kWriteAtOnce = 256u << 10;
// A pass reads a new byte for its key and again to rewrite it, along with the clean bytes, usually no more than one.
constexpr uint64_t kReadsPerAppend = 3;
constexpr uint64_t kHurryAt = 16u << 20;  // of Compactor::bytes_behind_
constexpr Duration kRestAfterFailure = std::chrono::minutes(10);

/// Whether a segment can become one with those before it: `first`, of `bytes` in all. Otherwise the segments of a log
/// that is compacted again and again would be ever smaller and more.
bool may_join(const Segment& first, uint64_t bytes, const Segment& next, const LogConfig& config) {
  return bytes + next.size <= config.segment_bytes && next.end - first.base <= INT32_MAX && !next.producers;
}

/// For how long a log may be due before its compaction counts as late.
int64_t patience_ms(const CompactionQueue::Waiting& waiting) {
  constexpr int64_t kLeast = 30'000, kMost = 15 * 60'000;
  return waiting.overdue ? std::clamp(waiting.log->config().max_compaction_lag_ms, kLeast, kMost) : kMost;
}

Offset purgeable_below(const PartitionLogImpl& log) {
  return mutations().compact_ignores_replicas ? INT64_MAX : log.replicated_offset();
}

}  // namespace

// --- what can be compacted

Cleanable find_cleanable(const PartitionLogImpl& log, const io::Runtime& runtime) {
  const WallMillis now = runtime.wall_now(), sure_now = runtime.sure_now();
  const LogContents& contents = log.contents();
  const LogConfig& config = log.config();
  Cleanable out;
  out.from = out.end = std::max(contents.compaction.end(), contents.start);
  const Offset limit = std::min(
      {contents.high_watermark, log.store().first_needed_segment(), log.first_unstable_offset().value_or(INT64_MAX)});
  for (const SegmentPtr& s : contents.segments) {
    // One timestamp in the future would otherwise keep all later segments from being compacted.
    const WallMillis newest = s->max_timestamp >= 0 && s->max_timestamp <= now ? s->max_timestamp : s->last_append;
    if (!s->is_final() || s->end > limit) break;
    if (config.min_compaction_lag_ms > 0 && sure_now - newest < config.min_compaction_lag_ms) break;
    if (s->end <= out.from) {
      out.clean_bytes += s->size;
      continue;
    }
    out.dirty_bytes += s->size;
    out.end = s->end;
    out.overdue = out.overdue || now - s->created >= config.max_compaction_lag_ms;
  }
  return out;
}

// --- a pass

struct Compactor::Pass : io::Completion {
  std::shared_ptr<PartitionLogImpl> log;
  Compactor* compactor = nullptr;
  std::shared_ptr<CompactionWork> work;  // belongs to the pool while that has a step to do
  DiskScheduler::Turn turn;
  CompactionQueue::Waiting waiting;  // before it began
  uint64_t generation = 0;
  Offset from = 0, cursor = 0, end = 0;
  Offset tombstones_below = 0;
  uint64_t bytes_before = 0, bytes_after = 0;

  /// Whatever was read before a truncation may be wrong now, and a repair comes first. A later tick begins again.
  bool stale() const { return log->changed_since(generation) || log->damaged(); }

  /// A large batch in one write would hold up a slow disk.
  ConstBytes next_write() const { return ConstBytes(work->out).first(std::min(work->out.size(), kHurried.read_bytes)); }

  // the segments that are being rewritten as one
  std::vector<SegmentPtr> old;
  std::string path;
  std::shared_ptr<OpenFile> file;
  uint64_t written = 0;
  bool complete = false, syncing = false;
};

Compactor::Compactor(io::Runtime& runtime, DiskScheduler& scheduler, CompactorOptions options)
    : runtime_(runtime), scheduler_(scheduler), options_(options), timer_([this] { step(); }), work_(runtime) {}

template <class Then>
auto Compactor::in_this_pass(Then then) {
  return [this, pass = std::weak_ptr<Pass>(pass_), then = std::move(then)](auto... results) {
    if (const auto now = pass.lock(); now && now == pass_) then(std::move(results)...);
  };
}

Compactor::~Compactor() { stop(); }

void Compactor::stop() {
  stopped_ = true;
  runtime_.disarm(timer_);
  if (pass_) abandon();
}

void Compactor::when_idle(std::function<void()> done) {
  if (!in_flight_) return done();
  idle_ = std::move(done);
}

io::Completion& Compactor::completion() {
  in_flight_ = pass_;
  pass_->done = [](io::Completion& c, int32_t result) noexcept {
    Compactor& compactor = *static_cast<Pass&>(c).compactor;
    const auto ended = std::move(compactor.in_flight_);
    ended->turn.reset();
    if (ended == compactor.pass_) return compactor.written(result);
    if (compactor.idle_) std::exchange(compactor.idle_, nullptr)();
  };
  return *pass_;
}

std::optional<Cleanable> Compactor::due_part(const PartitionLogImpl& log) const {
  const LogConfig& config = log.config();
  if (!config.cleanup_compact || log.contents().segments.size() < 2 || log.damaged() || log.retired()) return {};
  const auto failed = failures_.find(log.topic_partition());
  if (failed != failures_.end() && runtime_.now() < failed->second.retry_at) return {};
  const Cleanable part = find_cleanable(log, runtime_);
  if (part.dirty_bytes == 0 || (part.ratio() < config.min_cleanable_dirty_ratio && !part.overdue)) return {};
  return part;
}

bool Compactor::consider(PartitionLogImpl& log) {
  all_configured_ = all_configured_ && log.configured();
  const auto part = due_part(log);
  if (!part)
    queue_.remove(log.identity().number);
  else if (!pass_ || pass_->log.get() != &log)
    queue_.put(log.identity().number, {&log, runtime_.now(), part->overdue, part->ratio()});
  return part.has_value();
}

void Compactor::forget(const PartitionLogImpl& log) {
  failures_.erase(log.topic_partition());
  queue_.remove(log.identity().number);
}

void Compactor::tick(bool room) {
  room_ = room;
  const bool configured = std::exchange(all_configured_, true);
  if (pass_ || !room) return;
  if (found_nothing_at_ && (runtime_.now() - *found_nothing_at_) / 1ms < backoff_ms_) return;
  // No backoff before all are configured, which could outlast a short-lived process.
  found_nothing_at_ = !queue_.all().empty() || !configured ? std::nullopt : std::optional(runtime_.now());
  begin_next();
}

void Compactor::begin_next() {
  while (!stopped_ && room_ && !pass_ && !in_flight_ && !queue_.all().empty()) {
    const CompactionQueue::Waiting next = queue_.take_first();
    if (const auto part = due_part(*next.log)) begin(next, *part);
  }
}

std::map<TopicPartition, LateCompaction> Compactor::late() const {
  std::map<TopicPartition, LateCompaction> out;
  const auto add_if_late = [&](const CompactionQueue::Waiting& waiting) {
    const Duration due_for = runtime_.now() - waiting.since;
    if (due_for / 1ms - patience_ms(waiting) > backoff_ms_)
      out[waiting.log->topic_partition()] = {due_for, waiting.overdue};
  };
  for (const auto& [number, waiting] : queue_.all()) add_if_late(waiting);
  // A pass over a large log takes long. That does no harm unless it breaks a deadline, or appends outrun it.
  if (pass_ && !pass_->stale() && (pass_->waiting.overdue || is_behind())) add_if_late(pass_->waiting);
  return out;
}

void Compactor::begin(const CompactionQueue::Waiting& waiting, const Cleanable& part) {
  std::shared_ptr<PartitionLogImpl> log = waiting.log->shared_from_this();
  pass_ = std::make_shared<Pass>();
  pass_->waiting = waiting;
  pass_->work = std::make_shared<CompactionWork>(options_.key_bytes, log->config());
  pass_->compactor = this;
  pass_->generation = log->generation();
  pass_->tombstones_below = log->contents().compaction.tombstones_below(runtime_.sure_now(),
                                                                        log->config().delete_retention_ms);
  pass_->work->aborted = AbortedBatches(log->contents().aborted);
  pass_->from = pass_->cursor = part.from;
  pass_->end = part.end;
  log->note_compacting(part.end);
  pass_->log = std::move(log);
  step_later();
}

void Compactor::appended(size_t bytes) {
  if (pass_) bytes_behind_ += kReadsPerAppend * bytes;
}

bool Compactor::is_behind() const { return bytes_behind_ > kHurryAt; }

void Compactor::step_later() {
  const double seconds = static_cast<double>(std::exchange(step_bytes_, 0)) / options_.bytes_per_second;
  if (!stopped_) runtime_.arm_in(timer_, std::max(pace().read_pause, Duration{static_cast<int64_t>(seconds * 1e9)}));
}

void Compactor::step() {
  if (!pass_) return begin_next();
  if (is_behind()) return read();
  // The read asks for turns of its own. Whoever holds a turn must not wait for another.
  scheduler_.ask(DiskScheduler::Kind::background, pace().read_bytes, in_this_pass([this](DiskScheduler::Turn turn) {
                   turn.reset();
                   read();
                 }));
}

void Compactor::read() {
  Pass& p = *pass_;
  if (p.stale()) return abandon();
  const bool keys = p.work->known_to == kNoOffset;
  p.cursor = std::max(p.cursor, p.log->log_start_offset());
  if (keys && p.cursor >= p.end) {
    p.work->known_to = p.end;
    return next_segment();
  }
  const Offset up_to = keys ? p.end : p.old.back()->end;
  const ReadRequest request{
      .from = p.cursor, .up_to = up_to, .max_bytes = pace().read_bytes, .service = pace().service};
  scheduler_.set_compaction_behind(is_behind());
  p.log->read(request, in_this_pass([this, keys](Result<ReadResult> read) {
                if (!read) return give_up(read.error());
                const uint64_t bytes = chain_size(read->batches);
                step_bytes_ += bytes;
                counts_.read_bytes += bytes;
                bytes_behind_ -= std::min(bytes_behind_, bytes);
                keys ? map_keys(std::move(*read)) : rewrite(std::move(*read));
              }));
}

void Compactor::map_keys(ReadResult read) {
  pass_->cursor = read.batches.empty() ? pass_->end : read.next_offset;
  work_.run([work = pass_->work, batches = std::move(read.batches)] { work->map_keys(batches); }, in_this_pass([this] {
              const CompactionWork& work = *pass_->work;
              if (pass_->stale()) return abandon();
              if (!work.status) return give_up(work.status.error());
              if (work.known_to == kNoOffset) return step_later();
              if (work.known_to > pass_->from) return next_segment();
              give_up(Error(ErrorCode::limit_reached, "compaction",
                            "one batch has more keys than fit into log.cleaner.dedupe.buffer.size"));
            }));
}

void Compactor::next_segment() {
  Pass& p = *pass_;
  if (p.old.empty()) p.work->producers = p.log->producers().table();
  const Offset after = p.old.empty() ? 0 : p.old.back()->end;
  p.old.clear();
  uint64_t bytes = 0;
  for (const SegmentPtr& s : p.log->contents().segments) {
    if (s->base < after || (p.old.empty() && s->size == 0)) continue;
    if (!s->sealed || s->end > p.end || s->base >= p.work->known_to) break;
    if (!p.old.empty() && !may_join(*p.old.front(), bytes, *s, p.log->config())) break;
    p.old.push_back(s);
    bytes += s->size;
  }
  if (p.old.empty()) return finish();
  SegmentFiles& files = p.log->store().files();
  p.path = files.path(segment_file_name(p.old.front()->base, kCompactedSuffix));
  p.work->fresh = std::make_shared<Segment>(p.old.front()->base);
  p.cursor = p.old.front()->base;
  p.written = 0;
  p.work->purged_offset = 0;
  p.work->changed = p.old.size() > 1 || !p.log->contents().aborted_between(p.cursor, p.old.back()->end).empty();
  p.complete = p.syncing = false;
  files.begin(
      opening_empty(p.path, in_this_pass([this](std::shared_ptr<OpenFile> file) { pass_->file = std::move(file); })),
      in_this_pass([this](const Status& opened) { opened ? step_later() : give_up(opened.error()); }));
}

void Compactor::rewrite(ReadResult read) {
  Pass& p = *pass_;
  const Offset purgeable = std::min(p.tombstones_below, purgeable_below(*p.log)), end = p.old.back()->records_end;
  p.cursor = read.next_offset;
  p.complete = read.batches.empty() || p.cursor >= end;
  work_.run([=, work = p.work, batches = std::move(read.batches)] { work->rewrite(batches, purgeable, end); },
            in_this_pass([this] {
              const CompactionWork& work = *pass_->work;
              if (pass_->stale()) return abandon();
              if (!work.status) return give_up(work.status.error());
              if (!pass_->complete && work.out.size() < kWriteAtOnce) return step_later();
              ask_to_write();
            }));
}

void Compactor::ask_to_write() {
  scheduler_.ask(DiskScheduler::Kind::background, pace().service, pass_->next_write().size(),
                 in_this_pass([this](DiskScheduler::Turn turn) { write(std::move(turn)); }));
}

void Compactor::write(DiskScheduler::Turn turn) {
  Pass& p = *pass_;
  p.turn = std::move(turn);
  const ConstBytes bytes = p.next_write();
  p.turn->use(bytes.size());
  // Left to the last sync, the whole file would reach the disk at once. But one that does not change is thrown away.
  if (p.work->changed) return runtime_.disk().writev_durable(p.file->id, p.written, {bytes}, completion());
  runtime_.disk().write(p.file->id, p.written, bytes, completion());
}

void Compactor::written(int32_t result) {
  Pass& p = *pass_;
  if (result < 0) return give_up(io::error_of_errno(result, "compaction"));
  if (p.syncing) return synced();
  const size_t bytes = p.next_write().size();
  p.written += bytes;
  step_bytes_ += bytes;
  p.work->out.erase(p.work->out.begin(), p.work->out.begin() + static_cast<ptrdiff_t>(bytes));
  if (!p.work->out.empty()) return ask_to_write();
  if (!p.complete) return step_later();
  // If the log start has passed the end of the segment meanwhile, its last batch was not read.
  if (!p.work->changed || p.log->log_start_offset() >= p.old.back()->records_end) return finish_segment(false);
  p.syncing = true;
  runtime_.disk().sync(p.file->id, completion());
}

void Compactor::synced() {
  Pass& p = *pass_;
  // A replica may have been added or emptied since the batches were read.
  if (p.stale() || p.work->purged_offset > purgeable_below(*p.log)) return abandon();
  if (p.work->purged_offset == 0) return replace();
  p.log->store_purged(p.work->purged_offset, in_this_pass([this](const Status& stored) {
                        stored && !pass_->stale() ? replace() : abandon();
                      }));
}

void Compactor::replace() {
  Pass& p = *pass_;
  p.work->fresh->seal();
  const auto done = in_this_pass([this](bool replaced) {
    if (replaced) return finish_segment(true);
    // The old values are still there, so the pass must not count: later ones would remove their tombstones.
    if (!pass_->log->contents().has(pass_->old.front())) return abandon();
    give_up(Error(ErrorCode::io_error, "compaction", "cannot put " + pass_->path + " in place"));
  });
  p.log->store().replace(SegmentStore::Rewrite::compacted, p.old, p.work->fresh, p.path, done);
}

void Compactor::finish_segment(bool replaced) {
  Pass& p = *pass_;
  uint64_t before = 0;
  for (const SegmentPtr& s : p.old) before += s->size;
  const uint64_t after = replaced ? p.work->fresh->size : before;
  p.bytes_before += before;
  p.bytes_after += after;
  counts_.freed_bytes += before - std::min(before, after);
  close_file(replaced);
  next_segment();
}

void Compactor::close_file(bool renamed) {
  Pass& p = *pass_;
  const std::string path = std::exchange(p.path, {});
  p.file.reset();
  if (!renamed && !path.empty()) p.log->store().discard_rewrite(path);
}

void Compactor::finish() {
  Pass& p = *pass_;
  if (p.stale()) return abandon();
  const TopicPartition& tp = p.log->topic_partition();
  p.log->note_compacted(p.work->known_to);
  if (p.bytes_after < p.bytes_before)
    WEIR_INFO("{}: compacted up to offset {}, from {} to {} bytes", tp.to_string(), p.work->known_to, p.bytes_before,
              p.bytes_after);
  ++counts_.passes;
  failures_.erase(tp);
  end_pass();
}

void Compactor::abandon() {
  close_file(false);
  end_pass();
}

void Compactor::end_pass() {
  pass_.reset();
  scheduler_.set_compaction_behind(false);
  if (queue_.all().empty()) bytes_behind_ = 0;
  if (!stopped_ && !queue_.all().empty()) runtime_.arm_in(timer_, Duration{0});
}

void Compactor::give_up(const Error& error) {
  if (pass_->stale()) return abandon();
  ++counts_.failed;
  const TopicPartition& tp = pass_->log->topic_partition();
  WEIR_WARN("{}: not compacted: {}; it is tried again in ten minutes", tp.to_string(), error.message());
  CompactionFailure& failure = failures_[tp];
  failure = {failure.passes + 1, error.code, error.message(), runtime_.now() + kRestAfterFailure};
  abandon();
}

}  // namespace weir::log
