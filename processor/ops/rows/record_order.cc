#include "processor/ops/rows/record_order.h"

#include <algorithm>

namespace weir::processor {

RecordOrder::RecordOrder(const PlanNode& node)
    : kept_(node, 0, node.types.size()),
      out_(node.types, node.needed),
      watermark_before_(kBatchRows),
      taken_back_(kBatchRows) {}

void RecordOrder::prepare(int /*port*/, const RowBatch& rows, EvalContext& context) {
  again_.zone = context.zone;
  prepare_next(rows, context);
}

void RecordOrder::batch(int /*port*/, const RowBatch& rows) {
  if (rows.lane == kReleasedLane) return batch_next(rows);  // the steps of the watermark fix their order
  rows.rows.each([&](size_t i) {
    const size_t place = rows_.size();
    if (place / kBatchRows == pages_.size()) pages_.emplace_back(kept_.types.begin(), kept_.types.end());
    std::vector<Vector>& page = pages_[place / kBatchRows];
    for (size_t c = 0; c < page.size(); ++c)
      copy_value(*rows.columns.at[kept_.at[c]], i, page[c], place % kBatchRows, texts_);
    rows_.push_back({.place = place,
                     .watermark_before = rows.watermark_before ? rows.watermark_before[i] : kNoWatermark,
                     .record = rows.record ? rows.record[i] : static_cast<uint16_t>(i),
                     .taken_back = rows.taken_back ? rows.taken_back[i] : uint8_t{0},
                     .is_copy = rows.record != nullptr});
  });
}

void RecordOrder::release(const RowBatch& records) {
  constexpr size_t kPagesKept = 2;
  std::ranges::stable_sort(rows_, {}, &Row::record);
  for (size_t from = 0; from < rows_.size(); from += kBatchRows)
    send(from, std::min(from + kBatchRows, rows_.size()), records);
  if (records.late) report_late(*records.late);
  rows_.clear();
  texts_.clear();
  if (pages_.size() > kPagesKept) pages_.resize(kPagesKept);
}

/// Sends `rows_[from, end)` as one batch.
void RecordOrder::send(size_t from, size_t end, const RowBatch& records) {
  bool takes_back = false;
  for (size_t k = 0; k < end - from; ++k) {
    const Row& row = rows_[from + k];
    const std::vector<Vector>& page = pages_[row.place / kBatchRows];
    for (size_t c = 0; c < page.size(); ++c) copy_value(page[c], row.place % kBatchRows, out_.columns()[c], k);
    watermark_before_[k] = row.watermark_before;
    taken_back_[k] = row.taken_back;
    takes_back = takes_back || row.taken_back != 0;
    out_.end_row(0, 0);
  }
  RowBatch rows = out_.take();
  rows.lane = records.lane;
  rows.watermark_before = watermark_before_.data();
  if (takes_back) rows.taken_back = taken_back_.data();
  if (records.late) rows.late = &late_;
  emit(rows, again_);
  expect_no_failure(again_);
  for (const uint16_t k : late_) rows_[from + k].is_late = true;
  late_.clear();
}

void RecordOrder::report_late(std::vector<uint16_t>& late) const {
  for (auto first = rows_.begin(); first != rows_.end();) {
    const auto end = std::find_if(first, rows_.end(), [&](const Row& row) { return row.record != first->record; });
    const bool copy_counts = std::any_of(first, end, [](const Row& row) { return row.is_copy && !row.is_late; });
    if (std::any_of(first, end, [&](const Row& row) { return row.is_late && !(row.is_copy && copy_counts); }))
      late.push_back(first->record);
    first = end;
  }
}

}  // namespace weir::processor
