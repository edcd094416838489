#include <re2/re2.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cmath>
#include <compare>
#include <map>
#include <numbers>
#include <set>

#include "processor/monitor/promql/functions.h"
#include "processor/monitor/promql/quantile.h"

/// Functions over instant vectors, scalars and labels.
namespace weir::processor::promql {

namespace {

Error wrong_argument(std::string message) { return Error(ErrorCode::invalid_request, "promql", std::move(message)); }

Row one_row(const Steps& steps, double value) { return {{}, std::vector<double>(steps.count, value)}; }

/// Replaces each value that is there by f(value, step). Nearly all functions drop the metric's name.
template <class F>
Result<Rows> for_values(Rows rows, F f) {
  for (Row& row : rows) {
    remove_name(row.labels);
    for (size_t i = 0; i < row.values.size(); ++i)
      if (!is_absent(row.values[i])) row.values[i] = f(row.values[i], i);
  }
  TRY(merge_equal(rows));
  return rows;
}

// As in Go, an infinity that decides the result wins over NaN.
double smaller(double a, double b) {
  if (a == -INFINITY || b == -INFINITY) return -INFINITY;
  return std::isnan(a) || std::isnan(b) ? NAN : std::min(a, b);
}
double larger(double a, double b) { return -smaller(-a, -b); }

Result<Rows> clamp(Arguments& args) {
  const std::vector<double>&low = args.rows[1][0].values, &high = args.rows[2][0].values;
  return for_values(std::move(args.rows[0]), [&](double v, size_t i) {
    return high[i] < low[i] ? kAbsent : larger(low[i], smaller(high[i], v));
  });
}

Result<Rows> clamp_min(Arguments& args) {
  const std::vector<double>& low = args.rows[1][0].values;
  return for_values(std::move(args.rows[0]), [&](double v, size_t i) { return larger(low[i], v); });
}

Result<Rows> clamp_max(Arguments& args) {
  const std::vector<double>& high = args.rows[1][0].values;
  return for_values(std::move(args.rows[0]), [&](double v, size_t i) { return smaller(high[i], v); });
}

/// To the nearest multiple of the second argument; halves go up.
Result<Rows> round(Arguments& args) {
  std::vector<double> to(args.steps.count, 1);
  if (args.rows.size() > 1) to = args.rows[1][0].values;
  return for_values(std::move(args.rows[0]), [&](double v, size_t i) {
    double per_unit = 1 / to[i];
    return std::floor(v * per_unit + 0.5) / per_unit;
  });
}

Result<Rows> time(Arguments& args) {
  Row row = one_row(args.steps, 0);
  for (size_t i = 0; i < row.values.size(); ++i) row.values[i] = static_cast<double>(args.steps.at(i)) / 1000;
  return Rows{std::move(row)};
}

Result<Rows> pi(Arguments& args) { return Rows{one_row(args.steps, std::numbers::pi)}; }

Result<Rows> vector(Arguments& args) { return std::move(args.rows[0]); }

/// The value of the only series; NaN if there are none or several.
Result<Rows> scalar(Arguments& args) {
  Row result = one_row(args.steps, NAN);
  for (size_t i = 0; i < args.steps.count; ++i) {
    size_t found = 0;
    for (const Row& row : args.rows[0])
      if (!is_absent(row.values[i]) && ++found == 1) result.values[i] = row.values[i];
    if (found > 1) result.values[i] = NAN;
  }
  return Rows{std::move(result)};
}

/// The time of the step; the evaluator knows the times of samples and takes care of selectors.
Result<Rows> timestamp(Arguments& args) {
  return for_values(std::move(args.rows[0]),
                    [&](double, size_t i) { return static_cast<double>(args.steps.at(i)) / 1000; });
}

/// An instant query keeps this order; NaN comes last. In a range query, where series are sorted by labels, it has no
/// effect.
template <bool descending>
Result<Rows> sort(Arguments& args) {
  Rows& rows = args.rows[0];
  if (args.steps.count == 1) {
    std::stable_sort(rows.begin(), rows.end(), [](const Row& a, const Row& b) {
      double x = a.values[0], y = b.values[0];
      if (std::isnan(x) || std::isnan(y)) return !std::isnan(x);
      return descending ? x > y : x < y;
    });
  }
  return std::move(rows);
}

/// Compares runs of digits as numbers: a2 comes before a10.
std::strong_ordering natural_order(std::string_view a, std::string_view b) {
  constexpr std::string_view kDigits = "0123456789";
  const auto is_number = [&](std::string_view run) { return kDigits.find(run[0]) != std::string_view::npos; };
  const auto take_run = [&](std::string_view& text) {
    const std::string_view run = text.substr(
        0, is_number(text) ? text.find_first_not_of(kDigits) : text.find_first_of(kDigits));
    text.remove_prefix(run.size());
    return run;
  };
  while (!a.empty() && !b.empty()) {
    std::string_view x = take_run(a), y = take_run(b);
    if (is_number(x) && is_number(y)) {
      for (std::string_view* run : {&x, &y}) run->remove_prefix(std::min(run->find_first_not_of('0'), run->size()));
      if (x.size() != y.size()) return x.size() <=> y.size();
    }
    if (x != y) return x <=> y;
  }
  return a.size() <=> b.size();
}

/// Like sort(), by the labels that are named, and then by all of them.
template <bool descending>
Result<Rows> sort_by_label(Arguments& args) {
  Rows& rows = args.rows[0];
  // A query may name many more labels than a series has, so only those of the series are compared.
  std::map<std::string_view, size_t> ranks;
  for (size_t i = 1; i < args.call.args.size(); ++i) ranks.emplace(args.text(i), i);
  using Named = std::pair<size_t, std::string_view>;
  std::vector<std::pair<std::vector<Named>, Row*>> keys;
  for (Row& row : rows) {
    TRY(args.count_row(0, 0));
    std::vector<Named>& key = keys.emplace_back(std::vector<Named>(), &row).first;
    for (const Label& l : row.labels)
      if (const auto rank = ranks.find(l.name); rank != ranks.end()) key.emplace_back(rank->second, l.value);
    std::ranges::sort(key);
  }
  // Where the ranks differ, the series with the later one lacks the other's label.
  const auto by_value = [](const Named& a, const Named& b) {
    return a.first != b.first ? b.first <=> a.first : natural_order(a.second, b.second);
  };
  std::ranges::sort(keys, [&](const auto& a, const auto& b) {
    const auto order = std::lexicographical_compare_three_way(a.first.begin(), a.first.end(), b.first.begin(),
                                                              b.first.end(), by_value);
    return std::is_neq(order) ? std::is_lt(order) : a.second->labels < b.second->labels;
  });
  if (descending) std::ranges::reverse(keys);
  Rows sorted;
  for (const auto& [key, row] : keys) sorted.push_back(std::move(*row));
  return sorted;
}

Result<Rows> absent(Arguments& args) { return absence(args.rows[0], *args.call.args[0], args.steps); }

/// Each call of label_join or label_replace can multiply the size of labels.
constexpr size_t kMadeLabelBytesMax = 16 << 10;

Status set_made_label(const Arguments& args, Labels& labels, const std::string& name, const std::string& value) {
  set_label(labels, name, value);
  if (text_bytes(labels) <= kMadeLabelBytesMax) return args.count_row(sizeof(Label) + name.size() + value.size(), 0);
  return Error(ErrorCode::limit_reached, "promql",
               "with `" + name + "`, the labels of a series would take more than 16 KiB; make it shorter");
}

/// Replaces $1, ${1}, $name and $$ in the template of label_replace. A `$` with nothing of that kind stands for itself,
/// and a group that does not exist is empty.
std::string expand(std::string_view text, const re2::RE2& pattern, const std::vector<re2::StringPiece>& groups) {
  static const re2::RE2 kReference(R"(([^$]*)\$(?:\$|\{(\w+)\}|(\w+)|))");
  std::string out, before, braced, plain;
  re2::StringPiece rest(text.data(), text.size());
  while (out.size() <= kMadeLabelBytesMax && re2::RE2::Consume(&rest, kReference, &before, &braced, &plain)) {
    out += before;
    const std::string& name = braced.empty() ? plain : braced;
    size_t group = groups.size();
    if (name.empty()) {
      out += '$';
    } else if (auto named = pattern.NamedCapturingGroups().find(name); named != pattern.NamedCapturingGroups().end()) {
      group = static_cast<size_t>(named->second);
    } else if (name.size() < 9 && name.find_first_not_of("0123456789") == std::string::npos) {
      group = static_cast<size_t>(std::stoi(name));
    }
    if (group < groups.size()) out.append(groups[group].data(), groups[group].size());
  }
  return out.append(rest.data(), rest.size());
}

Result<Rows> label_replace(Arguments& args) {
  const std::string &target = args.text(1), &replacement = args.text(2), &source = args.text(3);
  re2::RE2 pattern(args.text(4), re2::RE2::Quiet);
  if (!pattern.ok())
    return wrong_argument("label_replace: `" + args.text(4) + "` is not a regular expression: " + pattern.error());
  if (!is_utf8_name(target)) return wrong_argument("label_replace: `" + target + "` cannot be the name of a label");
  for (Row& row : args.rows[0]) {
    std::string value(label_value(row.labels, source));
    std::vector<re2::StringPiece> groups(static_cast<size_t>(pattern.NumberOfCapturingGroups()) + 1);
    const bool matches = pattern.Match(value, 0, value.size(), re2::RE2::ANCHOR_BOTH, groups.data(),
                                       static_cast<int>(groups.size()));
    TRY(matches ? set_made_label(args, row.labels, target, expand(replacement, pattern, groups))
                : args.count_row(0, 0));
  }
  TRY(merge_equal(args.rows[0]));
  return std::move(args.rows[0]);
}

Result<Rows> label_join(Arguments& args) {
  const std::string &target = args.text(1), &separator = args.text(2);
  for (size_t i = 1; i < args.call.args.size(); ++i)
    if (i != 2 && !is_utf8_name(args.text(i)))
      return wrong_argument("label_join: `" + args.text(i) + "` cannot be the name of a label");
  for (Row& row : args.rows[0]) {
    std::string joined;
    for (size_t i = 3; i < args.call.args.size() && joined.size() <= kMadeLabelBytesMax; ++i) {
      if (i > 3) joined += separator;
      joined += label_value(row.labels, args.text(i));
    }
    TRY(set_made_label(args, row.labels, target, joined));
  }
  TRY(merge_equal(args.rows[0]));
  return std::move(args.rows[0]);
}

/// The upper bound of a bucket; false if the series is not one.
bool parse_bound(std::string_view text, double& bound) {
  if (text.starts_with('+')) text.remove_prefix(1);
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), bound);
  return !text.empty() && error == std::errc() && end == text.data() + text.size();
}

