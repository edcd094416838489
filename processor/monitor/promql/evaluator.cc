#include "processor/monitor/promql/evaluator.h"

#include <algorithm>
#include <cmath>

#include "processor/monitor/promql/aggregate.h"
#include "processor/monitor/promql/operations.h"

namespace weir::processor::promql {

namespace {

/// The selector or subquery below the parentheses.
const TimeShift& shift_of(const Expr& e) {
  const Expr& inside = without_parentheses(e);
  if (const auto* selector = std::get_if<Selector>(&inside.node)) return selector->shift;
  return std::get<Subquery>(inside.node).shift;
}

int64_t range_of(const Expr& e) {
  const Expr& inside = without_parentheses(e);
  if (const auto* selector = std::get_if<Selector>(&inside.node)) return selector->range_ms;
  return std::get<Subquery>(inside.node).range_ms;
}

/// Moves over the samples of a series from one range to the next, which begins and ends no earlier.
class SlidingWindow {
 public:
  SlidingWindow(const std::vector<Sample>& samples, const OfWindow& how) : samples_(samples), prefers_(how.prefers) {
    if (!how.counter) return;
    for (size_t i = 1; i < samples.size(); ++i) {
      if (samples[i].value >= samples[i - 1].value || std::isnan(samples[i].value) || std::isnan(samples[i - 1].value))
        continue;
      resets_.push_back(i);
      before_resets_.push_back(samples[i - 1].value);
    }
  }

  void move(int64_t start_ms, int64_t end_ms, Window& out) {
    for (; end_ < samples_.size() && samples_[end_].time_ms <= end_ms; ++end_)
      if (prefers_) add_candidate(end_);
    while (begin_ < end_ && samples_[begin_].time_ms < start_ms) ++begin_;
    out.samples = std::span(samples_).subspan(begin_, end_ - begin_);
    // A reset lies between two samples, so the first sample of the range is not one.
    while (resets_end_ < resets_.size() && resets_[resets_end_] < end_) ++resets_end_;
    while (resets_begin_ < resets_end_ && resets_[resets_begin_] <= begin_) ++resets_begin_;
    out.before_resets = std::span(before_resets_).subspan(resets_begin_, resets_end_ - resets_begin_);
    out.start_ms = start_ms;
    out.end_ms = end_ms;
    if (!prefers_) return;
    while (best_ < candidates_.size() && candidates_[best_] < begin_) ++best_;
    out.best = best_ < candidates_.size() ? samples_[candidates_[best_]].value : NAN;
  }

 private:
  /// Drops those that cannot become the best one any more, because this one is as good and stays longer.
  void add_candidate(size_t sample) {
    const double value = samples_[sample].value;
    if (std::isnan(value)) return;
    while (candidates_.size() > best_ && !prefers_(samples_[candidates_.back()].value, value)) candidates_.pop_back();
    candidates_.push_back(sample);
  }

