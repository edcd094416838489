#pragma once
#include <span>
#include <string>
#include <vector>

#include "processor/plan/plan.h"

namespace weir::processor::host {

/// The ORDER BY of a SELECT whose rows change, as far as its values are columns of the result. Such a query gives
/// changes, which have no order.
class ResultOrder {
 public:
  /// Leaves rows in their order.
  ResultOrder() = default;
  explicit ResultOrder(const CompiledJob& query);

  /// The indexes of the rows, which are JSON, in the order in which they are shown.
  std::vector<size_t> of(std::span<const std::string> rows) const;

 private:
  struct Key {
    size_t column;
    Type type;
    bool descending, nulls_first;
  };
  std::vector<Key> keys_;
};

}  // namespace weir::processor::host
