#pragma once
#include <cstdint>
#include <vector>

#include "processor/ops/operator.h"

namespace weir::processor {

/// Tells the operators behind one that takes late rows which watermark such a row came after. Their own last watermark
/// would not do, as it depends on how records arrived.
class LateMarks {
 public:
  /// Marks a row of the batch that is being filled.
  void set(size_t row, int64_t watermark) {
    if (!any_) watermarks_.assign(kBatchRows, kNoWatermark);
    any_ = true;
    watermarks_[row] = watermark;
  }
  /// The batch with its marks, which are valid until the next set().
  RowBatch take(RowBatch rows) {
    if (any_) rows.watermark_before = watermarks_.data();
    any_ = false;
    return rows;
  }

 private:
  std::vector<int64_t> watermarks_;
  bool any_ = false;
};

}  // namespace weir::processor
