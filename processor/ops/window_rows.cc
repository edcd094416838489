#include "processor/ops/window_rows.h"

#include <algorithm>
#include <tuple>

#include "base/util/long_step.h"
#include "processor/ops/operator.h"

namespace weir::processor {

void WindowRows::keep(Rows& into, const Row& row) {
  Row copy{into.arena->copy(row.key), into.arena->copy(row.order), row.lane, into.arena->copy(row.values)};
  into.rows.push_back(copy);
  budget_.bytes += cost(copy);
  ++budget_.rows;
}

bool WindowRows::add(Window w, std::string_view key, std::string_view order, int64_t lane,
                     const std::vector<const Vector*>& values, size_t row) {
  Row r{key, order, lane, codec_.encode(values, row, scratch_)};
  if (budget_.bytes + cost(r) > budget_.max) return false;
  keep(windows_[w], r);
  return true;
}

int64_t WindowRows::due() const { return windows_.empty() ? kEndOfInput : first().end - 1; }

std::vector<WindowRows::Row>& WindowRows::sorted(Window w) {
  std::vector<Row>& rows = this->rows(w);
  auto before = [](const Row& a, const Row& b) {
    stop_if_overdue();
    return std::tie(a.key, a.order, a.lane) < std::tie(b.key, b.order, b.lane);
  };
  // The rows of a GROUP BY over windows come in the order of their keys.
  if (!std::is_sorted(rows.begin(), rows.end(), before)) std::stable_sort(rows.begin(), rows.end(), before);
  return rows;
}

void WindowRows::trim(Window w, int64_t limit, bool prefer_last) {
  auto it = windows_.find(w);
  if (it == windows_.end() || it->second.rows.size() < 2 * it->second.trimmed + 4096) return;
  sorted(w);
  Rows kept;
  int64_t same = 0;
  account(it->second, -1);
  const std::vector<Row>& all = it->second.rows;
  for (size_t i = 0; i < all.size(); ++i) {
    const Row& row = all[i];
    if (prefer_last && i + 1 < all.size() && row.equals(all[i + 1])) continue;
    same = !kept.rows.empty() && kept.rows.back().key == row.key ? same + 1 : 1;
    if (same <= limit) keep(kept, row);
  }
  kept.trimmed = kept.rows.size();
  it->second = std::move(kept);
}

void WindowRows::account(const Rows& rows, int sign) {
  for (const Row& row : rows.rows) budget_.bytes += sign * cost(row);
  budget_.rows += sign * static_cast<int64_t>(rows.rows.size());
}

void WindowRows::drop(Window w) {
  auto it = windows_.find(w);
  if (it == windows_.end()) return;
  account(it->second, -1);
  windows_.erase(it);
}

void WindowRows::checkpoint(StateWriter& out) const {
  out.count(windows_.size());
  for (const auto& [w, rows] : windows_) {
    out.i64(w.end);
    out.i64(w.start);
    out.count(rows.rows.size());
    for (const Row& r : rows.rows) {
      out.may_end_part();
      out.string(r.key);
      out.string(r.order);
      out.i64(r.lane);
      out.string(r.values);
    }
  }
}

bool WindowRows::restore(StateReader& in) {
  for (uint64_t n = in.count(17); n > 0 && in.ok(); --n) {
    Window w;
    w.end = in.i64(), w.start = in.i64();
    for (uint64_t r = in.count(11); r > 0 && in.ok(); --r) {
      Row row;
      row.key = in.string(), row.order = in.string(), row.lane = in.i64(), row.values = in.string();
      if (!in.ok() || !codec_.valid(row.values)) return in.fail(), false;
      keep(windows_[w], row);
    }
  }
  return in.ok();
}

}  // namespace weir::processor
