#include "processor/monitor/alerting/desk/missing_data.h"

#include <algorithm>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/metrics/exposition.h"
#include "base/text/name_hint.h"
#include "processor/monitor/alert/alert_labels.h"
#include "processor/monitor/alerting/desk/label_mismatch.h"
#include "processor/monitor/promql/functions.h"
#include "processor/monitor/promql/query.h"
#include "processor/monitor/series/reserved_series.h"

namespace weir::processor::monitor {
namespace {

using alert::MissingData;

/// A series has stopped after this time if it has a stale marker, and else after twice this time and three pauses.
constexpr int64_t kSeriesStoppedMs = 30'000;
/// The samples of this time, and those that the expression reads, tell how often a series gets one. The windows of a
/// job may be long.
constexpr int64_t kRhythmMs = 600'000, kJobRhythmMs = 3 * 3'600'000;
constexpr size_t kRhythmSamplesMax = 1'000'000;
/// A new job begins with old records, so its first samples are old.
constexpr int64_t kJobCatchUpMs = 60'000;
constexpr size_t kHintValuesMax = 200;

bool is_metric_of_nodes(const std::string& name) {
  static const std::vector<metrics::Description> kOwn = metrics::descriptions();
  return is_alert_metric(name) || std::ranges::count(kOwn, name, &metrics::Description::name) > 0;
}

bool still_gets_samples(const std::vector<Sample>& samples, int64_t time_ms) {
  if (samples.empty()) return false;
  const int64_t silent_ms = time_ms - samples.back().time_ms;
  if (is_stale(samples.back().value)) return silent_ms < kSeriesStoppedMs;
  int64_t pause_ms = 0;
  for (size_t i = 1; i < samples.size(); ++i)
    pause_ms = std::max(pause_ms, samples[i].time_ms - samples[i - 1].time_ms);
  return samples.size() == 1 || silent_ms < std::max(2 * kSeriesStoppedMs, 3 * pause_ms);
}

/// Also true if the series cannot be read, because then nothing is known.
bool has_current_series(const promql::Selector& selector, const SeriesSource& source, const SampleTimes& times) {
  const auto stop_at_current = [&](Series& series) -> Status {
    return still_gets_samples(series.samples, times.end_ms) ? Status(ErrorCode::already_exists) : Status();
  };
  return !source.each(selector.matchers, times, kRhythmSamplesMax, stop_at_current);
}

/// Whether a series without the label does not fit.
bool needs_label(const LabelMatcher& matcher) {
  const auto compiled = alert::Matchers::compile({matcher});
  return matcher.name != kMetricName && compiled && !compiled->match({});
}

std::string no_such_label(const std::string& label, const std::vector<std::string>& known) {
  return fmt::format(": the metric has no label `{}`{}", label, name_hint(label, known));
}

/// Explains the first matcher that fits none of the series of a metric.
std::string matcher_hint(const std::vector<LabelMatcher>& matchers, const std::vector<Labels>& series) {
  for (const LabelMatcher& matcher : matchers) {
    if (!needs_label(matcher)) continue;
    std::set<std::string> names, values;
    for (const Labels& labels : series) {
      for (const Label& l : labels) {
        if (l.name != kMetricName) names.insert(l.name);
        if (l.name == matcher.name && (values.size() < kHintValuesMax || l.value == matcher.value))
          values.insert(l.value);
      }
    }
    if (values.empty()) return no_such_label(matcher.name, {names.begin(), names.end()});
    if (matcher.kind == LabelMatcher::Kind::equal && !values.contains(matcher.value))
      return name_hint(matcher.value, {values.begin(), values.end()});
  }
  return {};
}

class DataSearch {
 public:
  DataSearch(const SeriesSource& source, const MetricCatalog& catalog, int64_t time_ms, int64_t reach_ms)
      : source_(source), catalog_(catalog), time_ms_(time_ms), reach_ms_(reach_ms) {}

  std::optional<MissingData> run(const promql::Expr& e) {
    const std::optional<MissingData> missing = in(e);
    return missing ? missing : misspelt_alternative_;
  }

 private:
  using Found = std::optional<MissingData>;

  Found in(const promql::Expr& e) {
    return std::visit([this](const auto& node) { return this->in_node(node); }, e.node);
  }
  static Found in_node(const promql::Number&) { return {}; }
  static Found in_node(const promql::Text&) { return {}; }
  Found in_node(const promql::Parentheses& p) { return in(*p.expr); }
  Found in_node(const promql::Sign& s) { return in(*s.expr); }
  Found in_node(const promql::Subquery& s) { return in(*s.expr); }
  Found in_node(const promql::Aggregate& a) { return in(*a.expr); }

  Found in_node(const promql::Call& c) {
    if (c.function->name.starts_with("absent")) return {};
    for (const promql::ExprPtr& arg : c.args)
      if (Found missing = in(*arg)) return missing;
    return {};
  }

