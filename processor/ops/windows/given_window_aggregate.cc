#include "processor/ops/windows/given_window_aggregate.h"

#include <algorithm>

namespace weir::processor {

GivenWindowAggregate::GivenWindowAggregate(const PlanNode& node, int64_t state_bytes_max)
    : window_(node.as<WindowAggregateNode>()->given),
      input_(*node.as<WindowAggregateNode>()),
      groups_(node.as<WindowAggregateNode>()->aggregates, input_.keys(), state_bytes_max),
      results_(groups_.aggregates(), input_.keys(), make_null(node.types[kWindowTimeColumn])),
      lanes_(groups_.aggregates().order_matters()),
      states_(kBatchRows) {}

GivenWindowAggregate::~GivenWindowAggregate() {
  for (auto& [part, table] : tables_) groups_.drop(table);
}

GroupTable& GivenWindowAggregate::table_of(const Part& part) {
  return tables_.try_emplace(part, groups_.aggregates().words()).first->second;
}

void GivenWindowAggregate::batch(int /*port*/, const RowBatch& rows) {
  std::fill(states_.begin(), states_.begin() + static_cast<ptrdiff_t>(rows.size), nullptr);
  groups_.aggregates().arrive(rows.lane, rows.size);
  const Vector& start = *rows.columns.at[static_cast<size_t>(window_.start)];
  const Vector& end = *rows.columns.at[static_cast<size_t>(window_.end)];
  Part last;
  GroupTable* table = nullptr;
  rows.rows.each([&](size_t i) {
    int64_t w = progress_.watermark_of(rows, i);
    if (end.ints[i] - 1 <= w) {
      if (rows.late) rows.late->push_back(static_cast<uint16_t>(i));
      if (!input_.is_taken_back(i)) ++progress_.late_rows;
      return;
    }
    Part part{end.ints[i], start.ints[i], lanes_ ? rows.lane : 0};
    if (!table || part != last) table = &table_of(part), last = part;
    states_[i] = groups_.find_or_add(*table, input_.key(i), input_.hash(i));
    if (!states_[i]) ++progress_.refused_rows;
  });
  input_.update(groups_.aggregates(), states_.data());
}

void GivenWindowAggregate::watermark(int64_t w, EvalContext& context) {
  if (w <= progress_.fired) return;
  progress_.fired = w;
  while (!tables_.empty() && due() <= w) {
    Part first = tables_.begin()->first;
    auto end = tables_.upper_bound({first.end, first.start, INT64_MAX});
    std::vector<const GroupTable*> parts;
    for (auto it = tables_.begin(); it != end; ++it) parts.push_back(&it->second);
    GroupTable merged = groups_.merged(parts);
    std::vector<ResultRows::Group> closed;
    for (size_t g = 0; g < merged.size(); ++g) closed.push_back({merged.key(merged.state(g)), merged.state(g)});
    results_.emit(first.start, first.end, std::move(closed), [&](const RowBatch& rows) { emit(rows, context); });
    groups_.release(merged);
    for (auto it = tables_.begin(); it != end; it = tables_.erase(it)) groups_.drop(it->second);
  }
  groups_.aggregates().sweep_dictionary([&](const auto& visit) {
    for (auto& [part, table] : tables_)
      for (size_t g = 0; g < table.size(); ++g) visit(table.state(g));
  });
}

void GivenWindowAggregate::checkpoint(StateWriter& out) const {
  progress_.save(out);
  groups_.aggregates().save_dictionary(out);
  out.count(tables_.size());
  for (const auto& [part, table] : tables_) {
    out.i64(part.end);
    out.i64(part.start);
    out.i64(part.lane);
    groups_.save(table, out);
  }
}

bool GivenWindowAggregate::restore(StateReader& in) {
  progress_.load(in);
  groups_.aggregates().load_dictionary(in);
  for (uint64_t n = in.count(25); n > 0 && in.ok(); --n) {
    Part part;
    part.end = in.i64(), part.start = in.i64(), part.lane = in.i64();
    if (!in.ok() || tables_.count(part) || !groups_.load(table_of(part), in)) return in.fail(), false;
  }
  return in.ok();
}

}  // namespace weir::processor
