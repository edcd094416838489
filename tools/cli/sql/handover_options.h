#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/http/http_client.h"
#include "processor/host/table/handover_messages.h"
#include "tools/cli/session.h"

namespace weir::cli {

/// The command line of `weir job handover`. Errors: invalid_argument.
struct HandoverOptions {
  ClusterOptions cluster;
  std::string name;
  bool dry_run = false;
  std::string url, ca_file, cert_file;
  std::string bootstrap, registry_url, client_config;
  std::optional<int> parallelism;
  std::vector<std::string> settings;

  void add_to(Command& command);
  /// The pattern for a FlinkGateway.
  Result<HttpRequest> gateway() const;
  /// What the node needs to write Flink's statements.
  Result<processor::host::HandoverRequest> target() const;
};

/// A statement or a message of Flink, with `***` for the secrets of `target`.
std::string hide_flink_secrets(std::string text, const processor::host::HandoverRequest& target);

}  // namespace weir::cli
