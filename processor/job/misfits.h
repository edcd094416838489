#pragma once
#include <cstdint>
#include <string>

#include "base/util/types.h"

namespace weir::processor {

/// Records that gave a row, although a value of theirs had the wrong type and became NULL.
struct Misfits {
  int64_t count = 0;
  // These describe the first one.
  int input = 0;
  PartitionId partition = 0;
  Offset offset = 0;
  std::string why{};

  void add(const Misfits& later) {
    const int64_t all = count + later.count;
    if (count == 0 && all > 0) *this = later;
    count = all;
  }
};

}  // namespace weir::processor
