// Problems of partitions: their replicas, their moves, and the transactions that hold their readers back.
#include <algorithm>
#include <map>
#include <set>

#include <fmt/ranges.h>

#include "base/cluster/copy_mark.h"
#include "base/cluster/expected_replicas.h"
#include "base/cluster/own_topics.h"
#include "base/text/url_text.h"
#include "base/views/partition_judge.h"
#include "broker/diagnosis/health/limits.h"
#include "broker/diagnosis/health/problem_list.h"
#include "broker/diagnosis/health/stall_watch.h"

namespace weir::broker::health {
namespace {

using service::PartitionState;
using service::PartitionView;
using PartitionList = std::vector<const PartitionView*>;

/// An open transaction that has blocked somebody for so long is critical.
constexpr int64_t kBlockingMs = 60'000;
/// A transaction may stay open for so long without a write, and with writes. Many Flink jobs commit once a minute.
constexpr int64_t kIdleTransactionMs = 20'000, kBusyTransactionMs = 75'000;

/// People know their own topics best, so those come first.
void put_internal_last(PartitionList& all) {
  std::ranges::stable_partition(all, [](const PartitionView* p) { return !is_unlisted_topic(p->topic); });
}

std::string partition_names(const PartitionList& all) {
  std::vector<std::string> names;
  names.reserve(all.size());
  for (const PartitionView* p : all) names.push_back(fmt::format("{}-{}", p->topic, p->partition));
  return first_names(names);
}

/// The groups and jobs that read one of the partitions, if `stops(partition, position)`.
template <class Stops>
std::vector<service::BlockedView> readers_of(const Facts& f, const PartitionList& all, const Stops& stops) {
  std::map<std::pair<std::string_view, PartitionId>, const PartitionView*> named;
  for (const PartitionView* p : all) named[{p->topic, p->partition}] = p;
  const auto stands = [&](const auto& at, std::optional<Offset> position) {
    const auto found = named.find({at.topic, at.partition});
    return found != named.end() && stops(*found->second, position);
  };
  std::vector<service::BlockedView> out;
  for (const service::GroupView& group : f.groups.groups) {
    // Consumers that choose their partitions themselves are not members.
    const auto is_held = [&](const service::GroupOffsetView& o) {
      return (!o.member_id.empty() || (o.committed && o.committed == o.last_stable)) && stands(o, o.committed);
    };
    if (std::ranges::any_of(group.offsets, is_held)) out.push_back({"group", group.group_id});
  }
  for (const service::JobView& job : f.jobs.jobs) {
    const auto is_held = [&](const service::JobInputView& in) { return stands(in, in.position); };
    if (is_at_work(job) && std::ranges::any_of(job.inputs, is_held)) out.push_back({"job", job.name});
  }
  return out;
}

void add_moves(const Facts& f, ProblemList& out) {
  PartitionList moving;
  double copied = 0, size = 0;
  int64_t copying = 0;
  for (const PartitionView& p : f.cluster.partitions) {
    if (!p.move) continue;
    moving.push_back(&p);
    const auto weight = static_cast<double>(p.size_bytes.value_or(0) + 1);
    size += weight;
    copied += weight * p.move->progress.value_or(0);
    copying += p.isr.size() >= p.move->from.size() && p.isr.size() < p.replicas.size();
  }
  if (moving.empty()) return;
  put_internal_last(moving);
  const auto nodes = [](const std::vector<BrokerId>& ids) { return fmt::format("{}", fmt::join(ids, ", ")); };
  out.add("partitions_moving", "partitions", {"/replication", "weir balance --status"},
          {{{"n", std::ssize(moving)},
            {"percent", static_cast<int64_t>(100 * copied / size)},
            {"names", partition_names({moving[0]})},
            {"from", nodes(moving[0]->move->from)},
            {"to", nodes(moving[0]->move->to)},
            {"copying", copying}}});
}

/// Without a quorum no ISR can shrink, so a write waits for a silent replica, too.
bool takes_writes(const Facts& f, const service::PartitionJudge& judge, const PartitionView& p) {
  const PartitionState state = judge.state(p);
  return state != PartitionState::leaderless && state != PartitionState::under_min_isr &&
         !(is_lost(f.cluster.quorum) &&
           judge.in_sync(p) < std::min<int64_t>(std::ssize(p.isr), service::PartitionJudge::replicas(p)));
}

/// The nodes whose replicas the partitions lack, and the first link that keeps one of them from its leader.
struct Lacking {
  std::set<BrokerId> nodes;
  std::string link;
};

Lacking lacking_in(const Facts& f, const PartitionList& all, PartitionState state) {
  std::set<BrokerId> silent;
  std::map<BrokerId, std::set<BrokerId>> cut;
  for (const service::NodeView& node : f.cluster.nodes) {
    if (service::is_silent(node)) silent.insert(node.id);
    cut[node.id] = unreachable_from(f, node.id);
  }
  Lacking out;
  for (const PartitionView* p : all) {
    const BrokerId leader = p->leader.value_or(kNoBroker);
    for (const BrokerId id : p->move ? p->move->from : p->replicas) {
      const bool in_isr = std::ranges::count(p->isr, id) > 0;
      const bool may_lead = p->leader ? id == leader : in_isr || p->isr.empty();
      if (state == PartitionState::leaderless ? !may_lead : in_isr && !silent.contains(id)) continue;
      out.nodes.insert(id);
      if (out.link.empty() && cut[id].contains(leader))
        out.link = fmt::format(" Node {} cannot reach their leader, node {}.", id, leader);
    }
    // Only a replica that a move adds may lead it.
    if (out.nodes.empty()) out.nodes.insert(p->replicas.begin(), p->replicas.end());
  }
  return out;
}

using NodePairs = std::set<std::pair<BrokerId, BrokerId>>;

/// The leaders that report this kind of stall, each with the node that is stalled. Pairs that another problem explains
/// are left out.
NodePairs stalled_pairs(const Facts& f, std::string_view kind) {
  std::set<std::string_view> reported;
  for (const service::Finding& found : f.findings.found)
    if (found.kind == kind) reported.insert(found.subject);
  NodePairs out;
  if (reported.empty()) return out;
  const auto works = [](const service::NodeView& node) { return service::responds(node) && !node.storage_problem; };
  for (const service::NodeView& leader : f.cluster.nodes)
    for (const service::NodeView& node : f.cluster.nodes)
      if (reported.contains(stall_subject(leader.id, node.id)) && works(leader) && works(node) &&
          !has_busy_disk(node) && std::ranges::count(node.unreachable, leader.id) == 0)
        out.emplace(leader.id, node.id);
  return out;
}

/// The partitions that the stalls of one node concern, and the nodes at their other end.
struct Stalled {
  PartitionList partitions;
  std::set<BrokerId> others;

