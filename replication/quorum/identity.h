#pragma once
#include <functional>
#include <string>

#include "base/cluster/version_levels.h"
#include "base/util/rng.h"
#include "base/wire/messages/api_versions.h"
#include "replication/transport.h"

namespace weir::replication {

/// Which process answers at an address. An address, a node id and a log directory can all be copied; only the
/// incarnation id, which each process draws at its start, tells two processes apart.
using NodeIdentity = wire::ApiVersionsResponse::NodeIdentity;

/// Asks the process at the address of `to`. Errors: the transport's.
void ask_identity(Transport& transport, BrokerId to, Lane lane, Duration timeout,
                  std::function<void(Result<NodeIdentity>)> done);

/// A new incarnation id, which includes LogSet::starts() and the highest level that the node accepts.
Uuid draw_incarnation(Random& random, uint32_t starts, WeirVersion level_max = kNewestLevel);
/// Whether the process `later` has a log directory from before the process `earlier` started.
bool has_older_directory(const Uuid& later, const Uuid& earlier);

/// Why a second process with the id of a running node ends, with the next step.
Error duplicate_node(BrokerId id);

}  // namespace weir::replication
