#include "tools/cli/health/diagnosis_report.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/duration.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "base/text/shell_word.h"
#include "base/util/clock.h"
#include "base/wire/messages/weir_call.h"
#include "tools/admin/client/route_call.h"
#include "tools/cli/health/address_probe.h"
#include "tools/cli/health/voter_report.h"
#include "tools/cli/next_command.h"
#include "tools/cli/session.h"

namespace weir::cli {
namespace {

constexpr int kDiagnosisMs = 4000;  // a node may wait so long for others

/// Sets `starting` instead if the node has not joined its cluster, because then it would hold the request back.
Result<Diagnosis> ask_one_node(const io::Endpoint& at, const client::ConnectionOptions& options,
                               std::optional<Diagnosis>& starting) {
  TRY_ASSIGN(const auto node, client::Connection::open(at, options));
  const Error not_weir = failed("no node gives a diagnosis: they are not Weir; `weir info` shows what is known",
                                ErrorCode::unsupported_version);
  if (!node->has_api(wire::WeirCallRequest::kApiKey)) return not_weir;
  TRY_ASSIGN(const auto view,
             (node->call<wire::WeirNodeViewRequest, wire::WeirNodeViewResponse>({wire::WeirNodeViewRequest::kDamage})));
  if (view.starting) {
    std::string why = fmt::format("Node {} has not joined its cluster{}. See its log.", view.node_id,
                                  view.leaderless ? ", because the metadata quorum has no leader" : "");
    for (const auto& voter : view.voter_problems) why += fmt::format(" Node {} cannot vote: {}.", voter.id, voter.text);
    starting = own_diagnosis("node_starting", std::to_string(view.node_id), std::move(why));
    return ErrorCode::broker_not_available;
  }
  TRY_ASSIGN(auto sent, node->send(wire::WeirCallRequest{"GET", "/v1/health", "", "", {}}));
  sent.deadline_ms += kDiagnosisMs;
  TRY_ASSIGN(const auto response, node->receive<wire::WeirCallResponse>(sent));
  if (response.status == 403) return client::refusal_in(response.status, {response.body.begin(), response.body.end()});
  if (response.status != 200) return not_weir;
  return parse_diagnosis({response.body.begin(), response.body.end()});
}

/// The command, for the cluster that this process talks to. The address goes before a name that may be anything.
std::string addressed(const std::string& command) {
  if (!command.starts_with("weir ")) return command;
  constexpr std::string_view kProbe = "`weir info";
  std::string address = runnable(std::string(kProbe) + "`").substr(kProbe.size());
  address.pop_back();
  if (command.starts_with("weir cluster ")) {
    if (!address.starts_with(" --dir ")) return command;
    address = address.substr(0, address.find(" --command-config "));
  }
  const size_t options_end = command.find(" -- ");
  return std::string(command).insert(options_end < command.find('\'') ? options_end : command.size(), address);
}

using Problems = std::vector<const Diagnosis::Problem*>;

std::string utc_text(int64_t time_ms) { return format_time(time_ms).substr(0, 19) + " UTC"; }

/// `weir health VERB KIND SUBJECT`
std::string mute_command(std::string_view verb, const std::string& kind, const std::string& subject) {
  return addressed(fmt::format("weir health {} {} {}{}", verb, shell_word(kind), subject.starts_with('-') ? "-- " : "",
                               shell_word(subject)));
}

/// A sentence, and labelled lines under it. Nothing is said twice.
class ReportEntry {
 public:
  ReportEntry(std::string_view word, const std::string& sentence)
      : text_(fmt::format("{:<9} {}\n", printable(word), printable(sentence))), said_{sentence} {}

