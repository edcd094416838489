#include "processor/monitor/promql/differences.h"

#include <re2/re2.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "processor/monitor/promql/functions.h"
#include "processor/monitor/series/metric_record.h"

namespace weir::processor::promql {
namespace {

constexpr size_t kDifferencesMax = 10, kEvidenceLookupsMax = 200;
constexpr int64_t kEvidenceMs = 3'600'000;

LabelMatcher metric_named(std::string name) { return {kMetricName, LabelMatcher::Kind::equal, std::move(name)}; }

bool is_bound_label(const std::string& name) { return name == "le" || name == "quantile"; }

/// Whether a series without the label does not fit.
bool requires_label(const LabelMatcher& m) {
  using Kind = LabelMatcher::Kind;
  const bool by_pattern = m.kind == Kind::matches || m.kind == Kind::not_matches;
  const bool hits_empty = by_pattern ? RE2::FullMatch("", RE2(m.value, RE2::Quiet)) : m.value.empty();
  return hits_empty == (m.kind == Kind::not_equal || m.kind == Kind::not_matches);
}

std::optional<double> finite_bound(const std::string& text) {
  char* end = nullptr;
  const double value = std::strtod(text.c_str(), &end);
  return !text.empty() && *end == '\0' && std::isfinite(value) ? std::optional(value) : std::nullopt;
}

/// Whether the matcher misses a stored bound only because of its spelling.
bool misses_spelling(const LabelMatcher& m, const std::string& stored) {
  const std::optional<double> bound = finite_bound(stored);
  if (!bound) return false;
  if (m.kind == LabelMatcher::Kind::equal) return m.value != stored && finite_bound(m.value) == bound;
  const RE2 pattern(m.value, RE2::Quiet);
  const std::string plain = fmt::format("{}", *bound);
  return m.kind == LabelMatcher::Kind::matches && !RE2::FullMatch(stored, pattern) &&
         (RE2::FullMatch(plain, pattern) || RE2::FullMatch(plain + ".0", pattern));
}

/// Those that Prometheus' guide to OpenTelemetry promotes, and their like.
bool is_usual_resource_attribute(const std::string& label) {
  static const RE2 kUsual(
      "service_(name|namespace|instance_id|version)|deployment_environment(_name)?|host_name|"
      "k8s_.+_(name|uid)|cloud_(region|availability_zone)");
  return RE2::FullMatch(label, kUsual);
}

/// The label that takes the place of a resource's attribute; null if `target_info` has it.
const char* label_for_attribute(const std::string& name) {
  if (name == "service_name" || name == "service_namespace") return "job";
  return name == "service_instance_id" ? "instance" : nullptr;
}

/// A pattern for what Weir may call an OTLP metric of this name in Prometheus: without its unit, with repeated `_`, or
/// with `total` in the middle.
std::string otlp_spellings(std::string name) {
  static const RE2 kUnit("_([a-z]+)(_total|_bucket|_sum|_count|)$");
  RE2::Replace(&name, kUnit, R"((_\1)?\2)");
  RE2::GlobalReplace(&name, "_", "(_total)?_+");
  return name;
}

class DifferenceSearch {
 public:
  DifferenceSearch(const SeriesSource* source, int64_t time_ms) : source_(source), time_ms_(time_ms) {}

  std::vector<Difference> run(const Expr& e) {
    walk(&e);
    return std::move(found_);
  }

 private:
  using Certainty = Difference::Certainty;

  /// Visits the operands first, so the labels that they make are known when an operation names them.
  void walk(const Expr* e) {
    if (e) std::visit([this](const auto& node) { this->visit(node); }, e->node);
  }
  void visit(const Number&) {}
  void visit(const Text&) {}
  void visit(const Parentheses& p) { walk(p.expr.get()); }
  void visit(const Sign& s) { walk(s.expr.get()); }

  void visit(const Subquery& s) {
    walk(s.expr.get());
    if (s.step_ms == 0 && s.range_ms < 2 * kSubqueryStepMs)
      add(Certainty::possible,
          "a subquery without a step has one sample a minute, whatever `evaluation_interval` is; name a step, as in "
          "[1m:15s]");
  }

