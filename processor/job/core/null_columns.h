#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "processor/expr/vector.h"

namespace weir::processor {

/// Finds a column that used to have a value in nearly every record and is now always NULL, as after its field was
/// renamed. It sees only a sample of the rows, and is not part of a job's state.
class NullColumns {
 public:
  /// How many rows of each batch are worth showing to look().
  static constexpr size_t kSampleRows = 16;
  struct Column {
    size_t input = 0, index = 0;
    int64_t nulls = 0;  // since its last value
  };

  /// `columns`: null where the job does not read one.
  void look(size_t input, const std::vector<const Vector*>& columns, size_t row);
  std::optional<Column> emptied() const;

 private:
  struct Counts {
    int64_t values = 0, earlier_nulls = 0, nulls = 0;
  };
  std::vector<std::vector<Counts>> inputs_;
};

}  // namespace weir::processor
