#pragma once
#include <cmath>
#include <string>
#include <vector>

#include "processor/expr/vector.h"

namespace weir::processor {

/// What a row does to a table. An update is a row that is taken back, and the one that replaces it.
enum class RowKind : uint8_t { insert, update_before, update_after, deletion };

/// The real that a binary format writes. A computed NaN is negative on x86-64 and positive on arm64, and a key must
/// have the same bytes on both.
inline double written_real(const Vector& v, size_t row) {
  return std::isnan(v.reals[row]) ? std::fabs(v.reals[row]) : v.reals[row];
}

/// Writes rows as the bytes of records: one implementation for each format. Called once per row, never per field.
class RowEncoder {
 public:
  virtual ~RowEncoder() = default;
  /// Appends row `row`. `values` has one vector per column of the sink.
  virtual void append(std::string& out, const std::vector<const Vector*>& values, size_t row) const = 0;
  /// The same for a table that logs changes.
  virtual void append_change(std::string& out, const std::vector<const Vector*>& values, size_t row,
                             RowKind /*kind*/) const {
    append(out, values, row);
  }
  /// Whether refusal() is worth calling.
  virtual bool may_refuse() const { return false; }
  /// Why the schema has no form for the row, which must then not be appended; otherwise "".
  virtual std::string refusal(const std::vector<const Vector*>& /*values*/, size_t /*row*/) const { return {}; }
  /// Whether the row is written as null instead of bytes.
  virtual bool is_null(const std::vector<const Vector*>& /*values*/, size_t /*row*/) const { return false; }
};

}  // namespace weir::processor
