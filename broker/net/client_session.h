#pragma once
#include <memory>
#include <string>

#include "base/auth/rights.h"

namespace weir::broker {

class SaslSession;

/// What is known about the client at the other end of a connection.
struct ClientSession {
  auth::Identity identity;
  /// False until the TLS handshake and the login that its listener demands are complete.
  bool authenticated = true;
  std::shared_ptr<SaslSession> sasl;            // on a listener with SASL
  std::string software_name, software_version;  // from its ApiVersions request (KIP-511)
  bool told_metadata = false;                   // it has requested metadata on this connection
  bool deleted_topics = false;                  // since it last requested metadata
};

}  // namespace weir::broker
