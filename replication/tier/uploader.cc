#include "replication/tier/uploader.h"

#include <algorithm>

#include "base/util/check.h"
#include "base/util/jitter.h"
#include "replication/faults.h"

namespace weir::replication {
namespace {

constexpr ptrdiff_t kUnstoredObjectsMax = 4;
constexpr size_t kChainedObjectsMax = 16;
constexpr size_t kCopiesInTransfer = 2;  // a store may need the bytes in one piece
constexpr Duration kUploadPauseMin = 50ms, kUploadPauseMax = 3s;
/// If objects fill faster than this, the log keeps their records in memory, so that they need no read of the disk.
constexpr Duration kBusyObjectTime = 20s;

}  // namespace

Uploader::Uploader(TierContext& context, TierIndex& index)
    : c_(context), index_(index), retry_timer_([this] { retry(); }) {}

Offset Uploader::stable_offset() const {
  return faults().tier_above_stable ? c_.replica.high_watermark() : c_.replica.last_stable_offset();
}

uint64_t Uploader::waiting_bytes() const {
  const uint64_t all = c_.log().bytes_from(next_offset());
  return all - std::min(all, c_.log().bytes_from(stable_offset()));
}

bool Uploader::is_due() const {
  if (!c_.replica.tier_settings().copies || next_offset() >= stable_offset()) return false;
  return next_offset() < due_below_ || waiting_bytes() >= c_.env.object_bytes;
}

bool Uploader::may_draft() const {
  const auto is_unstored = [](const auto& upload) { return upload->state != Upload::State::stored; };
  return c_.env.store.sees_marker() && !c_.env.is_stopping && !retry_timer_.armed() &&
         (passes_gap_ || next_offset() >= c_.replica.local_start_offset()) && chain_.size() < kChainedObjectsMax &&
         std::ranges::count_if(chain_, is_unstored) < kUnstoredObjectsMax;
}

std::optional<MonoTime> Uploader::behind_since() const {
  return backlog_ ? std::optional(backlog_->since) : std::nullopt;
}

void Uploader::step() {
  if (is_drafting_) return;
  if (c_.env.runtime.now() < busy_until_ && next_offset() >= c_.replica.local_start_offset())
    c_.log().note_reader(lifetime_.watch(), next_offset());
  const bool due = is_due();
  if (backlog_ && (c_.tier->end >= backlog_->end || (!due && chain_.empty()))) backlog_.reset();
  if (!due) return;
  if (!backlog_) backlog_ = Backlog{stable_offset(), c_.env.runtime.now()};
  if (!may_draft()) return;
  is_drafting_ = true;
  c_.env.uploads.wait(lifetime_.watch(), kCopiesInTransfer * c_.env.object_bytes,
                      lifetime_.guard([this](const CreditLine::Credit& credit) { find_previous(credit); }));
}

void Uploader::find_previous(const CreditLine::Credit& credit) {
  if (!chain_.empty()) return draft(chain_.back()->trailer, credit);
  if (is_empty(*c_.tier)) return draft(nullptr, credit);
  index_.trailer_of(c_.tier->newest, [this, credit, root = root_of(*c_.tier)](Result<TrailerPtr> previous) {
    // One entry then stands for the whole tier. Readers rebuild what it has, or find the object again.
    if (is_unreadable(previous.code()))
      previous = std::make_shared<const wire::TierTrailer>(wire::TierTrailer{.index = {root}});
    if (previous && root.last.end == next_offset()) return draft(*previous, credit);
    is_drafting_ = false;
    previous ? step() : pause(previous.error().detail);
  });
}

void Uploader::draft(const TrailerPtr& previous, const CreditLine::Credit& credit) {
  wire::TierEntry entry{.from = next_offset()};
  entry.last.base = std::max(entry.from, c_.replica.local_start_offset());
  entry.end_position = previous ? previous->index.back().end_position : c_.tier->end_position;
  CHECK(entry.last.base == entry.from || passes_gap_, "the log lacks records that are not in the tier", entry.from);
  draft_object(c_, {entry.last.base, stable_offset(), credit->amount() / kCopiesInTransfer, lifetime_.watch()},
               [this, previous, entry, credit](Result<ObjectDraft> drafted) {
                 is_drafting_ = false;
                 if (!drafted) return pause("its log cannot be read: " + drafted.error().message());
                 // The start may have passed it meanwhile, or only a gap of an earlier compaction lies ahead.
                 if (drafted->bytes == 0 || drafted->end <= c_.tier->end) return pause("");
                 add(std::move(*drafted), previous, entry, credit);
                 step();
               });
}

void Uploader::add(ObjectDraft draft, const TrailerPtr& previous, wire::TierEntry entry, CreditLine::Credit credit) {
  entry.last = {entry.last.base, draft.end, c_.replica.leader_epoch(), draft.bytes,
                static_cast<int64_t>((uint64_t{c_.writer} << 32) | ++objects_)};
  entry.end_position += draft.bytes;
  entry.max_timestamp = draft.max_timestamp;
  entry.kept_from_ms = draft.max_timestamp >= 0 ? draft.max_timestamp : c_.env.runtime.wall_now();
  draft.trailer.index = extend_index(previous ? previous->index : TierEntries(), entry, draft.trailer.tier_start,
                                     c_.env.limits.index_fanout);
  credit->resize(kCopiesInTransfer * static_cast<size_t>(draft.bytes));
  const auto upload = std::make_shared<Upload>(Upload{.bytes = draft.sealed(), .credit = std::move(credit)});
  upload->trailer = std::make_shared<const wire::TierTrailer>(std::move(draft.trailer));
  chain_.push_back(upload);
  if (2 * static_cast<size_t>(draft.bytes) > c_.env.object_bytes) busy_until_ = c_.env.runtime.now() + kBusyObjectTime;
  c_.env.uploads.throttle().spend(static_cast<size_t>(draft.bytes), c_.env.runtime.now());
  send(upload);
}

void Uploader::send(const std::shared_ptr<Upload>& upload) {
  upload->state = faults().tier_committed_early ? Upload::State::stored : Upload::State::sent;
  if (faults().tier_committed_early) c_.propose();
  const auto on_sent = [this, upload](const Status& outcome) {
    if (upload->entry().last.end <= c_.tier->start) on_garbage();
    if (!outcome) {
      upload->state = Upload::State::unsent;
      return pause(outcome.error().detail);
    }
    upload->state = Upload::State::stored;
    upload->bytes.clear();
    upload->credit->resize(0);
    failure_.clear();
    pause_ = {};
    c_.propose();
    step();
  };
  c_.env.store.put(c_.path_of(upload->entry().last), upload->bytes, lifetime_.guard(on_sent));
}

void Uploader::pause(const std::string& why) {
  failure_ = why;
  if (retry_timer_.armed()) return;
  pause_ = std::clamp(2 * pause_, kUploadPauseMin, kUploadPauseMax);
  const auto millis = std::chrono::duration_cast<std::chrono::milliseconds>(pause_);
  c_.env.runtime.arm_in(retry_timer_, jittered(millis, c_.env.runtime.random().next()));
}

void Uploader::retry() {
  for (const auto& upload : chain_)
    if (upload->state == Upload::State::unsent) send(upload);
  step();
}

TrailerPtr Uploader::stored() const {
  const auto unstored = std::ranges::find_if(chain_, [](const auto& u) { return u->state != Upload::State::stored; });
  return unstored == chain_.begin() ? nullptr : (*std::prev(unstored))->trailer;
}

// If the start passes the end, the rest of the chain still continues the tier: what it lacks is below the start.
void Uploader::on_tier() {
  while (!chain_.empty() && chain_.front()->entry().last.end <= c_.tier->end) {
    const Upload& first = *chain_.front();
    if (first.entry().last == c_.tier->newest) c_.env.trailers.add(c_.path_of(c_.tier->newest), first.trailer);
    chain_.pop_front();
  }
  step();
}

}  // namespace weir::replication
