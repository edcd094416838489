#include "processor/ops/rows/pattern_matcher.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "base/util/check.h"
#include "processor/ops/batch_builder.h"
#include "processor/ops/operator.h"

namespace weir::processor {

namespace {

using MatchRun = PatternMatcher::Run;

// If several matches begin with the same row, Flink gives the one that its binary heap has on top. The standard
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
  if (heap.empty() || heap[0].first >= first) return;
  std::erase_if(heap, [&](const MatchRun& run) { return run.first < first; });
  for (size_t i = heap.size() / 2; i-- > 0;) sink_run(heap, i);
}

/// In a checkpoint, stands behind the open runs for the one that the next row may begin.
constexpr int64_t kNotBegun = INT64_MAX;

/// The order in which open runs are offered a row. It decides which of several forks is found first.
bool is_offered_before(const MatchRun& a, const MatchRun& b) {
  return a.first != b.first ? a.first < b.first : a.taken > b.taken;
}

/// Counts the rows before `end` for a run of a crowd.
MatchRun& catch_up(MatchRun& run, int64_t end) {
  const int64_t missed = end - std::accumulate(run.taken.begin(), run.taken.end(), run.first);
  CHECK(missed >= 0, "a run has rows that have not come yet", missed);
  run.taken.back() += missed;
  return run;
}

/// Null if no run is open.
const MatchRun* earliest_open_run(const PatternMatcher::Partition& partition) {
  const MatchRun* earliest = partition.open.empty() ? nullptr : partition.open.data();
  for (const std::vector<MatchRun>& crowd : partition.crowds)
    if (!crowd.empty() && (!earliest || crowd[0].first < earliest->first)) earliest = crowd.data();
  return earliest;
}

int64_t first_open_row(const PatternMatcher::Partition& partition) {
  const MatchRun* run = earliest_open_run(partition);
  return run ? run->first : partition.end();
}

/// If `ends` holds for a run, it must hold for all earlier ones.
template <class Ends>
void end_earliest_runs(PatternMatcher::Partition& partition, const Ends& ends) {
  partition.open.erase(partition.open.begin(), std::ranges::find_if_not(partition.open, ends));
  for (std::vector<MatchRun>& crowd : partition.crowds)
    while (!crowd.empty() && ends(crowd[0])) take_earliest_run(crowd);
}

std::vector<Type> match_value_types(const MatchNode& node) {
  std::vector<Type> types;
  types.reserve(node.values.size());
  for (const ExprPtr& value : node.values) types.push_back(value->type);
  return types;
}

}  // namespace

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
    const AggregateKernel& kernel = *term.aggregate.kernel;
    // MIN and MAX of reals depend on where a NaN stands.
    aggregate.reversible = kernel.order == RowOrder::none && !kernel.release && !term.aggregate.type.is_float();
  }
  for (size_t step = 0; step < node_.steps.size(); ++step) crowd_rows_.push_back(rows_to_crowd(step));
  for (const Type type : codec_.types()) values_.emplace_back(type);
  for (const Type type : node.types) terms_.emplace_back(type);
  for (const Vector& v : values_) value_columns_.at.push_back(&v);
  for (const Vector& v : terms_) term_columns_.at.push_back(&v);
}

/// How many rows a run needs in the step until nothing that offer() looks at depends on where the run began. INT64_MAX
/// if something always does.
int64_t PatternMatcher::rows_to_crowd(size_t step) const {
  using Kind = MatchNode::Term::Kind;
  if (step >= last_required_) return INT64_MAX;  // each row makes a match
  int64_t rows = node_.steps[step].min;
  for (size_t s = step; s <= step + 1 || node_.steps[s - 1].min == 0; ++s) {
    for (const int term : conditions_[s].terms) {
      const MatchNode::Term& t = node_.terms[static_cast<size_t>(term)];
      const size_t of = t.step == MatchNode::kAllSteps ? step : static_cast<size_t>(t.step);
      if (t.kind == Kind::time || of > step) continue;
      if (t.kind != Kind::last || of < step || t.offset == INT64_MAX) return INT64_MAX;
      rows = std::max(rows, t.offset + 1);
    }
  }
  return rows;
}

void PatternMatcher::take(Partition& partition, std::string_view values, int64_t time, EvalContext& context) {
  expire(partition, time, context);
  partition.open.push_back({partition.end(), time, {}});
  partition.rows.emplace_back(values);
  partition.row_bytes += static_cast<int64_t>(sizeof(std::string) + values.size());
  offer_to_crowds(partition, context);
  for (Run& run : std::exchange(partition.open, {})) {
    offer(partition, run, context);
    for (size_t i = 0; i + 1 < takers_.size(); ++i) extend(partition, run, takers_[i]);
    if (!takers_.empty()) extend(partition, std::move(run), takers_.back());
  }
  settle(partition, context);
}

