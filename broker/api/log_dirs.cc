#include <algorithm>
#include <map>
#include <unordered_set>

#include "broker/api/handlers.h"
#include "broker/setup/log_dir.h"

namespace weir::broker {
namespace {

/// A node has one directory, so the only possible move is to where the replica already is. `topic` may be null.
ErrorCode move_replica(Services& node, const replication::TopicImage* topic, PartitionId partition,
                       const std::string& to) {
  if (to != log_dir_of(node.config)) return ErrorCode::log_dir_not_found;
  if (node.logs.offline()) return ErrorCode::kafka_storage_error;
  if (!topic || static_cast<size_t>(partition) >= topic->partitions.size())
    return ErrorCode::unknown_topic_or_partition;
  return node.replicas.find(topic->id, partition) ? ErrorCode::none : ErrorCode::replica_not_available;
}

}  // namespace

WEIR_API(DescribeLogDirs, describe_log_dirs) {
  wire::DescribeLogDirsResponse response;
  auto& dir = response.results.emplace_back();
  dir.log_dir = log_dir_of(request.node.config);
  if (request.node.logs.offline()) dir.error_code = wire_code(ErrorCode::kafka_storage_error);
  std::map<std::string, std::vector<wire::DescribeLogDirsResponse::DescribeLogDirsPartition>> topics;
  std::unordered_set<const replication::Partition*> asked;
  if (body.topics) {
    for (const auto& t : *body.topics) {
      const replication::TopicImage* topic = request.image().topic(t.topic);
      if (!topic) continue;
      for (PartitionId p : t.partitions) asked.insert(request.node.replicas.find(topic->id, p));
    }
  }
  for (replication::Partition* partition : request.node.replicas.all()) {
    const TopicPartition& tp = partition->tp();
    if (body.topics && !asked.contains(partition)) continue;
    topics[tp.topic].push_back(
        {tp.partition, static_cast<int64_t>(partition->log().size_bytes()),
         partition->leads() ? 0 : std::max<int64_t>(0, partition->high_watermark() - partition->log_end_offset()),
         false});
  }
  for (auto& [name, partitions] : topics) dir.topics.push_back({name, std::move(partitions)});
  if (const auto space = request.node.runtime.disk().space(dir.log_dir)) {
    dir.total_bytes = static_cast<int64_t>(space->total_bytes);
    dir.usable_bytes = static_cast<int64_t>(space->free_bytes);
  }
  reply(std::move(response));
}

WEIR_API(AlterReplicaLogDirs, alter_replica_log_dirs) {
  wire::AlterReplicaLogDirsResponse response;
  for (const auto& dir : body.dirs) {
    for (const auto& t : dir.topics) {
      const replication::TopicImage* topic = request.image().topic(t.name);
      auto& result = response.results.emplace_back();
      result.topic_name = t.name;
      for (PartitionId p : t.partitions)
        result.partitions.push_back({p, wire_code(move_replica(request.node, topic, p, dir.path))});
    }
  }
  reply(std::move(response));
}

}  // namespace weir::broker
