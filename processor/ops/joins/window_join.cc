#include "processor/ops/joins/window_join.h"

#include <algorithm>

namespace weir::processor {

WindowJoin::WindowJoin(const PlanNode& node, int64_t state_bytes_max)
    : gives_pairs_(gives_pairs(node.as<WindowJoinNode>()->kind)),
      semi_(node.as<WindowJoinNode>()->kind == JoinKind::semi),
      window_{node.as<WindowJoinNode>()->window[0], node.as<WindowJoinNode>()->window[1]},
      budget_{0, state_bytes_max, 0},
      sides_{make_side(node, *node.as<WindowJoinNode>(), 0), make_side(node, *node.as<WindowJoinNode>(), 1)},
      rows_{{sides_[0].codec().types(), budget_}, {sides_[1].codec().types(), budget_}},
      out_(node, sides_[0], sides_[1]) {}

void WindowJoin::batch(int port, const RowBatch& rows) {
  const Vector& start = *rows.columns.at[static_cast<size_t>(window_[port].start)];
  JoinSide& side = sides_[port];
  const Vector& end = *rows.columns.at[static_cast<size_t>(window_[port].end)];
  rows.rows.each([&](size_t i) {
    int64_t w = progress_.watermark_of(rows, i);
    if (end.ints[i] - 1 <= w) {
      if (rows.late) rows.late->push_back(static_cast<uint16_t>(i));
      ++progress_.late_rows;
      return;
    }
    const bool null = side.has_null(i);
    if (null && !side.outer()) return;
    if (!rows_[port].add({end.ints[i], start.ints[i]}, side.key(i), null ? "n" : "", rows.lane, side.kept(), i))
      ++progress_.refused_rows;
  });
}

void WindowJoin::watermark(int64_t w, EvalContext& context) {
  if (w <= progress_.fired) return;
  progress_.fired = w;
  while (!context.failed) {
    WindowRows::Window next{kEndOfInput, 0};
    for (const WindowRows& rows : rows_)
      if (!rows.empty()) next = std::min(next, rows.first());
    if (next.end == kEndOfInput || next.end - 1 > w) return;
    join(next, context);
    for (WindowRows& rows : rows_) rows.drop(next);
  }
}

/// Merges the sorted rows of both sides.
void WindowJoin::join(WindowRows::Window w, EvalContext& context) {
  const auto& left = rows_[0].sorted(w);
  const auto& right = rows_[1].sorted(w);
  size_t l = 0, r = 0;
  while (l < left.size() || r < right.size()) {
    stop_if_overdue();
    int order = l == left.size() ? 1 : r == right.size() ? -1 : left[l].key.compare(right[r].key);
    if (order < 0 || (order == 0 && !left[l].order.empty())) {
      if (sides_[0].outer()) give(&left[l], nullptr, w.end, context);
      ++l;
    } else if (order > 0 || !right[r].order.empty()) {
      if (sides_[1].outer()) give(nullptr, &right[r], w.end, context);
      ++r;
    } else {
      size_t end = r;
      while (end < right.size() && right[end].key == left[l].key) ++end;
      for (; l < left.size() && left[l].key == right[r].key; ++l) {
        if (semi_) give(&left[l], nullptr, w.end, context);
        for (size_t k = r; k < end && gives_pairs_ && !context.failed; ++k) give(&left[l], &right[k], w.end, context);
      }
      r = end;
    }
  }
  if (!out_.empty() && !context.failed) emit(out_.take(), context);
}

void WindowJoin::checkpoint(StateWriter& out) const {
  progress_.save(out);
  for (const WindowRows& rows : rows_) rows.checkpoint(out);
}

bool WindowJoin::restore(StateReader& in) {
  progress_.load(in);
  return rows_[0].restore(in) && rows_[1].restore(in);
}

}  // namespace weir::processor
