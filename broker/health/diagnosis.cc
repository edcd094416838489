#include "broker/health/diagnosis.h"

#include <algorithm>

#include "base/util/own_topics.h"
#include "base/views/partition_judge.h"
#include "broker/health/problem_list.h"

namespace weir::broker::health {
namespace {

bool alerts_are_unknown(const Facts& f) {
  return !f.findings.evaluates_rules &&
         std::ranges::count(f.cluster.topics, kAlertsTopic, &service::TopicView::name) > 0;
}

void add_service_findings(const Facts& f, ProblemList& out) {
  for (const service::Finding& found : f.findings.found) {
    // A node that has not joined its cluster knows only what may keep it out.
    if (f.starting && found.kind != "peer_unreachable" && found.kind != "login_of_node_refused" &&
        !found.kind.starts_with("certificate_"))
      continue;
    // A later release may know more kinds.
    const auto kind = std::ranges::find(problem_kinds(), found.kind, &ProblemKind::name);
    if (kind == problem_kinds().end() || !kind->from_service) continue;
    const bool of_node = found.kind == "scrape_config_refused" || found.kind == "listener_open" ||
                         found.kind == "records_set_aside" || found.kind == "peer_unreachable" ||
                         found.kind == "samples_replaced" || found.kind.starts_with("certificate_") ||
                         found.kind.starts_with("login_");
    ProblemView& p = out.add(found.kind, found.subject,
                             of_node
                                 ? ProblemList::Place{"/cluster", found.kind == "listener_open"
                                                                      ? "weir config describe broker " + found.subject
                                                                      : "weir health --wait 1m"}
                                 : ProblemList::Place{"/alerts", "weir alert ls"},
                             {{{"name", found.subject}, {"why", found.detail}, {"n", found.count}}});
    p.severity = found.severity;
    if (found.since_ms > 0) p.since_ms = found.since_ms;
  }
  if (!f.starting && alerts_are_unknown(f)) out.add("alerts_unknown", "alerts", {"/alerts", "weir alert ls"});
}

}  // namespace

service::DiagnosisView diagnose(const Facts& facts) {
  ProblemList out;
  add_node_problems(facts, out);
  add_service_findings(facts, out);
  if (facts.starting) return out.finish();
  add_partition_problems(facts, out);
  add_transaction_problems(facts, out);
  add_group_problems(facts, out);
  add_job_problems(facts, out);
  return out.finish();
}

bool may_be_incomplete(const Facts& facts) {
  const auto is_in_doubt = [](const service::NodeView& n) {
    return n.alive && !service::is_silent(n) && (n.silent_ms || !n.uptime_ms);
  };
  return !facts.starting &&
         (!facts.jobs.current || alerts_are_unknown(facts) || std::ranges::any_of(facts.cluster.nodes, is_in_doubt));
}

}  // namespace weir::broker::health
