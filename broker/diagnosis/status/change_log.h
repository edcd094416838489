#pragma once
#include <map>
#include <memory>

#include "broker/diagnosis/status/replica_table.h"

namespace weir::broker {

/// What grows with the size of a node: its replicas, groups and findings.
struct NodeLists {
  ReplicaTable replicas;
  std::map<int32_t, std::shared_ptr<const NodeState::Part>> parts;
  size_t part_entries = 0;

  void put(const std::shared_ptr<const NodeState::Part>& part);
  std::shared_ptr<const NodeLists> snapshot();
};

/// Its groups, members, offsets and findings.
size_t entries_of(const NodeState::Part& part);

/// This node's lists, in the order of each entry's last change. So other nodes get only what they lack, and this one
/// remembers nothing about them. Pure.
class ChangeLog {
 public:
  static constexpr size_t kPageEntries = 1000, kRemovalsKept = 10'000;

  /// `id` is positive, and differs from that of any earlier process.
  explicit ChangeLog(int64_t id) : id_(id) {}

  /// Both do nothing if there is no difference.
  void put(ReplicaFigures replica);
  void put(NodeState::Part part);
  const NodeLists& lists() const { return lists_; }
  std::shared_ptr<const NodeLists> snapshot() { return lists_.snapshot(); }

  void add_changes(const wire::WeirNodeViewRequest& request, NodeState& out) const;

 private:
  struct Change {  // one of the two
    std::shared_ptr<const ReplicaFigures> replica;
    std::shared_ptr<const NodeState::Part> part;
  };

  int64_t id_, last_ = 0;
  NodeLists lists_;
  std::map<int64_t, Change> changes_;
  std::map<int32_t, int64_t> change_of_part_;
  size_t removals_ = 0;
};

/// A copy of another node's lists. Pure.
struct ListMirror {
  NodeLists lists;
  int64_t log_id = 0, seen = 0;

  /// Moves the lists out of a response, whether they are whole or changes.
  void take(NodeState& response);
};

}  // namespace weir::broker