  void visit(const Operation& o) {
    // Rules for several versions of Prometheus try each spelling in turn.
    const bool outer = std::exchange(has_alternative_, has_alternative_ || o.op == Operator::or_);
    const size_t first = metrics_.size();
    walk(o.left.get());
    walk(o.right.get());
    has_alternative_ = outer;
    for (const std::string& label : o.matching.labels) check_used_label(label, o.matching.on ? first : SIZE_MAX);
    for (const std::string& label : o.matching.include) check_used_label(label, SIZE_MAX);
    made_.insert(o.matching.include.begin(), o.matching.include.end());
  }

  void visit(const Aggregate& a) {
    walk(a.parameter.get());
    const size_t first = metrics_.size();
    walk(a.expr.get());
    if (a.how == Aggregation::count_values) made_.insert(text_of(*a.parameter));
    for (const std::string& label : a.grouping.labels) check_used_label(label, a.grouping.without ? SIZE_MAX : first);
  }

  void visit(const Call& c) {
    const std::string_view name = c.function->name;
    const bool native = name == "histogram_count" || name == "histogram_sum";
    if (native)
      add(Certainty::always,
          fmt::format("`{}` needs native histograms, which are stored as classic ones; select NAME{}", name,
                      name.substr(name.find('_'))));
    for (const ExprPtr& arg : c.args) {
      const bool of_buckets = !native && name.starts_with("histogram_") && arg == c.args.back();
      const bool outer = std::exchange(needs_buckets_, needs_buckets_ || of_buckets);
      walk(arg.get());
      needs_buckets_ = outer;
    }
    if (name != "label_replace" && name != "label_join") return;
    for (size_t i = 3; i < (name == "label_join" ? c.args.size() : 4); ++i)
      check_used_label(text_of(*c.args[i]), SIZE_MAX);
    made_.insert(text_of(*c.args[1]));
  }

  void visit(const Selector& s) {
    std::string metric;
    bool storable = true;
    for (const LabelMatcher& m : s.matchers) {
      storable &= check_stored_name(m.name, false);
      if (m.name != kMetricName) continue;
      if (m.kind == LabelMatcher::Kind::equal) storable &= check_stored_name(metric = m.value, true);
      if (m.kind == LabelMatcher::Kind::matches && m.value.find("\\.") != std::string::npos)
        add(Certainty::observed, "dots in the names of metrics are stored as `_`; match that in place of `\\.`");
    }
    if (!storable || metric.empty()) return;
    metrics_.push_back(metric);
    if (!find(s.matchers).empty()) return;
    const std::vector<Labels> stored = find({metric_named(metric)});
    if (stored.empty()) check_missing_metric(metric);
    for (const LabelMatcher& m : s.matchers) {
      if (m.name == kMetricName || !requires_label(m) || !take_lookup()) continue;
      is_bound_label(m.name) ? check_bound(m, stored) : check_missing_label(m.name, stored);
    }
  }

  bool check_stored_name(const std::string& name, bool of_metric) {
    Labels labels = {of_metric ? Label{kMetricName, name} : Label{name, "x"}};
    normalize(labels);
    const std::string stored = labels.empty() ? name : of_metric ? labels[0].value : labels[0].name;
    if (stored != name)
      add(Certainty::always,
          fmt::format("the {} `{}` is stored as `{}`; write that", of_metric ? "metric" : "label", name, stored));
    return stored == name;
  }

  /// For a label that an operation names. It is expected in the series of `metrics_[first]`, if there is one.
  void check_used_label(const std::string& label, size_t first) {
    if (made_.contains(label) || !check_stored_name(label, false) || first >= metrics_.size()) return;
    if (label == "job" || label == "instance") return;
    if (is_usual_resource_attribute(label) || !find({metric_named("target_info"), has(label)}).empty())
      check_missing_label(label, find({metric_named(metrics_[first])}));
  }

  void check_missing_metric(const std::string& metric) {
    static const RE2 kOwn("(prometheus|alertmanager)_.*|scrape_(timeout_seconds|sample_limit|body_size_bytes)");
    if (metric.find(':') != std::string::npos) return;  // a rule records it
    const bool has_buckets = !find({metric_named(metric + "_bucket")}).empty();
    if (has_buckets || (needs_buckets_ && !metric.ends_with("_bucket")))
      return add(has_buckets ? Certainty::observed : Certainty::possible,
                 fmt::format("a native histogram is stored as a classic one; select `{0}_bucket` and keep its label "
                             "`le`, or `{0}_sum` or `{0}_count`",
                             metric));
    if (RE2::FullMatch(metric, kOwn))
      return add(Certainty::possible, fmt::format("`{}` is a metric of Prometheus or Alertmanager itself, which Weir "
                                                  "does not write; docs/reference/metrics.md lists those of Weir",
                                                  metric));
    if (find({metric_named("target_info")}).empty()) return;
    const std::vector<Labels> alike = find({{kMetricName, LabelMatcher::Kind::matches, otlp_spellings(metric)}});
    if (!alike.empty() && resource_has(alike[0], "job"))
      add(Certainty::possible,
          fmt::format("there is no `{}`, and some metrics of OTLP are named differently than in Prometheus; try `{}`",
                      metric, metric_name(alike[0])));
  }

