#pragma once
#include "base/config/config.h"
#include "base/config/properties.h"

/// Where earlier releases kept a node's records.
namespace weir::main {

/// Up to release 0.6.0, a node without log.dirs kept its records here.
inline constexpr const char* kFormerLogDir = "/tmp/weir-logs";

/// Releases 0.1.0 and 0.1.1 took placeholders and escapes in the log directory's name literally, and ignored
/// metadata.log.dir. A node that has its data under that name must not start empty under the right one.
void keep_literal_log_dir(config::Values literal, config::BrokerConfig& config);

}  // namespace weir::main
