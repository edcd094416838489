#include "replication/partition/follower.h"

#include <algorithm>

#include "base/wire/record_batch.h"
#include "replication/faults.h"

namespace weir::replication {
namespace {

constexpr Duration kBackOffMin = 10ms;
constexpr Duration kBackOffMax = 500ms;

}  // namespace

Offset end_of_batches(ConstBytes batches, Offset from) {
  for (wire::BatchIterator it(batches); const auto batch = it.next();) from = batch->last_offset() + 1;
  return from;
}

Duration FollowerState::back_off() {
  backing_ = std::clamp(backing_ * 2, kBackOffMin, kBackOffMax);
  return backing_;
}

Offset FollowerState::high_watermark(Offset leaders, Offset known, Offset own_log_end) {
  return std::min(std::max(leaders, known), own_log_end);
}

void FollowerState::step(const LeaderSaid& e, const FollowerLog& log, const log::EpochEnd& own_end,
                         FollowerEffects& out) {
  switch (e.error) {
    case ErrorCode::none:
      break;
    case ErrorCode::offset_out_of_range:
      if (e.log_start == kNoOffset || e.asked_from != log.log_end ||
          (e.log_start == log.log_start && e.log_start == log.log_end)) {
        out.back_off = back_off();
      } else {
        // Our log ends before the leader's begins, or the leader does not know our last epoch. So none of our records
        // are in its log, and those below its log start are deleted: keeping them could end our log within a batch.
        // Or the leader has purged tombstones and markers that we have missed.
        out.restart_at = e.log_start;
      }
      return;
    case ErrorCode::kafka_storage_error:
      out.back_off = kBackOffMax;
      return;
    default:  // not the leader (yet, or any longer), another epoch, or a partition unknown there: one of us is about to
              // get newer metadata
      out.back_off = back_off();
      out.wait_for_metadata = true;
      return;
  }
  if (e.diverging) {
    // KIP-279: if our largest epoch at or below the leader's is a different one, truncate to its end and fetch again:
    // we do not know yet where in that epoch we diverge, and the leader's offset may lie inside one of our batches. If
    // we have no such epoch, we share no records with the leader.
    Offset to = log.log_start;
    if (own_end.epoch != kNoLeaderEpoch && own_end.end_offset != kNoOffset) {
      to = std::min(own_end.end_offset, log.log_end);
      if (own_end.epoch == e.diverging->epoch) to = std::min(to, e.diverging->end_offset);
    }
    if (faults().no_truncation_by_epoch) to = log.log_end;
    to = std::max(to, log.log_start);
    if (to < log.log_end) {
      out.truncate_to = to;
    } else {
      out.back_off = back_off();  // reported to diverge, but nothing to truncate: don't spin
    }
    return;
  }
  backing_ = Duration{0};
  if (e.asked_from == log.log_end) out.append = e.has_records;
  // DeleteRecords may leave the leader's log start inside a batch. A follower that continues there is sent the whole
  // batch. Records of its own that end there are deleted ones, of an epoch that the leader no longer knows.
  const bool nothing_to_keep = log.log_start == log.log_end || e.log_start == log.log_end;
  if (out.append && nothing_to_keep && e.first_offset != kNoOffset && e.first_offset < log.log_end)
    out.restart_at = e.first_offset;
  const Offset start = std::min(e.log_start,
                                FollowerState::high_watermark(e.high_watermark, log.high_watermark, log.log_end));
  if (start > out.restart_at.value_or(log.log_start)) out.advance_log_start = start;
}

}  // namespace weir::replication
