#include "broker/diagnosis/status/health_watch.h"

#include <algorithm>
#include <functional>

#include "broker/diagnosis/health/incidents.h"
#include "broker/diagnosis/health/seen_problems.h"

namespace weir::broker {
namespace {

constexpr Duration kFactsPatience = std::chrono::milliseconds(2000), kFactsPause = std::chrono::milliseconds(250);

struct Diagnosed {
  std::shared_ptr<service::DiagnosisView> diagnosis;  // null: facts may be on their way
  health::ProblemMemory memory;
  bool incomplete = false;
};

Diagnosed diagnosis_of(health::Facts facts, const ClusterSnapshot& cluster, const health::ProblemMemory& own,
                       bool may_wait) {
  std::vector<health::ProblemMemory> memories{own};
  for (const auto& [node, heard] : cluster.nodes) {
    facts.findings.evaluates_rules |= heard.state->evaluates_rules;
    facts.default_replication_factor = std::max(facts.default_replication_factor, heard.state->default_replicas);
    for (const auto& [id, part] : heard.lists->parts) {
      for (const NodeState::Finding& f : part->findings) {
        const auto severity = static_cast<service::Severity>(std::clamp<int>(f.severity, 0, 2));
        facts.findings.found.push_back({f.kind,
                                        f.subject,
                                        f.detail,
                                        severity,
                                        f.since_ms,
                                        f.count,
                                        {f.topic, f.group, f.job},
                                        f.next,
                                        f.of_outage,
                                        f.effect});
      }
    }
    if (node == cluster.self || std::abs(heard.clock_ahead_ms.value_or(0)) >= health::kClockSkewMsMax) continue;
    health::ProblemMemory& memory = memories.emplace_back(health::ProblemMemory{heard.state->diagnosed_ms, {}});
    for (const NodeState::KnownProblem& p : heard.state->problems) memory.since_ms[p.key] = p.since_ms;
  }
  Diagnosed out{.incomplete = health::may_be_incomplete(facts)};
  if (out.incomplete && may_wait) return out;
  out.diagnosis = std::make_shared<service::DiagnosisView>(health::diagnose(facts));
  out.memory = health::date_problems(*out.diagnosis, std::move(memories), facts.cluster.events, cluster.time_ms);
  out.diagnosis->incidents = health::incidents_of(out.diagnosis->problems);
  out.diagnosis->reduce = std::bind_front(health::problems_seen, std::move(facts));
  return out;
}

}  // namespace

void HealthWatch::begin() {
  patient_until_ = runtime_.now() + kFactsPatience;
  states_.refresh([this] { look(); });
}

void HealthWatch::look() {
  runs_.admit();
  const ClusterSnapshot cluster = states_.snapshot();
  const bool may_wait = !was_incomplete_ && runtime_.now() < patient_until_;
  work_.make<Diagnosed>([cluster, facts = facts_(cluster), memory = memory_,
                         may_wait] { return diagnosis_of(facts(), cluster, memory, may_wait); },
                        [this](Diagnosed& made) {
                          if (!made.diagnosis) return runtime_.arm_in(timer_, kFactsPause);
                          was_incomplete_ = made.incomplete;
                          std::swap(memory_, made.memory);
                          runs_.ended([&](const Done& done) { done(made.diagnosis); });
                        });
}

void HealthWatch::add_memory(NodeState& out) const {
  out.diagnosed_ms = memory_.time_ms;
  for (const auto& [key, since_ms] : memory_.since_ms) out.problems.push_back({key, since_ms});
}

}  // namespace weir::broker
