#include "log/upkeep/compactor.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/util/diag.h"
#include "log/batch.h"
#include "log/faults.h"

namespace weir::log {
namespace {

constexpr size_t kGrowthMax = 2;  // of a batch, relative to its old size or to max.message.bytes
constexpr size_t kWriteAtOnce = 1u << 20;
// A pass reads a new byte for its key and again to rewrite it, along with the clean bytes, usually no more than one.
constexpr uint64_t kReadsPerAppend = 3;
constexpr uint64_t kHurryAt = 16u << 20;  // of Pass::bytes_behind
constexpr Duration kRestAfterFailure = std::chrono::minutes(10);

/// Whether a segment can become one with those before it: `first`, of `bytes` in all. Otherwise the segments of a log
/// that is compacted again and again would be ever smaller and more.
bool may_join(const Segment& first, uint64_t bytes, const Segment& next, const LogConfig& config) {
  return bytes + next.size <= config.segment_bytes && next.end - first.base <= INT32_MAX && !next.producers;
}

Offset purgeable_below(const PartitionLogImpl& log) {
  return mutations().compact_ignores_replicas ? INT64_MAX : log.replicated_offset();
}

}  // namespace

// --- what can be compacted

Cleanable find_cleanable(const PartitionLogImpl& log, WallMillis now) {
  const LogContents& contents = log.contents();
  const LogConfig& config = log.config();
  Cleanable out;
  out.from = out.end = std::max(contents.compaction.end(), contents.start);
  const Offset limit = std::min(
      {contents.high_watermark, log.store().first_needed_segment(), log.first_unstable_offset().value_or(INT64_MAX)});
  for (const SegmentPtr& s : contents.segments) {
    const WallMillis newest = s->max_timestamp >= 0 ? s->max_timestamp : s->last_append;
    if (!s->is_final() || s->end > limit) break;
    if (config.min_compaction_lag_ms > 0 && now - newest < config.min_compaction_lag_ms) break;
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
  explicit Pass(size_t key_bytes) : last(key_bytes) {}
  std::shared_ptr<PartitionLogImpl> log;
  Compactor* compactor = nullptr;
  uint64_t generation = 0;
  Offset from = 0, cursor = 0, end = 0;
  KeyOffsets last;
  Offset known_to = kNoOffset;  // not known yet: still reading keys
  Offset tombstones_below = 0;
  AbortedBatches aborted;
  std::set<ProducerId> in_transaction;
  uint64_t bytes_before = 0, bytes_after = 0;
  uint64_t bytes_behind = 0;  // still to be read to keep up with the appends since the pass began

  // what was read, and how far the steps are in it
  std::optional<ReadResult> read;
  size_t chunk = 0, position = 0;  // of the batch after `work`
  std::optional<BatchCompaction> work;

  /// Whatever was read before a truncation may be wrong now, and a repair comes first. A later tick begins again.
  bool stale() const { return log->changed_since(generation) || log->damaged(); }

  /// Null after the last batch.
  BatchCompaction* unfinished_batch() {
    if (work && !work->done()) return &*work;
    work.reset();
    for (; chunk < read->batches.size(); ++chunk, position = 0) {
      if (position == read->batches[chunk].size()) continue;
      work.emplace(BatchHeader(read->batches[chunk].data() + position));
      position += work->batch().size();
      return &*work;
    }
    return nullptr;
  }
  ReadResult end_read() {
    work.reset();
    chunk = position = 0;
    return *std::exchange(read, std::nullopt);
  }

  // the segments that are being rewritten as one
  std::vector<SegmentPtr> old;
  SegmentPtr fresh;
  std::string path;
  io::FileId file = -1;
  uint64_t written = 0;
  Offset purged_offset = 0;  // see CompactionRules
  std::vector<uint8_t> out;  // not written yet
  bool changed = false, complete = false, syncing = false;
};

Compactor::Compactor(io::Runtime& runtime, CompactorOptions options)
    : runtime_(runtime), options_(options), timer_([this] { step(); }) {}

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
    if (ended == compactor.pass_) return compactor.written(result);
    if (compactor.idle_) std::exchange(compactor.idle_, nullptr)();
  };
  return *pass_;
}

