#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/auth/sasl_client.h"
#include "base/io/background_work.h"
#include "broker/security/auth/login_checks.h"

namespace weir::broker {

/// Logs in to a listener of this node in memory, as another node with the same settings would over the network. Calls
/// `done` once, on the event loop, unless `work` or `checks` is destroyed first.
void try_login(const std::shared_ptr<auth::SaslClient>& client, const SaslSettings& listener, LoginChecks& checks,
               io::BackgroundWork& work, const LoginChecks::Done& done);

}  // namespace weir::broker
