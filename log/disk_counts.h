#pragma once
#include <cstdint>

#include "base/cluster/resource_model.h"
#include "base/util/types.h"

namespace weir::log {

/// What the journal and the segments have asked of their disk since the start.
struct DiskCounts {
  uint64_t bytes = 0;       // read and written
  uint64_t operations = 0;  // a sync is one without bytes
  Duration backed_up{0};    // the time during which work waited for the disk, because its queue or the journal was full
  ResourceFigures figures{};
};

}  // namespace weir::log
