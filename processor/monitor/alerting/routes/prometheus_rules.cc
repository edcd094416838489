#include "processor/monitor/alerting/routes/prometheus_rules.h"

#include <algorithm>
#include <cstdlib>
#include <set>

#include "base/text/ascii.h"
#include "base/text/json_writer.h"
#include "base/text/time_text.h"
#include "base/text/url_text.h"
#include "processor/monitor/alert/templates.h"

namespace weir::processor::alert {
namespace {

const char* phase_name(RuleAlert::Phase phase) {
  return phase == RuleAlert::Phase::pending ? "pending" : phase == RuleAlert::Phase::firing ? "firing" : "inactive";
}

double in_seconds(int64_t ms) { return static_cast<double>(ms) / 1000; }

/// Prometheus always writes their values with an exponent.
void write_rule_alerts(JsonWriter& w, const RuleState& state, const AlertViewer& viewer) {
  for (const auto& [id, a] : state.alerts()) {
    if (a.phase == RuleAlert::Phase::resolved || !viewer.sees(a)) continue;
    w.begin_object().key("labels").raw(labels_json(a.labels)).key("annotations").raw(labels_json(a.annotations));
    w.field("state", phase_name(a.phase)).field("activeAt", rfc3339(a.active_ms));
    w.field("value", go_exponent(a.value)).end_object();
  }
}

/// Times of evaluations are known only to the node that evaluates; others leave them out.
void write_last_evaluation(JsonWriter& w, int64_t time_ms) {
  if (time_ms != 0) w.field("lastEvaluation", rfc3339(time_ms));
}

void write_rule(JsonWriter& w, const AlertDesk::ActiveRule& active, const AlertViewer& viewer, bool with_alerts) {
  const Rule& rule = active.state.rule();
  auto worst = RuleAlert::Phase::resolved;
  for (const auto& [id, a] : active.state.alerts())
    if (viewer.sees(a) && (a.phase == RuleAlert::Phase::firing || worst == RuleAlert::Phase::resolved)) worst = a.phase;
  w.begin_object();
  if (!rule.records) w.field("state", phase_name(worst));
  w.field("name", rule.name).field("query", rule.expr).key("labels").raw(labels_json(rule.labels));
  if (!active.problem.empty()) w.field("lastError", viewer.problem_of(active));
  write_last_evaluation(w, active.evaluated_ms);
  w.field("health", !active.evaluated ? "unknown" : active.problem.empty() ? "ok" : "err");
  if (const std::string why = viewer.why_it_cannot_fire(active); !why.empty()) w.field("cannot_fire", why);
  if (rule.records) {
    w.field("type", "recording").end_object();
    return;
  }
  w.field("duration", in_seconds(rule.for_ms)).field("keepFiringFor", in_seconds(rule.keep_firing_for_ms));
  w.key("annotations").raw(labels_json(rule.annotations)).key("alerts").begin_array();
  if (with_alerts) write_rule_alerts(w, active.state, viewer);
  w.end_array().field("type", "alerting");
  if (!rule.compared_expr.empty()) {  // our own fields, for charts
    w.field("id", active.id).field("compares", rule.compared_expr);
    if (!rule.sign.empty()) w.field("sign", rule.sign).field("threshold", rule.threshold);
  }
  w.end_object();
}

JsonWriter begin_success(const char* list) {
  JsonWriter w;
  w.begin_object().field("status", "success").key("data").begin_object().key(list).begin_array();
  return w;
}

/// The parameters of /api/v1/rules.
struct RuleSelection {
  std::set<std::string> names, groups, files;
  std::vector<Matchers> labels;  // one of them has to match
  std::string type, first_group;
  int64_t groups_max = INT64_MAX;
  bool with_alerts = true;

  Status add(const std::string& name, const std::string& value) {
    const auto expected = [&](const char* what) {
      return Error(ErrorCode::invalid_argument, "rules", "`" + name + "` has to be " + what);
    };
    const std::string word = ascii_lower(value);
    if (name == "rule_name[]") names.insert(value);
    if (name == "rule_group[]") groups.insert(value);
    if (name == "file[]") files.insert(value);
    if (value.empty()) return {};
    if (name == "group_next_token") first_group = value;
    if (name == "group_limit" && (groups_max = std::strtoll(value.c_str(), nullptr, 10)) <= 0)
      return expected("above 0");
    if (name == "type" && (type = word) != "alert" && type != "record") return expected("alert or record");
    if (name == "exclude_alerts") {
      with_alerts = word == "false" || word == "0";
      if (!with_alerts && word != "true" && word != "1") return expected("true or false");
    }
    if (name == "match[]") {
      TRY_ASSIGN(std::vector<LabelMatcher> list, Matchers::parse(value));
      TRY_ASSIGN(labels.emplace_back(), Matchers::compile(std::move(list)));
    }
    return {};
  }
  bool has(const Rule& rule) const {
    return (type.empty() || rule.records == (type == "record")) && (names.empty() || names.contains(rule.name)) &&
           (labels.empty() || std::ranges::any_of(labels, [&](const Matchers& m) { return m.match(rule.labels); }));
  }
  bool has(const ActiveGroup& g) const {
    if ((!groups.empty() && !groups.contains(g.group.name)) || (!files.empty() && !files.contains(g.file)))
      return false;
    return (type.empty() && names.empty() && labels.empty()) ||
           std::ranges::any_of(g.rules, [this](const auto& rule) { return has(rule->state.rule()); });
  }
};

}  // namespace

Result<std::string> prometheus_rules(const AlertDesk& desk, const AlertViewer& viewer, std::string_view query) {
  RuleSelection wanted;
  for (const auto& [name, value] : query_parameters(query)) TRY(wanted.add(name, value));
  JsonWriter w = begin_success("groups");
  for (const AlertDesk::ActiveGroup& g : desk.groups()) {
    const std::string token = fingerprint_text(fingerprint({{g.file, g.group.name}}));
    if (token == wanted.first_group) wanted.first_group.clear();
    if (!wanted.first_group.empty() || !wanted.has(g)) continue;
    if (wanted.groups_max-- == 0) return w.end_array().field("groupNextToken", token).end_object().end_object().take();
    int64_t last = 0;
    for (const auto& rule : g.rules) last = std::max(last, rule->evaluated_ms);
    w.begin_object().field("name", g.group.name).field("file", g.file);
    w.field("interval", in_seconds(g.interval_ms())).field("limit", g.group.alerts_max);
    write_last_evaluation(w, last);
    w.key("rules").begin_array();
    for (const auto& rule : g.rules)
      if (wanted.has(rule->state.rule())) write_rule(w, *rule, viewer, wanted.with_alerts);
    w.end_array().end_object();
  }
  if (!wanted.first_group.empty())
    return Error(ErrorCode::invalid_argument, "rules", "the group of `group_next_token` is gone; begin without it");
  return w.end_array().end_object().end_object().take();
}

std::string prometheus_alerts(const AlertDesk& desk, const AlertViewer& viewer) {
  JsonWriter w = begin_success("alerts");
  for (const AlertDesk::ActiveGroup& g : desk.groups())
    for (const auto& rule : g.rules) write_rule_alerts(w, rule->state, viewer);
  return w.end_array().end_object().end_object().take();
}

}  // namespace weir::processor::alert