/// One row for each histogram among the rows of the last argument, with the values f(buckets, step).
template <class F>
Result<Rows> for_histograms(Arguments& args, F f) {
  struct Part {
    double bound;
    const Row* row;
  };
  struct Histogram {
    Labels labels;
    std::vector<Part> parts;
  };
  std::vector<Histogram> histograms;
  std::map<Labels, size_t> places;  // by all labels but `le`
  for (const Row& row : args.rows.back()) {
    double bound = 0;
    if (!parse_bound(label_value(row.labels, "le"), bound)) continue;
    Labels labels = row.labels;
    set_label(labels, "le", "");
    auto [place, is_new] = places.emplace(labels, histograms.size());
    if (is_new) {
      remove_name(labels);
      histograms.push_back({std::move(labels), {}});
    }
    histograms[place->second].parts.push_back({bound, &row});
  }
  Rows results;
  std::vector<Bucket> buckets;
  for (Histogram& h : histograms) {
    std::sort(h.parts.begin(), h.parts.end(), [](const Part& a, const Part& b) { return a.bound < b.bound; });
    Row result{std::move(h.labels), std::vector<double>(args.steps.count, kAbsent)};
    for (size_t i = 0; i < args.steps.count; ++i) {
      buckets.clear();
      for (const Part& p : h.parts)
        if (!is_absent(p.row->values[i])) buckets.push_back({p.bound, p.row->values[i]});
      if (!buckets.empty()) result.values[i] = f(buckets, i);
    }
    results.push_back(std::move(result));
  }
  TRY(merge_equal(results));
  return results;
}

