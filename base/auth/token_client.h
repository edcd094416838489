#pragma once
#include <memory>

#include "base/auth/sasl_client.h"

namespace weir::auth {

/// Logs in with OAUTHBEARER (RFC 7628). Its tokens come from a token endpoint for client credentials (RFC 6749 §4.4) or
/// from a file, or are unsigned, for tests. `options` are those of the JAAS module. Errors: invalid_config.
Result<std::shared_ptr<SaslClient>> token_client(config::Values settings, config::Values options);

}  // namespace weir::auth
