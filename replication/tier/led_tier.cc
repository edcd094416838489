#include "replication/tier/led_tier.h"

#include <algorithm>

#include "base/cluster/copy_mark.h"
#include "replication/tier/local_retention.h"

namespace weir::replication {
namespace {

constexpr Duration kProposeAgainAfter = 1s;
/// Below the 10 s for which nodes wait for each other. Its reads go on, so the client's next attempt gets farther.
constexpr Duration kTimeSearchMax = 8s;
constexpr size_t kSuspectedMax = 1024;
constexpr uint64_t kObjectsBeforePause = 8;  // A restore pauses while more wait.

}  // namespace

Offset trim_replica(TierEnv& env, Replica& replica, Offset end,
                    const std::function<void(const log::SegmentInfo&)>& on_deleted) {
  log::PartitionLog& log = replica.log();
  const TierSettings& settings = replica.tier_settings();
  LocalRetention rule{.ms = settings.copies ? settings.local_ms : -1,
                      .bytes = settings.copies ? settings.local_bytes : -1,
                      .is_nearly_full = env.logs.is_nearly_full(),
                      .keeps_last = is_inbound_copy(replica.copy_mark()),
                      .segment_bytes_min = env.limits.chunk_bytes,
                      .now = env.runtime.sure_now()};
  if (rule.ends_newest(log.segments())) log.end_segment();
  if (!replica.leads()) rule.ms = rule.bytes = -1;
  const std::vector<log::SegmentInfo> segments = log.segments();
  const Offset deletable = rule.deletable_below(segments, std::min(end, replica.high_watermark()));
  const Offset start = std::max(log.log_start_offset(), std::min(deletable, replica.high_watermark()));
  if (segments.size() > 1 && segments[1].base_offset <= start && log.advance_log_start(start)) {
    for (const log::SegmentInfo& segment : segments)
      if (on_deleted && segment.base_offset < start) on_deleted(segment);
  }
  if (rule.is_nearly_full) env.logs.checkpoint_soon();
  return rule.due_below(segments);
}

LedTier::LedTier(TierEnv& env, Replica& replica, bool is_new, Hooks hooks)
    : hooks_(std::move(hooks)),
      c_{env,
         replica,
         replica.tier(),
         static_cast<uint32_t>(env.runtime.random().next()),
         replica.tier()->older_end,
         replica.tier()->older_max_timestamp,
         hooks_.propose},
      gap_(c_, index_, is_new) {
  // The proposal that is under way may have been committed before the doubt arose, so it takes two.
  c_.if_still_leading = [this](std::function<void()> then) {
    unconfirmed_.emplace(c_.tier->version + 2, std::move(then));
    c_.propose();
  };
  c_.suspect_loss = [this](log::OffsetSpan offsets) { suspect_loss(offsets); };
  uploader_.on_garbage = [this] { upkeep_.sweep_again(); };
  replica.watch(*this);
  step_gap();
}

LedTier::~LedTier() { hooks_.on_closed(); }

// --- driving

void LedTier::step_gap() {
  gap_.step();
  if (gap_.state() == Gap::State::lost) uploader_.pass_gap();
  // An earlier leader may have trimmed its log further than the record says.
  const Offset local_start = c_.replica.local_start_offset();
  if (c_.older_end >= local_start || local_start > c_.tier->end) return;
  if (c_.tier->start < local_start) c_.older_max_timestamp = c_.tier->max_timestamp;
  c_.older_end = local_start;
}

void LedTier::on_partition_moved() {
  const Offset stable = c_.replica.last_stable_offset();
  if (std::exchange(stable_seen_, stable) != stable) uploader_.step();
}

void LedTier::on_changed() {
  const TierPtr before = std::exchange(c_.tier, c_.replica.tier());
  if (c_.tier->start > std::max(before->start, c_.replica.asked_start()))
    c_.env.logs.note_expiry(c_.replica.tp(), c_.tier->start);
  step_gap();
  uploader_.on_tier();
  while (!unconfirmed_.empty() && unconfirmed_.begin()->first <= c_.tier->version)
    unconfirmed_.extract(unconfirmed_.begin()).mapped()();
  c_.propose();
}

void LedTier::tick() {
  const MonoTime now = c_.env.runtime.now();
  std::vector<uint64_t> late;
  for (const auto& [number, waiting] : open_)
    if (now >= waiting.deadline) late.push_back(number);
  for (const uint64_t number : late)
    if (const auto waiting = open_.extract(number))
      waiting.mapped().fail({ErrorCode::kafka_storage_error, "search", "the store is slow"});
  step_gap();
  if (retention_.is_stale()) apply_retention();
  reader_.tick();
  uploader_.step();
  upkeep_.tick();
  audit_.tick();
  if (proposed_version_ > c_.tier->version) c_.propose();
}

void LedTier::trim_log() {
  (void)c_.replica.apply_start().ok();  // the next change tries again
  step_gap();
  const bool is_known = c_.older_end >= c_.replica.local_start_offset();
  const auto note_times = [this](const log::SegmentInfo& deleted) {
    c_.older_max_timestamp = std::max(c_.older_max_timestamp, deleted.max_timestamp);
  };
  uploader_.set_due(trim_replica(c_.env, c_.replica, std::min(c_.tier->end, audit_.needed_from()), note_times));
  if (is_known) c_.older_end = c_.replica.local_start_offset();
  uploader_.step();
  c_.propose();
}

void LedTier::apply_retention() {
  // The offsets of a gap may belong to objects that are to stay.
  if (gap_.state() == Gap::State::none || gap_.state() == Gap::State::lost) retention_.look();
}

// --- proposals

wire::Tier LedTier::wanted_tier() const {
  wire::Tier next = *c_.tier;
  if (const TrailerPtr newest = gap_.adopted() ? gap_.adopted() : uploader_.stored()) extend_tier(next, *newest);
  next.start_position = std::clamp(retention_.start_position(), next.start_position, next.end_position);
  const Offset unused = gap_.state() == Gap::State::deleted ? c_.replica.local_start_offset() : 0;
  cut_tier(next, std::max({retention_.start(), c_.replica.asked_start(), unused}));
  next.older_end = c_.older_end;
  next.older_max_timestamp = c_.older_max_timestamp;
  return next;
}

std::optional<wire::WeirTiersRequest::Change> LedTier::take_proposal() {
  const MonoTime now = c_.env.runtime.now();
  if (proposed_version_ > c_.tier->version && now - proposed_at_ < kProposeAgainAfter) return std::nullopt;
  wire::Tier next = wanted_tier();
  if (next == *c_.tier && unconfirmed_.empty()) return std::nullopt;
  proposed_version_ = ++next.version;
  proposed_at_ = now;
  return wire::WeirTiersRequest::Change{c_.replica.leader_epoch(), next};
}

void LedTier::suspect_loss(log::OffsetSpan offsets) {
  if (unconfirmed_.size() == kSuspectedMax || !suspected_.emplace(offsets.from, offsets.end).second) return;
  if (suspected_.size() > kSuspectedMax) suspected_.erase(suspected_.begin());
  c_.if_still_leading([this, offsets] {
    if (const log::OffsetSpan lost{std::max(offsets.from, c_.tier->start), offsets.end}; !lost.empty())
      c_.replica.note_loss(RecordLoss::Cause::store, offsets.from, lost);
  });
}

// --- for the replica

template <class T>
Done<T> LedTier::open(Done<T> done, MonoTime deadline) {
  open_[++opened_] = {deadline, [done](const Error& error) { done(error); }};
  return [this, number = opened_, done = std::move(done)](Result<T> result) {
    if (open_.erase(number) > 0) done(std::move(result));
  };
}

void LedTier::abandon() {
  for (const auto& [number, waiting] : std::exchange(open_, {})) waiting.fail(ErrorCode::not_leader_or_follower);
}

void LedTier::read(const log::ReadRequest& request, Done<log::ReadResult> done) {
  reader_.read(request, open(std::move(done), MonoTime::max()));
}

void LedTier::offset_for_timestamp(WallMillis timestamp, Offset up_to, TimeDone done, Reader reader) {
  times_.first_at(timestamp, up_to, open(std::move(done), c_.env.runtime.now() + kTimeSearchMax), std::move(reader));
}

void LedTier::offset_of_max_timestamp(TimeDone done, Reader reader) {
  times_.newest(open(std::move(done), c_.env.runtime.now() + kTimeSearchMax), reader);
}

bool LedTier::awaits_uploads() const {
  const bool is_nearly_full = c_.env.logs.is_nearly_full();
  // A mirror's source does not wait, so the copy goes on while the disk has room.
  if (!is_nearly_full && c_.replica.copy_mark().starts_with(kMirrorMark)) return false;
  const uint64_t objects = is_nearly_full ? 1 : kObjectsBeforePause;
  return c_.replica.tier_settings().copies && uploader_.waiting_bytes() > objects * c_.env.object_bytes;
}

}  // namespace weir::replication
