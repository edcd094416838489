#include "processor/monitor/alert/window_judge.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "base/cluster/time_marks.h"
#include "base/util/check.h"
#include "processor/monitor/series/labels.h"

namespace weir::processor::alert {
namespace {

/// Begins the mark of a new rule, and moves it past the history once that has arrived.
Result<WindowMark> skip_history(const Rule& rule, WindowMark mark, int64_t time_ms, Expressions& expressions) {
  const int64_t lasts_ms = rule.windows->lasts_ms();
  if (mark.after_ms == 0 || lies_ahead(mark.after_ms, time_ms)) mark = {time_ms - lasts_ms, time_ms};
  if (mark.began_ms == 0) return mark;
  int64_t newest_ms = 0;
  TRY(expressions.each_series(rule.compared_expr, {mark.after_ms - lasts_ms, time_ms}, [&](Series& series) {
    if (!series.samples.empty()) newest_ms = std::max(newest_ms, series.samples.back().time_ms);
    return Status();
  }));
  if (newest_ms == 0) return mark;
  return WindowMark{std::max(mark.after_ms, std::min(newest_ms, mark.began_ms) - 1), 0};
}

/// The windows in which a series of a rule's `min_count` is high enough.
class FullWindows {
 public:
  Status read(const MinCount& min_count, SampleTimes times, Expressions& expressions) {
    return expressions.each_series(min_count.expr, times, [&](Series& counts) {
      set_label(counts.labels, kMetricName, "");
      std::vector<std::string> names;
      std::ranges::transform(counts.labels, std::back_inserter(names), &Label::name);
      label_names_.insert(std::move(names));
      std::vector<int64_t>& ends = ends_[counts.labels];
      for (const Sample& count : counts.samples)
        if (count.value >= min_count.least) ends.push_back(count.time_ms);
      return Status();
    });
  }

  /// Their ends, sorted. A count belongs to a series that has all its labels.
  std::vector<int64_t> of(const Labels& series) const {
    std::vector<int64_t> all;
    for (const std::vector<std::string>& names : label_names_) {
      Labels part;
      for (const std::string& name : names) set_label(part, name, label_value(series, name));
      const auto ends = part.size() == names.size() ? ends_.find(part) : ends_.end();
      if (ends != ends_.end()) all.insert(all.end(), ends->second.begin(), ends->second.end());
    }
    std::ranges::sort(all);
    return all;
  }

 private:
  std::set<std::vector<std::string>> label_names_;
  std::map<Labels, std::vector<int64_t>> ends_;
};

/// Judges the windows of one series.
class SeriesJudge {
 public:
  /// `alert` is that of the series, if it has one. `full` is FullWindows::of() the series.
  SeriesJudge(const Rule& rule, const RuleAlert* alert, std::vector<int64_t> full, int64_t after_ms, int64_t time_ms)
      : rule_(rule),
        windows_(*rule.windows),
        alert_(alert),
        full_(std::move(full)),
        judged_to_ms_(std::max(after_ms, alert ? alert->window.end_ms : 0)),
        time_ms_(time_ms) {}

  /// The finding has no labels yet.
  std::optional<Finding> run(const std::vector<Sample>& samples) {
    for (const Sample& window : samples) {
      const int64_t start_ms = window.time_ms - windows_.length_ms;
      const int64_t gap_ms = start_ms - last_.time_ms;
      if (gap_ms > 0 && gap_ms <= windows_.empty_up_to_ms) take({start_ms, 0}, last_.time_ms);
      take(window, start_ms);
    }
    if (lasted_) return finding(*lasted_, time_ms_, true);
    if (!holds_) return std::nullopt;
    if (last_.time_ms > judged_to_ms_) return finding(last_, time_ms_, false);
    const bool is_current = alert_ && alert_->phase != RuleAlert::Phase::resolved &&
                            alert_->window.end_ms == last_.time_ms &&
                            time_ms_ - alert_->window.judged_ms < windows_.lasts_ms();
    return is_current ? std::optional(finding(last_, alert_->window.judged_ms, false)) : std::nullopt;
  }

 private:
  void take(const Sample& window, int64_t start_ms) {
    CHECK(window.time_ms > last_.time_ms, "windows come in order", window.time_ms, last_.time_ms);
    if (!holds_ || start_ms > last_.time_ms) holds_since_ms_ = start_ms;
    holds_ = rule_.holds_for(window.value) && (!rule_.min_count || std::ranges::binary_search(full_, window.time_ms));
    last_ = window;
    if (holds_ && window.time_ms > judged_to_ms_ && window.time_ms - holds_since_ms_ >= rule_.for_ms) lasted_ = window;
  }

  static Finding finding(const Sample& window, int64_t judged_ms, bool has_lasted) {
    return {.value = window.value, .window = {window.time_ms, judged_ms}, .has_lasted = has_lasted};
  }

  const Rule& rule_;
  const RuleWindows& windows_;
  const RuleAlert* const alert_;
  const std::vector<int64_t> full_;
  const int64_t judged_to_ms_, time_ms_;
  Sample last_{INT64_MIN / 2, 0};
  bool holds_ = false;  // for `last_`
  int64_t holds_since_ms_ = 0;
  std::optional<Sample> lasted_;
};

}  // namespace

Result<std::vector<Finding>> WindowJudge::find(const RuleState& state, WindowMark& mark, int64_t time_ms,
                                               Expressions& expressions, const TemplateContext& templates) {
  const Rule& rule = state.rule();
  TRY_ASSIGN(WindowMark next, skip_history(rule, mark, time_ms, expressions));
  int64_t from_ms = next.after_ms;
  for (const auto& [id, alert] : state.alerts())
    if (alert.phase != RuleAlert::Phase::resolved && alert.window.end_ms != 0)
      from_ms = std::min(from_ms, alert.window.end_ms);
  from_ms -= rule.for_ms + rule.windows->empty_up_to_ms;

  FullWindows full;
  if (rule.min_count) TRY(full.read(*rule.min_count, {from_ms, time_ms}, expressions));
  std::vector<Finding> findings;
  int64_t newest_ms = 0;
  TRY(expressions.each_series(rule.compared_expr, {from_ms, time_ms}, [&](Series& series) {
    std::erase_if(series.samples, [](const Sample& s) { return is_stale(s.value); });
    if (series.samples.empty()) return Status();
    newest_ms = std::max(newest_ms, series.samples.back().time_ms);
    const RuleAlert* alert = state.alerts().empty() ? nullptr : state.alert_of(series.labels, templates);
    SeriesJudge judge(rule, alert, full.of(series.labels), next.after_ms, time_ms);
    if (std::optional<Finding> found = judge.run(series.samples)) {
      found->labels = std::move(series.labels);
      findings.push_back(std::move(*found));
    }
    return Status();
  }));

  if (lies_ahead(seen_at_ms_, time_ms)) *this = {};
  if (time_ms - seen_at_ms_ >= kSettleMs) {
    next.after_ms = std::max(next.after_ms, seen_ms_);
    seen_ms_ = newest_ms;
    seen_at_ms_ = time_ms;
  }
  mark = next;
  return findings;
}

}  // namespace weir::processor::alert
