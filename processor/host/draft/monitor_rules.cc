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
#include "base/text/url_text.h"

namespace weir::processor::host {
namespace {

/// How far back a query looks for the last sample of a series.
constexpr int64_t kLookBackMs = 300'000;
/// For how long at least a key counts as silent before it counts as gone.
constexpr int64_t kRememberKeysMs = 3'600'000;
/// A row that is overdue for this long means silence.
constexpr int64_t kOverdueMs = 10'000;
/// An alert about a short window can be seen for this long.
constexpr int64_t kKeepFiringMs = 10'000;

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
  const bool is_count = t.column == "records" || t.column == "throughput" || t.column == "errors" || t.column == "late";
  const double most = is_rate ? 1 : HUGE_VAL;
  if ((is_rate || is_count) && !t.holds_for(0) && !t.holds_for(most) && !t.holds_for(std::clamp(t.value, 0.0, most)))
    return bad_monitor(fmt::format(
        "--alert: \"{}\" can never fire, because {}", alert,
        is_rate ? "error_rate lies between 0 and 1; write 5 % as 0.05 or 5%" : t.column + " is never below 0"));
  return t;
}

/// A template's expression for the value of a key.
std::string key_in_template(const std::string& key) { return "index $labels " + json_text(series_name(key)); }

class RuleWriter {
 public:
  /// `subject` is a template that names the source of the records.
  RuleWriter(const RuledTable& table, std::string subject)
      : table_(table), source_(subject), subject_(std::move(subject)) {
    for (const std::string& key : table.keys)
      subject_ += fmt::format("{} {{{{ {} }}}}", &key == table.keys.data() ? " for" : ",", key_in_template(key));
  }

  void add_threshold(const Threshold& t) {
    const std::string summary = fmt::format("{} of {} is {{{{ printf \"%.4g\" $value }}}} ({})", t.column, subject_,
                                            t.text());
    if (!judges_windows()) {
      const std::string last = row_gap_ms() < kLookBackMs
                                   ? t.metric
                                   : fmt::format("last_over_time({}[{}])", t.metric, duration_text(row_gap_ms()));
      return add(t.rule_name(), last + " " + t.text(), {}, summary);
    }
    // Longer gaps are found by the rule on silence, while they last.
    const std::string gaps = t.holds_in_silence() ? ", empty_up_to: " + duration_text(table_.delay_ms + kOverdueMs)
                                                  : "";
    add(t.rule_name(), t.metric + " " + t.text(),
        {fmt::format("windows: {{length: {}, delay: {}{}}}", duration_text(table_.window_ms),
                     duration_text(table_.delay_ms), gaps),
         "keep_firing_for: " + duration_text(kKeepFiringMs)},
        fmt::format("{} in the {} from {{{{ $labels.window_start }}}}", summary, duration_text(table_.window_ms)));
    text_ += fmt::format("          records_url: {}\n", json_text(records_url(t.column)));
  }

  /// `records` is the metric that counts them.
  void add_silence(const std::string& records) {
    const std::string gap = duration_text(row_gap_ms()),
                      memory = duration_text(std::max(kRememberKeysMs, 3 * row_gap_ms()));
    text_ +=
        "      # A window without records has no row. The first rule finds the keys that have stopped, and the\n"
        "      # second one a topic that has long been silent.\n";
    add(records + "_stopped",
        fmt::format("0 * (last_over_time({0}[{1}]) unless last_over_time({0}[{2}]))", records, memory, gap),
        {"for: " + duration_text(kOverdueMs)}, fmt::format("Records of {} have stopped coming", subject_));
    add(records + "_absent", fmt::format("absent_over_time({}[{}])", records, memory),
        {"for: " + duration_text(row_gap_ms())}, fmt::format("No record has come to {} for {}", source_, memory));
  }

  void add_blindness(const std::string& left_out_topic) {
    add(series_name(left_out_topic),
        fmt::format("max(weir_job_left_out_ratio{{job={}}}) > 0.01", json_text(table_.job)), {},
        fmt::format("{{{{ $value | humanizePercentage }}}} of the records of {} are left out, so its monitor may miss "
                    "failures; `weir consume {}` shows them",
                    source_, left_out_topic));
  }

  bool judges_windows() const { return table_.level >= kLevel0_6; }

  /// Empty if there is no rule. `comment` becomes the first line.
  std::string file(const std::string& comment, const std::string& group) const {
    if (text_.empty()) return "";
    const int64_t interval_s = std::clamp<int64_t>(table_.window_ms / 10'000, 1, 5);
    return fmt::format("# {}\ngroups:\n  - name: {}\n    interval: {}s\n    rules:\n{}", comment, json_text(group),
                       interval_s, text_);
  }

 private:
  /// Between a window's end and the next row.
  int64_t row_gap_ms() const { return table_.window_ms + table_.delay_ms; }

  std::string records_url(const std::string& column) const {
    std::string url = fmt::format("{{{{ $externalURL }}}}/?job={}&table={}&column={}", url_encoded(table_.job),
                                  url_encoded(table_.table), url_encoded(column));
    url += "&start={{ $labels.window_start }}&end={{ $labels.window_end }}";
    for (const std::string& key : table_.keys)
      url += fmt::format("&key.{}={{{{ or ({}) \"NULL\" | urlquery }}}}", url_encoded(key), key_in_template(key));
    return url;
  }

  void add(std::string name, const std::string& expr, const std::vector<std::string>& fields,
           const std::string& summary) {
    if (const int uses = ++uses_[name]; uses > 1) name += fmt::format("_{}", uses);
    text_ += fmt::format("      - alert: {}\n        expr: {}\n", name, expr);
    for (const std::string& field : fields) text_ += "        " + field + "\n";
    // A key named `severity` has to stay the label of that name, or the alerts of its values would become one.
    if (std::ranges::count(table_.keys, "severity") == 0) text_ += "        labels: {severity: warning}\n";
    text_ += fmt::format("        annotations:\n          summary: {}\n", json_text(summary));
  }

  const RuledTable& table_;
  const std::string source_;
  std::string subject_;  // the source with the keys of an alert
  std::string text_;
  std::map<std::string, int> uses_;  // by the name of a rule
};

}  // namespace

std::string series_name(std::string name) {
  std::ranges::replace_if(
      name, [](unsigned char c) { return c < 0x80 && std::isalnum(c) == 0; }, '_');
  return is_digit(name[0]) ? "_" + name : name;
}

Result<std::string> monitor_rules(const MonitorRequest& request, const MonitorDraft& draft, const RuledTable& table) {
  RuleWriter rules(table, request.topic);
  bool watches_silence = false;
  for (const std::string& alert : request.alerts) {
    TRY_ASSIGN(const Threshold t, parse_threshold(alert, draft));
    watches_silence |= t.holds_in_silence();
    rules.add_threshold(t);
  }
  if (watches_silence) rules.add_silence(draft.metrics[0]);
  if (rules.judges_windows()) rules.add_blindness(draft.left_out_topic);
  return rules.file(fmt::format("{}. After an edit, `weir alert apply` puts this file in force.", kMonitorMark),
                    draft.name);
}

}  // namespace weir::processor::host
