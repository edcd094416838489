#include "broker/status/health_watch.h"

#include <algorithm>
#include <functional>

#include "broker/health/incidents.h"
#include "broker/health/seen_problems.h"

namespace weir::broker {
namespace {

constexpr Duration kFactsPatience = std::chrono::milliseconds(2000), kFactsPause = std::chrono::milliseconds(250);

}  // namespace

void HealthWatch::diagnose(Done done) {
  waiting_.push_back(std::move(done));
  if (waiting_.size() > 1) return;
  patient_until_ = runtime_.now() + kFactsPatience;
  states_.refresh([this] { look(); });
}

void HealthWatch::look() {
  health::Facts facts = facts_();
  std::vector<health::ProblemMemory> memories{memory_};
  for (const auto& [id, heard] : states_.all()) {
    facts.findings.evaluates_rules |= heard.state.evaluates_rules;
    for (const NodeState::Finding& f : heard.state.findings) {
      const auto severity = static_cast<service::Severity>(std::clamp<int>(f.severity, 0, 2));
      facts.findings.found.push_back(
          {f.kind, f.subject, f.detail, severity, f.since_ms, f.count, {f.topic, f.group, f.job}, f.next, f.of_outage});
    }
    if (id == facts.cluster.local_node || std::abs(heard.clock_ahead_ms.value_or(0)) >= health::kClockSkewMsMax)
      continue;
    health::ProblemMemory& memory = memories.emplace_back(health::ProblemMemory{heard.state.diagnosed_ms, {}});
    for (const NodeState::KnownProblem& p : heard.state.problems) memory.since_ms[p.key] = p.since_ms;
  }
  const bool incomplete = health::may_be_incomplete(facts);
  if (incomplete && !was_incomplete_ && runtime_.now() < patient_until_) return runtime_.arm_in(timer_, kFactsPause);
  was_incomplete_ = incomplete;
  const auto diagnosis = std::make_shared<service::DiagnosisView>(health::diagnose(facts));
  memory_ = health::date_problems(*diagnosis, std::move(memories), facts.cluster.time_ms);
  diagnosis->incidents = health::incidents_of(diagnosis->problems);
  diagnosis->reduce = std::bind_front(health::problems_seen, std::move(facts));
  for (const Done& done : std::exchange(waiting_, {})) done(diagnosis);
}

void HealthWatch::add_memory(NodeState& out) const {
  out.diagnosed_ms = memory_.time_ms;
  for (const auto& [key, since_ms] : memory_.since_ms) out.problems.push_back({key, since_ms});
}

}  // namespace weir::broker
