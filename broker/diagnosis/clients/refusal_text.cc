#include "broker/diagnosis/clients/refusal_text.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/service/first_findings.h"
#include "base/text/ascii.h"
#include "base/text/counts.h"
#include "base/text/duration.h"
#include "base/text/printable.h"
#include "base/text/shell_word.h"
#include "base/text/shortened.h"

namespace weir::broker {
namespace {

// So many of one kind are enough to show that there are more than the diagnosis lists.
constexpr size_t kRefusalFindingsMax = 60;
constexpr int64_t kChurnFindingsMax = 20;

struct RefusalAdvice {
  const char* remedy;
  std::string next{};  // empty: the list of clients
};

/// Empty if the name is missing, or would be taken for an option.
std::string command_on(const char* command, const std::string& name, const char* options = "") {
  if (name.empty() || name[0] == '-' || printable(name) != name) return {};
  return fmt::format("weir {} {}{}", command, shell_word(name), options);
}

bool is_own_damage(const ClientRefusal& r) {
  return r.code == ErrorCode::corrupt_message && r.kind == ClientRefusal::Kind::reads;
}

RefusalAdvice advice_on(const ClientRefusal& r) {
  using enum ErrorCode;
  const std::string settings = command_on("config describe topic", r.topic, " --all");
  const std::string topic = command_on("topic describe", r.topic), group = command_on("group describe", r.group);
  if (r.remedy) return {r.remedy, r.kind == ClientRefusal::Kind::logins ? "weir history --actions" : ""};
  if (auth::is_denial(r.code) && is_own_topic(r.topic))
    return {
        "Stop the client, or keep it from Weir's own topics. If it needs them, make its user one of the nodes' "
        "super.users. In a cluster without logins, User:ANONYMOUS opens them to everybody.",
        ""};
  if (auth::is_denial(r.code))
    return {"Remove any ACL that denies it (`weir acl rm`), grant the right (`weir acl allow`), or stop the client.",
            "weir acl ls"};
  if (is_own_damage(r))
    return {
        "The damage is on the node's disk. Unless a replica repairs it, the last choice is to move the consumer past "
        "the damaged offsets with `weir group seek`, which loses those records for it.",
        topic};
  if (r.code == policy_violation && r.api == "Produce")
    return {"Point the producer at the mirror's source, or finish the cutover or restore.", settings};
  switch (r.code) {
    case message_too_large:
      return {"Send smaller batches, or raise the topic's max.message.bytes.", settings};
    case record_list_too_large:
      return {"Send smaller batches, or raise the topic's segment.bytes.", settings};
    case invalid_record:
      return {"Correct the producer's records; those of a compacted topic need a key.", settings};
    case invalid_timestamp:
      return {"Correct the producer's clock, or the topic's message.timestamp.before.max.ms and after.max.ms.",
              settings};
    case corrupt_message:
      return {"Check the client's library and network, and the node's log."};
    case kafka_storage_error:
      return {"Check the node's disk, or the store of a tiered topic, and see the node's log.", topic};
    case unknown_topic_or_partition:
    case unknown_topic_id:
    case invalid_topic_exception:
      return {"Correct the topic or partition in the client, or create it.", "weir topic ls"};
    case not_enough_replicas:
    case not_enough_replicas_after_append:
      return {"Bring the missing replicas back, or lower the topic's min.insync.replicas.", topic};
    case invalid_replication_factor:
      return {"Start more nodes, or lower the replication factor (default.replication.factor).", "weir info"};
    case not_leader_or_follower:
    case not_coordinator:
      return {"Check that advertised.listeners leads to each node itself, not to a load balancer.", "weir info"};
    case rebootstrap_required:
      return {
          "It expects another node or cluster at this address. Check that advertised.listeners leads to each node "
          "itself, or restart the client.",
          "weir info"};
    case coordinator_not_available:
      return {"Its internal topic needs a leader, and as many nodes as its replication factor.", "weir info"};
    case offset_out_of_range:
      return {"Set the consumer's auto.offset.reset, or move it with `weir group seek`.", topic};
    case rebalance_in_progress:
    case illegal_generation:
    case unknown_member_id:
    case stale_member_epoch:
    case fenced_member_epoch:
      return {
          "Look for a member that keeps restarting, exceeds max.poll.interval.ms, or commits without having joined.",
          group};
    case fenced_instance_id:
    case unreleased_instance_id:
      return {"Give each consumer a group.instance.id of its own.", group};
    case inconsistent_group_protocol:
    case unsupported_assignor:
    case group_id_not_found:
      return {"Give all members the same protocol and assignor, or use another group.id.", group};
    case group_max_size_reached:
      return {"Run fewer members, or raise the node's limit for the size of groups.", group};
    case illegal_sasl_state:
      return {"It logs in where no login is expected; correct its security.protocol or port."};
    case invalid_session_timeout:
      return {"Change the consumer's session.timeout.ms."};
    case invalid_transaction_timeout:
      return {"Lower the producer's transaction.timeout.ms, or raise that limit."};
    case producer_fenced:
    case invalid_producer_epoch:
    case invalid_txn_state:
      return {"Give each producer a transactional.id of its own, and commit within transaction.timeout.ms."};
    case concurrent_transactions:
    case unstable_offset_commit:
      return {"End the transaction that is still open.", "weir transaction ls"};
    case out_of_order_sequence_number:
    case unknown_producer_id:
      return {"Restart the producer, and check that its earlier records arrived.", topic};
    case throttling_quota_exceeded:
      return {"Raise the quota, or make the client ask for less.", "weir quota ls"};
    default:
      return {r.is_retried() ? "The client retries in vain; see the other problems, and the node's log."
                             : "Correct the client's settings or what it sends.",
              group.empty() ? topic : group};
  }
}

/// A client's text, short enough to leave room for the remedy.
std::string excerpt_of(std::string_view text, size_t bytes_max) { return shortened(printable(text), bytes_max); }

/// The kind and the subject, which stay the same while client ids and groups change.
std::pair<std::string_view, std::string> problem_of_run(const RefusalRun& run) {
  using Kind = ClientRefusal::Kind;
  const ClientRefusal& r = run.latest;
  if (r.kind == Kind::logins) return {"logins_refused", r.listener};
  if (r.kind == Kind::connections)
    return {"connections_refused", run.who.host.empty() ? "clients of " + r.listener : run.who.host};
  if (r.kind == Kind::writes && !r.topic.empty()) return {"writes_refused", r.topic};
  if (r.kind == Kind::reads && !r.topic.empty()) return {"reads_refused", r.topic};
  if (!r.group.empty() && !run.groups_vary) return {"requests_refused", "group " + r.group};
  if (!r.topic.empty()) return {"requests_refused", "clients that use " + r.topic};
  return {r.kind == Kind::throttled ? "client_throttled" : "requests_refused",
          run.ids_vary() || run.client_id.empty() ? "clients at " + run.who.host : "client " + run.client_id};
}

std::string of_user(const auth::Identity& who) {
  return who.principal == auth::kAnonymous ? "" : " of user " + excerpt_of(who.name(), 40);
}

std::string who_gets_what(const RefusalRun& run) {
  const ClientRefusal& r = run.latest;
  if (run.who.host.empty()) return r.listener.empty() ? "" : "No new client gets through. ";
  const std::string client = run.client_id.empty() ? "A client" : "Client " + excerpt_of(run.client_id, 60);
  return fmt::format("{}{} at {}{} {}{}{}. ", client, of_user(run.who), excerpt_of(run.who.host, 45),
                     run.ids_vary() ? " and others get" : " gets", r.error, r.listener.empty() ? " for " + r.api : "",
                     run.groups_vary ? ", in several groups" : "");
}

/// A host that sends text to a port for Kafka is a scanner or a probe, so its other nameless connections are, too.
bool is_of_scanner(const RefusalRun& run, const std::set<std::string>& probing_hosts) {
  return run.latest.kind == ClientRefusal::Kind::connections && run.client_id.empty() &&
         run.latest.error != "CONNECTION_LIMIT" && probing_hosts.contains(run.who.host);
}

/// The group that a quota holds back, if this node knows one.
std::string throttled_group(const ClientTable& table, const RefusalRun& run) {
  if (run.latest.kind != ClientRefusal::Kind::throttled || run.latest.api == "Produce") return {};
  const auto client = table.clients().find({run.client_id, run.who.principal, run.who.host});
  return client == table.clients().end() || client->second->groups.empty() ? "" : client->second->groups.back();
}

}  // namespace

std::string explain_refusal(const ClientRefusal& refusal, bool may_quote) {
  std::string cause = may_quote || refusal.detail_is_safe ? refusal.detail : "";
  if (cause.empty() && refusal.code != ErrorCode::none) cause = error_phrase(refusal.code);
  // An error's message begins with the part of the node that made it.
  if (const size_t phrase = cause.find(fmt::format(": {}", error_phrase(refusal.code))); phrase < cause.find(' '))
    cause.erase(0, phrase + 2);
  if (cause.ends_with('.')) cause.pop_back();
  // The name of a setting keeps its spelling.
  if (cause.find_first_not_of("abcdefghijklmnopqrstuvwxyz") == cause.find(' '))
    cause.replace(0, 1, ascii_upper(cause.substr(0, 1)));
  if (!cause.empty()) cause = excerpt_of(cause, 180) + ". ";
  if (may_quote && !refusal.transactional_id.empty())
    cause += "The transactional id is " + excerpt_of(refusal.transactional_id, 60) + ". ";
  return cause + advice_on(refusal).remedy;
}

std::vector<service::Finding> refusal_findings(const ClientTable& table, bool may_quote, MonoTime now,
                                               WallMillis now_ms) {
  std::vector<const RefusalRun*> lasting;
  std::set<std::string> probing_hosts;
  for (const auto& [key, run] : table.runs()) {
    if (run->times.lasts(now)) lasting.push_back(run.get());
    if (run->latest.error == "NOT_KAFKA" && run->times.is_open(now)) probing_hosts.insert(run->who.host);
  }
  const auto is_note = [&](const RefusalRun& run) {
    return now >= run.severe_until || is_of_scanner(run, probing_hosts);
  };
  // The first run of a problem speaks for it.
  std::ranges::stable_sort(lasting, {}, [&](const RefusalRun* run) {
    return std::tuple(is_note(*run), run->who.host.empty(), run->latest.nature, run->times.since());
  });
  std::vector<service::Finding> out;
  std::map<std::string_view, std::map<std::string, size_t>> places;
  std::map<size_t, int64_t> others;  // further runs, by their finding
  for (const RefusalRun* run : lasting) {
    const ClientRefusal& r = run->latest;
    const auto [kind, subject] = problem_of_run(*run);
    auto& of_kind = places[kind];
    if (const auto place = of_kind.find(subject); place != of_kind.end()) {
      if (run->who.host.empty()) continue;
      out[place->second].count += run->count;
      ++others[place->second];
      continue;
    }
    if (of_kind.size() == kRefusalFindingsMax) continue;
    of_kind[subject] = out.size();
    const std::string next = advice_on(r).next;
    // With ACLs, a group would show the quota's problem to all who may describe that group.
    const std::string group = may_quote && r.group.empty() ? throttled_group(table, *run) : r.group;
    out.push_back({.kind = std::string(kind),
                   .subject = printable(subject),
                   .detail = who_gets_what(*run) + explain_refusal(r, may_quote),
                   .severity = is_note(*run) ? service::Severity::info : service::Severity::warning,
                   .since_ms = now_ms - (now - run->began) / 1ms,
                   .count = run->count,
                   .about = {r.topic, group},
                   .next = next.empty() ? "weir client ls" : next,
                   .of_outage = r.nature == ClientRefusal::Nature::outage || is_own_damage(r)});
  }
  for (const auto& [place, count] : others)
    out[place].detail += fmt::format(" It covers {} with other hosts, users or errors; `weir client ls` lists them.",
                                     count_text(count, "more refusal"));
  return out;
}

void add_churn_findings(const Churn& churn, MonoTime now, WallMillis now_ms, std::vector<service::Finding>& out) {
  const auto finding_of = [&](const Churn::Series* s) -> service::Finding {
    const bool producers = s->of == Churn::Of::producers;
    return {
        .kind = "client_churn",
        .subject = "clients at " + printable(s->who.host),
        .detail = fmt::format(
            "Clients{} at {} keep {}. One node has counted {} within {}, lately from client {}. {}", of_user(s->who),
            excerpt_of(s->who.host, 45), producers ? "creating new producers" : "opening new connections",
            grouped(s->count), duration_text((s->last - s->since) / 1s * 1000), excerpt_of(s->client_id, 60),
            producers ? "Create one producer and reuse it: the nodes remember each for producer.id.expiration.ms."
                      : "Keep clients open and reuse them, or see in their log why they reconnect."),
        .severity = s->is_endless() ? service::Severity::warning : service::Severity::info,
        .since_ms = now_ms - (now - s->since) / 1ms};
  };
  std::vector<const Churn::Series*> lasting = churn.lasting(now);
  std::ranges::stable_partition(lasting, &Churn::Series::is_endless);
  service::add_first_findings(lasting, kChurnFindingsMax, finding_of, out);
}

}  // namespace weir::broker