  void add(const PartitionView& p, BrokerId other) {
    if (partitions.empty() || partitions.back() != &p) partitions.push_back(&p);
    others.insert(other);
  }
  ProblemView& report(std::string_view kind, BrokerId node, const char* name, std::string value, ProblemList& out) {
    put_internal_last(partitions);
    return out.add(kind, std::to_string(node), {"/replication", command_on("topic describe", partitions[0]->topic)},
                   {{{"node", node},
                     {"n", std::ssize(partitions)},
                     {"names", partition_names(partitions)},
                     {name, std::move(value)}}});
  }
};

bool is_held_back_by(const PartitionView& p, const service::ReplicaView& r, int64_t lag_ms) {
  if (!r.in_sync || p.high_watermark >= p.log_end) return false;
  return r.broker == p.leader ||
         (r.lag_ms.value_or(lag_ms) >= lag_ms && (!p.high_watermark || r.log_end <= p.high_watermark));
}

void add_stalled_acknowledgements(const Facts& f, const service::PartitionJudge& judge, ProblemList& out) {
  const NodePairs pairs = stalled_pairs(f, "partitions_stalled");
  if (pairs.empty()) return;
  const auto held_back = [&](int64_t lag_ms) {
    std::map<BrokerId, Stalled> found;
    for (const PartitionView& p : f.cluster.partitions)
      for (const service::ReplicaView& r : p.replica_states)
        if (p.leader && pairs.contains({*p.leader, r.broker}) && is_held_back_by(p, r, lag_ms) &&
            takes_writes(f, judge, p))
          found[*p.leader].add(p, r.broker);
    return found;
  };
  // In a busy partition some records always wait, but not for long. However, a return to the ISR resets the lag.
  std::map<BrokerId, Stalled> by_leader = held_back(StallWatch::kAcknowledgementSeconds * 1000 / 2);
  by_leader.merge(held_back(0));
  for (auto& [leader, stalled] : by_leader) {
    std::string what = stalled.others.erase(leader) > 0 ? "its own disk" : "";
    if (!stalled.others.empty()) what += (what.empty() ? "" : " and ") + nodes_text(stalled.others);
    stalled.report("partitions_stalled", leader, "what", std::move(what), out);
  }
}

/// A move that waits endangers no record, so it has the kind of other work that does not advance.
void add_stalled_move(BrokerId target, const PartitionView& first, ProblemList& out) {
  const std::string name = fmt::format("{}-{}", first.topic, first.partition);
  const std::string why = fmt::format(
      "Node {} copies nothing of {}, which is being moved to it. Check that node, raise the throttle of replication, "
      "or cancel the move.",
      target, name);
  ProblemView& p = out.add("not_advancing", fmt::format("The move of {} to node {}", name, target),
                           {"/replication", "weir balance --status"}, {{{"why", why}}});
  p.about.topic = first.topic;
  p.of_outage = true;
}

void add_stalled_copies(const Facts& f, ProblemList& out) {
  const NodePairs pairs = stalled_pairs(f, "replicas_stalled");
  if (pairs.empty()) return;
  std::map<BrokerId, Stalled> by_follower;
  for (const PartitionView& p : f.cluster.partitions)
    for (const service::ReplicaView& r : p.replica_states)
      if (p.leader && pairs.contains({*p.leader, r.broker}) && !r.in_sync && r.log_end < p.log_end)
        by_follower[r.broker].add(p, *p.leader);
  for (auto& [follower, stalled] : by_follower) {
    const auto is_added = [node = follower](const PartitionView* one) {
      return one->move && std::ranges::count(one->move->from, node) == 0;
    };
    if (std::ranges::all_of(stalled.partitions, is_added))
      add_stalled_move(follower, *stalled.partitions[0], out);
    else
      stalled.report("replicas_stalled", follower, "leaders", nodes_text(stalled.others), out);
  }
}

void add_skew(const Facts& f, ProblemList& out) {
  constexpr int64_t kRecordsMin = 10'000, kPercentMin = 90, kPartitionsMin = 3;
  const auto records = [](const PartitionView& p) { return p.log_end.value_or(0) - p.log_start.value_or(0); };
  const auto& all = f.cluster.partitions;
  for (auto first = all.begin(), end = first; first != all.end(); first = end) {
    double sum = 0;
    bool known = true;
    for (; end != all.end() && end->topic == first->topic; ++end) {
      sum += static_cast<double>(records(*end));
      known &= end->log_end.has_value();
    }
    if (!known || end - first < kPartitionsMin || sum < kRecordsMin || is_unlisted_topic(first->topic)) continue;
    const PartitionView& most = *std::ranges::max_element(first, end, {}, records);
    const auto percent = static_cast<int64_t>(100 * static_cast<double>(records(most)) / sum);
    if (percent >= kPercentMin && most.records_in_rate > 0)
      out.add("topic_skewed", most.topic,
              {"/topics/" + url_encoded(most.topic), command_on("topic describe", most.topic)},
              {{{"topic", most.topic}, {"partition", most.partition}, {"percent", percent}}});
  }
}

void add_few_replicas(const Facts& f, ProblemList& out) {
  const int64_t brokers = std::ranges::count_if(f.cluster.nodes, &service::NodeView::broker);
  for (const service::TopicView& topic : f.cluster.topics) {
    const int64_t expected = expected_replicas(topic.name, f.default_replication_factor, brokers);
    if (topic.fewest_replicas == 0 || topic.fewest_replicas >= expected) continue;
    out.add("topic_few_replicas", topic.name,
            {"/topics/" + url_encoded(topic.name),
             command_on(fmt::format("topic alter --replicas {}", expected), topic.name)},
            {{{"topic", topic.name}, {"replicas", topic.fewest_replicas}, {"usual", f.default_replication_factor}}});
  }
}

}  // namespace

void add_partition_problems(const Facts& f, ProblemList& out) {
  const service::PartitionJudge judge(f.cluster);
  int64_t total = 0;
  for (const service::TopicView& topic : f.cluster.topics) total += topic.partitions;
  total = std::max<int64_t>(total, std::ssize(f.cluster.partitions));
  std::map<PartitionState, PartitionList> by_state;
  for (const PartitionView& p : f.cluster.partitions) by_state[judge.state(p)].push_back(&p);
  for (const auto& [state, kind] : {std::pair{PartitionState::leaderless, "partitions_leaderless"},
                                    std::pair{PartitionState::under_min_isr, "partitions_under_min_isr"},
                                    std::pair{PartitionState::under_replicated, "partitions_under_replicated"}}) {
    PartitionList& all = by_state[state];
    if (all.empty()) continue;
    put_internal_last(all);
    const Lacking lacking = lacking_in(f, all, state);
    ProblemView& p = out.add(kind, "partitions", {"/replication?only=urp", command_on("topic describe", all[0]->topic)},
                             {{{"n", std::ssize(all)},
                               {"of", total},
                               {"names", partition_names(all)},
                               {"nodes", nodes_text(lacking.nodes)}}});
    p.message += lacking.link;
    if (const auto internal = std::ranges::count_if(all, [](const auto* one) { return is_unlisted_topic(one->topic); }))
      p.message += fmt::format(" That includes {} of internal topics.", internal);
    const auto is_writable = [&](const PartitionView& one) { return takes_writes(f, judge, one); };
    p.blocks = readers_of(f, all, [&](const PartitionView& in, std::optional<Offset>) { return !is_writable(in); });
    if (total == std::ssize(f.cluster.partitions) && std::ranges::none_of(f.cluster.partitions, is_writable))
      p.effect = "no_writes";
  }
  add_stalled_acknowledgements(f, judge, out);
  add_stalled_copies(f, out);
  add_skew(f, out);
  add_few_replicas(f, out);
  add_moves(f, out);
}

void add_transaction_problems(const Facts& f, ProblemList& out) {
  struct Open {
    const service::OpenTransactionView* oldest = nullptr;
    PartitionList partitions;
    int64_t records = 0, usual_ms = 0;
    WallMillis wrote_ms = 0;
  };
  // One without an id is aborted partition by partition, so it is another problem than one with.
  std::map<std::pair<int64_t, bool>, Open> by_producer;
  std::set<std::string_view> copies;  // their transactions are the source's, and end there
  for (const service::TopicView& topic : f.cluster.topics)
    if (topic.copy && is_inbound_copy(*topic.copy)) copies.insert(topic.name);
  for (const PartitionView& p : f.cluster.partitions) {
    if (copies.contains(p.topic)) continue;
    for (const service::OpenTransactionView& t : p.transactions) {
      if (f.cluster.time_ms - t.since_ms < service::kLongTransactionMs) continue;
      Open& open = by_producer[{t.producer_id, t.transactional_id.has_value()}];
      if (!open.oldest || t.since_ms < open.oldest->since_ms) open.oldest = &t;
      open.partitions.push_back(&p);
      open.usual_ms = std::max(open.usual_ms, t.usual_ms);
      open.wrote_ms = std::max({open.wrote_ms, t.wrote_ms, t.since_ms});
      open.records += p.high_watermark.value_or(t.first_offset) - t.first_offset;
    }
  }
  for (auto& [key, open] : by_producer) {
    put_internal_last(open.partitions);
    const PartitionView& first = *open.partitions[0];
    const int64_t producer = key.first;
    const std::optional<std::string>& id = open.oldest->transactional_id;
    ProblemView& p = out.add(id ? "transaction_open" : "transaction_orphaned", id.value_or(std::to_string(producer)),
                             {"/topics/" + url_encoded(first.topic),
                              id ? command_on("transaction abort", *id)
                                 : fmt::format("weir transaction abort --topic={} --partition {} --producer {}",
                                               first.topic, first.partition, producer)},
                             {{{"id", id.value_or("")},
                               {"producer", producer},
                               {"names", partition_names(open.partitions)},
                               {"records", open.records}}});
    p.since_ms = open.oldest->since_ms;
    p.of_outage = is_lost(f.cluster.quorum);
    // A reader that is past the last stable offset reads uncommitted records.
    p.blocks = readers_of(f, open.partitions, [](const PartitionView& in, std::optional<Offset> position) {
      return position <= in.last_stable;
    });
    const int64_t age_ms = f.cluster.time_ms - *p.since_ms;
    const bool is_overdue = age_ms >= 2 * open.usual_ms + service::kLongTransactionMs &&
                            (age_ms >= kBusyTransactionMs || f.cluster.time_ms - open.wrote_ms >= kIdleTransactionMs);
    if (id && !is_overdue) {
      p.severity = Severity::info;
      p.next = "weir transaction ls";
      continue;
    }
    p.message += " If its producer will not end it, abort it, which discards its records.";
    if (!p.blocks.empty() && age_ms >= kBlockingMs) p.severity = Severity::critical;
    service::NamedValues body{{{"topic", first.topic}, {"partition", first.partition}, {"producer_id", producer}}};
    if (id) body = {{{"transactional_id", *id}}};
    p.button = {"abort", "POST", "/v1/transactions/abort", std::move(body), true};
  }
}

}  // namespace weir::broker::health