void Compactor::tick(const std::map<TopicPartition, std::shared_ptr<PartitionLogImpl>>& logs, WallMillis now) {
  if (stopped_ || pass_ || in_flight_) return;
  if (found_nothing_at_ && (runtime_.now() - *found_nothing_at_) / 1ms < backoff_ms_) return;
  std::shared_ptr<PartitionLogImpl> next;
  Cleanable part;
  bool configured = true;  // no backoff before then, which could outlast a short-lived process
  for (const auto& [tp, log] : logs) {
    const LogConfig& config = log->config();
    configured = configured && log->configured();
    if (!config.cleanup_compact || log->contents().segments.size() < 2 || log->damaged()) continue;
    if (auto failed = failed_until_.find(tp); failed != failed_until_.end() && runtime_.now() < failed->second)
      continue;
    const Cleanable here = find_cleanable(*log, now);
    if (here.dirty_bytes == 0 || (here.ratio() < config.min_cleanable_dirty_ratio && !here.overdue)) continue;
    if (next && here.ratio() <= part.ratio()) continue;
    next = log, part = here;
  }
  found_nothing_at_ = next || !configured ? std::nullopt : std::optional(runtime_.now());
  if (next) begin(std::move(next), part);
}

void Compactor::begin(std::shared_ptr<PartitionLogImpl> log, const Cleanable& part) {
  pass_ = std::make_shared<Pass>(options_.key_bytes);
  pass_->compactor = this;
  pass_->generation = log->generation();
  pass_->tombstones_below = log->contents().compaction.tombstones_below(runtime_.wall_now(),
                                                                        log->config().delete_retention_ms);
  pass_->aborted = AbortedBatches(log->contents().aborted);
  pass_->from = pass_->cursor = part.from;
  pass_->end = part.end;
  pass_->log = std::move(log);
  step_later();
}

void Compactor::appended(size_t bytes) {
  if (pass_) pass_->bytes_behind += kReadsPerAppend * bytes;
}

const Compactor::Pace& Compactor::pace() const { return pass_->bytes_behind > kHurryAt ? kHurried : kGentle; }

void Compactor::step_later() {
  const double seconds = static_cast<double>(std::exchange(step_bytes_, 0)) / options_.bytes_per_second;
  if (!stopped_) runtime_.arm_in(timer_, std::max(pace().read_pause, Duration{static_cast<int64_t>(seconds * 1e9)}));
}

void Compactor::step() {
  if (!pass_) return;
  Pass& p = *pass_;
  if (p.stale()) return abandon();
  const bool keys = p.known_to == kNoOffset;
  if (p.read) return keys ? map_keys() : rewrite();
  p.cursor = std::max(p.cursor, p.log->log_start_offset());
  if (keys && p.cursor >= p.end) {
    p.known_to = p.end;
    return next_segment();
  }
  const Offset up_to = keys ? p.end : p.old.back()->end;
  p.log->read({p.cursor, up_to, pace().read_bytes, true},
              [this, pass = std::weak_ptr<Pass>(pass_), keys](Result<ReadResult> read) {
                const auto now = pass.lock();
                if (!now || now != pass_) return;
                if (!read) return give_up(read.error());
                const uint64_t bytes = chain_size(read->batches);
                step_bytes_ += bytes;
                counts_.read_bytes += bytes;
                now->bytes_behind -= std::min(now->bytes_behind, bytes);
                now->read = std::move(*read);
                keys ? map_keys() : rewrite();
              });
}