Result<Rows> histogram_quantile(Arguments& args) {
  const std::vector<double>& q = args.rows[0][0].values;
  return for_histograms(args, [&](std::vector<Bucket>& buckets, size_t i) { return quantile(q[i], buckets); });
}

Result<Rows> histogram_fraction(Arguments& args) {
  const std::vector<double>&low = args.rows[0][0].values, &high = args.rows[1][0].values;
  return for_histograms(args,
                        [&](std::vector<Bucket>& buckets, size_t i) { return fraction(low[i], high[i], buckets); });
}

Result<Rows> no_native_histograms(Arguments& args) {
  return Error(
      ErrorCode::unsupported, "promql",
      "`" + std::string(args.call.function->name) +
          "` needs native histograms, which are not supported; use histogram_quantile over the _bucket series");
}

struct Date {
  std::chrono::year_month_day day;
  std::chrono::sys_days midnight;
  int64_t seconds = 0;  // since midnight
};

/// A function of the date in UTC; without an argument, of the time of the step.
template <double (*part)(const Date&)>
Result<Rows> date(Arguments& args) {
  if (args.rows.empty()) {
    TRY_ASSIGN(Rows now, time(args));
    args.rows.push_back(std::move(now));
  }
  return for_values(std::move(args.rows[0]), [](double v, size_t) -> double {
    if (!(std::abs(v) < 1e12)) return NAN;  // no calendar reaches that far
    std::chrono::sys_seconds time{std::chrono::seconds(static_cast<int64_t>(v))};
    auto midnight = std::chrono::floor<std::chrono::days>(time);
    return part({std::chrono::year_month_day(midnight), midnight, (time - midnight).count()});
  });
}

