#include "processor/ops/windows/window_rank.h"

#include "processor/keys/group_table.h"

namespace weir::processor {

WindowRank::WindowRank(const PlanNode& node, int64_t state_bytes_max)
    : kind_(node.as<WindowRankNode>()->kind),
      window_(node.as<WindowRankNode>()->window),
      limit_(node.as<WindowRankNode>()->limit),
      partition_(node.as<WindowRankNode>()->partition_by),
      order_(node.as<WindowRankNode>()->order_by),
      kept_(node, 0, node.types.size() - 1),
      number_needed_(node.needed.back()),
      budget_{0, state_bytes_max, 0},
      rows_(kept_.types, budget_),
      out_(node.types, node.needed) {}

void WindowRank::prepare(int /*port*/, const RowBatch& rows, EvalContext& context) {
  partition_.eval(rows, context);
  order_.eval(rows, context);
}

void WindowRank::batch(int /*port*/, const RowBatch& rows) {
  const std::vector<const Vector*> values = kept_.of(rows);
  const Vector& start = *rows.columns.at[static_cast<size_t>(window_.start)];
  const Vector& end = *rows.columns.at[static_cast<size_t>(window_.end)];
  WindowRows::Window last;
  rows.rows.each([&](size_t i) {
    int64_t w = progress_.watermark_of(rows, i);
    if (end.ints[i] - 1 <= w) {
      if (rows.late) rows.late->push_back(static_cast<uint16_t>(i));
      ++progress_.late_rows;
      return;
    }
    WindowRows::Window window{end.ints[i], start.ints[i]};
    if (!rows_.add(window, partition_.encode(i), order_.encode(i), rows.lane, values, i)) ++progress_.refused_rows;
    if (window != last) trim(last);
    last = window;
  });
  trim(last);
}

/// Several rows may have one rank, so that only ROW_NUMBER says how many are needed.
void WindowRank::trim(WindowRows::Window window) {
  if (kind_ == RankKind::row_number) rows_.trim(window, limit_, prefer_last_);
}

void WindowRank::watermark(int64_t w, EvalContext& context) {
  if (w <= progress_.fired) return;
  progress_.fired = w;
  while (!rows_.empty() && due() <= w && !context.failed) {
    WindowRows::Window window = rows_.first();
    std::string_view key, order;
    int64_t number = 0, rows = 0;
    const std::vector<WindowRows::Row>& sorted = rows_.sorted(window);
    for (size_t i = 0; i < sorted.size(); ++i) {
      stop_if_overdue();
      const WindowRows::Row& row = sorted[i];
      if (prefer_last_ && i + 1 < sorted.size() && row.equals(sorted[i + 1])) continue;
      const bool same_key = rows > 0 && row.key == key;
      rows = same_key ? rows + 1 : 1;
      if (!same_key || kind_ == RankKind::row_number)
        number = rows;
      else if (row.order != order)
        number = kind_ == RankKind::rank ? rows : number + 1;
      key = row.key, order = row.order;
      if (number > limit_) continue;
      rows_.decode(row, out_.columns(), 0, out_.size());
      if (number_needed_) {
        Vector& column = out_.columns().back();
        column.null[out_.size()] = 0;
        column.ints[out_.size()] = number;
      }
      uint64_t hash = GroupTable::hash_of(key);
      if (out_.end_row(hash, window.end)) emit(out_.take(), context);
    }
    if (out_.size() && !context.failed) emit(out_.take(), context);
    rows_.drop(window);
  }
}

void WindowRank::checkpoint(StateWriter& out) const {
  progress_.save(out);
  rows_.checkpoint(out);
}

bool WindowRank::restore(StateReader& in) {
  progress_.load(in);
  return rows_.restore(in);
}

}  // namespace weir::processor