void Compactor::map_keys() {
  Pass& p = *pass_;
  for (size_t budget = pace().step_records; BatchCompaction* work = p.unfinished_batch();) {
    if (budget == 0) return runtime_.arm_in(timer_, pace().step_pause);
    auto room = work->note_keys(p.aborted, p.last, budget);
    if (!room) return give_up(room.error());
    if (*room) continue;
    if (work->batch().base_offset() <= p.from)
      return give_up(Error(ErrorCode::limit_reached, "compaction",
                           "one batch has more keys than fit into log.cleaner.dedupe.buffer.size"));
    p.known_to = work->batch().base_offset();
    p.end_read();
    return next_segment();
  }
  const ReadResult read = p.end_read();
  p.cursor = read.batches.empty() ? p.end : read.next_offset;
  step_later();
}

void Compactor::next_segment() {
  Pass& p = *pass_;
  const Offset after = p.old.empty() ? 0 : p.old.back()->end;
  p.old.clear();
  uint64_t bytes = 0;
  for (const SegmentPtr& s : p.log->contents().segments) {
    if (s->base < after || (p.old.empty() && s->size == 0)) continue;
    if (!s->sealed || s->end > p.end || s->base >= p.known_to) break;
    if (!p.old.empty() && !may_join(*p.old.front(), bytes, *s, p.log->config())) break;
    p.old.push_back(s);
    bytes += s->size;
  }
  if (p.old.empty()) return finish();
  SegmentFiles& files = p.log->store().files();
  p.path = files.path(segment_file_name(p.old.front()->base, kCompactedSuffix));
  auto file = files.open_named(p.path);
  if (!file) return give_up(file.error());
  p.file = *file;
  if (Status emptied = runtime_.disk().truncate(p.file, 0); !emptied) return give_up(emptied.error());
  p.fresh = std::make_shared<Segment>(p.old.front()->base);
  p.cursor = p.old.front()->base;
  p.written = 0;
  p.purged_offset = 0;
  p.changed = p.old.size() > 1 || !p.log->contents().aborted_between(p.cursor, p.old.back()->end).empty();
  p.complete = p.syncing = false;
  step_later();
}

void Compactor::rewrite() {
  Pass& p = *pass_;
  const Offset purgeable = std::min(p.tombstones_below, purgeable_below(*p.log));
  const CompactionRules rules{p.last,    p.known_to,       purgeable,      p.log->producers(),
                              p.aborted, p.in_transaction, p.purged_offset};
  for (size_t budget = pace().step_records; BatchCompaction* work = p.unfinished_batch();) {
    if (budget == 0) return runtime_.arm_in(timer_, pace().step_pause);
    if (Status filtered = work->filter(rules, budget); !filtered) return give_up(filtered.error());
    if (!work->done()) continue;
    const std::optional<Buffer> left = work->finish(rules, work->batch().end_offset() >= p.old.back()->records_end);
    p.changed = p.changed || left;
    const ConstBytes bytes = left ? left->bytes() : work->batch().bytes();
    if (bytes.empty()) continue;
    const BatchHeader now(bytes.data());
    if (Status fits = check_growth(work->batch(), now); !fits) return give_up(fits.error());
    p.out.insert(p.out.end(), bytes.begin(), bytes.end());
    p.fresh->added(now.last_offset(), now.max_timestamp(), now.size(), p.log->config().index_interval_bytes);
  }
  const ReadResult read = p.end_read();
  p.cursor = read.next_offset;
  p.complete = read.batches.empty() || p.cursor >= p.old.back()->records_end;
  if (!p.complete && p.out.size() < kWriteAtOnce) return step_later();
  runtime_.disk().write(p.file, p.written, p.out, completion());
}

