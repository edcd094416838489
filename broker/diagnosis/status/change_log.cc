#include "broker/diagnosis/status/change_log.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace weir::broker {

size_t entries_of(const NodeState::Part& part) {
  size_t entries = part.groups.size() + part.share_offsets.size() + part.findings.size();
  for (const NodeState::GroupState& group : part.groups) {
    entries += group.offsets.size();
    for (const auto& member : group.members) entries += 1 + member.assigned.size();
  }
  return entries;
}

void NodeLists::put(const std::shared_ptr<const NodeState::Part>& part) {
  if (const auto old = std::exchange(parts[part->id], part)) part_entries -= entries_of(*old);
  part_entries += entries_of(*part);
}

std::shared_ptr<const NodeLists> NodeLists::snapshot() {
  return std::make_shared<const NodeLists>(NodeLists{replicas.snapshot(), parts, part_entries});
}

void ChangeLog::put(ReplicaFigures replica) {
  const ReplicaFigures* old = lists_.replicas.find(replica.topic, replica.partition);
  replica.change = old ? old->change : 0;
  if (old ? *old == replica : replica.removed) return;
  changes_.erase(std::exchange(replica.change, ++last_));
  removals_ += replica.removed;
  lists_.replicas.put(changes_[last_].replica = std::make_shared<const ReplicaFigures>(std::move(replica)));
  if (removals_ <= kRemovalsKept) return;
  std::erase_if(changes_, [](const auto& c) { return c.second.replica && c.second.replica->removed; });
  removals_ = 0;
  ++id_;  // All readers start over.
}

void ChangeLog::put(NodeState::Part part) {
  const auto old = lists_.parts.find(part.id);
  if (old != lists_.parts.end() ? *old->second == part : entries_of(part) == 0) return;
  changes_.erase(std::exchange(change_of_part_[part.id], ++last_));
  lists_.put(changes_[last_].part = std::make_shared<const NodeState::Part>(std::move(part)));
}

void ChangeLog::add_changes(const wire::WeirNodeViewRequest& request, NodeState& out) const {
  out.log_id = id_;
  auto next = changes_.upper_bound(request.log_id == id_ ? request.seen : 0);
  for (size_t entries = 0; next != changes_.end() && entries < kPageEntries; ++next, ++entries) {
    if (const auto& [replica, part] = next->second; replica)
      out.partitions.push_back(*replica);
    else
      entries += entries_of(out.parts.emplace_back(*part));
  }
  out.more = next != changes_.end();
  out.seen = out.more ? next->first - 1 : last_;
}

void ListMirror::take(NodeState& response) {
  if (std::exchange(log_id, response.log_id) != response.log_id) lists = {};
  seen = response.seen;
  for (NodeState::PartitionState& p : std::exchange(response.partitions, {}))
    lists.replicas.put(std::make_shared<const ReplicaFigures>(ReplicaFigures{std::move(p)}));
  for (NodeState::Part& part : std::exchange(response.parts, {}))
    lists.put(std::make_shared<const NodeState::Part>(std::move(part)));
}

}  // namespace weir::broker
