// What single nodes have found: refusals, losses, work that stands still, and resources that run out.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/text/counts.h"
#include "base/text/shortened.h"
#include "base/text/url_text.h"
#include "broker/diagnosis/health/problem_list.h"

namespace weir::broker::health {
namespace {

using service::Finding;

/// The next step of a finding that is about no topic, group or job, by the beginning of its kind. {} is its subject.
constexpr std::pair<std::string_view, std::string_view> kStepsByKind[] = {
    {"login_guessing", "weir history --actions"},
    {"login_grants_all", "weir acl ls"},
    {"login_without_users", "weir user ls"},
    {"login_", "weir config describe broker {}"},
    {"listener_", "weir config describe broker {}"},
    {"certificate_", "weir config describe broker {}"},
    {"peer_", "weir config describe broker {}"},
    {"scrape_", "weir config describe broker {}"},
    {"series_", "weir job ls"},
    {"samples_", "weir client ls"},
    {"receiver_disabled", "weir alert edit notifications"},
    {"notify_", "weir alert edit notifications"},
    {"receiver_", "weir alert ls"},
    {"alert_", "weir alert ls"},
    {"rule_", "weir alert ls"},
    {"", "weir history"}};

ProblemList::Place place_of(const ProblemKind& kind, const Finding& found) {
  const service::About& a = found.about;
  if (kind.page == "/clients") return {"/clients", "weir client ls"};
  if (!a.job.empty()) return {"/jobs/" + url_encoded(a.job), command_on("job show", a.job)};
  if (!a.group.empty()) return {"/groups/" + url_encoded(a.group), command_on("group describe", a.group)};
  if (!a.topic.empty()) return {"/topics/" + url_encoded(a.topic), command_on("topic describe", a.topic)};
  const auto* step = std::ranges::find_if(kStepsByKind, [&](const auto& s) { return kind.name.starts_with(s.first); });
  std::string page(kind.page);
  if (found.effect == "alerts_missed") page = "/alerts";
  if (found.effect == "metrics_partial") page = "/targets";
  return {page, fmt::format(fmt::runtime(step->second), found.subject)};
}

/// A delay is a quota's purpose, unless the client's group falls behind for no other known cause.
void blame_quota(const Facts& f, ProblemView& throttled) {
  const auto is_throttled = [&](const service::GroupMemberView& m) {
    return throttled.subject == "client " + m.client_id;
  };
  for (const service::GroupView& g : f.groups.groups) {
    if (g.backlog && g.backlog->kind == service::BacklogKind::behind &&
        g.backlog->cause == service::BacklogCause::none &&
        (g.group_id == throttled.about.group || std::ranges::any_of(g.members, is_throttled))) {
      throttled.severity = Severity::warning;
      throttled.about.group = g.group_id;
    }
  }
}

/// A later release may know more effects.
bool is_known_effect(std::string_view effect) {
  constexpr std::string_view kNames[] = {
#define EFFECT(name, headline) #name,
#include "broker/diagnosis/health/effects.def"
#undef EFFECT
  };
  return std::ranges::count(kNames, effect) > 0;
}

bool still_matters(const Facts& f, const Finding& found) {
  // A node that has not joined its cluster knows only what may keep it out.
  if (f.starting)
    return found.kind == "peer_unreachable" || found.kind == "login_of_node_refused" ||
           found.kind.starts_with("certificate_");
  return found.about.job.empty() || !f.jobs.current ||
         std::ranges::count(f.jobs.jobs, found.about.job, &service::JobView::name) > 0;
}

/// Makes one of the findings with the same kind and subject. The worst speaks, and the others add their first sentence.
Finding merged_finding(const ProblemKind& kind, const std::vector<const Finding*>& all) {
  constexpr int64_t kQuotedMax = 3;
  Finding out = **std::ranges::max_element(
      all, {}, [&](const Finding* f) { return std::pair(f->severity, kind.is_loss ? f->count : 0); });
  if (kind.is_loss) return out;  // all nodes have copies of the same account
  std::set<std::string> said{first_sentence(out.detail)};
  int64_t quoted = 0, left_out = 0;
  for (const Finding* other : all) {
    const std::string sentence = first_sentence(other->detail);
    if (sentence.empty() || !said.insert(sentence).second) continue;
    out.count += other->count;
    // The problem is shown to those who may know what the worst finding is about.
    const bool may_quote = other->about.topic == out.about.topic && other->about.group == out.about.group;
    if (may_quote && quoted++ < kQuotedMax)
      out.detail += " Also: " + sentence;
    else
      ++left_out;
  }
  if (left_out > 0) out.detail += fmt::format(" It covers {} more like it.", grouped(left_out));
  return out;
}

service::NamedValues values_of_finding(const ProblemKind& kind, const Finding& found) {
  service::NamedValues values{{{"name", found.subject}, {"why", found.detail}, {"n", found.count}}};
  auto& why = std::get<std::string>(values.all[1].second);
  if (kind.is_loss && found.count > 0) why.insert(0, fmt::format("Lost: {}. ", grouped(found.count)));
  if (kind.name != "alert_firing" || why.empty()) return values;
  if (std::string_view(".!?").find(why.back()) == std::string_view::npos) why += '.';
  values.all.emplace_back("summary", found.detail);
  return values;
}

}  // namespace

void add_service_findings(const Facts& f, ProblemList& out) {
  std::map<std::pair<const ProblemKind*, std::string_view>, std::vector<const Finding*>> alike;
  for (const Finding& found : f.findings.found) {
    const auto kind = std::ranges::find(problem_kinds(), found.kind, &ProblemKind::name);
    // A later release may know more kinds.
    if (kind != problem_kinds().end() && kind->from_service && still_matters(f, found))
      alike[{&*kind, found.subject}].push_back(&found);
  }
  for (const auto& [key, all] : alike) {
    const ProblemKind* kind = key.first;
    const Finding found = merged_finding(*kind, all);
    ProblemView& p = out.add(found.kind, found.subject, place_of(*kind, found), values_of_finding(*kind, found));
    p.message.erase(0, p.message.find_first_not_of(' '));  // an alert may have no summary
    p.severity = found.severity;
    p.about = found.about;
    p.of_outage = found.of_outage;
    if (is_known_effect(found.effect)) p.effect = found.effect;
    if (p.kind == "client_throttled") blame_quota(f, p);
    if (found.since_ms > 0) p.since_ms = found.since_ms;
    if (!found.next.empty()) p.next = found.next;
    if (!kind->is_loss) continue;
    p.next = command_on("health acknowledge " + found.kind, found.subject);
    p.button = {"acknowledge", "POST", "/v1/health/acknowledge",
                service::NamedValues{{{"kind", found.kind}, {"subject", found.subject}}}};
  }
}

}  // namespace weir::broker::health
