#include "processor/ops/rows/match_rows.h"

#include "processor/keys/group_table.h"

namespace weir::processor {

MatchRows::MatchRows(const PlanNode& node, int64_t state_bytes_max)
    : needed_(node.needed),
      time_(node.as<MatchNode>()->time),
      partition_(node.as<MatchNode>()->partition_by),
      order_(node.as<MatchNode>()->order_by),
      values_(node.as<MatchNode>()->values.begin(), node.as<MatchNode>()->values.end()),
      matcher_(node, [this](const std::vector<Vector>& terms) { give(terms); }),
      budget_{0, state_bytes_max, 0},
      rows_(matcher_.codec().types(), budget_),
      out_(node.types, node.needed) {}

void MatchRows::prepare(int /*port*/, const RowBatch& rows, EvalContext& context) {
  times_ = &time_.eval(rows.columns, rows.rows, context);
  rows.rows.each([&](size_t i) {
    if (times_->null[i] != 0) context.fail(i, "the event time is null");
  });
  partition_.eval(rows, context);
  order_.eval(rows, context);
  columns_.clear();
  for (Evaluator& value : values_) columns_.push_back(&value.eval(rows.columns, rows.rows, context));
}

void MatchRows::batch(int /*port*/, const RowBatch& rows) {
  rows.rows.each([&](size_t i) {
    const int64_t time = times_->ints[i];
    if (time <= progress_.watermark_of(rows, i)) {
      if (rows.late != nullptr) rows.late->push_back(static_cast<uint16_t>(i));
      ++progress_.late_rows;
    } else if (!rows_.add({time + 1, time}, partition_.encode(i), order_.encode(i), rows.lane, columns_, i)) {
      ++progress_.refused_rows;
    }
  });
}

int64_t MatchRows::due() const {
  return std::min(rows_.due(), deadlines_.empty() ? kEndOfInput : deadlines_.begin()->first);
}

void MatchRows::watermark(int64_t w, EvalContext& context) {
  progress_.fired = std::max(progress_.fired, w);
  context_ = &context;
  for (int64_t time = due(); time <= w && time != kEndOfInput && !context.failed; time = due()) {
    if (!deadlines_.empty() && deadlines_.begin()->first == time) {
      visit(deadlines_.begin()->second, time, nullptr, context);
      continue;
    }
    const WindowRows::Window slot = rows_.first();
    for (const WindowRows::Row& row : rows_.sorted(slot))
      if (!context.failed) visit(row.key, time, &row, context);
    rows_.drop(slot);
  }
  send();
}

void MatchRows::visit(std::string_view key, int64_t time, const WindowRows::Row* row, EvalContext& context) {
  stop_if_overdue();
  auto partition = partitions_.find(key);
  if (partition == partitions_.end()) {
    partition = partitions_.try_emplace(std::string(key)).first;
  } else {
    budget_.bytes -= matcher_.bytes(partition->second);
    deadlines_.erase({matcher_.due(partition->second), partition->first});
  }
  key_ = partition->first;
  now_ = time;
  if (row != nullptr)
    matcher_.take(partition->second, row->values, time, context);
  else
    matcher_.expire(partition->second, time, context);
  const bool fits = budget_.bytes + matcher_.bytes(partition->second) <= budget_.max;
  if (fits && !partition->second.rows.empty()) return enter(*partition);
  if (!partition->second.rows.empty()) ++progress_.refused_rows;
  partitions_.erase(partition);
}

void MatchRows::enter(const Partitions::value_type& partition) {
  budget_.bytes += matcher_.bytes(partition.second);
  if (const int64_t due = matcher_.due(partition.second); due != kEndOfInput) deadlines_.emplace(due, partition.first);
}

void MatchRows::give(const std::vector<Vector>& terms) {
  auto column = out_.columns().begin();
  for (size_t t = 0; t < terms.size(); ++t)
    if (needed_[t]) copy_value(terms[t], 0, *column++, out_.size(), texts_);
  if (out_.end_row(GroupTable::hash_of(key_), now_)) send();
}

void MatchRows::send() {
  if (out_.size() > 0 && !context_->failed) emit(out_.take(), *context_);
  texts_.clear();
}

OperatorStats MatchRows::stats() const {
  return {progress_.late_rows, progress_.refused_rows, budget_.rows + std::ssize(partitions_), budget_.bytes};
}

void MatchRows::checkpoint(StateWriter& out) const {
  progress_.save(out);
  rows_.checkpoint(out);
  out.count(partitions_.size());
  for (const auto& [key, partition] : partitions_) {
    out.may_end_part();
    out.string(key);
    PatternMatcher::save(partition, out);
  }
}

bool MatchRows::restore(StateReader& in) {
  progress_.load(in);
  if (!rows_.restore(in)) return false;
  for (uint64_t n = in.count(12); n > 0 && in.ok(); --n) {
    const auto [partition, is_new] = partitions_.try_emplace(std::string(in.string()));
    if (!is_new || !matcher_.load(partition->second, in)) in.fail();
    if (in.ok()) enter(*partition);
  }
  return in.ok();
}

}  // namespace weir::processor
