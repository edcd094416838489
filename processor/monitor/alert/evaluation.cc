#include "processor/monitor/alert/evaluation.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "processor/monitor/alert/alert_labels.h"
#include "processor/monitor/alert/bands.h"
#include "processor/monitor/series/metric_record.h"

namespace weir::processor::alert {
namespace {

constexpr int64_t kMissedMs = 86'400'000;  // for this long a series is missed, or for twice the rule's duration
constexpr int64_t kMissedSteps = 1000;
constexpr int64_t kRecordedSeriesMax = 100'000;

/// Says whether a finding or an alert has all labels of one of many series, without comparing it with each.
class LabelSubsets {
 public:
  /// The name of the series does not count, nor do its labels that `but` has.
  void add(const Labels& series, const Labels& but = {}) {
    Texts names, values;
    for (const Label& l : series) {
      if (l.name == kMetricName || !label_value(but, l.name).empty()) continue;
      names.push_back(l.name);
      values.push_back(l.value);
    }
    values_by_names_[std::move(names)].insert(std::move(values));
  }

  bool any_within(const Labels& labels) const {
    return std::ranges::any_of(values_by_names_, [&](const auto& shape) {
      Texts values;
      for (const std::string_view name : shape.first) values.push_back(label_value(labels, name));
      return shape.second.contains(values);
    });
  }

 private:
  using Texts = std::vector<std::string_view>;  // the series outlive this object
  std::map<Texts, std::set<Texts>> values_by_names_;
};

class Evaluation {
 public:
  Evaluation(const Rule& rule, int64_t time_ms, int64_t interval_ms, Expressions& expressions)
      : rule_(rule), now_(time_ms), interval_(interval_ms), expressions_(expressions) {}

  Result<std::vector<Finding>> run() {
    if (rule_.detector.kind == Detector::Kind::absent) {
      TRY(find_absent());
    } else if (rule_.detector.kind == Detector::Kind::threshold) {
      TRY(find_present());
    } else {
      TRY(find_unusual());
    }
    if (rule_.min_count && !findings_.empty()) TRY(drop_small());
    return std::move(findings_);
  }

 private:
  Result<std::vector<Series>> now(const std::string& expr) { return expressions_.evaluate(expr, {now_, now_, 1}); }

  Status find_present() {
    TRY_ASSIGN(const std::vector<Series> found, now(rule_.expr));
    std::set<Labels> there;
    for (const Series& s : found) {
      findings_.push_back({s.labels, s.samples.back().value, true, {}});
      there.insert(s.labels);
    }
    if (rule_.hold_expr.empty()) return {};
    TRY_ASSIGN(const std::vector<Series> held, now(rule_.hold_expr));
    for (const Series& s : held) {
      if (!there.contains(s.labels)) findings_.push_back({s.labels, s.samples.back().value, false, {}});
    }
    return {};
  }

  /// Looks for recent series whose latest sample is too old. `timestamp` tells its age, whereas the value of
  /// an expression stays for five more minutes.
  Status find_absent() {
    const int64_t step = std::max(interval_, kMissedMs / kMissedSteps);
    const std::string times = "timestamp(" + rule_.expr + ")";
    const int64_t from = now_ - std::max(kMissedMs, 2 * rule_.detector.over_ms);
    TRY_ASSIGN(const std::vector<Series> before, expressions_.evaluate(times, {from, now_, step}));
    TRY_ASSIGN(const std::vector<Series> present, now(times));
    std::map<Labels, int64_t> newest;
    for (const auto* list : {&before, &present}) {
      for (const Series& s : *list) {
        int64_t& last = newest[s.labels];
        last = std::max(last, static_cast<int64_t>(std::llround(s.samples.back().value * 1000)));
      }
    }
    for (const auto& [labels, last] : newest) {
      const int64_t gone = now_ - last;
      if (gone < rule_.detector.over_ms) continue;
      const std::string reason = fmt::format("no sample for {}", duration_text(gone / 1000 * 1000));
      findings_.push_back({labels, static_cast<double>(gone) / 1000, true, reason});
    }
    return {};
  }

  Status find_unusual() {
    TRY_ASSIGN(std::vector<Judgement> judged, judge_series(rule_, now_, interval_, expressions_));
    for (Judgement& j : judged)
      if (j.verdict.fires) findings_.push_back({std::move(j.labels), j.value, true, std::move(j.verdict.reason)});
    return {};
  }

  /// Drops findings that are based on too few events. A count belongs to a finding if the finding has all its labels.
  Status drop_small() {
    TRY_ASSIGN(const std::vector<Series> counts, now(rule_.min_count->expr));
    LabelSubsets enough;
    for (const Series& count : counts)
      if (count.samples.back().value >= rule_.min_count->least) enough.add(count.labels);
    std::erase_if(findings_, [&](const Finding& f) { return !enough.any_within(f.labels); });
    return {};
  }

