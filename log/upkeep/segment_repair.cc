#include "log/upkeep/segment_repair.h"

#include <algorithm>
#include <utility>

#include "log/batch.h"

namespace weir::log {
namespace {

using Kind = RepairResult::Kind;

constexpr size_t kStepBytes = 1u << 20;
constexpr uint64_t kHoleBytesMax = 64U << 20U;
constexpr Duration kRepairPause = 1ms;  // between two steps

}  // namespace

SegmentRepair::SegmentRepair(io::Runtime& runtime, std::shared_ptr<PartitionLogImpl> log, SegmentPtr segment,
                             FetchBatches fetch, RepairDone on_done)
    : runtime_(runtime),
      log_(std::move(log)),
      segment_(std::move(segment)),
      generation_(log_->generation()),
      path_(log_->store().files().name_of(*segment_, kRepairedSuffix)),
      fetch_(std::move(fetch)),
      on_done_(std::move(on_done)),
      timer_([this] { step(); }),
      check_(*segment_, {.missing = true}, log_->config().index_interval_bytes),
      cursor_(segment_->base) {}

template <class Fn>
auto SegmentRepair::unless_stale(Fn fn) {
  return [weak = weak_from_this(), fn](auto result) {
    const auto self = weak.lock();
    if (!self || !self->running()) return;
    self->stale() ? self->finish({}) : fn(std::move(result));
  };
}

bool SegmentRepair::stale() const { return log_->changed_since(generation_) || !log_->needs_repair(segment_); }

void SegmentRepair::start() {
  CHECK(log_->store().replaceable(*segment_), "a repair of a segment that a start may need", segment_->base);
  const auto opened = [weak = weak_from_this()](std::shared_ptr<OpenFile> file) {
    if (const auto self = weak.lock(); self && self->running()) self->file_ = std::move(file);
  };
  log_->store().files().begin(opening_empty(path_, opened), unless_stale([this](const Status& result) {
                                if (result) return step();
                                result.code() == ErrorCode::limit_reached ? finish({})
                                                                          : give_up(result.error().message());
                              }));
}

void SegmentRepair::stop() {
  if (std::exchange(on_done_, nullptr) == nullptr) return;
  runtime_.disarm(timer_);
  if (!in_flight_) file_.reset();
  // A new log of the same name may have the directory by now. Whatever stays is removed by the next start.
  if (!log_->retired()) log_->store().discard_rewrite(path_);
}

void SegmentRepair::step() {
  if (stale()) return finish({});
  if (const Offset start = log_->log_start_offset(); start > cursor_) {
    // Deleted records are left out of the new file, so a crash must not bring the old log start back.
    if (log_->durable_log_start_offset() < start) return runtime_.arm_in(timer_, kRepairPause);
    cursor_ = start;
  }
  if (cursor_ >= segment_->records_end) return complete();
  log_->read({cursor_, segment_->end, kStepBytes, true}, unless_stale([this](Result<ReadResult> read) {
               if (read) return read->batches.empty() ? complete() : copy(read->batches);
               read.code() == ErrorCode::offset_out_of_range ? step() : fetch();
             }));
}

void SegmentRepair::fetch() {
  fetch_(cursor_, unless_stale([this](Buffer batches) {
           fetched_ = fetched_ || !batches.empty();
           batches.empty() ? find_end_of_damage(cursor_, kNoOffset) : copy({std::move(batches)});
         }));
}

void SegmentRepair::copy(const BufferChain& batches) {
  const FilePos position = check_.position();
  for (const Buffer& chunk : batches) {
    for (size_t at = 0; at < chunk.size();) {
      const auto batch = frame_batch(chunk.bytes(), at);
      if (!batch || batch->base_offset() >= segment_->end) break;
      Status sound = check_.add(*batch, log_->epoch_of(batch->base_offset()));
      if (sound && !log_->transactions_suspect() && !log_->doubts_producers() && !hole_)
        sound = check_.check_transaction(*batch, log_->contents().aborted, log_->log_start_offset());
      if (!sound) return give_up(sound.error().message());
      out_.insert(out_.end(), batch->bytes().begin(), batch->bytes().end());
      cursor_ = batch->end_offset();
      at += batch->size();
    }
  }
  if (out_.empty()) return complete();
  if (check_.position() > INT32_MAX) return give_up("the missing records do not fit into one segment");
  runtime_.disk().write(file_->id, position, out_, completion());
}

void SegmentRepair::complete() {
  if (hole_ && !fetched_) return finish(*hole_);
  // Records from a replica that has compacted less could bring back a deleted key; one that has compacted more may lack
  // a tombstone that this log still needs.
  const bool compacted = log_->config().cleanup_compact || segment_->base < log_->contents().compaction.end();
  if (ends_early(*segment_, cursor_) || (fetched_ && compacted && check_.position() != segment_->size))
    return give_up("the replicas have compacted the segment differently");
  runtime_.disk().sync(file_->id, completion());
}

io::Completion& SegmentRepair::completion() {
  in_flight_ = shared_from_this();
  done = [](io::Completion& c, int32_t result) noexcept {
    const auto self = std::move(static_cast<SegmentRepair&>(c).in_flight_);
    self->running() ? self->written(result) : self->file_.reset();
  };
  return *this;
}

void SegmentRepair::written(int32_t result) {
  if (stale()) return finish({});
  if (result < 0) return give_up(io::error_of_errno(result, "repair", path_).message());
  if (!std::exchange(out_, {}).empty()) return runtime_.arm_in(timer_, kRepairPause);
  auto fresh = std::make_shared<Segment>(check_.take_indexes());
  fresh->damaged = hole_.has_value();
  log_->store().replace(
      SegmentStore::Rewrite::repaired, {segment_}, std::move(fresh), path_, [weak = weak_from_this()](bool replaced) {
        const auto self = weak.lock();
        if (!self) return;
        if (replaced)
          return self->finish(self->hole_.value_or(RepairResult{Kind::repaired, self->segment_->base, self->cursor_}));
        self->stale() ? self->finish({}) : self->give_up("cannot put " + self->path_ + " in place");
      });
}

void SegmentRepair::find_end_of_damage(Offset unreadable, Offset readable) {
  if (readable == unreadable + 1) return keep_hole(readable);
  // Steps that double, and then halve: a bisection of the whole segment could land behind some other damage.
  const Offset next = readable == kNoOffset ? 2 * unreadable - cursor_ + 1 : unreadable + (readable - unreadable) / 2;
  if (next >= segment_->end) return find_end_of_damage(unreadable, segment_->end);
  const auto provided = [=, this](const Buffer& batches) {
    const auto first = frame_batch(batches.bytes(), 0);
    if (!first) return find_end_of_damage(next, readable);
    // The batch may begin at an offset that its replica has failed to provide before.
    const Offset from = std::min(next, first->base_offset());
    if (from > cursor_) return find_end_of_damage(std::min(unreadable, from - 1), from);
    fetched_ = true;
    copy({batches});
  };
  log_->read({next, segment_->end, 1, true}, unless_stale([=, this](const Result<ReadResult>& read) {
               read ? find_end_of_damage(unreadable, next) : fetch_(next, unless_stale(provided));
             }));
}

void SegmentRepair::keep_hole(Offset end) {
  if (!hole_) hole_ = {Kind::incomplete, cursor_, end};
  const std::vector<Stretch>& known = segment_->unreadable;
  const auto first = std::ranges::find_if(known, [&](const Stretch& s) { return s.holds(cursor_); });
  const auto last = std::ranges::find_if(known, [&](const Stretch& s) { return s.holds(end - 1); });
  if (first == known.end() || last == known.end() || last->end_pos - first->pos > kHoleBytesMax ||
      end - segment_->base > INT32_MAX || !log_->store().files().reopen(*segment_))
    return finish(*hole_);
  out_.resize(last->end_pos - first->pos);
  const auto got = runtime_.disk().read_now(segment_->file->id, first->pos, out_);
  const FilePos position = check_.position();
  if (!got || *got < out_.size() || out_.empty() || position + out_.size() > INT32_MAX) return finish(*hole_);
  check_.add_unreadable(end, out_.size());
  cursor_ = end;
  runtime_.disk().write(file_->id, position, out_, completion());
}

void SegmentRepair::give_up(std::string why) {
  // A copy of the whole log could not get past a hole either.
  finish(hole_.value_or(RepairResult{.kind = Kind::impossible, .why = std::move(why)}));
}

void SegmentRepair::finish(RepairResult result) {
  if (!running()) return;
  runtime_.defer([on_done = on_done_, result = std::move(result)] { on_done(result); });
  stop();
}

}  // namespace weir::log
