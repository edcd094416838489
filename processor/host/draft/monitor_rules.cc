#include "processor/host/draft/monitor_rules.h"

#include <algorithm>
#include <cmath>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include "base/text/ascii.h"
#include "base/text/duration.h"
#include "base/text/json_text.h"
#include "base/text/name_hint.h"

namespace weir::processor::host {
namespace {

/// How far back a query looks for the last sample of a series.
constexpr int64_t kLookBackMs = 300'000;
/// For how long at least a key counts as silent before it counts as gone.
constexpr int64_t kRememberKeysMs = 3'600'000;

struct Threshold {
  std::string column, metric, op;
  double value = 0;

  bool holds_for(double x) const {
    if (op == "==" || op == "!=") return (x == value) == (op == "==");
    return (op[0] == '<' ? x < value : x > value) || (op.size() == 2 && x == value);
  }
  std::string text() const { return fmt::format("{} {}", op, value); }
  std::string rule_name() const {
    if (op == "==" || op == "!=") return metric;
    return metric + (op[0] == '>' ? "_high" : "_low");
  }
  /// A window without records has no row, although its count is zero.
  bool holds_in_silence() const { return (column == "records" || column == "throughput") && holds_for(0); }
};

Error unknown_result_column(const std::string& column, const MonitorDraft& draft) {
  const auto is_one_of = [&](std::initializer_list<std::string_view> all) {
    return std::ranges::count(all, column) > 0;
  };
  const std::string near = nearest_name(column, draft.columns);
  const std::string advice = is_one_of({"errors", "error_rate"})       ? "add --error, which says what a failure is"
                             : is_one_of({"sum", "avg", "p95", "max"}) ? "add --value, which names the number"
                             : !near.empty()                           ? "did you mean `" + near + "`?"
                                             : fmt::format("it has {}", fmt::join(draft.columns, ", "));
  return bad_monitor(fmt::format("--alert: the result has no column `{}`; {}", column, advice));
}

Result<Threshold> parse_threshold(const std::string& alert, const MonitorDraft& draft) {
  static const RE2 kAlert(
      R"(\s*`?(\w+)`?\s*(<=|>=|==|!=|<>|[<>=])\s*([-+]?(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?)\s*(%?)\s*)");
  Threshold t;
  std::string percent;
  if (!RE2::FullMatch(alert, kAlert, &t.column, &t.op, &t.value, &percent) || !std::isfinite(t.value))
    return bad_monitor(
        fmt::format("--alert: \"{}\" is not a column, a comparison and a number without a unit; write "
                    "one such as \"error_rate > 0.05\", in quotes",
                    alert));
  t.op = t.op == "=" ? "==" : t.op == "<>" ? "!=" : t.op;
  t.column = ascii_lower(t.column);
  const auto column = std::ranges::find(draft.columns, t.column);
  if (column == draft.columns.end()) return unknown_result_column(t.column, draft);
  t.metric = draft.metrics[static_cast<size_t>(column - draft.columns.begin())];
  const bool is_rate = t.column == "error_rate";
  if (!percent.empty() && !is_rate) return bad_monitor("--alert: only error_rate takes a percentage");
  if (!percent.empty()) t.value /= 100;
  const bool is_count = t.column == "records" || t.column == "throughput" || t.column == "errors";
  const double most = is_rate ? 1 : HUGE_VAL;
  if ((is_rate || is_count) && !t.holds_for(0) && !t.holds_for(most) && !t.holds_for(std::clamp(t.value, 0.0, most)))
    return bad_monitor(fmt::format(
        "--alert: \"{}\" can never fire, because {}", alert,
        is_rate ? "error_rate lies between 0 and 1; write 5 % as 0.05 or 5%" : t.column + " is never below 0"));
  return t;
}

class RuleWriter {
 public:
  /// A key named `severity` has to stay the label of that name, or the alerts of its values would become one.
  explicit RuleWriter(const std::vector<std::string>& keys)
      : labels_(std::ranges::count(keys, "severity") > 0 ? "" : "        labels: {severity: warning}\n") {}

  void add(std::string name, const std::string& expr, int64_t for_ms, const std::string& summary) {
    if (const int uses = ++uses_[name]; uses > 1) name += fmt::format("_{}", uses);
    text += fmt::format("      - alert: {}\n        expr: {}\n", name, expr);
    if (for_ms > 0) text += fmt::format("        for: {}\n", duration_text(for_ms));
    text += labels_ + fmt::format("        annotations:\n          summary: {}\n", json_text(summary));
  }
  std::string text;

 private:
  std::string labels_;
  std::map<std::string, int> uses_;  // by the name of a rule
};

}  // namespace

std::string series_name(std::string name) {
  std::ranges::replace_if(
      name, [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
  return is_digit(name[0]) ? "_" + name : name;
}

Result<std::string> monitor_rules(const MonitorRequest& request, const MonitorDraft& draft,
                                  const std::vector<std::string>& keys, int64_t lateness_ms) {
  if (request.alerts.empty()) return std::string();
  const int64_t row_gap_ms = request.window_ms + lateness_ms;  // between a window's end and the next row
  const std::string gap = duration_text(row_gap_ms), memory = duration_text(std::max(kRememberKeysMs, 3 * row_gap_ms));
  std::string subject = request.topic;
  for (size_t k = 0; k < keys.size(); ++k)
    subject += fmt::format("{} {{{{ $labels.{} }}}}", k == 0 ? " for" : ",", series_name(keys[k]));
  RuleWriter rules(keys);
  bool watches_silence = false;
  for (const std::string& alert : request.alerts) {
    TRY_ASSIGN(const Threshold t, parse_threshold(alert, draft));
    watches_silence |= t.holds_in_silence();
    const bool only_in_silence = t.holds_in_silence() && (t.op == "==" || t.value == 0 ||
                                                          (t.column == "records" && t.op[0] == '<' && !t.holds_for(1)));
    if (only_in_silence) continue;
    const std::string last = row_gap_ms < kLookBackMs ? t.metric : fmt::format("last_over_time({}[{}])", t.metric, gap);
    rules.add(t.rule_name(), last + " " + t.text(), 0,
              fmt::format("{} of {} is {{{{ printf \"%.4g\" $value }}}} ({})", t.column, subject, t.text()));
  }
  if (watches_silence) {
    const std::string& records = draft.metrics[0];
    rules.text +=
        "      # A window without records has no row. The first rule finds the keys that have stopped, and the\n"
        "      # second one a topic that has long been silent.\n";
    rules.add(records + "_stopped",
              fmt::format("0 * (last_over_time({0}[{1}]) unless last_over_time({0}[{2}]))", records, memory, gap),
              10'000, fmt::format("Records of {} have stopped coming", subject));
    rules.add(records + "_absent", fmt::format("absent_over_time({}[{}])", records, memory), row_gap_ms,
              fmt::format("No record has come to {} for {}", request.topic, memory));
  }
  return fmt::format(
      "# {}. After an edit, `weir alert apply` puts this file in force.\ngroups:\n  - name: {}\n"
      "    interval: 5s\n    rules:\n{}",
      kMonitorMark, json_text(draft.name), rules.text);
}

}  // namespace weir::processor::host
