#pragma once
#include <optional>
#include <string>

#include "base/config/config.h"
#include "base/util/result.h"

namespace weir::main {

struct ServeOptions {
  config::BrokerConfig config;
  bool auto_format = false;
  bool memory_only = false;      // no log directory at all
  std::string zookeeper;         // the value of zookeeper.connect
  std::string cluster_id;        // for auto_format and memory_only; empty: generated
  bool end_with_parent = false;  // weir dev --ephemeral
  bool safe_mode = false;        // see service::Node
  bool human_banner = false;     // also print a banner for a person at a terminal
  bool container = false;        // as in Kafka's image: refuse a directory of another cluster_id, and log readiness
};

/// Runs one node in this process until SIGTERM or SIGINT. Prints the ready line on stdout once it serves.
Status serve(const ServeOptions& options);

/// Loads the config from a properties file, with "key=value" overrides on top; warnings go to the log. Errors name the
/// file and the key. `zookeeper` gets the value of zookeeper.connect, which the config does not keep.
Result<config::BrokerConfig> load_config(const std::string& path, const std::vector<std::string>& overrides,
                                         std::string* zookeeper = nullptr);

}  // namespace weir::main