double days_in_month(const Date& d) {
  auto last = std::chrono::year_month_day(d.day.year() / d.day.month() / std::chrono::last);
  return static_cast<unsigned>(last.day());
}
double day_of_month(const Date& d) { return static_cast<unsigned>(d.day.day()); }
double day_of_week(const Date& d) { return std::chrono::weekday(d.midnight).c_encoding(); }
double day_of_year(const Date& d) {
  return static_cast<double>((d.midnight - std::chrono::sys_days(d.day.year() / 1 / 1)).count() + 1);
}
double month(const Date& d) { return static_cast<unsigned>(d.day.month()); }
double year(const Date& d) { return static_cast<int>(d.day.year()); }
double hour(const Date& d) { return static_cast<double>(d.seconds / 3600); }
double minute(const Date& d) { return static_cast<double>(d.seconds / 60 % 60); }

}  // namespace

Result<Rows> absence(const Rows& rows, const Expr& e, const Steps& steps) {
  Row result = one_row(steps, 1);
  for (const Row& row : rows)
    for (size_t i = 0; i < steps.count; ++i)
      if (!is_absent(row.values[i])) result.values[i] = kAbsent;
  if (const auto* selector = std::get_if<Selector>(&without_parentheses(e).node)) {
    std::set<std::string_view> seen;
    std::map<std::string_view, std::string_view> values;
    for (const LabelMatcher& m : selector->matchers) {
      if (m.name == kMetricName) continue;
      // A label with several conditions has no certain value.
      bool certain = m.kind == LabelMatcher::Kind::equal && seen.insert(m.name).second;
      values[m.name] = certain ? std::string_view(m.value) : "";
    }
    for (const auto& [name, value] : values) set_label(result.labels, name, value);
  }
  Rows one = {std::move(result)};
  TRY(merge_equal(one));
  return one;
}

