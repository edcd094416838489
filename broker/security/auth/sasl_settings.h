#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/auth/scram.h"
#include "base/config/config.h"
#include "base/util/types.h"
#include "broker/security/auth/jwt.h"

namespace weir::broker {

/// Where an issuer publishes its keys.
struct KeysLocation {
  std::string url{}, ca_file{};
  Duration refresh{0};
};

/// Whom one mechanism of one listener accepts.
struct Realm {
  std::string mechanism;
  std::optional<auth::Scram> scram{};
  int64_t session_ms_max = 0;  // 0: no limit
  bool for_clients = true;     // the listener is not a controller's
  /// Holds the passwords of PLAIN's users in the JAAS options; for SCRAM, that of the node's own login.
  config::Values passwords{};
  ClaimRules claims{};
  KeysLocation keys{};  // without a URL, tokens are unsigned

  bool takes_tokens() const { return mechanism == "OAUTHBEARER"; }
};

struct SaslSettings {
  std::vector<Realm> realms;  // in the order of sasl.enabled.mechanisms
  size_t frame_bytes_max = 0;
};

struct SaslListener {
  std::string name;
  bool for_clients = true;
  /// With which other nodes log in there, if they do. Only that SCRAM mechanism accepts the node's own login, because
  /// for other ones it is often a placeholder.
  std::string peer_mechanism{};
};

/// Errors: invalid_config, naming the listener and the key, and never a secret.
Result<SaslSettings> sasl_settings(const config::BrokerConfig& config, const SaslListener& listener,
                                   config::Warnings& warnings);

}  // namespace weir::broker
