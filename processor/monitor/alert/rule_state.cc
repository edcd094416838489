#include "processor/monitor/alert/rule_state.h"

#include <fmt/format.h>

#include "base/util/check.h"
#include "processor/monitor/alert/alert_labels.h"

namespace weir::processor::alert {
namespace {

using Phase = RuleAlert::Phase;

constexpr int64_t kResolvedKeptMs = 15 * 60'000;
constexpr int64_t kAlertsMax = 10'000;
constexpr size_t kTextBytesMax = 10'000;

std::vector<std::pair<std::string, Template>> compiled(const Labels& texts) {
  std::vector<std::pair<std::string, Template>> out;
  for (const Label& t : texts) {
    auto parsed = Template::parse(t.value);
    CHECK(parsed.ok(), "a rule with an unchecked template", t.name);
    out.emplace_back(t.name, std::move(*parsed));
  }
  return out;
}

}  // namespace

RuleState::RuleState(Rule rule, int64_t alerts_max)
    : rule_(std::move(rule)),
      alerts_max_(static_cast<size_t>(alerts_max > 0 ? std::min(alerts_max, kAlertsMax) : kAlertsMax)),
      labels_(compiled(rule_.labels)),
      annotations_(compiled(rule_.annotations)) {}

void RuleState::restore(uint64_t fingerprint, RuleAlert a) {
  last_ms_ = std::max({last_ms_, a.active_ms, a.fired_ms, a.resolved_ms, a.keep_firing_since});
  alerts_[fingerprint] = std::move(a);
}

RuleAlert RuleState::describe(const Finding& f) const {
  auto render = [&f](const Template& t) { return t.render(f.labels, f.value).substr(0, kTextBytesMax); };
  RuleAlert a;
  a.labels = f.labels;
  set_label(a.labels, kMetricName, "");
  for (const auto& [name, text] : labels_) set_label(a.labels, name, render(text));
  set_label(a.labels, kAlertName, rule_.name);
  for (const auto& [name, text] : annotations_) set_label(a.annotations, name, render(text));
  if (!f.reason.empty()) set_label(a.annotations, "reason", f.reason);
  a.value = f.value;
  return a;
}

/// The alerts that the findings start or keep.
Result<RuleAlerts> RuleState::describe_all(const std::vector<Finding>& findings) const {
  RuleAlerts out;
  for (const Finding& f : findings) {
    RuleAlert a = describe(f);
    const uint64_t id = fingerprint(a.labels);
    const auto known = alerts_.find(id);
    if (!f.starts && (known == alerts_.end() || known->second.phase == Phase::resolved)) continue;
    if (out.size() >= alerts_max_)
      return Error(ErrorCode::limit_reached, "alert rule",
                   fmt::format("`{}` has more than {} alerts; aggregate its series", rule_.name, alerts_max_));
    const std::string text = labels_text(a.labels);
    if (!out.emplace(id, std::move(a)).second)
      return Error(ErrorCode::invalid_argument, "alert rule",
                   fmt::format("`{}` has two alerts with the labels {}", rule_.name, text));
  }
  return out;
}

Result<std::set<uint64_t>> RuleState::step(int64_t time_ms, const std::vector<Finding>& findings) {
  std::set<uint64_t> changed;
  if (time_ms <= last_ms_) return changed;
  TRY_ASSIGN(RuleAlerts seen, describe_all(findings));
  last_ms_ = time_ms;
  for (auto it = alerts_.begin(); it != alerts_.end();) {
    const auto next = std::next(it);
    if (!seen.contains(it->first) && not_found(it->second, time_ms)) {
      changed.insert(it->first);
      const RuleAlert& a = it->second;
      if (a.phase == Phase::pending || (a.phase == Phase::resolved && a.resolved_ms < time_ms)) alerts_.erase(it);
    }
    it = next;
  }
  for (auto& [id, a] : seen)
    if (found(id, std::move(a), time_ms)) changed.insert(id);
  return changed;
}

/// Returns whether the alert has changed.
bool RuleState::found(uint64_t id, RuleAlert&& seen, int64_t time_ms) {
  auto [it, starts] = alerts_.try_emplace(id);
  RuleAlert& a = it->second;
  starts |= a.phase == Phase::resolved;
  bool changed = starts;
  if (starts) {
    a = std::move(seen);
    a.active_ms = time_ms;
  } else {
    a.value = seen.value;
    a.annotations = std::move(seen.annotations);
    changed = std::exchange(a.keep_firing_since, 0) != 0;
  }
  if (a.phase == Phase::pending && time_ms - a.active_ms >= rule_.for_ms) {
    a.phase = Phase::firing;
    a.fired_ms = time_ms;
    changed = true;
  }
  return changed;
}

/// Returns whether the alert has changed, or is to be removed: if it was pending, or ended long ago.
bool RuleState::not_found(RuleAlert& a, int64_t time_ms) const {
  if (a.phase == Phase::pending) return true;
  if (a.phase == Phase::resolved) return time_ms - a.resolved_ms > kResolvedKeptMs;
  const bool begins = a.keep_firing_since == 0;
  if (begins) a.keep_firing_since = time_ms;
  if (time_ms - a.keep_firing_since < rule_.keep_firing_for_ms) return begins;
  a.keep_firing_since = 0;
  a.phase = Phase::resolved;
  a.resolved_ms = time_ms;
  return true;
}

}  // namespace weir::processor::alert
