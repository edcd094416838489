#pragma once
#include "replication/metadata/image.h"
#include "replication/metadata/metadata_records.h"

namespace weir::replication {

/// After `weir quorum admit`, the metadata may be older than the partitions' logs. Leader epochs and producer ids that
/// were handed out in the lost records must not be used again: replicas tell histories apart by epoch, and would take a
/// new producer's batches for duplicates. Every node follows the committed log to know whether that is still to do.
class MetadataLoss {
 public:
  /// Call for each committed batch, in order.
  void on_committed(const MetadataRecords& records, LeaderEpoch epoch);
  void on_snapshot() { *this = {}; }
  /// Whether a controller that begins its term in `epoch` must write skip_lost_numbers().
  bool pending(LeaderEpoch epoch) const;

 private:
  LeaderEpoch last_epoch_ = kNoLeaderEpoch;
  bool pending_ = false;
};

/// Raises all leader epochs and the next producer id by more than lost records can have. The last record marks the end.
MetadataRecords skip_lost_numbers(const MetadataImage& image);

}  // namespace weir::replication
