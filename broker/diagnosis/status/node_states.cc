#include "broker/diagnosis/status/node_states.h"

#include <algorithm>

#include "base/views/partition_judge.h"
#include "broker/context/clock_watch.h"
#include "replication/call.h"

namespace weir::broker {
namespace {

constexpr Duration kGatherTimeout = std::chrono::milliseconds(400);
constexpr Duration kFirstGatherTimeout = std::chrono::milliseconds(1500);  // no earlier state can replace a late one
constexpr Duration kStateKept = std::chrono::seconds(3), kStateFresh = std::chrono::milliseconds(250);
constexpr int64_t kHeldMs = 2000;
// A node's state is kept this long while that node sends many changes.
constexpr Duration kStateKeptWhileArriving = std::chrono::seconds(15);

}  // namespace

void NodeStates::gather(std::function<void()> then) {
  waiting_.push_back(std::move(then));
  if (waiting_.size() > 1) return;  // the responses are on their way
  const MonoTime now = node_.runtime.now();
  const bool first = gathered_at_.ns == 0 || now - gathered_at_ > kStateKept;
  gathered_at_ = now;
  const std::map<BrokerId, service::NodeView> nodes = known_nodes();
  std::erase_if(contacts_, [&](const auto& e) { return !nodes.contains(e.first) || !nodes.at(e.first).alive; });
  answers_due_ = 1;
  for (const auto& [id, node] : nodes) {
    if (id == node_.node_id() || !node.alive) continue;
    const Contact& contact = contacts_[id];
    if (!contact.asked)
      ask(id, first || !contact.silent_since, first ? kFirstGatherTimeout : kGatherTimeout,
          wire::WeirNodeViewRequest::kChanges);
  }
  lists_.update([this] {
    NodeState own = own_();  // it adds the findings to the lists
    take(std::move(own), lists_.changes.snapshot());
    gathered();
  });
}

void NodeStates::refresh(std::function<void()> then) {
  const bool fresh = waiting_.empty() && gathered_at_.ns != 0 && node_.runtime.now() - gathered_at_ < kStateFresh;
  fresh ? then() : gather(std::move(then));
}

void NodeStates::ask(BrokerId id, bool wait, Duration timeout, int8_t wanted) {
  const std::shared_ptr<ListMirror> mirror = contacts_[id].mirror;
  contacts_[id].asked = true;
  if (wait) ++answers_due_;
  const auto answered = [this, id, wait, mirror, asked_at = node_.runtime.now(), timeout](Result<NodeState> state) {
    Contact& contact = contacts_[id];
    contact.asked = false;
    // An address may lead to another node.
    if (state && state->error_code == 0 && state->node_id == id) {
      contact.silent_since.reset();
      mirror->take(*state);
      if (state->more)
        ask(id, wait && node_.runtime.now() - gathered_at_ < timeout, timeout, wire::WeirNodeViewRequest::kMoreChanges);
      else
        take(std::move(*state), mirror->lists.snapshot(), node_.runtime.now() - asked_at);
    } else if (!contact.silent_since) {
      // Without earlier states, the longer timeout of the first request is added.
      contact.silent_since = timeout == kGatherTimeout ? asked_at : asked_at - timeout;
    }
    if (wait) gathered();
  };
  replication::call<NodeState>(node_.peers, id, replication::Lane::view,
                               wire::WeirNodeViewRequest{wanted, mirror->log_id, mirror->seen}, 0, timeout, answered);
}

void NodeStates::take(NodeState state, std::shared_ptr<const NodeLists> lists, Duration waited) {
  const BrokerId id = state.node_id;
  std::optional<int64_t> ahead_ms;
  if (state.time_ms > 0) ahead_ms = clock_ahead_ms(node_.runtime, state.time_ms, waited);
  heard_.nodes[id] = {std::make_shared<const NodeState>(std::move(state)), std::move(lists), node_.runtime.now(),
                      ahead_ms};
}

void NodeStates::gathered() {
  if (--answers_due_ > 0) return;
  const MonoTime now = node_.runtime.now();
  std::erase_if(heard_.nodes, [&](const auto& e) {
    const auto contact = contacts_.find(e.first);
    const bool arrives = contact != contacts_.end() && contact->second.asked && !contact->second.silent_since;
    return e.first != node_.node_id() &&
           now - e.second.at > node_.runtime.leeway().stretch(arrives ? kStateKeptWhileArriving : kStateKept);
  });
  for (auto& then : std::exchange(waiting_, {})) then();
}

ClusterSnapshot NodeStates::snapshot() const {
  return {node_.replicas.image(), heard_.nodes, node_.node_id(), node_.runtime.wall_now()};
}

size_t NodeStates::entries() const {
  const auto of = [](const NodeLists& lists) { return lists.replicas.size() + lists.part_entries; };
  size_t count = node_.image().topics.size() + of(lists_.changes.lists());
  for (const auto& [id, heard] : heard_.nodes) count += id == node_.node_id() ? 0 : of(*heard.lists);
  return count;
}

std::optional<NodeStates::End> NodeStates::end_of(const TopicPartition& tp) const {
  const replication::PartitionImage* placed = node_.image().partition(tp);
  const ReplicaFigures* p = placed ? heard_.led(tp.topic, tp.partition, placed->leader) : nullptr;
  if (!p || p->high_watermark == kNoOffset) return std::nullopt;
  const WallMillis held_since = p->transactions.empty() ? 0 : p->transactions[0].seen_ms;
  const bool held = held_since > 0 && node_.runtime.wall_now() - held_since >= kHeldMs;
  return End{p->high_watermark, held ? std::optional(p->last_stable) : std::nullopt};
}

std::map<BrokerId, service::NodeView> NodeStates::known_nodes() const {
  std::map<BrokerId, service::NodeView> nodes;
  for (const auto& [id, broker] : node_.image().brokers) {
    service::NodeView& n = nodes[id];
    if (!broker->listeners.empty()) {
      n.host = broker->listeners[0].endpoint.host;
      n.port = broker->listeners[0].endpoint.port;
    }
    n.rack = broker->rack;
    n.alive = !broker->fenced;
    n.fenced = broker->fenced;
  }
  const replication::VoterSet voters = node_.quorum.voters();
  const std::vector<replication::VoterProblem> problems = node_.quorum.view().voter_problems;
  for (const replication::Voter& voter : voters.all()) {
    const auto [entry, only_controller] = nodes.try_emplace(voter.id);
    service::NodeView& n = entry->second;
    n.voter = true;
    if (!only_controller) continue;
    n.broker = false;
    n.host = voter.endpoint.host;
    n.port = voter.endpoint.port;
    n.alive = std::ranges::none_of(problems, [&](const auto& p) { return p.id == voter.id && p.kind == "down"; });
  }
  for (auto& [id, n] : nodes) {
    n.id = id;
    const auto contact = contacts_.find(id);
    if (contact == contacts_.end() || !contact->second.silent_since) continue;
    const MonoTime since = *contact->second.silent_since, now = node_.runtime.now();
    n.silent_ms = (now - since) / 1ms;
    // A node that was held up itself is slower to blame others.
    if (now < node_.runtime.leeway().deadline(since, service::kSilentMs * 1ms))
      n.silent_ms = std::min(*n.silent_ms, service::kSilentMs - 1);
  }
  return nodes;
}

}  // namespace weir::broker