  std::span<const Sample> samples_;
  size_t begin_ = 0, end_ = 0;
  std::vector<size_t> resets_;
  std::vector<double> before_resets_;
  size_t resets_begin_ = 0, resets_end_ = 0;
  bool (*const prefers_)(double, double);
  std::vector<size_t> candidates_;  // each is preferred to those after it
  size_t best_ = 0;                 // the first candidate that is still in the range
};

}  // namespace

int64_t Evaluator::shifted(const TimeShift& shift, int64_t step_time_ms) const {
  switch (shift.at) {
    case TimeShift::At::step:
      return step_time_ms - shift.offset_ms;
    case TimeShift::At::time:
      return shift.at_ms - shift.offset_ms;
    case TimeShift::At::start:
      return start_ms_ - shift.offset_ms;
    case TimeShift::At::end:
      return end_ms_ - shift.offset_ms;
  }
  return step_time_ms;
}

Status Evaluator::count_samples(size_t count) {
  if (count > limits_.samples_max - samples_) return too_many_samples();
  samples_ += count;
  return proceed();
}

Status Evaluator::count_row(size_t label_bytes, size_t values) {
  label_bytes_ += label_bytes;
  if (label_bytes_ <= limits_.label_bytes_max) return count_samples(values);
  return Error(ErrorCode::limit_reached, "promql",
               "the labels of the query's series need more than " + std::to_string(limits_.label_bytes_max >> 20) +
                   " MiB; select fewer series, or aggregate them first");
}

CountRow Evaluator::row_counter() {
  return [this](size_t label_bytes, size_t values) { return count_row(label_bytes, values); };
}

Status Evaluator::proceed() {
  constexpr size_t kVisitsAtOnce = 1 << 16;
  proceed_at_ = visits_ + kVisitsAtOnce;
  return limits_.proceed ? limits_.proceed(samples_ * sizeof(Sample) + label_bytes_) : Status();
}

Error Evaluator::too_many_samples() const {
  return Error(ErrorCode::limit_reached, "promql",
               "the query needs more than " + std::to_string(limits_.samples_max) +
                   " samples; select fewer series, a shorter time or a longer step");
}

Status Evaluator::count_visits(size_t count) {
  visits_ += count;
  if (visits_ <= limits_.visits_max) return visits_ < proceed_at_ ? Status() : proceed();
  return Error(ErrorCode::limit_reached, "promql",
               "the query takes too long; select fewer series, shorter ranges or a longer step");
}

Result<Rows> Evaluator::rows(const Expr& e, const Steps& steps) {
  if (steps.count == 0) return Rows{};
  TRY(count_samples(steps.count));
  if (!e.fixed || steps.count == 1) {
    const size_t others = label_bytes_;
    TRY_ASSIGN(Rows result, std::visit([&](const auto& node) { return eval(node, steps); }, e.node));
    label_bytes_ = others;
    for (const Row& row : result) label_bytes_ += memory_bytes(row.labels);
    TRY(count_row(0, 0));
    return result;
  }
  TRY_ASSIGN(Rows once, rows(e, {steps.start_ms, steps.step_ms, 1}));
  TRY(count_samples(once.size() * steps.count));
  for (Row& row : once) row.values.resize(steps.count, row.values[0]);
  return once;
}

Result<Rows> Evaluator::eval(const Number& n, const Steps& steps) {
  return Rows{{{}, std::vector<double>(steps.count, n.value)}};
}

Result<Rows> Evaluator::eval(const Text&, const Steps&) { return Rows{}; }

Result<Rows> Evaluator::eval(const Selector& s, const Steps& steps) { return latest(s, steps, Part::value); }

Result<Rows> Evaluator::eval(const Subquery&, const Steps&) { return Rows{}; }  // only a range, see range()

Result<Rows> Evaluator::eval(const Parentheses& p, const Steps& steps) { return rows(*p.expr, steps); }

Result<Rows> Evaluator::eval(const Sign& s, const Steps& steps) {
  TRY_ASSIGN(Rows result, rows(*s.expr, steps));
  if (!s.negative) return result;
  for (Row& row : result) {
    remove_name(row.labels);
    for (double& v : row.values)
      if (!is_absent(v)) v = -v;
  }
  TRY(check_distinct(result));
  return result;
}

Result<Rows> Evaluator::eval(const Operation& o, const Steps& steps) {
  TRY_ASSIGN(Rows left, rows(*o.left, steps));
  TRY_ASSIGN(Rows right, rows(*o.right, steps));
  TRY(count_samples(std::max(left.size(), right.size()) * steps.count));
  return operate(o, std::move(left), std::move(right), steps, row_counter());
}

Result<Rows> Evaluator::eval(const Aggregate& a, const Steps& steps) {
  AggregateParameter parameter;
  if (a.how == Aggregation::count_values) {
    parameter.text = std::get<Text>(without_parentheses(*a.parameter).node).value;
  } else if (a.parameter) {
    TRY_ASSIGN(Rows numbers, rows(*a.parameter, steps));
    parameter.numbers = std::move(numbers[0].values);
  }
  TRY_ASSIGN(Rows values, rows(*a.expr, steps));
  return aggregate(a, parameter, std::move(values), steps, row_counter());
}

Result<Rows> Evaluator::eval(const Call& c, const Steps& steps) {
  const Function& f = *c.function;
  if (const auto* how = std::get_if<OfWindow>(&f.how)) return over_windows(c, *how, steps);
  if (f.name == "timestamp") {
    if (const auto* selector = std::get_if<Selector>(&without_parentheses(*c.args[0]).node)) {
      TRY_ASSIGN(Rows times, latest(*selector, steps, Part::time));
      for (Row& row : times) remove_name(row.labels);
      TRY(merge_equal(times));
      return times;
    }
  }
  Arguments args{c, {}, steps, row_counter()};
  for (const ExprPtr& arg : c.args) {
    TRY_ASSIGN(Rows values, rows(*arg, steps));
    args.rows.push_back(std::move(values));
  }
  if (const auto* how = std::get_if<OfRows>(&f.how)) return (*how)(args);
  OfValue how = std::get<OfValue>(f.how);
  for (Row& row : args.rows[0]) {
    remove_name(row.labels);
    for (double& v : row.values)
      if (!is_absent(v)) v = how(v);
  }
  TRY(merge_equal(args.rows[0]));
  return std::move(args.rows[0]);
}

Result<std::vector<Series>> Evaluator::select(const Selector& s, int64_t start_ms, int64_t end_ms) {
  auto found = source_.select(s.matchers, start_ms, end_ms, limits_.samples_max - samples_);
  if (found.code() == ErrorCode::limit_reached) return too_many_samples();
  if (!found) return found;
  size_t count = 0;
  for (const Series& series : *found) count += series.samples.size();
  TRY(count_samples(count));
  return found;
}

Result<Rows> Evaluator::latest(const Selector& s, const Steps& steps, Part part) {
  TRY_ASSIGN(std::vector<Series> found,
             select(s, shifted(s.shift, steps.start_ms) - limits_.lookback_ms, shifted(s.shift, steps.last_ms())));
  TRY(count_samples(found.size() * steps.count));
  Rows result;
  for (Series& series : found) {
    Row row{std::move(series.labels), std::vector<double>(steps.count, kAbsent)};
    size_t next = 0;  // the first sample after the step's time
    for (size_t i = 0; i < steps.count; ++i) {
      int64_t time_ms = shifted(s.shift, steps.at(i));
      while (next < series.samples.size() && series.samples[next].time_ms <= time_ms) ++next;
      if (next == 0) continue;
      const Sample& sample = series.samples[next - 1];
      if (sample.time_ms < time_ms - limits_.lookback_ms || is_stale(sample.value)) continue;
      row.values[i] = part == Part::value ? sample.value : static_cast<double>(sample.time_ms) / 1000;
    }
    if (!std::all_of(row.values.begin(), row.values.end(), is_absent)) result.push_back(std::move(row));
  }
  return result;
}

Result<std::vector<Series>> Evaluator::range(const Expr& e, const Steps& steps) {
  const Expr& inside = without_parentheses(e);
  if (const auto* s = std::get_if<Subquery>(&inside.node)) return subquery(*s, steps);
  const auto& selector = std::get<Selector>(inside.node);
  TRY_ASSIGN(std::vector<Series> found, select(selector, shifted(selector.shift, steps.start_ms) - selector.range_ms,
                                               shifted(selector.shift, steps.last_ms())));
  for (Series& series : found) std::erase_if(series.samples, [](const Sample& s) { return is_stale(s.value); });
  std::erase_if(found, [](const Series& series) { return series.samples.empty(); });
  return found;
}

Result<std::vector<Series>> Evaluator::subquery(const Subquery& s, const Steps& steps) {
  // The steps are multiples of their length, so that the result does not depend on when the query runs.
  Steps inner;
  inner.step_ms = s.step_ms > 0 ? s.step_ms : kSubqueryStepMs;
  int64_t first_ms = shifted(s.shift, steps.start_ms) - s.range_ms, last_ms = shifted(s.shift, steps.last_ms());
  inner.start_ms = first_ms / inner.step_ms * inner.step_ms;
  if (inner.start_ms < first_ms) inner.start_ms += inner.step_ms;
  inner.count = last_ms < inner.start_ms ? 0 : static_cast<size_t>((last_ms - inner.start_ms) / inner.step_ms) + 1;
  TRY_ASSIGN(Rows values, rows(*s.expr, inner));
  TRY(count_samples(values.size() * inner.count));
  std::vector<Series> result;
  for (Row& row : values) {
    Series series{std::move(row.labels), {}};
    for (size_t i = 0; i < inner.count; ++i)
      if (!is_absent(row.values[i])) series.samples.push_back({inner.at(i), row.values[i]});
    if (!series.samples.empty()) result.push_back(std::move(series));
  }
  return result;
}

Result<Rows> Evaluator::over_windows(const Call& c, const OfWindow& how, const Steps& steps) {
  size_t ranged = 0;  // the argument that is a range vector; the others are scalars
  while (c.args[ranged]->type != Type::range) ++ranged;
  const Expr& arg = *c.args[ranged];
  std::vector<std::vector<double>> parameters;
  for (const ExprPtr& other : c.args) {
    if (other.get() == &arg) continue;
    TRY_ASSIGN(Rows scalar, rows(*other, steps));
    parameters.push_back(std::move(scalar[0].values));
  }
  TRY_ASSIGN(std::vector<Series> found, range(arg, steps));
  TRY(count_samples(found.size() * steps.count));
  Rows result;
  for (Series& series : found) {
    Row row{std::move(series.labels), std::vector<double>(steps.count, kAbsent)};
    SlidingWindow sliding(series.samples, how);
    Window window;
    for (size_t i = 0; i < steps.count; ++i) {
      window.time_ms = steps.at(i);
      int64_t end_ms = shifted(shift_of(arg), window.time_ms);
      sliding.move(end_ms - range_of(arg), end_ms, window);
      if (window.samples.empty()) continue;
      for (size_t p = 0; p < parameters.size(); ++p) {
        const double value = window.parameters[p] = parameters[p][i];
        if (how.takes_factors && (value <= 0 || value >= 1))
          return Error(ErrorCode::invalid_request, "promql",
                       "the factors of `" + std::string(c.function->name) + "` must be above 0 and below 1");
      }
      TRY(count_visits(how.ends ? 1 + window.before_resets.size() : window.samples.size()));
      row.values[i] = how.function(window);
    }
    if (!std::all_of(row.values.begin(), row.values.end(), is_absent)) result.push_back(std::move(row));
  }
  if (c.function->name == "absent_over_time") return absence(result, arg, steps);
  if (c.function->name != "last_over_time")
    for (Row& row : result) remove_name(row.labels);
  TRY(check_distinct(result));
  return result;
}

}  // namespace weir::processor::promql
