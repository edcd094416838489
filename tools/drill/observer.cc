#include "tools/drill/observer.h"

#include "base/wire/messages/metadata.h"

namespace weir::drill {

Observer::Observer(const Target& target, const Stopwatch& watch, int timeout_ms)
    : target_(target), watch_(watch), thread_([this, timeout_ms] { run(timeout_ms); }) {}

Observer::~Observer() {
  stop_ = true;
  thread_.join();
}

void Observer::avoid(std::vector<size_t> nodes) {
  std::lock_guard lock(mutex_);
  avoided_ = std::move(nodes);
}

void Observer::run(int timeout_ms) {
  const client::ConnectionOptions options{.connect_timeout_ms = timeout_ms,
                                          .request_timeout_ms = timeout_ms,
                                          .client_id = "weir-drill",
                                          .abandon = &stop_,
                                          .security = target_.security};
  std::vector<std::unique_ptr<client::Connection>> nodes(target_.bootstrap.size());
  for (size_t first = 0; !stop_; std::this_thread::sleep_for(std::chrono::milliseconds(50))) {
    if (moves_on_.exchange(false)) ++first;
    std::vector<size_t> order, last;
    {
      std::lock_guard lock(mutex_);
      for (size_t n = 0; n < nodes.size(); ++n) {
        const size_t i = (first + n) % nodes.size();
        (std::ranges::count(avoided_, i) ? last : order).push_back(i);
      }
    }
    order.insert(order.end(), last.begin(), last.end());
    Seen best = Seen::nothing;
    for (size_t i : order) {
      if (nodes[i] && nodes[i]->broken()) nodes[i].reset();
      if (!nodes[i]) {
        auto opened = client::Connection::open(target_.bootstrap[i], options);
        if (opened) nodes[i] = std::move(*opened);
      }
      if (nodes[i]) best = std::max(best, look(*nodes[i]));
      if (best != Seen::current) continue;
      first = i;
      break;
    }
    std::lock_guard lock(mutex_);
    trouble_.unreachable = best == Seen::nothing;
    if (best != Seen::current) whole_ms_ = -1;
  }
}

Observer::Seen Observer::look(client::Connection& node) {
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics->emplace_back().name = target_.topic;
  const int64_t asked_ms = watch_.ms();
  // Version 12 names topics.
  auto response = node.call<wire::MetadataRequest, wire::MetadataResponse>(request, 12);
  if (!response) return Seen::nothing;
  if (response->topics.size() != 1 || response->topics[0].error_code != 0) return Seen::outdated;
  auto& partitions = response->topics[0].partitions;
  std::erase_if(partitions, [&](const auto& p) { return p.partition_index >= target_.partitions; });  // added since
  std::lock_guard lock(mutex_);
  for (const auto& p : partitions) {
    if (p.leader_epoch < epochs_.try_emplace(p.partition_index, -1).first->second) return Seen::outdated;
  }
  trouble_.down = brokers_;
  for (const auto& broker : response->brokers) {
    brokers_.insert(broker.node_id);
    trouble_.down.erase(broker.node_id);
  }
  trouble_.missing = trouble_.down;
  bool whole = true;
  for (const auto& p : partitions) {
    epochs_[p.partition_index] = p.leader_epoch;
    LeaderChange state{watch_.ms(), p.partition_index, p.leader_id, p.isr_nodes};
    std::ranges::sort(state.isr);
    whole = whole && p.leader_id >= 0 && p.isr_nodes.size() == p.replica_nodes.size();
    for (BrokerId replica : p.replica_nodes) {
      if (!std::ranges::count(p.isr_nodes, replica)) trouble_.missing.insert(replica);
    }
    auto known = now_.find(p.partition_index);
    if (known != now_.end() && known->second.same_state(state)) continue;
    changes_.push_back(state);
    now_[p.partition_index] = std::move(state);
  }
  whole_ms_ = whole && now_.size() == static_cast<size_t>(target_.partitions) ? asked_ms : -1;
  return Seen::current;
}

Trouble Observer::trouble() const {
  std::lock_guard lock(mutex_);
  return trouble_;
}

std::vector<BrokerId> Observer::leaders() const {
  std::lock_guard lock(mutex_);
  std::vector<BrokerId> out(static_cast<size_t>(target_.partitions), kNoBroker);
  for (const auto& [partition, state] : now_) out[static_cast<size_t>(partition)] = state.leader;
  return out;
}

bool Observer::whole_since(int64_t ms) const {
  std::lock_guard lock(mutex_);
  return whole_ms_ >= ms;
}

std::vector<LeaderChange> Observer::changes() const {
  std::lock_guard lock(mutex_);
  return changes_;
}

}  // namespace weir::drill
