#include "processor/ops/calc.h"

namespace weir::processor {

Selection where_true(const Vector& condition, Selection rows, std::vector<uint16_t>& into) {
  into.resize(kBatchRows);
  size_t n = 0;
  rows.each([&](size_t i) {
    into[n] = static_cast<uint16_t>(i);
    n += int{!condition.null[i]} & (condition.ints[i] != 0);
  });
  return {into.data(), n};
}

Calc::Calc(const CalcNode& node) {
  if (node.where) where_.emplace(node.where);
  for (const ExprPtr& c : node.columns) c ? columns_.emplace_back(c) : columns_.emplace_back();
}

void Calc::prepare(int port, const RowBatch& rows, EvalContext& context) {
  out_ = rows;
  if (where_ && port != kPassed)
    out_.rows = where_true(where_->eval(rows.columns, rows.rows, context), rows.rows, passing_);
  if (out_.rows.count == 0) return;
  if (!columns_.empty()) {
    out_.columns.at.clear();
    for (auto& c : columns_) out_.columns.at.push_back(c ? &c->eval(rows.columns, out_.rows, context) : nullptr);
  }
  if (!context.failed) prepare_next(out_, context);
}

void Calc::batch(int /*port*/, const RowBatch& /*rows*/) {
  if (out_.rows.count) batch_next(out_);
}

void Calc::add_conditions(const ExprPtr& where) {
  if (where->op != Op::and_) {
    conditions_.emplace_back(where);
    return;
  }
  for (const ExprPtr& part : where->args) add_conditions(part);
}

/// A condition whose value is unknown may have let the row pass.
void Calc::unseen(int /*port*/, const UnseenRow& row, EvalContext& context) {
  if (where_ && conditions_.empty()) add_conditions(where_->expr());
  for (Evaluator& condition : conditions_) {
    const Vector* holds = row.value_of(condition, context);
    if (holds && (holds->null[0] || !holds->ints[0])) return;
  }
  if (columns_.empty()) return emit_unseen(row, context);
  UnseenRow out{{}, row.key_hash, row.kind};
  for (size_t c = 0; c < columns_.size(); ++c)
    out.columns.at.push_back(columns_[c] ? row.value_of(*columns_[c], context) : nullptr);
  emit_unseen(out, context);
}

}  // namespace weir::processor
