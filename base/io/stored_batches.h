#pragma once
#include <memory>

#include "base/io/disk.h"
#include "base/util/types.h"

namespace weir::io {

/// Whole record batches in a segment's file. Any thread may read them, even after they were deleted.
struct StoredBatches {
  std::shared_ptr<FileReader> file;
  FilePos pos = 0;
  size_t size = 0;
  /// Where to continue. The batch behind these may begin below it, but none of these reaches it.
  Offset next_offset = 0;
  /// The last offset of the first batch, according to the index; the segment's base if `pos` is 0.
  Offset indexed_offset = 0;
};

}  // namespace weir::io
