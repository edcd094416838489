#include "base/views/partition_judge.h"

#include <algorithm>

namespace weir::service {

PartitionJudge::PartitionJudge(const ClusterView& view) {
  for (const TopicView& topic : view.topics) min_isr_[topic.name] = topic.min_insync_replicas.value_or(1);
  for (const NodeView& node : view.nodes)
    if (is_silent(node)) silent_.insert(node.id);
}

int64_t PartitionJudge::in_sync(const PartitionView& p) const {
  return std::min<int64_t>(replicas(p),
                           std::ranges::count_if(p.isr, [&](BrokerId id) { return !silent_.contains(id); }));
}

PartitionState PartitionJudge::state(const PartitionView& p) const {
  if (!p.leader || *p.leader < 0 || silent_.contains(*p.leader)) return PartitionState::leaderless;
  const auto min_isr = min_isr_.find(p.topic);
  if (in_sync(p) < std::min<int64_t>(min_isr == min_isr_.end() ? 1 : min_isr->second, replicas(p)))
    return PartitionState::under_min_isr;
  if (in_sync(p) < replicas(p)) return PartitionState::under_replicated;
  return p.move ? PartitionState::moving : PartitionState::in_sync;
}

}  // namespace weir::service
