#include "processor/ops/rows/running_aggregate.h"

#include <algorithm>
#include <utility>

#include "processor/keys/key_ages.h"

namespace weir::processor {

namespace {

// Freeing groups moves all others, so it waits until one in so many has been emptied.
constexpr size_t kGroupsPerEmptied = 16;

std::vector<Type> result_types(const WindowAggregateNode& node) {
  std::vector<Type> out;
  for (const AggregateCall& a : node.aggregates) out.push_back(a.type);
  return out;
}

}  // namespace

bool RunningAggregate::can_use_disk(const PlanNode& node) {
  const auto& aggregate = *node.as<WindowAggregateNode>();
  return !node.takes_back && !aggregate.over_changes && !aggregate.aggregates.empty();
}

RunningAggregate::RunningAggregate(const PlanNode& node, int64_t state_bytes_max, DiskState* disk)
    : takes_back_(node.takes_back),
      over_changes_(node.as<WindowAggregateNode>()->over_changes),
      input_(*node.as<WindowAggregateNode>()),
      groups_(node.as<WindowAggregateNode>()->aggregates, input_.keys(), state_bytes_max,
              can_use_disk(node) ? disk : nullptr),
      results_(groups_.aggregates(), input_.keys()),
      table_(groups_.aggregates().words()),
      states_(kBatchRows),
      result_codec_(result_types(*node.as<WindowAggregateNode>())),
      out_(node.types, std::vector<bool>(node.types.size(), true)) {
  for (Type t : result_codec_.types()) result_.emplace_back(t, 1);
}

void RunningAggregate::batch(int /*port*/, const RowBatch& rows) {
  std::fill(states_.begin(), states_.begin() + static_cast<ptrdiff_t>(rows.size), nullptr);
  groups_.aggregates().arrive(rows.lane, rows.size);
  leaving_.clear();
  if (table_.size() > GroupTable::kGroupsInCache) {
    rows.rows.each([&](size_t i) { table_.expect(input_.hash(i)); });
    rows.rows.each([&](size_t i) { table_.expect_state(input_.hash(i)); });
  }
  rows.rows.each([&](size_t i) {
    if (!rows.taken_back || !rows.taken_back[i])
      states_[i] = group_of(i);
    else if (!ages_ || ages_->has(input_.key(i)))  // otherwise the row has expired with its group
      leaving_.push_back(i);
  });
  for (const size_t i : leaving_) {
    const std::string_view key = input_.key(i);
    states_[i] = table_.find(reinterpret_cast<const uint8_t*>(key.data()), key.size(), input_.hash(i));
    if (!states_[i]) continue;  // it was refused
    if (ages_) ages_->touch(key);
    remember(states_[i], false);
  }
  input_.update(groups_.aggregates(), states_.data());
}

uint64_t* RunningAggregate::group_of(size_t row) {
  const size_t known = table_.size();
  uint64_t* state = groups_.find_or_add(table_, input_.key(row), input_.hash(row));
  if (!state) {
    ++refused_rows_;
    return nullptr;
  }
  const bool is_new = table_.size() > known;
  if (ages_) ages_->touch(input_.key(row));
  if (holds_) return state;
  if (takes_back_ || over_changes_)
    remember(state, is_new);
  else if (is_new || groups_.aggregates().size() > 0)  // SELECT DISTINCT gives each row once
    changed_.push_back(state);
  return state;
}

/// COUNT(*) is the last aggregate, and its word the last one. It falls below 0 if rows are taken back that had expired.
bool RunningAggregate::is_empty(const uint64_t* state) const {
  return over_changes_ && static_cast<int64_t>(state[groups_.aggregates().words() - 1]) <= 0;
}

void RunningAggregate::free_emptied() {
  groups_.remove_if(table_, [&](const uint64_t* state) { return is_empty(state); });
  emptied_ = 0;
}

void RunningAggregate::expire() {
  groups_.remove_if(table_,
                    [&](const uint64_t* state) { return is_empty(state) || ages_->expired(table_.key(state)); });
  emptied_ = 0;
}

void RunningAggregate::remember(uint64_t* state, bool is_new) {
  auto [before, first] = before_.try_emplace(state);
  if (keeps_order_ && (first || ages_ || groups_.aggregates().size() > (over_changes_ ? 1u : 0u)))
    arrivals_[state] = ++arrived_;
  if (!first || is_new) return;
  if (Results results = results_of(state)) before->second = before_bytes_.copy(*results);
}

RunningAggregate::Results RunningAggregate::results_of(const uint64_t* state) {
  if (is_empty(state)) return std::nullopt;
  std::vector<const Vector*> columns;
  for (size_t a = 0; a < result_.size(); ++a) {
    groups_.aggregates().finish(a, state, result_[a], 0);
    columns.push_back(&result_[a]);
  }
  return result_codec_.encode(columns, 0, scratch_);
}

void RunningAggregate::stop_holding_changes() { gives_all_ = std::exchange(holds_, false); }

void RunningAggregate::flush(EvalContext& context) {
  if (!before_.empty()) flush_changes(context);
  std::sort(changed_.begin(), changed_.end());
  changed_.erase(std::unique(changed_.begin(), changed_.end()), changed_.end());
  if (std::exchange(gives_all_, false))
    for (size_t g = 0; g < table_.size(); ++g) changed_.push_back(table_.state(g));
  if (changed_.empty()) return;
  std::vector<ResultRows::Group> rows;  // emit() brings them into the order of their keys
  for (const uint64_t* state : changed_) rows.push_back({table_.key(state), state});
  changed_.clear();
  results_.emit(0, 0, std::move(rows), [&](const RowBatch& batch) { emit(batch, context); });
  if (groups_.over_budget()) groups_.evict({&table_});
}

void RunningAggregate::flush_changes(EvalContext& context) {
  std::vector<std::pair<uint64_t*, Results>> changes(before_.begin(), before_.end());
  std::sort(changes.begin(), changes.end(), [&](const auto& a, const auto& b) {
    return keeps_order_ ? arrivals_.at(a.first) < arrivals_.at(b.first)
                        : input_.keys().less(table_.key(a.first), table_.key(b.first));
  });
  for (const auto& [state, before] : changes) {
    Results now = results_of(state);
    if (!now) {
      groups_.aggregates().release(state);
      std::fill_n(state, groups_.aggregates().words(), 0);
      if (ages_) ages_->forget(table_.key(state));
      ++emptied_;
    }
    // With a TTL, an equal row is given again, so that it stays alive in the operators behind this one.
    if (now == before && !ages_) continue;
    if (before && (takes_back_ || !now)) give(state, *before, true, context);
    if (now) give(state, *now, false, context);
  }
  out_.take([&](const RowBatch& rows) { emit(rows, context); });
  before_.clear();
  arrivals_.clear();
  before_bytes_.clear();
  if (emptied_ * kGroupsPerEmptied > table_.size()) free_emptied();
}

void RunningAggregate::give(const uint64_t* state, std::string_view results, bool taken_back, EvalContext& context) {
  const GroupKeyCodec& keys = input_.keys();
  const std::string_view key = table_.key(state);
  keys.decode(key, out_.columns(), kFirstKeyColumn, out_.size());
  result_codec_.decode(out_.arena().copy(results), out_.columns(), kFirstKeyColumn + keys.types().size(), out_.size());
  if (out_.end_row(GroupTable::hash_of(key), taken_back)) out_.take([&](const RowBatch& rows) { emit(rows, context); });
}

void RunningAggregate::checkpoint(StateWriter& out) const {
  out.i64(refused_rows_);
  groups_.aggregates().save_dictionary(out);
  groups_.save(table_, out);
}

bool RunningAggregate::restore(StateReader& in) {
  refused_rows_ = in.i64();
  groups_.aggregates().load_dictionary(in);
  if (!groups_.load(table_, in)) return false;
  if (over_changes_) free_emptied();
  return true;
}

}  // namespace weir::processor
