#pragma once
#include <memory>
#include <string>
#include <vector>

#include "base/auth/sasl_client.h"
#include "base/config/properties.h"
#include "base/tls/context.h"

namespace weir::client {

/// How a client proves who it is, and whom it trusts. Any thread may use it.
struct Security {
  std::shared_ptr<tls::Context> tls;       // null: plain text
  std::shared_ptr<auth::SaslClient> sasl;  // null: no login
  config::Values settings;                 // what it was made from
  std::string source;                      // what errors call the settings

  /// From security.protocol and the keys that it needs; others are ignored. Reads files. Errors: invalid_config.
  static Result<std::shared_ptr<const Security>> from(const config::Values& settings,
                                                      std::string source = "this node's settings");
};

/// A client's properties file, as Kafka's tools take it with --command-config.
struct CommandConfig {
  std::shared_ptr<const Security> security;
  std::string bootstrap, client_id;  // empty if the file has none
  std::vector<std::string> ignored_keys{};

  /// Takes Java's and librdkafka's keys, and ignores those that are not about security. Errors: invalid_argument,
  /// naming the file, also for a misspelled key of security and for one that security.protocol leaves without effect.
  static Result<CommandConfig> read(const std::string& path);
  static Result<CommandConfig> parse(std::string_view bytes, const std::string& path);
};

inline constexpr const char* kCommandConfigHelp =
    "Client properties for TLS and the login, as for Kafka's tools (default: $WEIR_COMMAND_CONFIG)";
/// The value of WEIR_COMMAND_CONFIG; empty if it is not set.
std::string command_config_variable();

}  // namespace weir::client
