#pragma once
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/client/client.h"

namespace weir::manage {

/// What a partition has in the store. Its leader may not have told the optional figures.
struct PartitionTier {
  Offset end = 0;
  int64_t size_bytes = 0;
  std::optional<Offset> local_start;
  std::optional<int64_t> copy_lag_bytes;
  template <class V>
  void fields(V& v) const {
    v.field("end", end).field("size_bytes", size_bytes).field("local_start", local_start);
    v.field("copy_lag_bytes", copy_lag_bytes);
  }
};

struct TopicTiers {
  struct Partition {
    PartitionId partition = 0;
    std::optional<int64_t> size_bytes;  // on the leader's disk
    PartitionTier tier;
    template <class V>
    void fields(V& v) const {
      v.field("partition", partition).field("size_bytes", size_bytes).field("tier", tier);
    }
  };
  bool has_store = false;
  std::vector<Partition> partitions;  // only those with a tier

  const Partition* find(PartitionId partition) const;
  /// How many of the offsets [from, before) of a partition are on no disk.
  int64_t only_in_store(PartitionId partition, Offset from, Offset before) const;
  template <class V>
  void fields(V& v) const {
    v.field("has_store", has_store).field("partitions", partitions);
  }
};

/// Without a topic, it only tells whether there is a store. Errors: unsupported_version if the cluster is not Weir's.
Result<TopicTiers> describe_tiers(const client::Client& client, const std::string& topic = "");

}  // namespace weir::manage