  const Rule& rule_;
  const int64_t now_, interval_;
  Expressions& expressions_;
  std::vector<Finding> findings_;
};

/// Wraps a selector of a rule so that it finds the newest window, however long windows are.
std::string newest_window_of(const Rule& rule, const std::string& selector) {
  return fmt::format("last_over_time({}[{}ms])", selector, rule.windows->lasts_ms());
}

/// What a rule records may go to the nodes' own topic, so it cannot be refused later.
Status check_recorded_labels(Labels labels) {
  normalize(labels);
  if (!is_alert_metric(metric_name(labels)) && !is_node_figure(labels)) return {};
  return Error(
      ErrorCode::invalid_argument, "recording rule",
      fmt::format("only the nodes write such series of `{}`; give the rule another name", metric_name(labels)));
}

}  // namespace

Result<std::vector<Finding>> evaluate(const Rule& rule, int64_t time_ms, int64_t interval_ms,
                                      Expressions& expressions) {
  return Evaluation(rule, time_ms, interval_ms, expressions).run();
}

std::optional<MissingData> missing_data_for(const Rule& rule, int64_t time_ms, Expressions& expressions) {
  std::optional<MissingData> missing = expressions.missing_data(
      rule.windows ? newest_window_of(rule, rule.compared_expr) : rule.expr, time_ms);
  // This detector waits for series to stop, but it cannot miss one that has never existed.
  if (rule.detector.kind == Detector::Kind::absent) return missing && missing->stopped ? std::nullopt : missing;
  if (!rule.min_count || (missing && !missing->partial)) return missing;
  const std::string& counted = rule.min_count->expr;
  const std::optional<MissingData> count = expressions.missing_data(
      rule.windows ? newest_window_of(rule, counted) : counted, time_ms);
  return count ? count : missing;
}

Result<std::vector<Series>> record_rule(const Rule& rule, int64_t time_ms, int64_t limit, Expressions& expressions) {
  TRY_ASSIGN(std::vector<Series> found, expressions.evaluate(rule.expr, {time_ms, time_ms, 1}));
  limit = limit > 0 ? std::min(limit, kRecordedSeriesMax) : kRecordedSeriesMax;
  if (std::ssize(found) > limit)
    return Error(ErrorCode::limit_reached, "recording rule",
                 fmt::format("`{}` has exceeded the limit of {} series; aggregate them", rule.name, limit));
  for (Series& s : found) {
    for (const Label& l : rule.labels) set_label(s.labels, l.name, l.value);
    set_label(s.labels, kMetricName, rule.name);
    remove_reserved_labels(s.labels);
    TRY(check_recorded_labels(s.labels));
  }
  std::ranges::sort(found, {}, &Series::labels);
  if (const auto twice = std::ranges::adjacent_find(found, {}, &Series::labels); twice != found.end())
    return Error(ErrorCode::invalid_argument, "recording rule",
                 fmt::format("two series have the same labelset after applying the rule's name and labels: {}; "
                             "aggregate them, or keep the label that tells them apart",
                             labels_text(twice->labels)));
  return found;
}

std::vector<Series> alert_series(const RuleState& state) {
  std::vector<Series> out;
  for (const auto& [id, a] : state.alerts()) {
    if (a.phase == RuleAlert::Phase::resolved) continue;
    Labels labels = a.labels;
    remove_reserved_labels(labels);
    set_label(labels, kMetricName, kAlertsForStateMetric);
    const int64_t active_seconds = a.active_ms / 1000;
    out.push_back({labels, {{0, static_cast<double>(active_seconds)}}});
    set_label(labels, kMetricName, kAlertsMetric);
    set_label(labels, "alertstate", a.phase == RuleAlert::Phase::firing ? "firing" : "pending");
    out.push_back({std::move(labels), {{0, 1}}});
  }
  return out;
}

Result<std::set<uint64_t>> ended_without_samples(const RuleState& state, const std::set<uint64_t>& ended,
                                                 int64_t time_ms, Expressions& expressions) {
  std::set<uint64_t> out;
  const Rule& rule = state.rule();
  if (rule.compared_expr.empty() || ended.empty()) return out;
  const std::string compared = rule.windows ? newest_window_of(rule, rule.compared_expr) : rule.compared_expr;
  TRY_ASSIGN(const std::vector<Series> present, expressions.evaluate(compared, {time_ms, time_ms, 1}));
  LabelSubsets there;
  for (const Series& s : present) there.add(s.labels, rule.labels);  // which may have replaced some of the series'
  for (const uint64_t id : ended)
    if (!there.any_within(state.alerts().at(id).labels)) out.insert(id);
  return out;
}

}  // namespace weir::processor::alert
