#pragma once
#include <memory>
#include <string>

#include "base/auth/sasl_client.h"
#include "base/auth/scram.h"

namespace weir::auth {

/// Logs in with SCRAM, and checks that the server knows the password, too. It keeps the salted password, so only the
/// first login with a salt takes milliseconds. `nonce` makes the client's nonces.
std::shared_ptr<SaslClient> scram_client(Scram mechanism, std::string user, std::string password,
                                         std::string (*nonce)());

}  // namespace weir::auth
