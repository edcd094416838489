#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "base/wire/streams_structs.h"
#include "replication/metadata/image.h"

/// What the topology of a Kafka Streams application needs of the cluster's topics (KIP-1071). Pure. Kafka:
/// InternalTopicManager.
namespace weir::broker {

using Subtopologies = std::vector<wire::StreamsSubtopology>;

/// What a heartbeat response tells a member about its group. Numbered as on the wire.
enum class StreamsStatus : int8_t {
  stale_topology,
  missing_source_topics,
  incorrectly_partitioned_topics,
  missing_internal_topics,
  shutdown_application,
  assignment_delayed
};

/// A topology, applied to the topics that exist.
struct ConfiguredTopology {
  struct Problem {
    StreamsStatus status;
    std::string detail;
  };
  std::optional<Problem> problem;               // why no tasks can be assigned
  std::map<std::string, int32_t> partitions;    // that the internal topics need; empty if that cannot be told
  std::map<std::string, int32_t> task_counts;   // by subtopology; empty if there is a problem
  std::vector<wire::StreamsTopicInfo> missing;  // the internal topics to create, with their numbers of partitions
  int64_t metadata_hash = 0;                    // changes when one of the topics is created, deleted or enlarged
};

/// Whether the topology makes sense with any topics. Errors: streams_invalid_topology; invalid_request for regular
/// expressions, which Kafka 4.4 does not support either.
Status check_topology(const Subtopologies& subtopologies);
/// Precondition: check_topology() has accepted the topology.
ConfiguredTopology configure_topology(const Subtopologies& subtopologies, const replication::MetadataImage& image);
/// The topics that the subtopology reads, repartition topics included.
std::set<std::string> input_topics(const wire::StreamsSubtopology& subtopology);

}  // namespace weir::broker
