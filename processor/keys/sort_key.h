#pragma once
#include <string>
#include <vector>

#include "processor/expr/expr.h"
#include "processor/expr/vector.h"

namespace weir::processor {

/// Encodes values so that comparing the bytes compares the rows: ORDER BY, and keys whose order only has to be fixed.
/// Each value is a byte for null or not, then 8 bytes with the highest first and the sign turned, or a string with an
/// end mark. Descending values are inverted. -0.0 equals 0.0, and NaN is the greatest number.
class SortKeyEncoder {
 public:
  struct Part {
    Type type;
    bool descending = false, nulls_first = true;
  };
  explicit SortKeyEncoder(std::vector<Part> parts) : parts_(std::move(parts)) {}
  /// For keys whose order only has to be fixed.
  explicit SortKeyEncoder(const std::vector<ExprPtr>& keys) {
    for (const ExprPtr& k : keys) parts_.push_back({k->type});
  }

  void append(std::string& out, const std::vector<const Vector*>& columns, size_t row) const;

 private:
  std::vector<Part> parts_;
};

}  // namespace weir::processor