/// Breaks up the crowds that do anything with the new row but stay in their step.
void PatternMatcher::offer_to_crowds(Partition& partition, EvalContext& context) {
  const size_t alone = partition.open.size();
  for (size_t step = 0; step < partition.crowds.size(); ++step) {
    std::vector<Run>& crowd = partition.crowds[step];
    if (crowd.empty()) continue;
    offer(partition, catch_up(crowd[0], partition.end() - 1), context);
    if (takers_.size() == 1 && takers_[0] == step && std::ssize(partition.rows) < node_.steps[step].max) continue;
    for (Run& run : std::exchange(crowd, {})) partition.open.push_back(std::move(catch_up(run, partition.end() - 1)));
  }
  if (partition.open.size() > alone) std::ranges::sort(partition.open, is_offered_before);
}

/// Offers the new row to the step that took the run's last one, and to each later step that may come next.
void PatternMatcher::offer(const Partition& partition, const Run& run, EvalContext& context) {
  stop_if_overdue();
  takers_.clear();
  const size_t from = run.taken.empty() ? 0 : run.taken.size() - 1;
  for (size_t s = from; s < node_.steps.size(); ++s) {
    const MatchNode::Step& step = node_.steps[s];
    const int64_t taken = s < run.taken.size() ? run.taken[s] : 0;
    const bool met = (taken < step.max || step.greedy) && meets({partition, run, s}, context);
    if (met && taken < step.max) takers_.push_back(s);
    if (taken < step.min || (met && step.greedy)) return;
  }
}

/// Lets a step take the new row.
void PatternMatcher::extend(Partition& partition, Run run, size_t step) const {
  const MatchNode::Step& limits = node_.steps[step];
  run.taken.resize(step + 1);
  const int64_t rows = ++run.taken[step];
  CHECK(run.first + taken_by(MatchNode::kAllSteps, run).second == partition.end(), "a run has missed a row", run.first);
  if (step >= last_required_ && rows >= limits.min) add_run(partition.found, {run.first, run.time, run.taken});
  if (rows >= crowd_rows_[step] && std::ssize(partition.rows) < limits.max) {
    if (partition.crowds.size() <= step) partition.crowds.resize(step + 1);
    add_run(partition.crowds[step], std::move(run));
  } else if (step + 1 < node_.steps.size() || rows < limits.max) {
    partition.open.push_back(std::move(run));
  }
}

bool PatternMatcher::meets(const View& view, EvalContext& context) {
  Condition& condition = conditions_[view.candidate.value_or(0)];
  if (!condition.evaluator) return true;
  texts_.clear();
  context.arena.clear();
  for (const int term : condition.terms) compute(static_cast<size_t>(term), view, context);
  if (context.failed) return false;
  const Vector& result = condition.evaluator->eval(term_columns_, {nullptr, 1}, context);
  return !context.failed && result.null[0] == 0 && result.ints[0] != 0;
}

void PatternMatcher::expire(Partition& partition, int64_t time, EvalContext& context) {
  now_ = time;
  if (due(partition) > time) return;
  end_earliest_runs(partition, [&](const Run& run) { return time - run.time >= node_.within_ms; });
  settle(partition, context);
}

int64_t PatternMatcher::due(const Partition& partition) const {
  int64_t due = 0;
  const Run* earliest = node_.within_ms == 0 ? nullptr : earliest_open_run(partition);
  const bool never = !earliest || __builtin_add_overflow(earliest->time, node_.within_ms, &due);
  return never ? kEndOfInput : due;
}

