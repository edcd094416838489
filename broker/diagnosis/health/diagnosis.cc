#include "broker/diagnosis/health/diagnosis.h"

#include <algorithm>

#include "base/cluster/own_topics.h"
#include "base/views/partition_judge.h"
#include "broker/diagnosis/health/problem_list.h"

namespace weir::broker::health {
namespace {

bool alerts_are_unknown(const Facts& f) {
  return !f.findings.evaluates_rules &&
         std::ranges::count(f.cluster.topics, kAlertsTopic, &service::TopicView::name) > 0;
}

}  // namespace

service::DiagnosisView diagnose(const Facts& facts) {
  ProblemList out;
  add_node_problems(facts, out);
  add_service_findings(facts, out);
  if (facts.starting) return out.finish(facts);
  add_store_problem(facts, out);
  add_partition_problems(facts, out);
  if (alerts_are_unknown(facts)) out.add("alerts_unknown", "alerts", {"/alerts", "weir alert ls"});
  add_transaction_problems(facts, out);
  add_group_problems(facts, out);
  add_job_problems(facts, out);
  return out.finish(facts);
}

bool may_be_incomplete(const Facts& facts) {
  const auto is_in_doubt = [](const service::NodeView& n) {
    return n.alive && !service::is_silent(n) && (n.silent_ms || !n.uptime_ms);
  };
  return !facts.starting &&
         (!facts.jobs.current || alerts_are_unknown(facts) || std::ranges::any_of(facts.cluster.nodes, is_in_doubt));
}

}  // namespace weir::broker::health