const std::string& Arguments::text(size_t i) const {
  return std::get<Text>(without_parentheses(*call.args[i]).node).value;
}

std::vector<Function> row_functions() {
  constexpr Type kScalar = Type::scalar, kVector = Type::vector, kString = Type::string;
  std::vector<Function> all;
  auto of_value = [&](std::string_view name, OfValue how) { all.push_back({name, {kVector}, kVector, how, 1}); };
  of_value("abs", std::fabs);
  of_value("ceil", std::ceil);
  of_value("floor", std::floor);
  of_value("exp", std::exp);
  of_value("ln", std::log);
  of_value("log2", std::log2);
  of_value("log10", std::log10);
  of_value("sqrt", std::sqrt);
  of_value("sgn", [](double v) { return v < 0 ? -1 : v > 0 ? 1 : v; });
  of_value("sin", std::sin);
  of_value("cos", std::cos);
  of_value("tan", std::tan);
  of_value("asin", std::asin);
  of_value("acos", std::acos);
  of_value("atan", std::atan);
  of_value("sinh", std::sinh);
  of_value("cosh", std::cosh);
  of_value("tanh", std::tanh);
  of_value("asinh", std::asinh);
  of_value("acosh", std::acosh);
  of_value("atanh", std::atanh);
  of_value("deg", [](double v) { return v * 180 / std::numbers::pi; });
  of_value("rad", [](double v) { return v * std::numbers::pi / 180; });

  auto of_rows = [&](std::string_view name, std::vector<Type> args, Type returns, OfRows how) -> Function& {
    size_t count = args.size();
    return all.emplace_back(Function{name, std::move(args), returns, how, count});
  };
  of_rows("clamp", {kVector, kScalar, kScalar}, kVector, clamp);
  of_rows("clamp_min", {kVector, kScalar}, kVector, clamp_min);
  of_rows("clamp_max", {kVector, kScalar}, kVector, clamp_max);
  of_rows("round", {kVector, kScalar}, kVector, round).args_min = 1;
  of_rows("time", {}, kScalar, time).uses_time = true;
  of_rows("pi", {}, kScalar, pi);
  of_rows("vector", {kScalar}, kVector, vector);
  of_rows("scalar", {kVector}, kScalar, scalar);
  of_rows("timestamp", {kVector}, kVector, timestamp).uses_time = true;
  of_rows("sort", {kVector}, kVector, sort<false>);
  of_rows("sort_desc", {kVector}, kVector, sort<true>);
  for (const auto& [name, how] : {std::pair<std::string_view, OfRows>{"sort_by_label", sort_by_label<false>},
                                  {"sort_by_label_desc", sort_by_label<true>}})
    all.push_back({name, {kVector, kString}, kVector, how, 1, /*repeats=*/true});
  of_rows("absent", {kVector}, kVector, absent);
  of_rows("label_replace", {kVector, kString, kString, kString, kString}, kVector, label_replace);
  Function& join = of_rows("label_join", {kVector, kString, kString, kString}, kVector, label_join);
  join.args_min = 3;
  join.repeats = true;
  of_rows("histogram_quantile", {kScalar, kVector}, kVector, histogram_quantile);
  of_rows("histogram_count", {kVector}, kVector, no_native_histograms);
  of_rows("histogram_sum", {kVector}, kVector, no_native_histograms);
  of_rows("histogram_fraction", {kScalar, kScalar, kVector}, kVector, histogram_fraction);

  auto of_date = [&](std::string_view name, OfRows how) {
    Function& f = of_rows(name, {kVector}, kVector, how);
    f.args_min = 0;
    f.uses_time = true;
  };
  of_date("days_in_month", date<days_in_month>);
  of_date("day_of_month", date<day_of_month>);
  of_date("day_of_week", date<day_of_week>);
  of_date("day_of_year", date<day_of_year>);
  of_date("month", date<month>);
  of_date("year", date<year>);
  of_date("hour", date<hour>);
  of_date("minute", date<minute>);
  return all;
}

}  // namespace weir::processor::promql
