#include "processor/monitor/host/alert_desk.h"

#include <algorithm>

#include <fmt/format.h>

#include "processor/monitor/alert/json_fields.h"

namespace weir::processor::alert {
namespace {

/// How often the notifier gets all alerts, not only those that changed. Repeated notifications thus have recent values.
constexpr int64_t kReportMs = 60'000;

/// The rule's identity across restarts and edits of its file. Several rules may share a name.
std::string rule_id(const std::string& file, const std::string& group, const std::string& name, int number) {
  return fingerprint_text(
      fingerprint({{"file", file}, {"group", group}, {"name", name}, {"n", std::to_string(number)}}));
}

Alert report_of(const RuleAlert& a) {
  Alert out;
  out.labels = a.labels;
  out.annotations = a.annotations;
  out.starts_ms = a.fired_ms;
  if (a.phase == RuleAlert::Phase::resolved) out.ends_ms = a.resolved_ms;
  return out;
}

}  // namespace

void append(AlertDesk::Decision& decision, AlertDesk::Decision more) {
  std::move(more.records.begin(), more.records.end(), std::back_inserter(decision.records));
  std::move(more.notifications.begin(), more.notifications.end(), std::back_inserter(decision.notifications));
}

// Replaying.

void AlertDesk::replay(const AlertRecord& record) {
  const size_t slash = record.key.find('/');
  const std::string kind = record.key.substr(0, slash);
  const std::string name = slash == std::string::npos ? "" : record.key.substr(slash + 1);
  if (kind == "rules") {
    replay_file(name, record.value);
  } else if (kind == "state") {
    replay_state(name, record.value);
  } else if (kind == "health") {
    record.value ? (void)(healths_[name] = *record.value) : (void)healths_.erase(name);
    if (auto rule = rules_.find(name); rule != rules_.end()) {
      rule->second->evaluated = record.value.has_value();
      rule->second->problem = record.value.value_or("");
    }
  } else {
    notifier_.replay(record);
  }
}

void AlertDesk::emit(std::string key, std::optional<std::string> value, Decision& out) {
  out.records.push_back({std::move(key), std::move(value)});
  replay(out.records.back());
}

void AlertDesk::replay_file(const std::string& file, const std::optional<std::string>& text) {
  std::erase_if(groups_, [&](const ActiveGroup& g) {
    if (g.file != file) return false;
    for (const auto& rule : g.rules) {
      if (!rule->state.alerts().empty()) orphans_[rule->id] = rule->state.alerts();
      rules_.erase(rule->id);
    }
    return true;
  });
  files_.erase(file);
  if (!text) return;
  files_[file] = *text;
  auto groups = parse_rules(*text, check_);
  if (!groups) return;  // a newer version wrote it; files() still shows it
  for (RuleGroup& group : *groups) load(file, std::move(group));
  std::stable_sort(groups_.begin(), groups_.end(),
                   [](const ActiveGroup& a, const ActiveGroup& b) { return a.file < b.file; });
}

void AlertDesk::load(const std::string& file, RuleGroup group) {
  ActiveGroup active;
  active.file = file;
  std::map<std::string, int> seen;
  for (Rule& rule : std::exchange(group.rules, {})) {
    const std::string id = rule_id(file, group.name, rule.name, seen[rule.name]++);
    ActiveRule& added = *active.rules.emplace_back(new ActiveRule{id, RuleState(std::move(rule), group.alerts_max)});
    if (auto known = orphans_.extract(id))
      for (auto& [fingerprint, a] : known.mapped()) added.state.restore(fingerprint, std::move(a));
    if (auto health = healths_.find(id); health != healths_.end())
      added.evaluated = true, added.problem = health->second;
    rules_[id] = &added;
  }
  active.group = std::move(group);
  groups_.push_back(std::move(active));
}

void AlertDesk::replay_state(const std::string& key, const std::optional<std::string>& json) {
  const size_t slash = key.find('/');
  const std::string id = key.substr(0, slash);
  const uint64_t fingerprint = slash == std::string::npos ? 0 : std::strtoull(key.c_str() + slash + 1, nullptr, 16);
  RuleAlert alert;
  const bool there = json && from_json(*json, alert);
  if (auto rule = rules_.find(id); rule != rules_.end()) {
    there ? rule->second->state.restore(fingerprint, std::move(alert)) : rule->second->state.forget(fingerprint);
  } else if (there) {
    orphans_[id][fingerprint] = std::move(alert);
  } else if (auto alerts = orphans_.find(id); alerts != orphans_.end()) {
    alerts->second.erase(fingerprint);
    if (alerts->second.empty()) orphans_.erase(alerts);
  }
}

// Requests.

Result<AlertDesk::Decision> AlertDesk::request(const AlertRequest& r, int64_t now) {
  if (!r.notifications.empty()) return notifier_.configure(r.notifications, now);
  if (!r.apply.empty()) return apply(r.apply, r.text, now);
  if (!r.silence.matchers.empty()) return notifier_.silence(r.silence, now);
  if (!r.expire_silence.empty()) return notifier_.expire_silence(r.expire_silence, now);
  if (!r.acknowledge.empty()) return notifier_.acknowledge(r.acknowledge, r.by, now);
  return notifier_.receive(r.alerts, now);
}

Result<AlertDesk::Decision> AlertDesk::apply(const std::string& file, const std::string& text, int64_t now) {
  if (!text.empty()) {
    if (auto parsed = parse_rules(text, check_); !parsed) return parsed.error();
    if (files_.size() >= kFilesMax && !files_.contains(file))
      return Error(ErrorCode::limit_reached, "alert rules",
                   fmt::format("there are already {} rule files; delete one first", kFilesMax));
  }
  Decision out;
  emit("rules/" + file, text.empty() ? std::nullopt : std::optional(text), out);
  end_orphans(now, out);
  return out;
}

/// Ends the alerts of rules that no longer exist.
void AlertDesk::end_orphans(int64_t now, Decision& out) {
  std::vector<Alert> ended;
  for (const auto& [id, alerts] : std::map(orphans_)) {
    for (const auto& [fingerprint, a] : alerts) {
      if (a.phase == RuleAlert::Phase::firing) {
        Alert report = report_of(a);
        report.ends_ms = now;
        set_label(report.annotations, "reason", "its rule was deleted");
        ended.push_back(std::move(report));
      }
      emit("state/" + id + "/" + fingerprint_text(fingerprint), std::nullopt, out);
    }
  }
  for (const auto& [id, problem] : std::map(healths_))
    if (!rules_.contains(id)) emit("health/" + id, std::nullopt, out);
  append(out, notifier_.receive(std::move(ended), now));
}

// Evaluation.

int64_t AlertDesk::next_evaluation_ms(int64_t now) const {
  int64_t next = INT64_MAX;
  for (const ActiveGroup& g : groups_)
    if (!g.rules.empty()) next = std::min(next, (now / g.interval_ms() + 1) * g.interval_ms());
  return next;
}

AlertDesk::Decision AlertDesk::evaluate(int64_t time_ms, Expressions& expressions, std::vector<Series>& recorded) {
  Decision out;
  std::vector<Alert> reports;
  for (ActiveGroup& g : groups_) {
    if (time_ms % g.interval_ms() != 0) continue;
    for (auto& rule : g.rules) {
      Status status;
      if (rule->state.rule().records) {
        auto found = record_rule(rule->state.rule(), time_ms, expressions);
        if (found)
          std::move(found->begin(), found->end(), std::back_inserter(recorded));
        else
          status = found.error();
      } else {
        status = evaluate(*rule, g.interval_ms(), time_ms, expressions, reports, out);
      }
      rule->evaluated_ms = time_ms;
      set_health(*rule, status, out);
    }
  }
  if (!reports.empty()) append(out, notifier_.receive(std::move(reports), time_ms));
  return out;
}

/// If the rule cannot be evaluated, its alerts stay as they are: no news is not good news.
Status AlertDesk::evaluate(ActiveRule& rule, int64_t interval_ms, int64_t time_ms, Expressions& expressions,
                           std::vector<Alert>& reports, Decision& out) {
  TRY_ASSIGN(const std::vector<Finding> findings,
             alert::evaluate(rule.state.rule(), time_ms, interval_ms, expressions));
  TRY_ASSIGN(const std::set<uint64_t> changed, rule.state.step(time_ms, findings));
  const RuleAlerts& alerts = rule.state.alerts();
  std::set<uint64_t> ended;
  for (uint64_t id : changed) {
    const auto a = alerts.find(id);
    const std::optional<std::string> json = a == alerts.end() ? std::nullopt : std::optional(to_json(a->second));
    out.records.push_back({"state/" + rule.id + "/" + fingerprint_text(id), json});
    if (a != alerts.end() && a->second.phase == RuleAlert::Phase::resolved) ended.insert(id);
  }
  const auto blind = ended_without_samples(rule.state, ended, time_ms, expressions);
  const bool all = time_ms % kReportMs < interval_ms;
  for (const auto& [id, a] : alerts) {
    if (a.fired_ms == 0 || (!all && !changed.contains(id))) continue;
    Alert& report = reports.emplace_back(report_of(a));
    if (blind && blind->contains(id)) set_label(report.annotations, "reason", "its series has no more samples");
  }
  return {};
}

void AlertDesk::set_health(ActiveRule& rule, const Status& status, Decision& out) {
  const std::string problem = status                          ? ""
                              : status.error().detail.empty() ? status.error().message()
                                                              : status.error().detail;
  if (!rule.evaluated || rule.problem != problem) emit("health/" + rule.id, problem, out);
}

}  // namespace weir::processor::alert
