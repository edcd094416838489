#include "processor/monitor/notify/inhibition.h"

#include <algorithm>

namespace weir::processor::alert {
namespace {

std::string equal_values(const Labels& labels, const std::vector<std::string>& names) {
  std::string out;
  for (const std::string& n : names) (out += label_value(labels, n)) += '\xff';
  return out;
}

}  // namespace

Inhibition::Inhibition(const std::vector<InhibitRule>& rules, const std::map<std::string, Alert>& alerts, int64_t now)
    : until_ms_(INT64_MAX) {
  for (const InhibitRule& rule : rules) {
    Sources& sources = sources_.emplace_back();
    sources.rule = &rule;
    for (const auto& [id, alert] : alerts) {
      if (!rule.source.match(alert.labels)) continue;
      if (alert.resolved(now)) {
        from_ms_ = std::max(from_ms_, alert.ends_ms);
        continue;
      }
      if (alert.ends_ms != 0) until_ms_ = std::min(until_ms_, alert.ends_ms);
      const std::string equal = equal_values(alert.labels, rule.equal);
      sources.all.emplace(equal, id);
      if (!rule.target.match(alert.labels)) sources.one_sided.emplace(equal, id);
    }
  }
}

bool Inhibition::depends_on(const Labels& labels) const {
  return std::ranges::any_of(sources_, [&](const Sources& s) { return s.rule->source.match(labels); });
}

std::vector<std::string> Inhibition::muting(const Labels& labels) const {
  std::vector<std::string> out;
  for (const Sources& s : sources_) {
    if (!s.rule->target.match(labels)) continue;
    // Alerts that match both sides mute neither each other nor themselves.
    const auto& candidates = s.rule->source.match(labels) ? s.one_sided : s.all;
    if (auto it = candidates.find(equal_values(labels, s.rule->equal)); it != candidates.end())
      out.push_back(it->second);
  }
  return out;
}

}  // namespace weir::processor::alert
