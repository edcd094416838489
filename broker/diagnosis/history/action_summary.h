#pragma once
#include <string>

#include "base/service/routes.h"

/// What the audit log says about a request to a route that writes. Pure.
namespace weir::broker {

/// False for the intake of metrics, events and alerts, and for a test of rules. Previews are routes that only read.
bool is_action(const service::Request& request);

/// The query and the body in one short line: `name=copy sql=(312 bytes)`. Whatever may hold a secret or the contents of
/// a record is replaced by its size: scripts, files of rules and receivers, URLs, keys and values.
/// A query that is an action begins with what it uses outside the cluster.
std::string input_summary(const service::Request& request);

}  // namespace weir::broker
