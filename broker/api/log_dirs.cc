#include <algorithm>
#include <map>
#include <unordered_set>

#include "broker/api/handlers.h"

namespace weir::broker {
namespace {

const std::string& log_dir(const config::BrokerConfig& config) {
  return config.log_dirs.empty() ? config.log_dir : config.log_dirs[0];
}

/// A node has one directory, so the only possible move is to where the replica already is.
ErrorCode move_replica(Services& node, const TopicPartition& tp, const std::string& to) {
  if (to != log_dir(node.config)) return ErrorCode::log_dir_not_found;
  if (node.logs.offline()) return ErrorCode::kafka_storage_error;
  if (node.replicas.find(tp)) return ErrorCode::none;
  const replication::TopicImage* topic = node.image().topic(tp.topic);
  const bool exists = topic && tp.partition >= 0 && static_cast<size_t>(tp.partition) < topic->partitions.size();
  return exists ? ErrorCode::replica_not_available : ErrorCode::unknown_topic_or_partition;
}

}  // namespace

WEIR_API(DescribeLogDirs, describe_log_dirs) {
  wire::DescribeLogDirsResponse response;
  auto& dir = response.results.emplace_back();
  dir.log_dir = log_dir(request.node.config);
  if (request.node.logs.offline()) dir.error_code = wire_code(ErrorCode::kafka_storage_error);
  std::map<std::string, std::vector<wire::DescribeLogDirsResponse::DescribeLogDirsPartition>> topics;
  std::unordered_set<TopicPartition> asked;
  if (body.topics) {
    for (const auto& t : *body.topics) {
      for (PartitionId p : t.partitions) asked.insert({t.topic, p});
    }
  }
  for (replication::Partition* partition : request.node.replicas.all()) {
    const TopicPartition& tp = partition->tp();
    if (body.topics && !asked.contains(tp)) continue;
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
  // As in Kafka, the last of several moves of a partition counts.
  std::map<std::string_view, std::map<PartitionId, ErrorCode>> results;
  for (const auto& dir : body.dirs) {
    for (const auto& t : dir.topics) {
      for (PartitionId p : t.partitions) results[t.name][p] = move_replica(request.node, {t.name, p}, dir.path);
    }
  }
  wire::AlterReplicaLogDirsResponse response;
  for (const auto& [name, partitions] : results) {
    auto& topic = response.results.emplace_back();
    topic.topic_name = name;
    for (const auto& [partition, error] : partitions) topic.partitions.push_back({partition, wire_code(error)});
  }
  reply(std::move(response));
}

}  // namespace weir::broker