/// Gives the matches that no earlier run can replace, and forgets the rows that no run has.
void PatternMatcher::settle(Partition& partition, EvalContext& context) {
  for (Aggregate& aggregate : aggregates_) aggregate.tails_end = -1;
  while (!partition.found.empty() && partition.found[0].first <= first_open_row(partition) && !context.failed) {
    stop_if_overdue();
    const Run match = take_earliest_run(partition.found);
    const int64_t next = next_start(match, context);
    end_earliest_runs(partition, [&](const Run& run) { return run.first < next; });
    drop_runs_before(partition.found, next);
    texts_.clear();
    context.arena.clear();
    for (size_t term = 0; term < terms_.size(); ++term)
      if (needed_[term]) compute(term, {partition, match, std::nullopt}, context);
    if (!context.failed) give_(terms_);
  }
  if (context.failed) return;  // matches may be left, which need their rows
  for (const int64_t needed = first_open_row(partition); partition.first < needed; ++partition.first) {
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
  if (view.candidate && (t.step == MatchNode::kAllSteps || static_cast<size_t>(t.step) == *view.candidate)) ++rows;
  CHECK(first >= view.partition.first && first + rows <= view.partition.end(), "a run's rows are gone", first, rows);
  out.null[0] = t.kind == Kind::time ? 0 : 1;
  if (t.kind == Kind::time) {
    out.ints[0] = now_;
  } else if (t.kind == Kind::aggregate) {
    aggregate(term, view, first, rows, context);
  } else if (t.offset < rows) {
    const int64_t row = first - view.partition.first + (t.kind == Kind::first ? t.offset : rows - 1 - t.offset);
    codec_.decode(view.partition.rows[static_cast<size_t>(row)], values_, 0, 0);
    copy_value(values_[static_cast<size_t>(t.value)], 0, out, 0, texts_);
  }
}

void PatternMatcher::aggregate(size_t term, const View& view, int64_t first, int64_t rows, EvalContext& context) {
  constexpr int64_t kCachedBytesMax = 64 << 20;  // Limits the cached lists and sets, which the budget does not count.
  Aggregate& a = aggregates_[term];
  const auto finish = [&](const uint64_t* state) {
    a.kernel->finish(0, state, terms_[term], 0);
    copy_value(terms_[term], 0, terms_[term], 0, texts_);  // a string points into the state
  };
  if (!view.candidate && a.reversible) {
    if (std::exchange(a.tails_end, first + rows) == first + rows)
      return finish(tail(a, view.partition, first, rows, context));
    a.tails.clear();
  }
  if (view.run.sums.size() <= term) view.run.sums.resize(term + 1);
  std::shared_ptr<Sum>& sum = view.run.sums[term];
  if (!sum || sum->first != first || sum->rows > rows)
    sum = std::make_shared<Sum>(Sum{first, 0, OwnedState(*a.kernel)});
  add_rows(a, sum->state.words(), view.partition, first + sum->rows, rows - sum->rows, context);
  sum->rows = rows;
  finish(sum->state.words());
  if (a.kernel->external_bytes() > kCachedBytesMax) sum.reset();
}

/// Overlapping matches often end with the same row, so one pass backwards gives the states of all of them.
const uint64_t* PatternMatcher::tail(Aggregate& aggregate, const Partition& partition, int64_t first, int64_t rows,
                                     EvalContext& context) {
  std::vector<uint64_t>& tails = aggregate.tails;
  const size_t words = aggregate.kernel->words();
  if (tails.empty()) tails.assign(words, 0);
  for (size_t n = tails.size() / words; n <= static_cast<size_t>(rows); ++n) {
    tails.resize((n + 1) * words);
    std::copy_n(&tails[(n - 1) * words], words, &tails[n * words]);
    add_rows(aggregate, &tails[n * words], partition, first + rows - static_cast<int64_t>(n), 1, context);
  }
  return &tails[static_cast<size_t>(rows) * words];
}

void PatternMatcher::add_rows(Aggregate& aggregate, uint64_t* state, const Partition& partition, int64_t first,
                              int64_t rows, EvalContext& context) {
  std::optional<Evaluator>& argument = aggregate.argument;
  auto row = partition.rows.begin() + (first - partition.first);
  const std::vector<uint64_t*> into(std::min(static_cast<size_t>(rows), kBatchRows), state);
  for (size_t left = static_cast<size_t>(rows), n = 0; left > 0; left -= n) {
    n = std::min(left, kBatchRows);
    for (size_t i = 0; argument && i < n; ++i) {
      stop_if_overdue();
      codec_.decode(*row++, values_, 0, i);
    }
    const Vector* values = argument ? &argument->eval(value_columns_, {nullptr, n}, context) : nullptr;
    if (context.failed) return;
    aggregate.kernel->arrive(0, n);
    aggregate.kernel->update(0, values, nullptr, into.data(), n);
  }
}

int64_t PatternMatcher::bytes(const Partition& partition) const {
  // Without the caches, so that a state takes as much of the budget as in the release that wrote it.
  const size_t run = sizeof(Run) - sizeof(decltype(Run::sums)) + node_.steps.size() * sizeof(int64_t);
  const size_t empty = 1024;  // a deque takes 512
  size_t runs = partition.open.size() + partition.found.size() + 1;
  for (const std::vector<Run>& crowd : partition.crowds) runs += crowd.size();
  return partition.row_bytes + static_cast<int64_t>(empty + runs * run);
}

void PatternMatcher::save(const Partition& partition, StateWriter& out) {
  out.i64(partition.first);
  out.count(partition.rows.size());
  for (const std::string& row : partition.rows) {
    out.may_end_part();
    out.string(row);
  }
  std::vector<Run> open = partition.open;
  for (const std::vector<Run>& crowd : partition.crowds)
    for (const Run& run : crowd) catch_up(open.emplace_back(run), partition.end());
  std::ranges::sort(open, is_offered_before);
  open.push_back({kNotBegun, 0, {}});
  for (const std::vector<Run>* runs : {&std::as_const(open), &partition.found}) {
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
  for (std::vector<Run>* runs : {&partition.open, &partition.found}) {
    for (uint64_t n = in.count(17); n > 0 && in.ok(); --n) {
      Run& run = runs->emplace_back(Run{in.i64(), in.i64(), {}});
      for (uint64_t s = in.count(); s > 0 && in.ok(); --s)
        run.taken.push_back(static_cast<int64_t>(std::min<uint64_t>(in.count(0), partition.rows.size() + 1)));
      if (runs == &partition.open && run.first == kNotBegun) continue;
      const int64_t left = partition.end() - taken_by(MatchNode::kAllSteps, run).second;
      if (run.taken.size() > node_.steps.size() || run.first < partition.first || run.first > left) return false;
      if (runs == &partition.open && run.first != left) return false;
    }
  }
  return in.ok() && std::ranges::is_sorted(partition.open, is_offered_before) &&
         std::erase_if(partition.open, [](const Run& run) { return run.first == kNotBegun; }) == 1;
}

}  // namespace weir::processor
