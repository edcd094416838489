#pragma once
#include "base/schema/registry_client.h"
#include "tools/admin/client/client.h"

namespace weir::client {

/// Reaches the cluster's own schema registry over the Kafka protocol, on a connection of its own that is opened at the
/// first request. It retries for `options.retry_ms`. Errors: unsupported_version if the cluster has no registry.
schema::Transport registry_transport(ClientOptions options);

}  // namespace weir::client
