#include "replication/partition/leader.h"

#include "base/cluster/era.h"
#include "replication/faults.h"

namespace weir::replication {

Result<std::optional<log::EpochEnd>> find_divergence(const log::PartitionLog& log, Offset from,
                                                     LeaderEpoch last_fetched_epoch) {
  if (from < log.log_start_offset())
    return Error(ErrorCode::offset_out_of_range, "fetch below the log start", std::to_string(from));
  if (faults().no_truncation_by_epoch || last_fetched_epoch == kNoLeaderEpoch) {
    if (from > log.log_end_offset() && !faults().no_truncation_by_epoch)
      return Error(ErrorCode::offset_out_of_range, "fetch above the log end", std::to_string(from));
    return std::optional<log::EpochEnd>();
  }
  const log::EpochEnd end = log.epoch_end(last_fetched_epoch);
  if (end.epoch == kNoLeaderEpoch || end.end_offset == kNoOffset) {
    // Our history begins after that epoch, so at the log start there is nothing to compare with.
    if (from == log.log_start_offset()) return std::optional<log::EpochEnd>();
    return Error(ErrorCode::offset_out_of_range, "nothing is known of the last fetched epoch",
                 std::to_string(last_fetched_epoch));
  }
  if (end.epoch < last_fetched_epoch || end.end_offset < from) return std::optional<log::EpochEnd>(end);
  return std::optional<log::EpochEnd>();
}

log::EpochEnd epoch_end_for_client(const log::PartitionLog& log, LeaderEpoch epoch, LeaderEpoch current) {
  const bool earlier = epoch >= 0 && epoch < era_of(current);
  log::EpochEnd end = log.epoch_end(earlier ? era_of(epoch) + (kEraEpochs - 1) : epoch);
  if (end.end_offset != kNoOffset && (earlier || end.epoch == kNoLeaderEpoch)) end.epoch = epoch;
  return end;
}

ErrorCode compare_leader_epoch(LeaderEpoch requested, LeaderEpoch current) {
  if (requested == kNoLeaderEpoch || requested == current) return ErrorCode::none;
  return requested < current ? ErrorCode::fenced_leader_epoch : ErrorCode::unknown_leader_epoch;
}

}  // namespace weir::replication