  Found in_node(const promql::Operation& o) {
    if (o.op == promql::Operator::or_) return in_alternatives(o);
    Found missing = in(*o.left);
    if (missing || o.op == promql::Operator::unless) return missing;
    missing = in(*o.right);
    if (missing) return missing;
    std::string mismatch = label_mismatch(o, source_, {time_ms_ - reach_ms_ - kRhythmMs, time_ms_});
    return mismatch.empty() ? Found() : MissingData{std::move(mismatch)};
  }

  /// `errors or vector(0)` expects its metric to be missing, but `a > 1 or b > 1` probably does not.
  Found in_alternatives(const promql::Operation& o) {
    const size_t before = selectors_;
    const Found left = in(*o.left);
    const size_t between = selectors_;
    const Found right = in(*o.right);
    if (left && right) return left;
    const Found& missing = left ? left : right;
    if (missing && before < between && between < selectors_ && misspelt_.contains(missing->metric)) {
      misspelt_alternative_ = missing;
      misspelt_alternative_->partial = true;
    }
    return {};
  }

  Found in_node(const promql::Selector& s) {
    ++selectors_;
    if (is_metric_of_nodes(s.name) || catalog_.recorded.contains(s.name) || is_current(s, kRhythmMs)) return {};
    const std::string text = promql::to_text({.node = promql::Selector{s.name, s.matchers}});
    const auto matching = source_.find(s.matchers, 0, time_ms_);
    if (!matching) return {};
    if (!matching->empty()) {
      if (catalog_.of_jobs.contains(s.name) &&
          (is_catching_up(s.name) || is_in_reach(s) || is_current(s, kJobRhythmMs)))
        return {};
      return MissingData{.why = "the samples of `" + text + "` have stopped", .stopped = true, .metric = s.name};
    }
    const std::string no_match = "no series matches `" + text + "`";
    if (s.name.empty()) return MissingData{no_match};
    const auto named = source_.find({{kMetricName, LabelMatcher::Kind::equal, s.name}}, 0, time_ms_);
    if (!named) return {};
    if (!named->empty()) return MissingData{.why = no_match + matcher_hint(s.matchers, *named), .metric = s.name};
    if (!catalog_.of_jobs.contains(s.name)) return unknown_metric(s.name);
    const std::string hint = label_that_jobs_lack(s);
    return hint.empty() ? Found() : MissingData{.why = no_match + hint, .metric = s.name};
  }

  MissingData unknown_metric(const std::string& name) {
    MissingData out{.why = "there is no metric `" + name + "`", .no_such_metric = true, .metric = name};
    const std::vector<std::string> meant = catalog_.meant_by(name, source_, time_ms_);
    if (meant.empty()) return out;
    misspelt_.insert(name);
    out.why += fmt::format("; did you mean `{}`?", fmt::join(meant, "` or `"));
    return out;
  }

  /// A job's labels are known before its first window. Empty if one of the metric's jobs has all that are needed.
  std::string label_that_jobs_lack(const promql::Selector& s) const {
    std::string hint;
    for (auto [at, end] = catalog_.of_jobs.equal_range(s.name); at != end; ++at) {
      const std::vector<std::string>& labels = at->second.labels;
      const auto lacking = std::ranges::find_if(s.matchers, [&](const LabelMatcher& m) {
        return needs_label(m) && !m.name.starts_with("__") && std::ranges::count(labels, m.name) == 0;
      });
      if (lacking == s.matchers.end()) return {};
      hint = no_such_label(lacking->name, labels);
    }
    return hint;
  }

  bool is_current(const promql::Selector& s, int64_t rhythm_ms) const {
    return has_current_series(s, source_, {time_ms_ - reach_ms_ - rhythm_ms, time_ms_});
  }

  /// A job's samples lie at the ends of its windows, and come as much later as its records or its watermark.
  bool is_in_reach(const promql::Selector& s) const {
    const SampleTimes times{time_ms_ - std::max(reach_ms_, promql::kLookbackMs), time_ms_};
    const auto stop_at_first = [](Series& series) -> Status {
      return series.samples.empty() ? Status() : Status(ErrorCode::already_exists);
    };
    return !source_.each(s.matchers, times, kRhythmSamplesMax, stop_at_first);
  }

  bool is_catching_up(const std::string& metric) const {
    const auto [first, end] = catalog_.of_jobs.equal_range(metric);
    return std::any_of(first, end, [this](const auto& m) { return time_ms_ - m.second.created_ms < kJobCatchUpMs; });
  }

  const SeriesSource& source_;
  const MetricCatalog& catalog_;
  const int64_t time_ms_, reach_ms_;
  size_t selectors_ = 0;            // visited so far
  std::set<std::string> misspelt_;  // unknown metrics that resemble a known one
  Found misspelt_alternative_;
};

}  // namespace

std::optional<MissingData> find_missing_data(const promql::Expr& expr, const SeriesSource& source,
                                             const MetricCatalog& catalog, int64_t time_ms, int64_t reach_ms) {
  return DataSearch(source, catalog, time_ms, reach_ms).run(expr);
}

}  // namespace weir::processor::monitor
