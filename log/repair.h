#pragma once
#include <functional>
#include <string>

#include "base/util/buffer.h"
#include "base/util/types.h"

namespace weir::log {

/// Gets whole batches from another replica, beginning with the one that holds `from`. Calls `done` once, later; with an
/// empty buffer if no replica has provided any.
using FetchBatches = std::function<void(Offset from, std::function<void(Buffer)> done)>;

/// The result of LogSet::repair(). Unless the segment was repaired, its file is unchanged.
struct RepairResult {
  enum class Kind {
    repaired,     // the segment with the offsets [from, end) is sound again
    interrupted,  // or nothing can be done now: try again in a moment
    incomplete,   // the offsets [from, end) cannot be read here, and no replica has provided the first of them
    impossible,   // only a copy of the whole log will help, because of `why`
  };
  Kind kind = Kind::interrupted;
  Offset from = kNoOffset, end = kNoOffset;
  std::string why = {};
};
using RepairDone = std::function<void(RepairResult)>;

}  // namespace weir::log
