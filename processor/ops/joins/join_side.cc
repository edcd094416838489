#include "processor/ops/joins/join_side.h"

namespace weir::processor {

bool JoinOutput::add(uint64_t key_hash, const std::string_view* left, const std::string_view* right, int64_t time_ms) {
  const std::string_view* sides[] = {left, right};
  size_t column = 0;
  for (int side = 0; side < 2; ++side) {
    const size_t end = column + codecs_[side].types().size();
    if (sides[side]) codecs_[side].decode(*sides[side], out_.columns(), column, out_.size());
    for (; column < end; ++column)
      if (!sides[side]) out_.columns()[column].null[out_.size()] = 1;
  }
  return out_.end_row(key_hash, time_ms);
}

}  // namespace weir::processor