/// What is left of a batch is compressed at the default level, which may do far worse than its producer's.
Status Compactor::check_growth(BatchHeader old, BatchHeader now) const {
  if (now.size() > kGrowthMax * std::max<size_t>(old.size(), pass_->log->config().max_message_bytes)) {
    return Error(ErrorCode::limit_reached, "compaction",
                 fmt::format("the batch at offset {} would grow to {} bytes when it is compressed again; raise "
                             "max.message.bytes",
                             old.base_offset(), now.size()));
  }
  if (pass_->fresh->size + now.size() <= INT32_MAX) return {};
  return Error(ErrorCode::limit_reached, "compaction",
               fmt::format("the segment at offset {} would exceed 2 GiB when its batches are compressed again; set a "
                           "lower segment.bytes, and delete its records",
                           pass_->fresh->base));
}

void Compactor::written(int32_t result) {
  Pass& p = *pass_;
  if (result < 0) return give_up(io::error_of_errno(result, "compaction"));
  if (p.syncing) return synced();
  p.written += p.out.size();
  step_bytes_ += p.out.size();
  p.out.clear();
  if (!p.complete) return step_later();
  // If the log start has passed the end of the segment meanwhile, its last batch was not read.
  if (!p.changed || p.log->log_start_offset() >= p.old.back()->records_end) return finish_segment(false);
  p.syncing = true;
  runtime_.disk().sync(p.file, completion());
}

void Compactor::synced() {
  Pass& p = *pass_;
  // A replica may have been added or emptied since the batches were read.
  if (p.stale() || p.purged_offset > purgeable_below(*p.log)) return abandon();
  if (p.purged_offset == 0) return replace();
  p.log->store_purged(p.purged_offset, [this, pass = std::weak_ptr<Pass>(pass_)](const Status& stored) {
    const auto now = pass.lock();
    if (!now || now != pass_) return;
    stored && !now->stale() ? replace() : abandon();
  });
}

void Compactor::replace() {
  Pass& p = *pass_;
  p.fresh->seal();
  const auto done = [this, pass = std::weak_ptr<Pass>(pass_)](bool replaced) {
    const auto now = pass.lock();
    if (!now || now != pass_) return;
    if (replaced) return finish_segment(true);
    // The old values are still there, so the pass must not count: later ones would remove their tombstones.
    if (!now->log->contents().has(now->old.front())) return abandon();
    give_up(Error(ErrorCode::io_error, "compaction", "cannot put " + now->path + " in place"));
  };
  p.log->store().replace(SegmentStore::Rewrite::compacted, p.old, p.fresh, p.path, done);
}

void Compactor::finish_segment(bool replaced) {
  Pass& p = *pass_;
  uint64_t before = 0;
  for (const SegmentPtr& s : p.old) before += s->size;
  const uint64_t after = replaced ? p.fresh->size : before;
  p.bytes_before += before;
  p.bytes_after += after;
  counts_.freed_bytes += before - std::min(before, after);
  close_file(replaced);
  next_segment();
}

void Compactor::close_file(bool renamed) {
  Pass& p = *pass_;
  if (p.file < 0) return;
  runtime_.disk().close(std::exchange(p.file, -1));
  if (!renamed) (void)p.log->store().files().remove_named(p.path).ok();  // else a start does it
}

void Compactor::finish() {
  Pass& p = *pass_;
  if (p.stale()) return abandon();
  const TopicPartition& tp = p.log->topic_partition();
  p.log->note_compacted(p.known_to);
  if (p.bytes_after < p.bytes_before)
    WEIR_INFO("{}: compacted up to offset {}, from {} to {} bytes", tp.to_string(), p.known_to, p.bytes_before,
              p.bytes_after);
  ++counts_.passes;
  pass_.reset();
}

void Compactor::abandon() {
  close_file(false);
  pass_.reset();
}

void Compactor::give_up(const Error& error) {
  if (pass_->stale()) return abandon();
  ++counts_.failed;
  const TopicPartition& tp = pass_->log->topic_partition();
  WEIR_WARN("{}: not compacted: {}; it is tried again in ten minutes", tp.to_string(), error.message());
  failed_until_[tp] = runtime_.now() + kRestAfterFailure;
  abandon();
}

}  // namespace weir::log
