#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/cluster/version_levels.h"
#include "base/config/config.h"
#include "base/io/disk.h"
#include "base/util/uuid.h"
#include "replication/quorum/voter_set.h"

namespace weir::broker {

/// The directory in which a node with this config keeps its logs; empty: in memory.
inline const std::string& log_dir_of(const config::BrokerConfig& config) {
  return config.log_dirs.empty() ? config.log_dir : config.log_dirs[0];
}

/// `meta.properties` of a log directory, in Kafka's format (version=1). With a level, it has version=01. Kafka's
/// tools read the same number, but releases that do not know levels refuse it before they change anything.
struct MetaProperties {
  std::string cluster_id;
  BrokerId node_id = kNoBroker;
  Uuid directory_id;
  WeirVersion level = 0;  // the highest that the node has seen in its cluster; 0 if it has recorded none
};

/// The voters given to `weir format`: by --initial-controllers or --standalone, an empty list by
/// --no-initial-controllers, otherwise nothing. Stored in `weir.voters`, one "ID@HOST:PORT:DIRECTORY" per line.
using InitialVoters = std::optional<std::vector<replication::Voter>>;

/// Errors: not_found if the directory is not formatted; malformed, with the path, if the file is not valid;
/// unsupported_version if this release does not know the directory's level.
Result<MetaProperties> read_meta_properties(io::Disk& disk, const std::string& dir);
Status write_meta_properties(io::Disk& disk, const std::string& dir, const MetaProperties& meta);
/// Creates the directory if it is missing. Errors: already_exists if it is already formatted; `detail` says for which
/// node and cluster.
Status format_log_dir(io::Disk& disk, const std::string& dir, const MetaProperties& meta, const InitialVoters& voters);
Result<InitialVoters> read_voters(io::Disk& disk, const std::string& dir);

/// If this file exists, a voter whose metadata log is empty or has lost records may vote again (`weir quorum admit`).
/// The next start of the node removes it.
std::string admission_file(const std::string& dir);

/// Whether `weir cluster` runs this node. It keeps each log directory beside the node's settings and the cluster's id.
bool is_local_cluster(io::Disk& disk, const config::BrokerConfig& config);

/// "1@localhost:9093" or "1@localhost:9093:DIRECTORY-ID". Errors: invalid_argument.
Result<replication::Voter> parse_voter(std::string_view text);

/// "PLAINTEXT://0.0.0.0:9092".
struct ListenerSpec {
  std::string name;
  io::Endpoint endpoint;
};
Result<ListenerSpec> parse_listener(std::string_view text);

}  // namespace weir::broker
