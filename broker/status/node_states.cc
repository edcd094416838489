#include "broker/status/node_states.h"

#include <algorithm>

#include "replication/call.h"

namespace weir::broker {
namespace {

constexpr Duration kGatherTimeout = std::chrono::milliseconds(400);
constexpr Duration kFirstGatherTimeout = std::chrono::milliseconds(1500);  // no earlier state can replace a late one
constexpr Duration kStateKept = std::chrono::seconds(3), kStateFresh = std::chrono::milliseconds(250);
constexpr int64_t kHeldMs = 2000;

std::pair<std::string_view, PartitionId> key_of_state(const NodeState::PartitionState& p) {
  return {p.topic, p.partition};
}

}  // namespace

void NodeStates::gather(std::function<void()> then) {
  waiting_.push_back(std::move(then));
  if (waiting_.size() > 1) return;  // the responses are on their way
  const MonoTime now = node_.runtime.now();
  const bool first = gathered_at_.ns == 0 || now - gathered_at_ > kStateKept;
  gathered_at_ = now;
  take(own_());
  const std::map<BrokerId, service::NodeView> nodes = known_nodes();
  std::erase_if(contacts_, [&](const auto& e) { return !nodes.contains(e.first) || !nodes.at(e.first).alive; });
  answers_due_ = 1;
  for (const auto& [id, node] : nodes) {
    if (id == node_.node_id() || !node.alive) continue;
    const Contact& contact = contacts_[id];
    if (!contact.asked) ask(id, first || !contact.silent_since, first ? kFirstGatherTimeout : kGatherTimeout);
  }
  gathered();
}

void NodeStates::refresh(std::function<void()> then) {
  const bool fresh = waiting_.empty() && gathered_at_.ns != 0 && node_.runtime.now() - gathered_at_ < kStateFresh;
  fresh ? then() : gather(std::move(then));
}

void NodeStates::ask(BrokerId id, bool wait, Duration timeout) {
  contacts_[id].asked = true;
  if (wait) ++answers_due_;
  const auto answered = [this, id, wait, asked_at = node_.runtime.now(), timeout](Result<NodeState> state) {
    Contact& contact = contacts_[id];
    contact.asked = false;
    // An address may lead to another node.
    if (state && state->error_code == 0 && state->node_id == id) {
      contact.silent_since.reset();
      take(std::move(*state), node_.runtime.now() - asked_at);
    } else if (!contact.silent_since) {
      // Without earlier states, the longer timeout of the first request is added.
      contact.silent_since = timeout == kGatherTimeout ? asked_at : asked_at - timeout;
    }
    if (wait) gathered();
  };
  replication::call<NodeState>(node_.peers, id, replication::Lane::view, wire::WeirNodeViewRequest{}, 0, timeout,
                               answered);
}

void NodeStates::take(NodeState state, Duration waited) {
  if (!std::ranges::is_sorted(state.partitions, {}, key_of_state))
    std::ranges::sort(state.partitions, {}, key_of_state);
  const BrokerId id = state.node_id;
  const WallMillis now_ms = node_.runtime.wall_now();
  std::optional<int64_t> ahead_ms;
  if (state.time_ms > 0)
    ahead_ms = state.time_ms - std::clamp<WallMillis>(state.time_ms, now_ms - waited.count() / 1'000'000, now_ms);
  states_[id] = {std::move(state), node_.runtime.now(), ahead_ms};
}

void NodeStates::gathered() {
  if (--answers_due_ > 0) return;
  const MonoTime now = node_.runtime.now();
  std::erase_if(states_, [&](const auto& e) { return now - e.second.at > kStateKept; });
  for (auto& then : std::exchange(waiting_, {})) then();
}

const NodeState::PartitionState* NodeStates::replica(const TopicPartition& tp, BrokerId node) const {
  const auto heard = states_.find(node);
  if (heard == states_.end()) return nullptr;
  const auto& all = heard->second.state.partitions;
  const std::pair<std::string_view, PartitionId> key{tp.topic, tp.partition};
  const auto found = std::ranges::lower_bound(all, key, {}, key_of_state);
  return found != all.end() && key_of_state(*found) == key ? &*found : nullptr;
}

const NodeState::PartitionState* NodeStates::led(const TopicPartition& tp) const {
  const replication::PartitionImage* image = node_.image().partition(tp);
  const NodeState::PartitionState* state = image ? replica(tp, image->leader) : nullptr;
  return state && state->leads ? state : nullptr;
}

std::optional<Offset> NodeStates::last_stable(const TopicPartition& tp) const {
  const NodeState::PartitionState* p = led(tp);
  if (!p || p->high_watermark == kNoOffset || states_.at(node_.image().partition(tp)->leader).state.diagnosed_ms < 0)
    return std::nullopt;
  return p->last_stable == kNoOffset ? p->high_watermark : p->last_stable;
}

std::optional<NodeStates::End> NodeStates::end_of(const TopicPartition& tp) const {
  const NodeState::PartitionState* p = led(tp);
  if (!p || p->high_watermark == kNoOffset) return std::nullopt;
  const WallMillis held_since = p->transactions.empty() ? 0 : p->transactions[0].seen_ms;
  const bool held = held_since > 0 && node_.runtime.wall_now() - held_since >= kHeldMs;
  return End{p->high_watermark, held ? std::optional(p->last_stable) : std::nullopt};
}

std::map<BrokerId, service::NodeView> NodeStates::known_nodes() const {
  std::map<BrokerId, service::NodeView> nodes;
  for (const auto& [id, broker] : node_.image().brokers) {
    service::NodeView& n = nodes[id];
    if (!broker->listeners.empty())
      n.host = broker->listeners[0].endpoint.host, n.port = broker->listeners[0].endpoint.port;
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
    if (const auto contact = contacts_.find(id); contact != contacts_.end() && contact->second.silent_since)
      n.silent_ms = (node_.runtime.now() - *contact->second.silent_since).count() / 1'000'000;
  }
  return nodes;
}

}  // namespace weir::broker
