#pragma once
#include <cstdint>
#include <map>
#include <string>

#include "base/util/topic_partition.h"
#include "base/wire/record_batch.h"

namespace weir::backup {

/// Decides what a restore up to a time keeps. No I/O.
///
/// A partition ends before its first record with a later timestamp. A transaction counts if it was committed by then,
/// and all its markers lie before those ends. Otherwise it is aborted in all partitions, and so are the later ones of
/// its producer. Its markers are known by their producer and timestamp, which Weir makes equal, or by the epoch that
/// transaction version 2 gives them.
class Until {
 public:
  explicit Until(WallMillis time) : time_(time) {}

  /// The first pass takes all batches, in order within each partition. Errors: those of a damaged batch.
  Status scan(const TopicPartition& tp, ConstBytes batches);

  /// Where a partition ends that had this end. It may be below the log start, inside the first batch.
  Offset end(const TopicPartition& tp, Offset whole_end) const;
  /// Whether readers would miss anything in it.
  bool alters(const TopicPartition& tp) const;
  /// Records that are left out although their timestamp is not later, because they follow one whose timestamp is.
  int64_t earlier_records_left_out() const { return earlier_left_out_; }
  /// Whether a transaction that lies before the end of a partition is aborted because its commit came later.
  bool has_late_commits() const { return late_commits_; }
  /// The second pass: the batches to append in place of these. Transactions that stay open are to be aborted.
  Result<std::string> apply(const TopicPartition& tp, ConstBytes batches) const;

 private:
  struct Commit {
    WallMillis time = INT64_MAX;
    int32_t epoch = INT32_MAX;
  };
  struct Partition {
    Offset end = INT64_MAX;
    std::map<ProducerId, ProducerEpoch> open;
    std::map<ProducerId, Commit> last_commits;
  };
  bool is_aborted(ProducerId producer, const Commit& commit) const;

  WallMillis time_;
  std::map<TopicPartition, Partition> partitions_;
  std::map<ProducerId, Commit> aborted_from_;
  int64_t earlier_left_out_ = 0;
  bool late_commits_ = false;
};

}  // namespace weir::backup
