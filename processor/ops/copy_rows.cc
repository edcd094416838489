#include "processor/ops/copy_rows.h"

#include <algorithm>

#include "processor/functions/user_function.h"
#include "processor/ops/batch_builder.h"

namespace weir::processor {

CopyRows::CopyRows(const PlanNode& node, size_t inputs)
    : inputs_(inputs),
      watermark_before_(kBatchRows),
      time_ms_(kBatchRows),
      key_hash_(kBatchRows),
      source_(kBatchRows),
      record_(kBatchRows),
      taken_back_(kBatchRows) {
  for (size_t c = 0; c < inputs; ++c)
    if (node.needed[c]) kept_.push_back(c), columns_.emplace_back(node.types[c]);
  for (size_t c = inputs; c < node.types.size(); ++c) added_.emplace_back(node.types[c]);
}

void CopyRows::batch(int /*port*/, const RowBatch& rows) {
  run(rows, again_, true);
  again_.arena.clear();
  expect_no_failure(again_);
}

void CopyRows::run(const RowBatch& rows, EvalContext& context, bool for_good) {
  if (context.failed) return;
  if (!for_good) again_.zone = context.zone;
  in_ = &rows, context_ = &context, for_good_ = for_good, size_ = 0;
  tells_late_ = for_good && rows.late;
  if (tells_late_) open_.assign(rows.size, kNoCopy);
  spread(rows, context);
  send();
  if (!tells_late_) return;
  rows.rows.each([&](size_t i) {
    if (open_[i] == 0) rows.late->push_back(static_cast<uint16_t>(i));
  });
}

/// Several operators may have found the same copy late.
void CopyRows::settle_late() {
  std::sort(late_.begin(), late_.end());
  late_.erase(std::unique(late_.begin(), late_.end()), late_.end());
  for (uint16_t copy : late_) --open_[source_[copy]];
  late_.clear();
}

void CopyRows::copy_unseen(const UnseenRow& row, EvalContext& context) {
  UnseenRow out = row;
  for (const Vector& v : added_) out.columns.at.push_back(&v);
  unseen_ = &out, context_ = &context, size_ = 0;
  spread({.columns = row.columns, .size = 1, .rows = UnseenRow::kOnly}, context);
  unseen_ = nullptr;
}

void CopyRows::set_added(size_t column, const Vector& from, size_t row) {
  copy_value(from, row, added_[column], size_);
}

void CopyRows::copy(size_t row, int64_t time_ms) {
  if (unseen_) return emit_unseen(*unseen_, *context_);
  for (size_t k = 0; k < kept_.size(); ++k) copy_value(*in_->columns.at[kept_[k]], row, columns_[k], size_);
  if (in_->watermark_before) watermark_before_[size_] = in_->watermark_before[row];
  if (in_->key_hash) key_hash_[size_] = in_->key_hash[row];
  if (in_->taken_back) taken_back_[size_] = in_->taken_back[row];
  if (tells_late_) open_[row] = std::max(open_[row], 0) + 1;
  time_ms_[size_] = time_ms;
  source_[size_] = static_cast<uint16_t>(row);
  record_[size_] = in_->record ? in_->record[row] : source_[size_];
  if (++size_ == kBatchRows) send();
}

void CopyRows::send() {
  stop_if_overdue();
  if (size_ == 0 || context_->failed) return void(size_ = 0);
  RowBatch out = *in_;
  out.columns.at.assign(inputs_, nullptr);
  for (size_t k = 0; k < kept_.size(); ++k) out.columns.at[kept_[k]] = &columns_[k];
  for (const Vector& v : added_) out.columns.at.push_back(&v);
  out.size = size_;
  out.rows = {nullptr, size_};
  out.late = tells_late_ ? &late_ : nullptr;
  if (in_->watermark_before) out.watermark_before = watermark_before_.data();
  if (in_->key_hash) out.key_hash = key_hash_.data();
  if (in_->taken_back) out.taken_back = taken_back_.data();
  out.time_ms = time_ms_.data();
  out.record = record_.data();
  size_ = 0;
  EvalContext copies;
  copies.zone = context_->zone;
  prepare_next(out, copies);
  const size_t row = copies.failed_row;
  if (copies.failed) return context_->fail(row == kNoRow ? row : source_[row], copies.failure);
  if (for_good_) batch_next(out);
  if (tells_late_) settle_late();
}

}  // namespace weir::processor
