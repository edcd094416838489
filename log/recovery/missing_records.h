#pragma once
#include <optional>
#include <string>
#include <vector>

#include "log/recovery/partition_recovery.h"
#include "log/state/log_state.h"

namespace weir::log {

/// What a log was before a start found records of it missing. Their files may only have been moved (format.md §15).
struct MissingRecords {
  static std::string cell(const TopicPartition& tp) { return "missing/" + tp.to_string(); }

  LogState::Log log;
  // What the journal added to that.
  std::optional<SyncedEnd> synced{};
  Offset log_start = 0;
  Offset end = 0;
  std::string journaled{};                      // name of the directory in which its records were set aside
  std::vector<uint8_t> compaction{}, damage{};  // the log's cells

  Offset left_end = 0;                        // where the log ends without the missing records
  LeaderEpoch continued_in = kNoLeaderEpoch;  // epoch of the first batch that was appended there

  bool continued() const { return continued_in != kNoLeaderEpoch; }
  /// While the log keeps its first new batch, no batch of an earlier epoch can follow, so files that return stand out.
  bool outlasts_cut(Offset to) const { return continued() && to > left_end; }
  std::vector<uint8_t> encode() const;
  static std::optional<MissingRecords> decode(ConstBytes cell);

  /// If segments with missing records are back in the log's directory `dir`, sets them aside and returns true. One
  /// that is among the segments `in_use` is copied instead of moved. Blocks.
  Result<bool> set_returned_aside(io::Disk& disk, const std::string& dir, const std::vector<SegmentInfo>& in_use) const;
};

}  // namespace weir::log
