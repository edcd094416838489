#pragma once
#include <cstdint>

#include "processor/expr/evaluator.h"

namespace weir::processor {

/// The deletion of a row that the job has not seen, or has forgotten. A table that the job writes may still have the
/// row, but no aggregate has counted it. So it takes a way of its own, which ends at the first step that would count
/// it.
struct UnseenRow {
  enum class Kind : uint8_t {
    row,         // for every table; ends at a join
    repeatable,  // the same, but the row may be gone already, so it is only for tables with a key
    key,         // tells only the key, and counts once it has passed a join
    joined_key,  // for tables whose rows replace each other
    replaced,    // only the key of a row that may never have existed; for such tables, if no other row can have the key
  };
  static constexpr Selection kOnly{nullptr, 1};

  Columns columns;  // with one row; null where the value is unknown, as in a tombstone
  uint64_t key_hash = 0;
  Kind kind = Kind::row;

  /// The value of an expression. Null if it reads an unknown column, or fails for this row.
  const Vector* value_of(Evaluator& evaluator, EvalContext& context) const;
};

}  // namespace weir::processor
