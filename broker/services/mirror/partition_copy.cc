#include "broker/services/mirror/partition_copy.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "base/util/check.h"
#include "base/util/flatten.h"
#include "base/wire/record_batch.h"
#include "broker/context/faults.h"
#include "broker/services/mirror/source_line.h"
#include "replication/partition/copy.h"

namespace weir::broker {
namespace {

constexpr Offset kOverlapMin = 16, kOverlapMax = 1 << 16;  // how many offsets are compared
constexpr int kBarrenProbes = 3;
constexpr int32_t kComparedBytes = 256 << 10;
constexpr Duration kLongAgo = std::chrono::years(10);
constexpr Duration kCopyCommitTimeout = 15s, kCopyRetryMax = 3s, kProbeAfter = 1s;
/// Trouble is reported after the time that a failover takes, or after the time that stale metadata lasts.
constexpr Duration kFailoverGrace = 10s, kMetadataGrace = 2s;

}  // namespace

std::shared_ptr<void> CopyEnv::hold(size_t bytes) {
  held_bytes += bytes;
  return {nullptr, lifetime.guard([this, bytes](void*) {
            held_bytes -= bytes;
            if (held_bytes > kHeldBytesMax) return;
            for (auto& wake : std::exchange(waiting_for_room, {})) runtime.defer(std::move(wake));
          })};
}

PartitionCopy::PartitionCopy(CopyEnv& env, std::string mirror, const replication::Partition& replica,
                             const CopySource::Topic& topic)
    : env_(env),
      mirror_(std::move(mirror)),
      mark_(replica.copy_mark()),
      tp_(replica.tp()),
      topic_id_(replica.topic_id()),
      own_epoch_(replica.leader_epoch()),
      made_at_(env.runtime.now()),
      turn_at_(made_at_) {
  if (const auto index = static_cast<size_t>(tp_.partition); index < topic.starts.size())
    excused_ = topic.starts[index];
  // Nothing tells when an earlier leader last had all records: their timestamps are the producers' own.
  current_at_ = goal_at_ = made_at_ - kLongAgo;
}

replication::Partition* PartitionCopy::replica() const {
  replication::Partition* found = env_.replicas.find(topic_id_, tp_.partition);
  const bool leads = found != nullptr && found->leads() && found->leader_epoch() == own_epoch_;
  return leads && found->copy_mark() == mark_ ? found : nullptr;
}

wire::FetchRequest::FetchPartition PartitionCopy::position() const {
  return {.partition = tp_.partition,
          .current_leader_epoch = leader_epoch_,
          .fetch_offset = next_,
          .last_fetched_epoch = comparison_ ? kNoLeaderEpoch : last_epoch_,
          .partition_max_bytes = comparison_ ? kComparedBytes : CopyEnv::kResponseBytesMax};
}

CopyProgress PartitionCopy::progress() const {
  const replication::Partition& own = *replica();
  const MonoTime now = env_.runtime.now();
  CopyProgress out{mirror_, tp_, own.log_start_offset(), own.high_watermark(), source_start_, source_end_, following_};
  out.bytes = bytes_;
  const bool complete = following_ && out.copied >= source_end_;
  if (!complete) out.behind = now - std::max(current_at_, made_at_);
  const bool passing = trouble_ == CopyTrouble::unreachable || trouble_ == CopyTrouble::local;
  if (trouble_ != CopyTrouble::none &&
      (need_ == Need::help || now - trouble_at_ >= (passing ? kFailoverGrace : kMetadataGrace))) {
    out.trouble = trouble_;
    out.detail = detail_;
  } else if (need_ == Need::leader && now - turn_at_ >= kFailoverGrace) {
    out.trouble = CopyTrouble::unreachable;
    out.detail = "the source does not respond";
  } else if (need_ == Need::nothing && now - turn_at_ >= kFailoverGrace) {
    out.trouble = CopyTrouble::local;
    out.detail = awaits_uploads_ ? "its disk here is nearly full, and the store does not take its records"
                                 : "this cluster does not commit what was copied or found";
  } else if (source_stable_ <= out.copied && std::max(own.last_stable_offset(), source_start_) < source_stable_ &&
             complete) {
    out.trouble = CopyTrouble::unsettled;
    out.detail = fmt::format("the transaction at offset {} has ended at the source, which has removed its marker",
                             own.last_stable_offset());
  }
  return out;
}

void PartitionCopy::check_invariants() const {
  const bool placed = leader_ != kNoBroker;
  CHECK(placed == (need_ != Need::leader && need_ != Need::help), "a copy works only with a leader", tp_.topic);
  CHECK(placed || (!following_ && !comparison_), "what one leader has proven ends with it", tp_.topic);
  CHECK(trouble_ != CopyTrouble::diverged || need_ == Need::help, "a copy that differs has stopped", tp_.topic);
  CHECK(!settling_ || need_ == Need::nothing, "a copy asks for nothing before its log is committed", tp_.topic);
  CHECK(!awaits_uploads_ || need_ == Need::nothing, "a copy that waits for uploads asks for nothing", tp_.topic);
  if (need_ == Need::records) {
    CHECK(following_ && !comparison_, "a copy fetches records only after its comparison", tp_.topic);
    CHECK(next_ >= own_end_, "a copy fetches no record twice", next_, own_end_);
  }
  if (need_ == Need::probe && comparison_)
    CHECK(next_ < own_end_, "a comparison stays within the copy", next_, own_end_);
}

// --- starting over

void PartitionCopy::enter(Need need) {
  need_ = need;
  ++turn_;
  turn_at_ = env_.runtime.now();
  barren_probes_ = 0;
  if (changed_) changed_();
}

void PartitionCopy::leave(Need need) {
  attempt_.renew();
  leader_ = kNoBroker;
  comparison_.reset();
  settling_ = following_ = raising_ = awaits_uploads_ = false;
  enter(need);
  changed_ = nullptr;
}

void PartitionCopy::fail(CopyTrouble trouble, std::string detail, Duration lasted) {
  if (need_ == Need::help) return;
  const MonoTime now = env_.runtime.now();
  if (std::exchange(trouble_, trouble) == CopyTrouble::none) trouble_at_ = now - lasted;
  detail_ = std::move(detail);
  failed_after_bounds_ = need_ != Need::leader && need_ != Need::bounds;
  WEIR_DEBUG("mirror {}: {}: {}", mirror_, tp_.to_string(), detail_);
  retry_at_ = now + std::min((now - trouble_at_) / 8, kCopyRetryMax);
  leave(Need::leader);
}

void PartitionCopy::fail(int16_t error_code) {
  const auto code = static_cast<ErrorCode>(error_code);
  fail(trouble_of(code), fmt::format("the source responds with {}", error_wire_name(code)));
}

void PartitionCopy::recovered() { trouble_ = CopyTrouble::none; }

void PartitionCopy::place(BrokerId leader, LeaderEpoch epoch, std::function<void()> changed) {
  CHECK(need_ != Need::help, "a copy that has stopped never resumes", tp_.topic);
  leave(Need::leader);
  leader_ = leader;
  leader_epoch_ = epoch;
  changed_ = std::move(changed);
  settling_ = true;
  enter(Need::nothing);
  tick(current_at_);
}

void PartitionCopy::tick(MonoTime heard_at) {
  const MonoTime now = env_.runtime.now();
  if (need_ == Need::records && next_ >= source_end_) {
    if (heard_at <= turn_at_) return;
    current_at_ = std::max(current_at_, heard_at);
    // A session does not mention a partition that has not changed.
    if ((trouble_ != CopyTrouble::none || next_ > own_end_) && replica() != nullptr) on_nothing(source_end_, false);
  } else if (const replication::Partition* own = replica(); own == nullptr) {
    leave(Need::leader);
  } else if (settling_ && own->high_watermark() == own->log_end_offset()) {
    // Without this wait, each attempt would add to what cannot be committed.
    settling_ = false;
    enter(Need::bounds);
  } else if (awaits_uploads_ && !own->awaits_uploads()) {
    awaits_uploads_ = false;
    enter(Need::records);
  } else if (need_ == Need::records && now - turn_at_ >= kProbeAfter) {
    // Either the session prefers other partitions, or the log ends with a hole.
    hole_end_ = source_end_;
    enter(Need::probe);
  }
}

void PartitionCopy::record(CopyIncident::Kind kind, Offset from, Offset end, std::function<void()> then) {
  enter(Need::nothing);
  env_.record({mirror_, tp_, topic_id_, kind, from, end}, resume([this, then = std::move(then)](const Status& stored) {
                if (stored) return then();
                fail(CopyTrouble::local, "a loss or a difference cannot be recorded: " + stored.error().message());
              }));
}

void PartitionCopy::diverge(Offset at) {
  following_ = false;
  record(CopyIncident::Kind::diverged, at, own_end_, [this, at] { halt(at); });
}

void PartitionCopy::halt(Offset at) {
  if (need_ == Need::help) return;
  fail(CopyTrouble::diverged, fmt::format("the source has truncated its log, and differs at offset {}", at));
  WEIR_WARN("mirror {}: {} is no longer copied: {}", mirror_, tp_.to_string(), detail_);
  stop();
}

void PartitionCopy::doubt(Offset from) {
  record(CopyIncident::Kind::doubt, from, source_end_, [this] {
    doubted_ = true;
    follow();
  });
}

OrphanedTxns PartitionCopy::open_transactions() const {
  OrphanedTxns open;
  for (const log::ProducerInfo& producer : log().open_transactions())
    open[producer.id] = {producer.epoch, *producer.txn_first_offset};
  return open;
}

void PartitionCopy::on_bounds(Offset start, Offset end) {
  CHECK(start >= 0 && start <= end, "the fetcher passes on only possible bounds", start, end);
  // Under a low rate, the next records may be far off.
  if (trouble_ == CopyTrouble::unreachable && !failed_after_bounds_) recovered();
  source_start_ = start;
  source_end_ = end;
  source_stable_ = kNoOffset;
  own_end_ = log().log_end_offset();
  // A new leader names no end until its high watermark has caught up (KIP-207). A deposed one does, so keep asking.
  if (end < own_end_)
    return fail(CopyTrouble::truncated, fmt::format("the source ends at offset {}, and the copy at {}", end, own_end_));
  if (own_end_ == 0 && excused_ == kNoOffset) excused_ = start;
  if (const Offset from = std::max(own_end_, excused_); from < start) {
    return record(CopyIncident::Kind::deleted, from, start, [this] {
      excused_ = source_start_;
      on_bounds(source_start_, source_end_);
    });
  }
  if (std::max(start, replica()->log_start_offset()) >= own_end_) current_at_ = env_.runtime.now();
  if (start <= own_end_) return begin_comparison(kOverlapMin);
  orphans_ = open_transactions();
  last_epoch_ = kNoLeaderEpoch;
  just_compared_ = true;
  follow();
}

// --- does the source continue the copy?

void PartitionCopy::begin_comparison(Offset window) {
  orphans_ = log().config().cleanup_compact ? open_transactions() : OrphanedTxns();
  Offset from = own_end_ - window;
  for (const auto& [producer, txn] : orphans_) from = std::min(from, txn.first_offset);
  from = std::max({from, source_start_, log().log_start_offset()});
  comparison_ = {window, from};
  hole_end_ = own_end_;
  compared_up_to(from);
}

void PartitionCopy::compare(const FetchedBatches& theirs) {
  drop_present(orphans_, theirs.bytes, own_end_);
  const Offset from = std::max({next_, theirs.base, log().log_start_offset()}), end = std::min(theirs.end, own_end_);
  if (from >= end) return compared_up_to(end);
  enter(Need::nothing);
  const log::ReadRequest request{from, end, 2 * theirs.bytes.size()};
  const auto held = env_.hold(theirs.bytes.size() + request.max_bytes);
  log().read(request, resume([this, theirs, end, held](const Result<log::ReadResult>& ours) {
               if (!ours) return fail(CopyTrouble::local, ours.error().message());
               const Offset reached = ours->batches.empty() ? end : std::min(end, ours->next_offset);
               const auto outcome = std::make_shared<Result<Overlap>>(Overlap());
               auto compute = [outcome, theirs, own = ours->batches] {
                 *outcome = compare_overlap(flatten(own), theirs.bytes);
               };
               env_.work.run(std::move(compute), resume([this, outcome, reached, held] {
                               const Result<Overlap>& overlap = *outcome;
                               if (!overlap)
                                 return fail(CopyTrouble::unreadable,
                                             fmt::format("the source is damaged after offset {}", next_));
                               if (overlap->differs_at) return diverge(*overlap->differs_at);
                               comparison_->common |= overlap->common;
                               compared_up_to(reached);
                             }));
             }));
}

void PartitionCopy::compared_up_to(Offset offset) {
  next_ = offset;
  if (offset < own_end_) return enter(Need::probe);
  const Comparison done = *comparison_;
  if (!done.common && done.window < kOverlapMax && done.from > std::max(source_start_, log().log_start_offset()))
    return begin_comparison(done.window * kOverlapMin);
  just_compared_ = true;
  const bool unproven = !done.common && done.from < own_end_ && last_epoch_ == kNoLeaderEpoch;
  unproven && !doubted_ ? doubt(done.from) : follow();
}

// --- following

void PartitionCopy::follow() {
  comparison_.reset();
  following_ = true;
  next_ = faults().copy_resumes_at_end ? source_end_ : std::max(own_end_, source_start_);
  enter(Need::records);
  follow_start();
}

void PartitionCopy::on_fetched(const wire::FetchResponse::PartitionData& data, MonoTime asked_at, bool barren) {
  CHECK(need_ == Need::records || need_ == Need::probe, "the fetcher drops responses of earlier turns", tp_.topic);
  const Offset epoch_end = data.error_code != 0 ? kNoOffset : data.diverging_epoch.end_offset;
  if (epoch_end >= 0 && epoch_end < next_) return diverge(epoch_end);
  // A replica may not know an epoch whose records were deleted or compacted. The contents have to decide then.
  if (epoch_end >= 0 || static_cast<ErrorCode>(data.error_code) == ErrorCode::offset_out_of_range ||
      (data.error_code == 0 && data.log_start_offset > next_)) {
    last_epoch_ = kNoLeaderEpoch;
    return fail(CopyTrouble::unreachable, fmt::format("the source does not serve offset {}", next_));
  }
  if (data.error_code != 0) return fail(data.error_code);
  source_start_ = std::max(source_start_, data.log_start_offset);
  source_end_ = std::max(source_end_, data.high_watermark);
  source_stable_ = data.last_stable_offset;
  const auto batches = whole_batches(data.records ? flatten(*data.records) : Buffer(), next_);
  if (!batches) {
    const bool old = batches.code() == ErrorCode::unsupported_for_message_format;
    return fail(CopyTrouble::unreadable, fmt::format("the source's records at offset {} {}", next_,
                                                     old ? "have a format from before Kafka 0.11" : "are damaged"));
  }
  if (batches->bytes.empty())
    on_nothing(data.high_watermark, barren);
  else
    comparison_ ? compare(*batches) : take(*batches);
  if (need_ != Need::records) return;
  if (own_end_ >= goal_) {
    current_at_ = std::max(current_at_, own_end_ >= source_end_ ? asked_at : goal_at_);
    goal_ = source_end_;
    goal_at_ = asked_at;
  }
  // A source that is faster than the store would fill the disk, which then refuses all producers.
  awaits_uploads_ = replica()->awaits_uploads();
  if (awaits_uploads_) enter(Need::nothing);
  follow_start();
}

void PartitionCopy::on_nothing(Offset high_watermark, bool barren) {
  if (need_ == Need::records) {
    if (next_ >= source_end_) next_ > own_end_ ? skip_to(next_) : recovered();
    return;
  }
  if (!barren || high_watermark < hole_end_ || ++barren_probes_ < kBarrenProbes) return;
  // Only compaction leaves a hole at the end. Tiered storage, which it excludes, responds with nothing when it is slow.
  if (!log().config().cleanup_compact)
    return fail(CopyTrouble::unreachable, fmt::format("the source sends no records for offset {}", next_));
  if (!comparison_ && !doubted_) return doubt(next_);
  comparison_ ? compared_up_to(hole_end_) : skip_to(hole_end_);
}

void PartitionCopy::skip_to(Offset end) {
  wire::RecordBatchBuilder empty({.base_offset = end - 1});
  empty.extend_to(end - 1);
  take({.bytes = empty.build(), .base = end - 1, .end = end, .thinned = end > next_});
}

void PartitionCopy::take(const FetchedBatches& batches) {
  CHECK(following_ && !comparison_, "records are appended only if the source continues the copy", tp_.topic);
  if (batches.base < own_end_) return diverge(batches.base);
  const log::LogConfig& config = log().config();
  // Tombstones and markers stay for delete.retention.ms, so a copy that is less far behind misses none.
  const bool late = (env_.runtime.now() - current_at_) / 1ms >= config.delete_retention_ms;
  if (late && batches.thinned && config.cleanup_compact && own_end_ > source_start_) {
    if (!doubted_) return doubt(next_);
    if (!just_compared_ && !open_transactions().empty()) return begin_comparison(kOverlapMin);
  }
  doubted_ &= late;
  just_compared_ = false;
  Buffer bytes = abort_in_gaps(orphans_, batches.bytes, own_end_, env_.runtime.wall_now());
  const Offset expected_end = std::exchange(own_end_, batches.end);
  const LeaderEpoch earlier_epoch = std::exchange(last_epoch_, batches.last_epoch);
  next_ = batches.end;
  enter(Need::records);
  auto committed = [this, size = bytes.size(), held = env_.hold(bytes.size())](const Status& outcome) {
    if (!outcome) {
      const bool damaged = trouble_of(outcome.code()) == CopyTrouble::unreadable;
      return fail(damaged ? CopyTrouble::unreadable : CopyTrouble::local, outcome.error().message());
    }
    bytes_ += size;
    recovered();
    // The replica is in the middle of a step.
    if (source_start_ > replica()->log_start_offset()) env_.runtime.defer(resume([this] { follow_start(); }));
  };
  append_copy(*replica(), {mark_, expected_end, std::move(bytes)}, env_.runtime.wall_now(), kCopyCommitTimeout,
              resume(std::move(committed)));
  if (log().log_end_offset() != own_end_) last_epoch_ = earlier_epoch;
}

void PartitionCopy::follow_start() {
  const Offset start = std::min(source_start_, replica()->high_watermark());
  if (raising_ || start <= replica()->log_start_offset()) return;
  raising_ = true;
  replica()->delete_records(start, kCopyCommitTimeout, resume([this, start](const Result<Offset>& raised) {
                              raising_ = false;
                              if (!raised && replica()->log_start_offset() < start)
                                return fail(CopyTrouble::local, raised.error().message());
                              env_.runtime.defer(resume([this] { follow_start(); }));
                            }));
}

}  // namespace weir::broker
