#pragma once
#include <memory>

#include "tools/cli/session.h"

namespace weir::cli {

/// Adds `mute` and `unmute` to the command `health`, whose own options are `of_health`.
void add_health_mutes(Command& health, const std::shared_ptr<ClusterOptions>& of_health);

}  // namespace weir::cli
