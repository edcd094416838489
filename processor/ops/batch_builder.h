#pragma once
#include <cstdint>
#include <vector>

#include "processor/ops/operator.h"

namespace weir::processor {

/// A string keeps pointing to the same bytes.
inline void copy_value(const Vector& from, size_t row, Vector& to, size_t to_row) {
  to.null[to_row] = from.null[row];
  if (from.null[row] != 0) return;
  if (from.type.is_string())
    to.strings[to_row] = from.strings[row];
  else if (from.type.is_float())
    to.reals[to_row] = from.reals[row];
  else
    to.ints[to_row] = from.ints[row];
}

/// Strings are copied into `texts`.
inline void copy_value(const Vector& from, size_t row, Vector& to, size_t to_row, Arena& texts) {
  copy_value(from, row, to, to_row);
  if (from.null[row] == 0 && from.type.is_string()) to.strings[to_row] = texts.copy(from.strings[row]);
}

/// Collects released rows for the next operator. Only columns that something reads have a vector.
class BatchBuilder {
 public:
  BatchBuilder(const std::vector<Type>& types, const std::vector<bool>& needed)
      : needed_(needed), key_hash_(kBatchRows), time_ms_(kBatchRows) {
    for (size_t c = 0; c < types.size(); ++c)
      if (needed[c]) columns_.emplace_back(types[c]);
  }

  /// The vectors of the needed columns, in the order of the columns. The row to fill is size().
  std::vector<Vector>& columns() { return columns_; }
  size_t size() const { return size_; }
  /// Ends the row. True if the batch is full and has to be taken.
  bool end_row(uint64_t key_hash, int64_t time_ms) {
    key_hash_[size_] = key_hash;
    time_ms_[size_] = time_ms;
    return ++size_ == kBatchRows;
  }
  /// The rows so far; valid until the next row is filled.
  RowBatch take() {
    RowBatch out;
    size_t next = 0;
    for (bool n : needed_) out.columns.at.push_back(n ? &columns_[next++] : nullptr);
    out.size = size_;
    out.rows = {nullptr, size_};
    out.key_hash = key_hash_.data();
    out.time_ms = time_ms_.data();
    size_ = 0;
    return out;
  }

 private:
  std::vector<bool> needed_;
  std::vector<Vector> columns_;
  std::vector<uint64_t> key_hash_;
  std::vector<int64_t> time_ms_;
  size_t size_ = 0;
};

}  // namespace weir::processor
