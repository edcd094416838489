#pragma once
#include <cstdint>
#include <string>

#include "base/util/types.h"

namespace weir::processor {

/// Records that gave a row, although a value of theirs had the wrong type and became NULL.
struct Misfits {
  int64_t count = 0;
  // These describe the first one that is too narrow, or else the first one.
  int input = 0;
  PartitionId partition = 0;
  Offset offset = 0;
  std::string why{};
  bool is_too_narrow = false;  // a wider type would hold the value

  void add(const Misfits& later) {
    const int64_t all = count + later.count;
    if (later.count > 0 && (count == 0 || (later.is_too_narrow && !is_too_narrow))) *this = later;
    count = all;
  }
};

}  // namespace weir::processor
