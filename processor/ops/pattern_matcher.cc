#include "processor/ops/pattern_matcher.h"

#include <algorithm>
#include <numeric>

#include "processor/ops/frame.h"
#include "processor/ops/operator.h"

namespace weir::processor {

namespace {

using MatchRun = PatternMatcher::Run;

// Of several matches that begin with the same row, Flink gives the one that its binary heap has on top. The standard
// library leaves the order of equal elements open, so the heap is spelled out to give the same rows.
void add_run(std::vector<MatchRun>& heap, MatchRun run) {
  heap.push_back(std::move(run));
  for (size_t i = heap.size() - 1; i > 0 && heap[i].first < heap[(i - 1) / 2].first; i = (i - 1) / 2)
    std::swap(heap[i], heap[(i - 1) / 2]);
}

void sink_run(std::vector<MatchRun>& heap, size_t i) {
  for (size_t child = 2 * i + 1; child < heap.size(); i = child, child = 2 * i + 1) {
    if (child + 1 < heap.size() && heap[child + 1].first < heap[child].first) ++child;
    if (heap[i].first <= heap[child].first) return;
    std::swap(heap[i], heap[child]);
  }
}

MatchRun take_earliest_run(std::vector<MatchRun>& heap) {
  std::swap(heap.front(), heap.back());
  MatchRun run = std::move(heap.back());
  heap.pop_back();
  sink_run(heap, 0);
  return run;
}

void drop_runs_before(std::vector<MatchRun>& heap, int64_t first) {
  std::erase_if(heap, [&](const MatchRun& run) { return run.first < first; });
  for (size_t i = heap.size() / 2; i-- > 0;) sink_run(heap, i);
}

/// Stands among the open runs for the one that the next row may begin, and is later than all of them.
constexpr int64_t kNotBegun = INT64_MAX;

std::vector<Type> match_value_types(const MatchNode& node) {
  std::vector<Type> types;
  types.reserve(node.values.size());
  for (const ExprPtr& value : node.values) types.push_back(value->type);
  return types;
}

}  // namespace

void copy_value(const Vector& from, size_t row, Vector& to, size_t to_row, Arena& texts) {
  to.null[to_row] = from.null[row];
  if (from.null[row] != 0) return;
  if (from.type.is_string())
    to.strings[to_row] = texts.copy(from.strings[row]);
  else if (from.type.is_float())
    to.reals[to_row] = from.reals[row];
  else
    to.ints[to_row] = from.ints[row];
}

PatternMatcher::PatternMatcher(const PlanNode& node, Give give)
    : node_(*node.as<MatchNode>()), needed_(node.needed), give_(std::move(give)), codec_(match_value_types(node_)) {
  for (const MatchNode::Step& step : node_.steps) {
    if (step.min > 0) last_required_ = conditions_.size();
    Condition& condition = conditions_.emplace_back();
    if (!step.condition) continue;
    condition.evaluator.emplace(step.condition);
    collect_columns(*step.condition, condition.terms);
  }
  for (const MatchNode::Term& term : node_.terms) {
    Aggregate& aggregate = aggregates_.emplace_back();
    if (term.kind != MatchNode::Term::Kind::aggregate) continue;
    aggregate.kernel = std::make_unique<Aggregates>(std::vector{term.aggregate});
    if (term.aggregate.argument) aggregate.argument.emplace(term.aggregate.argument);
  }
  for (const Type type : codec_.types()) values_.emplace_back(type);
  for (const Type type : node.types) terms_.emplace_back(type);
  for (const Vector& v : values_) value_columns_.at.push_back(&v);
  for (const Vector& v : terms_) term_columns_.at.push_back(&v);
}

void PatternMatcher::take(Partition& partition, std::string_view values, int64_t time, EvalContext& context) {
  expire(partition, time, context);
  if (partition.open.empty()) partition.open.push_back({kNotBegun, 0, {}});
  partition.rows.emplace_back(values);
  partition.row_bytes += static_cast<int64_t>(sizeof(std::string) + values.size());
  std::vector<Run> open;
  for (const Run& run : partition.open) {
    if (run.first != kNotBegun) {
      fork(partition, run, open, context);
      continue;
    }
    fork(partition, {partition.first + std::ssize(partition.rows) - 1, time, {}}, open, context);
    add_run(open, run);
  }
  partition.open = std::move(open);
  settle(partition, context);
}

/// Offers the new row to the step that took the run's last one, and to each later step that may come next.
void PatternMatcher::fork(Partition& partition, const Run& run, std::vector<Run>& open, EvalContext& context) {
  const size_t from = run.taken.empty() ? 0 : run.taken.size() - 1;
  for (size_t s = from; s < node_.steps.size(); ++s) {
    const MatchNode::Step& step = node_.steps[s];
    const int64_t taken = s < run.taken.size() ? run.taken[s] : 0;
    const bool met = (taken < step.max || step.greedy) && meets({partition, run, s}, context);
    if (met && taken < step.max) {
      Run longer = run;
      longer.taken.resize(s + 1);
      const int64_t rows = ++longer.taken[s];
      if (s >= last_required_ && rows >= step.min) add_run(partition.found, longer);
      if (s + 1 < node_.steps.size() || rows < step.max) add_run(open, std::move(longer));
    }
    if (taken < step.min || (met && step.greedy)) return;
  }
}

bool PatternMatcher::meets(const View& view, EvalContext& context) {
  Condition& condition = conditions_[view.candidate.value_or(0)];
  if (!condition.evaluator) return true;
  texts_.clear();
  for (const int term : condition.terms) compute(static_cast<size_t>(term), view, context);
  if (context.failed) return false;
  const Vector& result = condition.evaluator->eval(term_columns_, {nullptr, 1}, context);
  return !context.failed && result.null[0] == 0 && result.ints[0] != 0;
}

void PatternMatcher::expire(Partition& partition, int64_t time, EvalContext& context) {
  now_ = time;
  if (due(partition) > time) return;
  std::vector<Run> open;
  for (Run& run : partition.open)
    if (run.first == kNotBegun || time - run.time < node_.within_ms) add_run(open, std::move(run));
  partition.open = std::move(open);
  settle(partition, context);
}

int64_t PatternMatcher::due(const Partition& partition) const {
  int64_t due = 0;
  const bool never = node_.within_ms == 0 || partition.open.size() < 2 ||
                     __builtin_add_overflow(partition.open[0].time, node_.within_ms, &due);
  return never ? kEndOfInput : due;
}

/// Gives the matches that no earlier run can replace, and forgets the rows that no run has.
void PatternMatcher::settle(Partition& partition, EvalContext& context) {
  while (!partition.found.empty() && partition.found[0].first <= partition.open[0].first && !context.failed) {
    const Run match = take_earliest_run(partition.found);
    const int64_t next = next_start(match, context);
    drop_runs_before(partition.open, next);
    drop_runs_before(partition.found, next);
    texts_.clear();
    for (size_t term = 0; term < terms_.size(); ++term)
      if (needed_[term]) compute(term, {partition, match, std::nullopt}, context);
    if (!context.failed) give_(terms_);
  }
  for (; !partition.rows.empty() && partition.first < partition.open[0].first; ++partition.first) {
    partition.row_bytes -= static_cast<int64_t>(sizeof(std::string) + partition.rows.front().size());
    partition.rows.pop_front();
  }
}

int64_t PatternMatcher::next_start(const Run& match, EvalContext& context) const {
  if (node_.skip == MatchNode::Skip::to_next_row) return match.first + 1;
  if (node_.skip == MatchNode::Skip::past_last_row) return match.first + taken_by(MatchNode::kAllSteps, match).second;
  const auto [first, rows] = taken_by(node_.skip_step, match);
  const int64_t next = node_.skip == MatchNode::Skip::to_first ? first : first + rows - 1;
  if (rows == 0 || next == match.first)
    context.fail(0, "AFTER MATCH SKIP cannot go to `" + node_.steps[static_cast<size_t>(node_.skip_step)].name + "`, " +
                        (rows == 0 ? "which has no row in a match" : "where the same match would be found again") +
                        "; skip to another variable, TO NEXT ROW or PAST LAST ROW");
  return next;
}

std::pair<int64_t, int64_t> PatternMatcher::taken_by(int step, const Run& run) {
  const auto before = [&](int64_t steps) {
    return std::accumulate(run.taken.begin(), run.taken.begin() + std::min(steps, std::ssize(run.taken)), int64_t{0});
  };
  if (step == MatchNode::kAllSteps) return {run.first, before(INT64_MAX)};
  return {run.first + before(step), before(step + 1) - before(step)};
}

/// The new row lies right behind those of the step that it is offered to.
void PatternMatcher::compute(size_t term, const View& view, EvalContext& context) {
  using Kind = MatchNode::Term::Kind;
  const MatchNode::Term& t = node_.terms[term];
  Vector& out = terms_[term];
  auto [first, rows] = taken_by(t.step, view.run);
  first -= view.partition.first;
  if (view.candidate && (t.step == MatchNode::kAllSteps || static_cast<size_t>(t.step) == *view.candidate)) ++rows;
  out.null[0] = t.kind == Kind::time ? 0 : 1;
  if (t.kind == Kind::time) {
    out.ints[0] = now_;
  } else if (t.kind == Kind::aggregate) {
    aggregate(term, view.partition.rows.begin() + first, static_cast<size_t>(rows), context);
  } else if (t.offset < rows) {
    const int64_t row = first + (t.kind == Kind::first ? t.offset : rows - 1 - t.offset);
    codec_.decode(view.partition.rows[static_cast<size_t>(row)], values_, 0, 0);
    copy_value(values_[static_cast<size_t>(t.value)], 0, out, 0, texts_);
  }
}

void PatternMatcher::aggregate(size_t term, std::deque<std::string>::const_iterator row, size_t rows,
                               EvalContext& context) {
  auto& [kernel, argument] = aggregates_[term];
  OwnedState state(*kernel);
  const std::vector<uint64_t*> into(std::min(rows, kBatchRows), state.words());
  for (size_t n = 0; rows > 0; rows -= n) {
    n = std::min(rows, kBatchRows);
    for (size_t i = 0; argument && i < n; ++i) codec_.decode(*row++, values_, 0, i);
    const Vector* values = argument ? &argument->eval(value_columns_, {nullptr, n}, context) : nullptr;
    if (context.failed) return;
    kernel->arrive(0, n);
    kernel->update(0, values, nullptr, into.data(), n);
  }
  kernel->finish(0, state.words(), terms_[term], 0);
  copy_value(terms_[term], 0, terms_[term], 0, texts_);  // a string points into the state
}

int64_t PatternMatcher::bytes(const Partition& partition) const {
  const size_t run = sizeof(Run) + node_.steps.size() * sizeof(int64_t), empty = 1024;  // a deque takes 512
  return partition.row_bytes + static_cast<int64_t>(empty + (partition.open.size() + partition.found.size()) * run);
}

void PatternMatcher::save(const Partition& partition, StateWriter& out) {
  out.i64(partition.first);
  out.count(partition.rows.size());
  for (const std::string& row : partition.rows) {
    out.may_end_part();
    out.string(row);
  }
  for (const std::vector<Run>* runs : {&partition.open, &partition.found}) {
    out.count(runs->size());
    for (const Run& run : *runs) {
      out.may_end_part();
      out.i64(run.first);
      out.i64(run.time);
      out.count(run.taken.size());
      for (const int64_t rows : run.taken) out.count(static_cast<uint64_t>(rows));
    }
  }
}

bool PatternMatcher::load(Partition& partition, StateReader& in) const {
  partition.first = in.i64();
  if (partition.first < 0 || partition.first > INT64_MAX / 2) return false;
  for (uint64_t n = in.count(); n > 0 && in.ok(); --n) {
    if (!codec_.valid(partition.rows.emplace_back(in.string()))) return false;
    partition.row_bytes += static_cast<int64_t>(sizeof(std::string) + partition.rows.back().size());
  }
  const int64_t end = partition.first + std::ssize(partition.rows);
  for (std::vector<Run>* runs : {&partition.open, &partition.found}) {
    for (uint64_t n = in.count(17); n > 0 && in.ok(); --n) {
      Run& run = runs->emplace_back(Run{in.i64(), in.i64(), {}});
      for (uint64_t s = in.count(); s > 0 && in.ok(); --s)
        run.taken.push_back(static_cast<int64_t>(std::min<uint64_t>(in.count(0), partition.rows.size() + 1)));
      if (runs == &partition.open && run.first == kNotBegun) continue;
      const int64_t left = end - taken_by(MatchNode::kAllSteps, run).second;
      if (run.taken.size() > node_.steps.size() || run.first < partition.first || run.first > left) return false;
    }
  }
  return in.ok() && std::ranges::count(partition.open, kNotBegun, &Run::first) == 1;
}

}  // namespace weir::processor
