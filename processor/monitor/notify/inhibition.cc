#include "processor/monitor/notify/inhibition.h"

namespace weir::processor::alert {
namespace {

std::string equal_values(const Labels& labels, const std::vector<std::string>& names) {
  std::string out;
  for (const std::string& n : names) (out += label_value(labels, n)) += '\xff';
  return out;
}

}  // namespace

Inhibition::Inhibition(const std::vector<InhibitRule>& rules, const std::map<std::string, Alert>& alerts, int64_t now) {
  for (const InhibitRule& rule : rules) {
    Sources& sources = sources_.emplace_back();
    sources.rule = &rule;
    for (const auto& [id, alert] : alerts) {
      if (alert.resolved(now) || !rule.source.match(alert.labels)) continue;
      const std::string equal = equal_values(alert.labels, rule.equal);
      sources.all.emplace(equal, id);
      if (!rule.target.match(alert.labels)) sources.one_sided.emplace(equal, id);
    }
  }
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
