#include "processor/monitor/alerting/alert_findings.h"

#include <algorithm>
#include <array>
#include <map>

#include "base/text/ascii.h"

namespace weir::processor::alert {
namespace {

/// Severities are free text; these are the usual ones, as in the page's alerts.ts. One that is not known may matter.
service::Severity severity_of_alert(const Alert& alert) {
  const auto is = [given = ascii_lower(label_value(alert.labels, "severity"))](const char* word) {
    return given == word;
  };
  if (std::ranges::any_of(
          std::array{"critical", "crit", "page", "error", "emergency", "fatal", "disaster", "high", "p1"}, is))
    return service::Severity::critical;
  const bool harmless = std::ranges::any_of(std::array{"info", "information", "notice", "none", "debug", "low"}, is);
  return harmless ? service::Severity::info : service::Severity::warning;
}

std::string sentence_of_alert(const Alert& alert) {
  for (const char* name : {"summary", "description", "message", "reason"})
    if (const std::string_view text = label_value(alert.annotations, name); !text.empty()) return std::string(text);
  return {};
}

/// Whether the time from the rule's last evaluation to its next is far beyond its interval.
bool misses_evaluations(const ActiveGroup& group, const ActiveRule& rule, int64_t now) {
  if (rule.evaluated_ms == 0 || rule.off || !rule.error.empty() || group.held) return false;
  const int64_t gap_ms = std::max({now, group.time_ms, rule.rest_until_ms}) - rule.evaluated_ms;
  return gap_ms - group.interval_ms() >= std::max(group.interval_ms(), RuleSchedule::kCatchUpMs);
}

}  // namespace

std::vector<service::Finding> rules_without_metrics(
    const AlertDesk& desk, const std::function<std::string(const std::string& expr)>& missing) {
  constexpr size_t kNotesMax = 5;
  std::vector<service::Finding> out;
  for (const ActiveGroup& group : desk.groups()) {
    for (const auto& rule : group.rules) {
      if (out.size() == kNotesMax) return out;
      if (const std::string metric = missing(rule->state.rule().expr); !metric.empty())
        out.push_back({.kind = "not_advancing",
                       .subject = "Rule " + rule->state.rule().name,
                       .detail = "It can find nothing, because there is no metric `" + metric +
                                 "`. Check that name, and the metric's sender.",
                       .severity = service::Severity::info,
                       .next = "weir alert ls"});
    }
  }
  return out;
}

std::vector<service::Finding> alert_findings(const AlertDesk& desk, int64_t now, bool with_texts) {
  const auto shown = [with_texts](const std::string& text) {
    return with_texts ? text : "`weir alert ls` tells more.";
  };
  std::vector<service::Finding> out;
  if (!desk.rules().options().safe_mode.empty()) return out;  // that is a problem of its own
  if (!desk.rules().paused().empty()) out.push_back({"rules_paused", "rules", desk.rules().paused()});
  for (const auto& [file, why] : desk.rules().unreadable()) out.push_back({"rule_file_unreadable", file, why});
  for (const ActiveGroup& group : desk.groups())
    for (const auto& rule : group.rules)
      if (!rule->error.empty())
        out.push_back({.kind = "rule_broken",
                       .subject = rule->state.rule().name,
                       .detail = shown(rule->error),
                       .of_outage = rule->state.rule().records && desk.writes_fail()});
  for (const ActiveGroup& group : desk.groups())
    if (desk.rules().paused().empty() &&
        std::ranges::any_of(group.rules, [&](const auto& rule) { return misses_evaluations(group, *rule, now); }))
      out.push_back({.kind = "not_advancing",
                     .subject = with_texts ? "Rule group " + group.group.name : "A rule group",
                     .detail = "It misses evaluations, because rules take too long. Select fewer series or shorter "
                               "ranges, or raise its `interval`.",
                     .next = "weir alert ls"});
  for (const auto& [name, drop] : desk.notifier().recent_drops()) out.push_back({"alert_dropped", name, drop.why});
  if (!desk.config_problem().empty()) out.push_back({"notify_config_refused", "notifications", desk.config_problem()});
  for (const auto& [receiver, why] : desk.notifier().disabled()) out.push_back({"receiver_disabled", receiver, why});
  for (const auto& [receiver, why] : desk.notifier().failing())
    out.push_back({"receiver_failing", receiver, shown(why)});

  std::map<std::string, service::Finding> firing;
  for (const Alert* alert : desk.notifier().unattended(now)) {
    const service::Severity severity = severity_of_alert(*alert);
    if (severity == service::Severity::info || alert->sender == kIncidentSender) continue;
    const std::string name(label_value(alert->labels, kAlertName));
    service::Finding& all = firing[name];
    if (all.kind.empty()) all = {"alert_firing", name, "", service::Severity::info, alert->starts_ms, 0};
    if (severity > all.severity) all.severity = severity, all.detail = shown(sentence_of_alert(*alert));
    all.since_ms = std::min(all.since_ms, alert->starts_ms);
    ++all.count;
  }
  for (auto& [name, finding] : firing) out.push_back(std::move(finding));
  return out;
}

}  // namespace weir::processor::alert
