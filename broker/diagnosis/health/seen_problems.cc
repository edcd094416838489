#include "broker/diagnosis/health/seen_problems.h"

#include <algorithm>
#include <initializer_list>
#include <tuple>
#include <utility>

#include "base/views/mutes.h"
#include "broker/diagnosis/health/incidents.h"
#include "broker/diagnosis/health/muting.h"
#include "broker/diagnosis/health/problem_list.h"

namespace weir::broker::health {
namespace {

bool is_of_family(const ProblemView& p, std::initializer_list<std::string_view> prefixes) {
  const std::string& kind = p.kind == "more" ? p.subject : p.kind;
  return std::ranges::any_of(prefixes, [&](std::string_view prefix) { return kind.starts_with(prefix); });
}

bool names_resources(const ProblemView& p) {
  return is_of_family(p,
                      {"topic_", "partitions_", "replicas_", "transaction_", "job", "sink_", "group_", "quorum_lost"});
}

bool may_be_finding(const ProblemView& p) { return kind_named(p.kind == "more" ? p.subject : p.kind).from_service; }

bool is_for_everybody(const ProblemView& p) {
  return is_of_family(
      p, {"node_starting", "node_down", "node_silent", "node_safe_mode", "electing", "address_unreachable"});
}

/// For the other problems. One that is about nothing needs Describe on the cluster, unless its kind is listed here.
bool is_problem_seen(const ProblemView& p, const Facts& seen, service::Sight& sight) {
  const auto& [topic, group, job] = p.about;
  if ((!topic.empty() && !sight.sees_topic(topic)) || (!group.empty() && !sight.sees_group(group))) return false;
  if (!job.empty()) return std::ranges::count(seen.jobs.jobs, job, &service::JobView::name) > 0;
  if (!topic.empty() || !group.empty()) return p.kind != "client_throttled" || sight.sees_cluster();
  if (is_for_everybody(p)) return true;
  if (is_of_family(p, {"alert", "rule"})) return sight.sees_cluster(auth::kRules);
  if (is_of_family(p, {"receiver_", "notify_"})) return sight.sees_cluster(auth::kReceivers);
  return sight.sees_cluster();
}

/// Replaces a button that the user may not press by a link.
void offer_only_allowed(ProblemView& p, const auth::Rights& rights) {
  if (!p.button.method) return;
  if (kind_named(p.kind).is_loss) {
    if (!rights.may(auth::Operation::alter, auth::ResourceType::cluster, auth::kCluster))
      p.button = {.label = "open", .path = p.link};
    return;
  }
  const bool aborts = p.button.label == "abort";
  const bool allowed = !aborts ? rights.may(auth::Operation::alter, auth::ResourceType::cluster, auth::kJobs)
                       : p.kind == "transaction_open"
                           ? p.subject != service::kHiddenName &&
                                 rights.may(auth::Operation::write, auth::ResourceType::transactional_id, p.subject)
                           : rights.may(auth::Operation::alter, auth::ResourceType::cluster, auth::kCluster);
  if (allowed) return;
  p.button = {.label = "open", .path = p.link};
  p.next = aborts ? "weir transaction ls" : command_on("job show", p.subject);
}

/// A mute's subject may name anything, so it is listed to those who see its problem or may change it.
void add_seen_mutes(const Facts& facts, const service::Sight& sight, service::DiagnosisView& out) {
  const bool may_mute = sight.rights().may(auth::Operation::alter, auth::ResourceType::cluster, auth::kCluster);
  for (const service::MuteView& mute : facts.mutes)
    if (may_mute || find_problem(out, mute.kind, mute.subject) ||
        is_for_everybody({.kind = mute.kind, .subject = mute.subject}))
      out.mutes.push_back(mute);
  if (sight.sees_cluster()) return;
  for (service::MuteView& mute : out.mutes) mute.user.reset();
  for (ProblemView& p : out.problems)
    if (p.muted) p.muted->user.reset();
}

}  // namespace

service::DiagnosisView problems_seen(const Facts& facts, const service::DiagnosisView& whole, service::Sight& sight) {
  Facts seen{sight.of(facts.cluster), sight.of(facts.groups), sight.of(facts.jobs), {}, facts.starting};
  seen.default_replication_factor = facts.default_replication_factor;
  seen.cluster.nodes = facts.cluster.nodes;
  seen.mutes = facts.mutes;
  seen.is_local = facts.is_local;
  // These findings name only nodes. Their problems get the partitions from the view.
  for (const service::Finding& found : facts.findings.found)
    if (found.kind == "partitions_stalled" || found.kind == "replicas_stalled") seen.findings.found.push_back(found);
  seen.jobs.current = facts.jobs.current || !sight.sees_cluster(auth::kJobs);
  service::DiagnosisView out;
  for (ProblemView& p : diagnose(seen).problems) {
    if (!names_resources(p)) continue;
    if (const ProblemView* same = find_problem(whole, p.kind, p.subject)) {
      if (!p.since_ms) p.since_ms = same->since_ms;
      // The mute's extent is that of the whole problem, so it says nothing about a part.
      if (same->worse_than_muted) service::bring_back(p);
    }
    offer_only_allowed(p, sight.rights());
    out.problems.push_back(std::move(p));
  }
  for (const ProblemView& p : whole.problems)
    if ((!names_resources(p) || (may_be_finding(p) && !find_problem(out, p.kind, p.subject))) &&
        is_problem_seen(p, seen, sight))
      offer_only_allowed(out.problems.emplace_back(p), sight.rights());
  std::ranges::stable_sort(out.problems, {}, [](const ProblemView& p) {
    return std::tuple(-static_cast<int>(p.severity), std::ranges::find(problem_kinds(), p.kind, &ProblemKind::name));
  });
  out.incidents = incidents_of(out.problems);
  add_seen_mutes(facts, sight, out);
  return out;
}

}  // namespace weir::broker::health