  void check_bound(const LabelMatcher& m, const std::vector<Labels>& stored) {
    static const RE2 kWhole(R"((\d+)\\?\.0(?:$|[|)]))");
    std::set<std::string> bounds;
    for (const Labels& labels : stored)
      if (bounds.size() < kEvidenceLookupsMax) bounds.emplace(label_value(labels, m.name));
    if (std::string whole; stored.empty() && RE2::PartialMatch(m.value, kWhole, &whole)) bounds.insert(whole);
    const auto missed = std::ranges::find_if(bounds, [&](const std::string& b) { return misses_spelling(m, b); });
    if (missed != bounds.end())
      add(stored.empty() ? Certainty::possible : Certainty::observed,
          fmt::format("`{}` does not match `{}=\"{}\"`, because Weir does not rewrite these numbers as Prometheus 3 "
                      "does; match that spelling, too",
                      matcher_text(m), m.name, *missed));
  }

  void check_missing_label(const std::string& label, const std::vector<Labels>& stored) {
    if (std::ranges::any_of(stored, [&](const Labels& l) { return !label_value(l, label).empty(); })) return;
    if (label == "__type__" || label == "__unit__" || label.starts_with("otel_scope_"))
      return add(stored.empty() ? Certainty::possible : Certainty::observed,
                 fmt::format("Weir does not add the label `{}`; leave it out", label));
    const char* other = label_for_attribute(label);
    const bool observed = !stored.empty() && resource_has(stored[0], other ? other : label);
    if (!observed && (!is_usual_resource_attribute(label) || (!other && metrics_.back() == "target_info"))) return;
    add(observed ? Certainty::observed : Certainty::possible,
        fmt::format("attributes of an OTLP resource, such as `{}`, do not become labels of its metrics; {}", label,
                    other ? fmt::format("use `{}`", other)
                          : fmt::format("add `* on (job, instance) group_left ({}) target_info`", label)));
  }

  bool resource_has(const Labels& series, const std::string& label) {
    const LabelMatcher job{"job", LabelMatcher::Kind::equal, std::string(label_value(series, "job"))};
    return !find({metric_named("target_info"), job, has(label)}).empty();
  }

  bool take_lookup() { return ++lookups_ <= kEvidenceLookupsMax; }

  /// After a failure, nothing is concluded from what seems to be missing.
  std::vector<Labels> find(const std::vector<LabelMatcher>& matchers) {
    if (!source_ || !take_lookup()) return {};
    auto found = source_->find(matchers, time_ms_ - kEvidenceMs, time_ms_);
    if (found) return std::move(*found);
    lookups_ = kEvidenceLookupsMax + 1;
    return {};
  }

  void add(Certainty certainty, std::string text) {
    if (certainty != Certainty::always && lookups_ > kEvidenceLookupsMax) return;
    if (found_.size() == kDifferencesMax || std::ranges::count(found_, text, &Difference::text) > 0) return;
    found_.push_back({has_alternative_ ? std::min(certainty, Certainty::observed) : certainty, std::move(text)});
  }

  static LabelMatcher has(const std::string& label) { return {label, LabelMatcher::Kind::not_equal, ""}; }
  static const std::string& text_of(const Expr& e) { return std::get<Text>(without_parentheses(e).node).value; }

  const SeriesSource* const source_;
  const int64_t time_ms_;
  std::vector<Difference> found_;
  std::vector<std::string> metrics_;  // The selectors so far have named these.
  std::set<std::string> made_;        // labels that the query adds
  size_t lookups_ = 0;
  bool has_alternative_ = false, needs_buckets_ = false;  // Both describe the part that is being visited.
};

}  // namespace

std::vector<Difference> known_differences(const Query& query, const SeriesSource* source, int64_t time_ms) {
  return DifferenceSearch(source, time_ms).run(query.tree());
}

}  // namespace weir::processor::promql
