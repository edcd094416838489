#include "processor/ops/windows/count_window_aggregate.h"

#include <algorithm>

#include "base/util/check.h"

namespace weir::processor {

CountWindowAggregate::CountWindowAggregate(const WindowAggregateNode& node, int64_t state_bytes_max)
    : slide_(node.window.slide_rows),
      panes_(static_cast<size_t>(node.window.size_rows / node.window.slide_rows)),
      state_bytes_max_(state_bytes_max),
      aggregates_(node.aggregates),
      input_(node),
      number_(node.row_number),
      results_(aggregates_, input_.keys(), node.time, {node.time->type.kind, 3}),
      states_(kBatchRows) {}

int64_t CountWindowAggregate::group_cost(std::string_view key) const {
  return 128 + static_cast<int64_t>(aggregates_.words() * sizeof(uint64_t) + key.size());
}

uint64_t* CountWindowAggregate::find_or_add(Groups& groups, std::string_view key) {
  auto at = groups.find(key);
  if (at != groups.end()) return at->second.words();
  const int64_t cost = group_cost(key);
  if (state_bytes() + cost > state_bytes_max_) return nullptr;
  ++groups_, groups_bytes_ += cost;
  return groups.try_emplace(std::string(key), aggregates_).first->second.words();
}

/// To be called before groups of a pane are dropped.
void CountWindowAggregate::forget(const Groups& groups) {
  groups_ -= static_cast<int64_t>(groups.size());
  for (const auto& [key, state] : groups) groups_bytes_ -= group_cost(key);
}

void CountWindowAggregate::prepare(int /*port*/, const RowBatch& rows, EvalContext& context) {
  input_.take(rows, context);
  numbers_ = &number_.eval(rows.columns, rows.rows, context);
}

void CountWindowAggregate::batch(int /*port*/, const RowBatch& rows) {
  std::fill(states_.begin(), states_.begin() + static_cast<ptrdiff_t>(rows.size), nullptr);
  aggregates_.arrive(rows.lane, rows.size);
  std::vector<Partitions::iterator> full;  // one for each pane that is now full
  rows.rows.each([&](size_t i) {
    const std::string_view key = input_.partition_key(i);
    auto partition = partitions_.find(key);
    if (partition == partitions_.end()) partition = partitions_.try_emplace(std::string(key)).first;
    std::deque<Window>& panes = partition->second.panes;
    const int64_t place = (numbers_->ints[i] - 1) % slide_, time = input_.time(i);
    if (place == 0) panes.push_back({time, time, {}});
    CHECK(!panes.empty(), "a row without the rows before it", numbers_->ints[i]);
    panes.back().end = time + 1;
    states_[i] = find_or_add(panes.back().groups, input_.key(i));
    if (!states_[i]) ++refused_rows_;
    if (place == slide_ - 1) full.push_back(partition);
  });
  input_.update(aggregates_, states_.data());
  for (auto partition : full) close(partition);
}

void CountWindowAggregate::add_to(Window& window, const Window& pane) {
  for (const auto& [key, state] : pane.groups) window.groups.try_emplace(key, aggregates_).first->second.add(state);
}

/// Ends a window with the first pane that has not ended one, and drops the panes that no later window has.
void CountWindowAggregate::close(Partitions::iterator partition) {
  auto& [panes, ended] = partition->second;
  const size_t first = ended + 1 < panes_ ? 0 : ended + 1 - panes_;
  Window& window = closed_.emplace_back();
  window.start = panes[first].start, window.end = panes[ended].end;
  for (size_t p = first; p <= ended; ++p) add_to(window, panes[p]);
  for (++ended; ended >= panes_; --ended) {
    forget(panes.front().groups);
    panes.pop_front();
  }
  if (panes.empty()) partitions_.erase(partition);
}

void CountWindowAggregate::watermark(int64_t /*w*/, EvalContext& context) {
  if (closed_.empty()) return;
  std::vector<const Window*> in_order;
  for (const Window& window : closed_) in_order.push_back(&window);
  std::stable_sort(in_order.begin(), in_order.end(),
                   [](const Window* a, const Window* b) { return a->start < b->start; });
  for (const Window* window : in_order) {
    std::vector<ResultRows::Group> groups;
    for (const auto& [key, state] : window->groups) groups.push_back({key, state.words()});
    results_.emit(window->start, window->end, std::move(groups), [&](const RowBatch& rows) { emit(rows, context); });
  }
  closed_.clear();
  aggregates_.sweep_dictionary([&](const auto& visit) {
    for (auto& [name, partition] : partitions_)
      for (Window& pane : partition.panes)
        for (auto& [key, state] : pane.groups) visit(state.words());
  });
}

void CountWindowAggregate::checkpoint(StateWriter& out) const {
  CHECK(closed_.empty(), "a window was not sent with the watermark that closed it");
  out.i64(refused_rows_);
  aggregates_.save_dictionary(out);
  out.count(partitions_.size());
  for (const auto& [name, partition] : partitions_) {
    out.may_end_part();
    out.string(name);
    out.count(partition.ended);
    out.count(partition.panes.size());
    for (const Window& pane : partition.panes) {
      out.i64(pane.start), out.i64(pane.end);
      out.count(pane.groups.size());
      for (const auto& [key, state] : pane.groups) {
        out.may_end_part();
        out.string(key);
        aggregates_.save(state.words(), out);
      }
    }
  }
}

bool CountWindowAggregate::restore(StateReader& in) {
  refused_rows_ = in.i64();
  aggregates_.load_dictionary(in);
  for (uint64_t n = in.count(3); n > 0 && in.ok(); --n) {
    auto [partition, added] = partitions_.try_emplace(std::string(in.string()));
    if (!added) return in.fail(), false;
    partition->second.ended = in.count(0);
    const uint64_t panes = in.count(17);
    if (partition->second.ended >= panes_ || panes > panes_ || panes < partition->second.ended) return in.fail(), false;
    for (uint64_t p = 0; p < panes && in.ok(); ++p) {
      Window& pane = partition->second.panes.emplace_back();
      pane.start = in.i64(), pane.end = in.i64();
      for (uint64_t g = in.count(1); g > 0 && in.ok(); --g) {
        const std::string key(in.string());
        if (!in.ok() || !input_.keys().valid(key) || pane.groups.contains(key)) return in.fail(), false;
        ++groups_, groups_bytes_ += group_cost(key);
        if (!aggregates_.load(pane.groups.try_emplace(key, aggregates_).first->second.words(), in)) return false;
      }
    }
  }
  return in.ok();
}

}  // namespace weir::processor
