#pragma once

namespace weir::broker {

struct Services;

/// Hands the denials and failed logins since the last call to the node's log and to the audit log.
void report_refusals(Services& node);

}  // namespace weir::broker
