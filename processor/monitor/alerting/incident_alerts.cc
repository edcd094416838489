#include "processor/monitor/alerting/incident_alerts.h"

#include <algorithm>
#include <utility>

#include "base/cluster/time_marks.h"
#include "processor/monitor/alert/json_fields.h"
#include "processor/monitor/alert/sources.h"
#include "processor/monitor/alerting/desk/alert_desk.h"

namespace weir::processor::alert {
namespace {

constexpr size_t kIncidentAlertsMax = 100;
/// Messages hold ages and counts, and each change of an alert is a record.
constexpr int64_t kIncidentRefreshMs = 60'000;
/// After a restart, it takes so long to find all problems again.
constexpr int64_t kRediscoveryMs = 45'000;

}  // namespace

std::vector<Alert> alerts_of_incidents(const service::DiagnosisView& diagnosis) {
  std::vector<Alert> out;
  for (const service::IncidentView& incident : diagnosis.incidents) {
    const service::ProblemView& cause = diagnosis.problems.at(static_cast<size_t>(incident.causes.at(0)));
    if (cause.kind == "alert_firing" || (cause.kind == "more" && cause.subject == "alert_firing")) continue;
    if (out.size() == kIncidentAlertsMax) break;
    Alert& alert = out.emplace_back();
    set_label(alert.labels, kAlertName, kIncidentAlert);
    set_label(alert.labels, "incident", incident.id);
    set_label(alert.labels, "effect", incident.effect);
    set_label(alert.labels, "severity", service::severity_name(incident.severity));
    set_label(alert.annotations, "summary", incident.headline);
    set_label(alert.annotations, "description", cause.message);
    set_label(alert.annotations, "next", cause.next);
    alert.sender = kIncidentSender;
    alert.sources = kAnySource;
  }
  return out;
}

void IncidentAlerts::replay(const AlertRecord& record) {
  if (record.key == "notifications") {
    config_ = record;
    config_unread_ = true;
  } else if (record.key == AlertDesk::kConfigCrashKey) {
    config_crashes_ = record.value.has_value();
  } else if (record.key.starts_with("silence/") || record.key.starts_with("disabled/")) {
    spare_.replay(record);
  } else if (record.key.starts_with("alert/")) {
    const std::string id = record.key.substr(record.key.find('/') + 1);
    committed_.erase(id);
    if (!record.value || record.value->find(kIncidentAlert) == std::string::npos) return;
    if (Alert a; from_json(*record.value, a) && a.sender == kIncidentSender && a.ends_ms == 0) committed_.insert(id);
  }
}

void IncidentAlerts::reset() {
  committed_.clear();
  withdrawn_ = true;
}

void IncidentAlerts::look(std::vector<Alert> alerts, int64_t now) {
  if (!first_look_ms_) first_look_ms_ = now;
  pull_back(*first_look_ms_, now);
  for (auto& [id, seen] : seen_)
    if (lies_ahead(seen.last_ms, now))
      for (int64_t* time_ms : {&seen.first_ms, &seen.last_ms, &seen.committed_ms}) *time_ms = std::min(*time_ms, now);
  for (Alert& alert : alerts) {
    Seen& seen = seen_.try_emplace(alert.identity(), Seen{{}, now, now, now + kSettleMs}).first->second;
    if (committed_.contains(alert.identity())) seen.committed_ms = now;
    seen.last_ms = now;
    seen.alert = std::move(alert);
    seen.alert.starts_ms = seen.first_ms;
  }
  std::erase_if(seen_, [now](const auto& seen) { return std::abs(now - seen.second.last_ms) >= kSettleMs; });
}

std::vector<Alert> IncidentAlerts::reports(const Notifier& notifier, int64_t now) const {
  std::vector<Alert> out;
  if (!notifier.config().has_incidents) return out;
  for (const auto& [id, seen] : seen_) {
    const auto known = notifier.alerts().find(id);
    const bool fires = known != notifier.alerts().end() && known->second.ends_ms == 0;
    const int64_t waited_ms = seen.last_ms - (&notifier == &spare_ ? seen.committed_ms : seen.first_ms);
    if (fires ? now - known->second.updated_ms >= kIncidentRefreshMs : waited_ms >= kSettleMs)
      out.push_back(seen.alert);
  }
  for (const auto& [id, alert] : notifier.alerts()) {
    if (alert.sender != kIncidentSender || alert.ends_ms != 0 || seen_.contains(id)) continue;
    if (alert.starts_ms >= first_look_ms_ || now - kRediscoveryMs >= first_look_ms_)
      out.emplace_back(alert).ends_ms = now;
  }
  return out;
}

std::vector<Notification> IncidentAlerts::send_directly(int64_t now) {
  if (config_crashes_ || (seen_.empty() && spare_.next_ms() == INT64_MAX)) return {};
  if (std::exchange(config_unread_, false) && config_.value && *config_.value != spare_.config_text())
    (void)spare_.configure(*config_.value, now);  // the leader reports one that cannot be read
  spare_.follow_clock(now, {});
  Notifier::Decision out;
  if (std::exchange(withdrawn_, false)) out = spare_.take_over(now);
  spare_.receive(reports(spare_, now), now);
  append(out, spare_.tick(now));
  return std::move(out.notifications);
}

}  // namespace weir::processor::alert
