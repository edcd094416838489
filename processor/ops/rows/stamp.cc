#include "processor/ops/rows/stamp.h"

#include <cstring>

namespace weir::processor {

Stamp::Stamp(const PlanNode& node, std::function<WallMillis()> clock, uint64_t seed, JournalTape* tape,
             int64_t state_bytes_max)
    : clock_(std::move(clock)),
      numbered_(node.needed.back()),
      value_{0, static_cast<int64_t>(seed)},
      next_number_(tape ? tape->next_number : own_number_),
      given_(node, node.types.size() - kStampColumns, tape, state_bytes_max) {
  for (size_t c = 0; c < kStampColumns; ++c) columns_[c].reset(kStampTypes[c]);
}

void Stamp::prepare(int /*port*/, const RowBatch& rows, EvalContext& context) {
  value_.time = clock_();
  // If the batch comes again without a row that has failed, the others keep their numbers, even if they have moved up.
  if (const auto failed = std::exchange(failed_row_, std::nullopt)) {
    bool moved_up = *failed >= rows.size;
    rows.rows.each([&](size_t i) { moved_up |= i == *failed; });
    if (moved_up) gaps_.insert(std::ranges::upper_bound(gaps_, *failed), *failed);
  }
  size_t gaps = 0;
  for (const uint16_t row : given_.find(rows)) {
    while (gaps < gaps_.size() && gaps_[gaps] <= row) ++gaps;
    given_.of(row) = {{reinterpret_cast<const char*>(&value_), sizeof value_}, next_number_ + row + gaps};
  }
  rows.rows.each([&](size_t i) {
    const GivenValues::Given& given = given_.of(i);
    Value value;
    if (given.value.size() == sizeof value) std::memcpy(&value, given.value.data(), sizeof value);
    columns_[0].ints[i] = value.time;
    columns_[1].ints[i] = value.seed;
    columns_[2].ints[i] = static_cast<int64_t>(given.number);
  });
  out_ = rows;
  for (const Vector& column : columns_) out_.columns.at.push_back(&column);
  prepare_next(out_, context);
  if (context.failed) failed_row_ = context.failed_row;
}

void Stamp::batch(int /*port*/, const RowBatch& rows) {
  next_number_ += rows.size + gaps_.size();
  gaps_.clear();
  given_.note(numbered_);
  batch_next(out_);
  given_.keep(rows, ages_);
}

void Stamp::unseen(int /*port*/, const UnseenRow& row, EvalContext& context) {
  UnseenRow out = row;
  out.columns.at.insert(out.columns.at.end(), kStampColumns, nullptr);
  emit_unseen(out, context);
}

}  // namespace weir::processor
