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

}  // namespace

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
      if (!rule->error.empty()) out.push_back({"rule_broken", rule->state.rule().name, shown(rule->error)});
  for (const auto& [name, drop] : desk.notifier().recent_drops()) out.push_back({"alert_dropped", name, drop.why});
  if (!desk.config_problem().empty()) out.push_back({"notify_config_refused", "notifications", desk.config_problem()});
  for (const auto& [receiver, why] : desk.notifier().disabled()) out.push_back({"receiver_disabled", receiver, why});
  for (const auto& [receiver, why] : desk.notifier().failing())
    out.push_back({"receiver_failing", receiver, shown(why)});

  std::map<std::string, service::Finding> firing;
  for (const Alert* alert : desk.notifier().unattended(now)) {
    const service::Severity severity = severity_of_alert(*alert);
    if (severity == service::Severity::info) continue;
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
