#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/client/client.h"

namespace weir::cli {

/// What the nodes report about their disks, which Kafka's metadata does not show. A node that does not run Weir, or
/// refuses the request, is omitted.
struct NodeStorage {
  std::map<BrokerId, std::optional<std::string>> problems;  // why a node cannot write; nullopt if it can
  std::map<TopicPartition, std::vector<BrokerId>> damaged;  // the nodes whose replicas have unreadable records
  std::vector<BrokerId> silent;                             // they did not respond
  std::vector<BrokerId> in_safe_mode;

  int64_t damaged_on(BrokerId node) const;
  int64_t damaged_of(const std::string& topic) const;
};

/// Asks every node that is up, and waits at most two seconds for each.
NodeStorage ask_for_storage(client::ClientOptions options);

/// Whether the user has Describe on the cluster, without which nodes tell little about themselves. True if unknown.
bool may_describe_cluster(client::Client& client);

}  // namespace weir::cli
