#include "processor/monitor/alerting/alert_findings.h"

#include <algorithm>
#include <array>
#include <map>

#include "base/service/first_findings.h"
#include "base/text/ascii.h"
#include "base/text/shell_word.h"
#include "processor/monitor/alerting/routes/alert_rights.h"
#include "processor/monitor/alerting/routes/rule_checks.h"

namespace weir::processor::alert {
namespace {

constexpr int64_t kRulesNamed = 50;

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
  for (const char* name : {"summary", "description", "message", "reason"}) {
    const std::string_view text = label_value(alert.annotations, name);
    const size_t last = text.find_last_not_of(" \n");
    if (last != std::string_view::npos) return std::string(text.substr(0, last + 1));
  }
  return {};
}

/// Whether the time from the rule's last evaluation to its next is far beyond its interval.
bool misses_evaluations(const ActiveGroup& group, const ActiveRule& rule, int64_t now) {
  if (rule.evaluated_ms == 0 || rule.off || !rule.error.empty() || group.held) return false;
  const int64_t gap_ms = std::max({now, group.time_ms, rule.rest_until_ms}) - rule.evaluated_ms;
  return gap_ms - group.interval_ms() >= std::max(group.interval_ms(), RuleSchedule::kCatchUpMs);
}

/// These are only notes: nothing tells a renamed metric from a counter that exists only after errors.
void add_rules_without_data(const AlertDesk& desk, bool with_texts, std::vector<service::Finding>& out) {
  std::vector<const ActiveRule*> rules;
  for (const ActiveGroup& group : desk.groups())
    for (const auto& rule : group.rules)
      if (rule->missing && rule->data_checked_ms - rule->first_checked_ms >= AlertDesk::kDataCheckMs)
        rules.push_back(rule.get());
  const auto finding_of = [&](const ActiveRule* rule) {
    const std::string& name = rule->state.rule().name;
    const std::string why = with_texts ? rule->missing->why : kHiddenMissingData;
    service::Finding found{
        .kind = "rule_without_data",
        .subject = name,
        .detail = with_end_mark(why) + " Unless that is meant, correct the rule or check the sender.",
        .severity = service::Severity::info,
        .next = "weir alert ls"};
    if (!with_texts || !rule->missing->no_such_metric) return found;
    found.kind = "not_advancing";
    found.subject = "Rule " + name;
    found.detail = found.subject + " finds no data, because " + found.detail;
    found.effect = "alerts_missed";
    return found;
  };
  service::add_first_findings(rules, kRulesNamed, finding_of, out);
}

std::string command_to_edit(const std::string& file) {
  return file.starts_with('-') ? "weir alert edit -- " + shell_word(file) : "weir alert edit " + shell_word(file);
}

/// These are notes, too: such a rule may still fire in some cases.
void add_miswritten_rules(const AlertDesk& desk, bool with_texts, std::vector<service::Finding>& out) {
  std::vector<std::pair<const ActiveGroup*, const ActiveRule*>> rules;
  for (const ActiveGroup& group : desk.groups())
    for (const auto& rule : group.rules)
      if (!rule->missing && !(rule->changing_label.empty() && rule->warning.empty()))
        rules.emplace_back(&group, rule.get());
  const auto finding_of = [&](const std::pair<const ActiveGroup*, const ActiveRule*>& placed) {
    const auto [group, rule] = placed;
    const std::string subject = "Rule " + rule->state.rule().name;
    const std::string& why = rule->changing_label.empty() ? rule->warning : rule->changing_label;
    return service::Finding{.kind = "not_advancing",
                            .subject = subject,
                            .detail = subject + " may never fire" + (with_texts ? ": " + why : "") + ".",
                            .severity = service::Severity::info,
                            .next = with_texts ? command_to_edit(group->file) : "weir alert ls",
                            .effect = "alerts_missed"};
  };
  service::add_first_findings(rules, kRulesNamed, finding_of, out);
}

}  // namespace

std::vector<service::Finding> alert_findings(const AlertDesk& desk, int64_t now, bool with_texts) {
  const auto shown = [with_texts](const std::string& text) {
    return with_texts ? text : "`weir alert ls` tells more.";
  };
  std::vector<service::Finding> out;
  if (!desk.rules().options().safe_mode.empty()) return out;  // that is a problem of its own
  if (!desk.rules().paused().empty()) out.push_back({"rules_paused", "rules", desk.rules().paused()});
  for (const auto& [file, why] : desk.rules().unreadable())
    out.push_back({.kind = "rule_file_unreadable", .subject = file, .detail = why, .next = command_to_edit(file)});
  for (const ActiveGroup& group : desk.groups())
    for (const auto& rule : group.rules)
      if (!rule->error.empty())
        out.push_back({.kind = "rule_broken",
                       .subject = rule->state.rule().name,
                       .detail = shown(rule->error),
                       .next = with_texts ? command_to_edit(group.file) : "",
                       .of_outage = rule->state.rule().records && desk.writes_fail()});
  for (const ActiveGroup& group : desk.groups())
    if (desk.rules().paused().empty() &&
        std::ranges::any_of(group.rules, [&](const auto& rule) { return misses_evaluations(group, *rule, now); }))
      out.push_back({.kind = "not_advancing",
                     .subject = with_texts ? "Rule group " + group.group.name : "A rule group",
                     .detail = (with_texts ? "Rule group " + group.group.name : "A rule group") +
                               " misses evaluations, so its alerts come late. Select fewer series or shorter ranges, "
                               "or raise its `interval`.",
                     .next = with_texts ? command_to_edit(group.file) : "weir alert show",
                     .effect = "alerts_missed"});
  if (desk.rules().paused().empty()) add_rules_without_data(desk, with_texts, out);
  add_miswritten_rules(desk, with_texts, out);
  for (const auto& [name, drop] : desk.notifier().recent_drops()) out.push_back({"alert_dropped", name, drop.why});
  if (!desk.config_problem().empty()) out.push_back({"notify_config_refused", "notifications", desk.config_problem()});
  for (const auto& [receiver, why] : desk.notifier().disabled()) out.push_back({"receiver_disabled", receiver, why});
  for (const auto& [receiver, why] : desk.notifier().failing(now))
    out.push_back({"receiver_failing", receiver, shown(why)});

  std::map<std::string, service::Finding> firing;
  for (const Alert* alert : desk.notifier().unattended(now)) {
    const service::Severity severity = severity_of_alert(*alert);
    if (severity == service::Severity::info || alert->sender == kIncidentSender) continue;
    const std::string name(label_value(alert->labels, kAlertName));
    service::Finding& all = firing[name];
    if (all.kind.empty()) all = {"alert_firing", name, "", service::Severity::info, alert->starts_ms, 0};
    if (severity > all.severity && with_texts) all.detail = sentence_of_alert(*alert);
    all.severity = std::max(all.severity, severity);
    all.since_ms = std::min(all.since_ms, alert->starts_ms);
    ++all.count;
  }
  for (auto& [name, finding] : firing) out.push_back(std::move(finding));
  return out;
}

}  // namespace weir::processor::alert
