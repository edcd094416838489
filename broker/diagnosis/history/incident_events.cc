#include "broker/diagnosis/history/incident_events.h"

#include <algorithm>

#include "base/cluster/time_marks.h"
#include "broker/diagnosis/health/problem_list.h"

namespace weir::broker {
namespace {

using service::EventKind;
using service::EventView;

constexpr size_t kKnownIncidentsMax = 5000, kIncidentIdBytesMax = 500;

bool is_open(const EventView& e) { return e.state == "began" || e.state == "firing"; }

EventView beginning_of(const service::IncidentView& incident, const service::ProblemView& cause, WallMillis now) {
  const bool is_alert = cause.kind == "alert_firing";
  EventView e{.time_ms = incident.since_ms.value_or(now), .kind = is_alert ? EventKind::alert : EventKind::problem};
  e.state = is_alert ? "firing" : "began";
  e.subject = is_alert ? cause.subject : incident.id;
  if (e.subject->size() > kIncidentIdBytesMax) e.subject = cause.kind;
  e.severity = service::severity_name(incident.severity);
  if (!is_alert) e.reason = incident.headline + " " + cause.message;
  return e;
}

}  // namespace

void IncidentEvents::replay(const EventView& event, WallMillis now) {
  if ((event.kind != EventKind::problem && event.kind != EventKind::alert) || !event.subject) return;
  if (known_.size() >= kKnownIncidentsMax) std::erase_if(known_, [](const auto& k) { return !is_open(k.second.last); });
  if (known_.size() >= kKnownIncidentsMax) known_.clear();  // clients may write anything to the topic
  // A node that was cut off writes its events late.
  Known& known = known_[{event.kind, *event.subject}];
  if (event.time_ms >= known.last.time_ms || lies_ahead(known.last.time_ms, now)) known = {event};
}

std::vector<EventView> IncidentEvents::missing(const service::DiagnosisView& diagnosis, WallMillis now) {
  for (auto& [key, known] : known_) {
    pull_back(known.last.time_ms, now);
    pull_back(known.gone_ms, now);
  }
  std::map<Key, EventView> present;
  for (const service::IncidentView& incident : diagnosis.incidents) {
    const service::ProblemView& cause = diagnosis.problems.at(static_cast<size_t>(incident.causes.at(0)));
    const EventView e = beginning_of(incident, cause, now);
    const bool may_pass = e.kind == EventKind::problem && !health::kind_named(cause.kind).is_loss;
    if (!may_pass || std::abs(now - e.time_ms) >= kLastsMs) present.try_emplace({e.kind, e.subject.value_or("")}, e);
  }
  std::vector<EventView> out;
  for (auto& [key, e] : present) {
    if (const auto known = known_.find(key); known != known_.end()) {
      const EventView& last = known->second.last;
      if (is_open(last) && (last.severity == "critical" || e.severity != "critical")) continue;
      if (e.time_ms <= last.time_ms || is_open(last)) e.time_ms = std::max(now, last.time_ms + 1);
    }
    out.push_back(e);
  }
  // What a node cannot see has not ended.
  const bool is_blind = std::ranges::any_of(diagnosis.problems, [](const service::ProblemView& p) {
    return !p.muted && (p.kind.ends_with("_unknown") || p.kind == "quorum_lost" || p.kind == "node_silent");
  });
  for (auto& [key, known] : known_) {
    const bool is_gone = is_open(known.last) && !is_blind && !present.contains(key);
    known.gone_ms = !is_gone ? 0 : known.gone_ms > 0 ? known.gone_ms : now;
    if (!is_gone || now - known.gone_ms < kLastsMs) continue;
    EventView& e = out.emplace_back(known.last);
    e.time_ms = std::max(known.gone_ms, e.time_ms + 1);
    e.state = e.kind == EventKind::alert ? "resolved" : "ended";
    e.text.clear();
  }
  return out;
}

}  // namespace weir::broker
