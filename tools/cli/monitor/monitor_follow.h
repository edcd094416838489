#pragma once
#include <functional>

#include "tools/cli/follow/follow.h"

namespace weir::cli {

/// `weir monitor add --follow`: writes what the files have, calls `add_monitor` once the topic has records, and goes on
/// following. A dry run only checks the files, and shows the monitor for what the topic already has.
Status follow_for_monitor(follow::FollowOptions options, bool dry_run, const std::function<Status()>& add_monitor);

}  // namespace weir::cli
