#pragma once
#include <array>
#include <functional>
#include <map>
#include <unordered_map>
#include <vector>

#include "base/util/lifetime.h"
#include "broker/context/services.h"
#include "broker/diagnosis/status/change_log.h"
#include "broker/diagnosis/status/rate_window.h"

namespace weir::broker {

/// Keeps the ChangeLog of this node up to date. A round reads what has changed, in slices. If rounds keep being long,
/// it rests between them.
class OwnLists {
 public:
  explicit OwnLists(Services& node);

  /// Call it every second, once the node is ready.
  void tick();
  /// Begins a round, unless one is under way. `then` is called when none is under way, maybe at once.
  void update(std::function<void()> then = nullptr);
  /// Reads one slice of the round. Returns whether more is left.
  bool step();
  void set_findings(std::vector<NodeState::Finding> findings) {
    changes.put(NodeState::Part{.id = kFindingsPart, .findings = std::move(findings)});
  }

  ChangeLog changes;

 private:
  /// Above it: the partitions of the groups' topic. Below it: those of the share groups' topic.
  static constexpr int32_t kFindingsPart = -1;
  using Counters = std::array<int64_t, 3>;  // the log's end, its size with what was trimmed, and the bytes sent
  using PartVersion = std::array<int64_t, 3>;
  struct Traffic {
    RateWindow<Counters> window;
    uint64_t round = 0;  // that has read it last
  };
  /// Lets a burst of work pass, but keeps lasting work at about 1 % of the event loop's time.
  struct Budget {
    MonoTime rests_until;
    size_t read = 0;  // in this round
    void settle(MonoTime now);
  };

  void find_due_replicas();
  void find_due_parts();
  void read_replica(const TopicPartition& tp);
  void set_rates(const TopicPartition& tp, const ReplicaFigures* before, ReplicaFigures& now);
  void read_part(int32_t id);

  Services& node_;
  std::vector<TopicPartition> due_;
  std::vector<int32_t> due_parts_;
  std::vector<std::function<void()>> waiting_;
  /// Lists only replicas that have traffic, and is never iterated.
  std::unordered_map<TopicPartition, Traffic> traffic_;
  std::map<int32_t, PartVersion> part_versions_;
  uint64_t seen_ = 0, rounds_ = 0;
  size_t swept_ = 0;
  bool running_ = false, ticked_ = false;
  int ticked_rounds_ = 0;  // up to 2; a replica that appears after the first is a new one
  Budget for_replicas_, for_parts_;
  io::Timer timer_{[this] { step(); }};
  Lifetime lifetime_;
};

}  // namespace weir::broker
