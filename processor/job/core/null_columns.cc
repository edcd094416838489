#include "processor/job/core/null_columns.h"

#include <utility>

namespace weir::processor {

void NullColumns::look(size_t input, const std::vector<const Vector*>& columns, size_t row) {
  if (inputs_.size() <= input) inputs_.resize(input + 1);
  inputs_[input].resize(columns.size());
  for (size_t c = 0; c < columns.size(); ++c) {
    if (!columns[c]) continue;
    Counts& counts = inputs_[input][c];
    if (columns[c]->null[row]) {
      ++counts.nulls;
    } else {
      ++counts.values;
      counts.earlier_nulls += std::exchange(counts.nulls, 0);
    }
  }
}

std::optional<NullColumns::Column> NullColumns::emptied() const {
  constexpr int64_t kEvidence = 10, kValuesPerNull = 100;
  for (size_t input = 0; input < inputs_.size(); ++input) {
    for (size_t c = 0; c < inputs_[input].size(); ++c) {
      const Counts& counts = inputs_[input][c];
      if (counts.nulls >= kEvidence && counts.values >= kEvidence + kValuesPerNull * counts.earlier_nulls)
        return Column{input, c, counts.nulls};
    }
  }
  return std::nullopt;
}

}  // namespace weir::processor
