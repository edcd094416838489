#pragma once
#include <string>
#include <vector>

#include "tools/cli/health/node_storage.h"
#include "tools/cli/session.h"

/// `weir topic ls` and `weir topic describe`.
namespace weir::cli {

/// What a partition's metadata and its nodes say about it.
struct PartitionCondition {
  bool leaderless = false;
  bool refuses_writes = false;  // with acks=all
  bool under_replicated = false;
  std::vector<BrokerId> adding{}, removing{};  // A move adds and removes these replicas.

  bool moves() const { return !adding.empty() || !removing.empty(); }
};
/// `move` has the fields of a move. A replica that is being added is not expected to be in sync.
PartitionCondition condition_of(const wire::MetadataResponse::MetadataResponsePartition& partition, size_t min_isr,
                                const NodeStorage& nodes, PartitionCondition move = {});

Status list_topics(const ClusterOptions& cluster, bool with_internal);
Status describe_topics(const ClusterOptions& cluster, const std::vector<std::string>& names);

}  // namespace weir::cli
