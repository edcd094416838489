#include "processor/ops/grouped_input.h"

#include "base/util/check.h"
#include "processor/keys/group_table.h"
#include "processor/ops/calc.h"
#include "processor/plan/same.h"

namespace weir::processor {

namespace {

std::vector<Type> types_of(const std::vector<ExprPtr>& exprs) {
  std::vector<Type> out;
  for (const ExprPtr& e : exprs) out.push_back(e->type);
  return out;
}

}  // namespace

GroupedInput::KeyColumns::KeyColumns(const std::vector<ExprPtr>& from)
    : codec(types_of(from)), hashes(kBatchRows, GroupTable::hash_of({})) {
  for (const ExprPtr& e : from) exprs.emplace_back(e);
}

void GroupedInput::KeyColumns::eval(const RowBatch& rows, EvalContext& context) {
  if (exprs.empty()) return;  // all keys are empty
  columns.clear();
  for (Evaluator& e : exprs) columns.push_back(&e.eval(rows.columns, rows.rows, context));
  if (context.failed) return;
  encoded.encode(codec, columns, rows.rows);
  if (encoded.all()) return GroupTable::hash_all(encoded.all(), rows.rows, hashes.data());
  rows.rows.each([&](size_t i) { hashes[i] = GroupTable::hash_of(encoded.of(i)); });
}

GroupedInput::GroupedInput(const WindowAggregateNode& node)
    : time_name_(node.time_name),
      keys_(node.keys),
      parts_(node.partition_by),
      parts_are_keys_(same(node.partition_by, node.keys)) {
  if (node.time) time_expr_.emplace(node.time);
  if (node.late_max_ms > 0) late_.emplace(kBoolean);
  for (const AggregateCall& a : node.aggregates) {
    Argument arg;
    arg.counts_late = a.counts_late;
    const auto first = std::ranges::find_if(node.aggregates, [&](const AggregateCall& other) {
      const auto equal = [](const ExprPtr& x, const ExprPtr& y) { return x && y ? same_expr(*x, *y) : x == y; };
      return equal(a.argument, other.argument) && equal(a.filter, other.filter) && a.counts_late == other.counts_late;
    });
    if (&*first != &a) arg.twin = static_cast<size_t>(first - node.aggregates.begin());
    if (a.argument && !arg.twin) arg.expr.emplace(a.argument);
    if (a.filter && !arg.twin) arg.filter.emplace(a.filter);
    arguments_.push_back(std::move(arg));
  }
}

void GroupedInput::take(const RowBatch& rows, EvalContext& context) {
  DCHECK(rows.size <= kBatchRows, "batch too large");
  size_ = rows.size;
  taken_back_ = rows.taken_back;
  if (time_expr_) {
    time_ = &time_expr_->eval(rows.columns, rows.rows, context);
    rows.rows.each([&](size_t i) {
      if (time_->null[i]) [[unlikely]]
        context.fail(i, "the event time `" + time_name_ + "` is null");
    });
  }
  if (late_) std::fill_n(late_->ints.begin(), size_, 0);
  keys_.eval(rows, context);
  if (!parts_are_keys_) parts_.eval(rows, context);
  for (Argument& a : arguments_) {
    if (a.twin) {
      a.values = arguments_[*a.twin].values;
      a.passes = arguments_[*a.twin].passes;
      continue;
    }
    a.passes = a.filter ? &a.filter->eval(rows.columns, rows.rows, context) : nullptr;
    if (a.counts_late) a.passes = &*late_;
    if (!a.expr) continue;
    // FILTER guards its argument: SUM(x / y) FILTER (WHERE y <> 0) must not fail.
    std::vector<uint16_t> passing;
    Selection which = a.passes ? where_true(*a.passes, rows.rows, passing) : rows.rows;
    a.values = &a.expr->eval(rows.columns, which, context);
  }
}

void GroupedInput::update(Aggregates& aggregates, uint64_t* const* states) const {
  if (!taken_back_) return add(aggregates, states);
  // The rows that are taken back are aggregated by themselves, and then removed from their groups.
  GroupTable taken(aggregates.words());  // by the address of the group's state
  std::vector<uint64_t*> into(states, states + size_), groups;
  for (size_t i = 0; i < size_; ++i) {
    if (!states[i] || !taken_back_[i]) continue;
    const auto* key = reinterpret_cast<const uint8_t*>(&states[i]);
    const uint64_t hash = GroupTable::hash_of({reinterpret_cast<const char*>(key), sizeof(void*)});
    into[i] = taken.find(key, sizeof(void*), hash);
    if (into[i]) continue;
    into[i] = taken.insert(key, sizeof(void*), hash);
    groups.push_back(states[i]);
  }
  add(aggregates, into.data());
  for (size_t g = 0; g < groups.size(); ++g) {
    aggregates.take_back(groups[g], taken.state(g));
    aggregates.release(taken.state(g));
  }
}

void GroupedInput::add(Aggregates& aggregates, uint64_t* const* states) const {
  for (size_t a = 0; a < arguments_.size(); ++a)
    aggregates.update(a, arguments_[a].values, arguments_[a].passes, states, size_);
}

}  // namespace weir::processor
