#include "processor/ops/rows/held_changes.h"

#include "processor/expr/time_range.h"

namespace weir::processor {

HeldChanges::HeldChanges(const PlanNode& node, int64_t state_bytes_max)
    : bytes_max_(state_bytes_max),
      kept_(node, 0, node.types.size()),
      codec_(kept_.types),
      out_(node.types, node.needed) {}

void HeldChanges::hold(Place place, std::string_view values, uint8_t taken_back) {
  bytes_ += cost(values);
  rows_.emplace(place, Row{std::string(values), taken_back});
}

void HeldChanges::batch(int /*port*/, const RowBatch& rows) {
  // For the first record of a partition. Unlike kNoWatermark, other operators can count with it.
  constexpr int64_t kLongAgo = -(int64_t{1} << 59);
  const std::vector<const Vector*> columns = kept_.of(rows);
  rows.rows.each([&](size_t i) {
    const std::string_view values = codec_.encode(columns, i, scratch_);
    const int64_t w = std::max(progress_.watermark_of(rows, i), kLongAgo);
    if (bytes_ + cost(values) > bytes_max_)
      ++progress_.refused_rows;
    else if (is_safe_time(w))  // otherwise the input has ended, and no window is open
      hold({w, rows.lane}, values, rows.taken_back ? rows.taken_back[i] : 0);
  });
}

/// The operators behind this one first get the watermark of the next records, by which they tell what is late.
int64_t HeldChanges::due() const {
  if (rows_.empty()) return kEndOfInput;
  const int64_t next = rows_.begin()->first.watermark;
  return progress_.fired < next ? next : next + 1;
}

void HeldChanges::watermark(int64_t w, EvalContext& context) {
  progress_.fired = std::max(progress_.fired, w);
  const auto send = [&](const RowBatch& rows) { emit(rows, context); };
  for (auto row = rows_.begin(); row != rows_.end() && row->first.watermark < w; row = rows_.erase(row)) {
    bytes_ -= cost(row->second.values);
    codec_.decode(out_.arena().copy(row->second.values), out_.columns(), 0, out_.size());
    if (out_.end_row(0, row->second.taken_back)) out_.take(send);
  }
  out_.take(send);
}

void HeldChanges::checkpoint(StateWriter& out) const {
  progress_.save(out);
  out.count(rows_.size());
  for (const auto& [place, row] : rows_) {
    out.i64(place.watermark);
    out.i64(place.lane);
    out.u8(row.taken_back);
    out.string(row.values);
    out.may_end_part();
  }
}

bool HeldChanges::restore(StateReader& in) {
  progress_.load(in);
  for (uint64_t n = in.count(18); n > 0 && in.ok(); --n) {
    const Place place{in.i64(), in.i64()};
    const uint8_t taken_back = in.u8();
    const std::string_view values = in.string();
    if (!in.ok() || !is_safe_time(place.watermark) || !codec_.valid(values)) {
      in.fail();
      return false;
    }
    hold(place, values, taken_back);
  }
  return in.ok();
}

}  // namespace weir::processor