  void add(std::string_view label, const std::string& line) {
    if (line.empty() || !said_.insert(line).second) return;
    text_ += fmt::format("          {:<8}{}\n", std::exchange(label_, label) == label ? "" : label, printable(line));
  }
  void add_mute(const service::MuteView& mute) {
    add("Muted:",
        fmt::format("at {}{}, {}", utc_text(mute.since_ms), mute.user ? " by " + *mute.user : "", until_text(mute)));
    add("Unmute:", mute_command("unmute", mute.kind, mute.subject));
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
  std::set<std::string> said_;
  std::string_view label_;
};

std::string incident_text(const Diagnosis::Incident& incident, const Problems& causes, const Problems& consequences) {
  const Diagnosis::Problem& first = *causes[0];
  ReportEntry out(first.muted ? "muted" : incident.severity, runnable(first.message));
  for (const auto* p : causes) out.add("And:", runnable(p->message));
  out.add("Effect:", incident.headline);
  const int64_t age_ms = std::max<int64_t>(0, wall_clock_ms() - incident.since_ms) / 1000 * 1000;
  out.add("Since:",
          fmt::format("{} ({})", utc_text(incident.since_ms), age_ms > 0 ? duration_text(age_ms) : "just now"));
  std::set<std::string> blocked;
  for (const Problems* some : {&causes, &consequences})
    for (const auto* p : *some)
      for (const service::BlockedView& b : p->blocks) blocked.insert(b.kind + " " + b.name);
  out.add("Blocks:", fmt::format("{}", fmt::join(blocked, ", ")));
  for (const auto* p : causes) out.add("Next:", addressed(p->next));
  for (const auto* p : consequences) out.add("Also:", runnable(p->message));
  if (first.muted) out.add_mute(*first.muted);
  if (!incident.headline.empty()) out.add("Mute:", mute_command("mute", first.kind, first.subject));
  return out.text();
}

}  // namespace

Result<Diagnosis> parse_diagnosis(std::string json) {
  TRY_ASSIGN(Diagnosis out, JsonFields::parse<Diagnosis>(json));
  out.json = std::move(json.erase(json.find_last_not_of('\n') + 1));
  return out;
}

Result<Diagnosis> ask_for_diagnosis(client::Client& client) {
  TRY_ASSIGN(const client::Connection* first, client.any());
  std::vector<io::Endpoint> nodes{first->peer()};
  const auto add = [&](const io::Endpoint& at) {
    if (std::ranges::count(nodes, at) == 0) nodes.push_back(at);
  };
  std::ranges::for_each(client.options().bootstrap, add);
  std::optional<Diagnosis> starting;
  Result<Diagnosis> answer = ErrorCode::connection_failed;
  for (size_t i = 0; i < nodes.size() && !answer && !auth::is_denial(answer.code()); ++i) {
    answer = ask_one_node(nodes[i], client.options().connection, starting);
    if (answer.code() == ErrorCode::unsupported_version && client.metadata(std::vector<std::string>()))
      for (const auto& [id, at] : client.brokers()) add(at);
  }
  if (!answer && starting) return *starting;
  return answer;
}

Result<Diagnosis> diagnose_from_here(client::Client& client) {
  TRY_ASSIGN(const Diagnosis diagnosis, ask_for_diagnosis(client));
  return with_probed_addresses(client, diagnosis);
}

Diagnosis own_diagnosis(std::string kind, std::string subject, std::string message) {
  const service::ProblemView problem{.kind = std::move(kind),
                                     .severity = service::Severity::critical,
                                     .subject = std::move(subject),
                                     .since_ms = wall_clock_ms(),
                                     .message = std::move(message),
                                     .next = "weir health --wait 1m",
                                     .button = {.label = "open", .path = "/cluster"},
                                     .link = "/cluster"};
  return *parse_diagnosis(JsonWriter().value(service::DiagnosisView{{problem}}).take());
}

std::string problems_text(const Diagnosis& diagnosis) {
  std::string out;
  std::set<const Diagnosis::Problem*> folded;
  const auto take = [&](const std::vector<int32_t>& indexes) {
    Problems some;
    for (const int32_t i : indexes)
      if (i >= 0 && i < std::ssize(diagnosis.problems)) some.push_back(&diagnosis.problems[static_cast<size_t>(i)]);
    folded.insert(some.begin(), some.end());
    return some;
  };
  for (const Diagnosis::Incident& incident : diagnosis.incidents)
    if (const Problems causes = take(incident.causes); !causes.empty())
      out += incident_text(incident, causes, take(incident.consequences));
  for (const Diagnosis::Problem& p : diagnosis.problems)
    if (!folded.contains(&p)) out += incident_text({p.severity, "", p.since_ms, {}, {}}, {&p}, {});
  for (const service::MuteView& mute : diagnosis.mutes) {
    const auto is_named = [&](const Diagnosis::Problem& p) { return p.kind == mute.kind && p.subject == mute.subject; };
    if (std::ranges::any_of(diagnosis.problems, is_named)) continue;
    ReportEntry entry("muted", fmt::format("There is no problem {} of {} now.", mute.kind, mute.subject));
    entry.add_mute(mute);
    out += entry.text();
  }
  return out;
}

std::string until_text(const service::MuteView& mute) {
  return "until " + (mute.until_ms ? utc_text(*mute.until_ms) : "somebody unmutes it");
}

}  // namespace weir::cli
