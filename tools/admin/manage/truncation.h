#pragma once
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/client/client.h"

/// Deletes the oldest records of a topic, or all, in two steps: records that arrive after the preview stay.
namespace weir::manage {

/// The records [start, before) of a partition.
struct DeletedRange {
  PartitionId partition = -1;
  Offset start = 0, before = -1;
  template <class V>
  void fields(V& v) const {
    v.field("partition", partition).field("start", start).field("before", before);
  }
};

/// Without `before`, `before_offset` and `cuts`, all records go.
struct TruncateRequest {
  std::vector<int32_t> partitions;  // empty: all
  std::string before;               // a time, as parse_time_ms() reads it
  std::optional<int64_t> before_offset;
  std::optional<std::vector<DeletedRange>> cuts;  // those of a preview
  template <class V>
  void fields(V& v) const {
    v.field("partitions", partitions).field("before", before).field("before_offset", before_offset);
    v.field("cuts", cuts);
  }
};

struct Truncation {
  std::string topic;
  std::vector<DeletedRange> cuts;
  /// Counts offsets, so this includes the markers of transactions and what compaction has removed.
  int64_t records() const;
  template <class V>
  void fields(V& v) const {
    v.field("topic", topic).field("records", records()).field("cuts", cuts);
  }
};

/// Changes nothing. Errors: policy_violation, with the next step, for an internal or compacted topic, and if a
/// transaction stays open among the records.
Result<Truncation> plan_truncation(client::Client& client, const std::string& topic, const TruncateRequest& request);
/// Returns when all in-sync replicas have deleted the records.
Status truncate(client::Client& client, const Truncation& plan);

}  // namespace weir::manage
