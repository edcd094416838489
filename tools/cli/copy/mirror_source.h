#pragma once
#include <optional>
#include <string>

#include "base/schema/registry_transports.h"
#include "tools/cli/registry_options.h"

namespace weir::cli {

/// The options that name a mirror's source.
class MirrorSourceArgs {
 public:
  std::string from, from_config, topics;
  RegistryArgs registry;

  void add_to(Command& command);
  Result<client::Client> connect(int timeout_s) const;
  /// Empty without --registry.
  Result<schema::Transport> registry_transport() const;
  /// The credentials as the nodes take them (tools/services/mirror/state/source.h).
  Result<config::Values> secrets() const;

 private:
  mutable std::optional<config::Values> secrets_;  // the file may be a pipe
};

void add_mirror_check(Command& mirror);

}  // namespace weir::cli
