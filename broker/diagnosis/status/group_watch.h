#pragma once
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "broker/diagnosis/health/backlog_watch.h"
#include "broker/diagnosis/status/lag_times.h"
#include "broker/diagnosis/status/node_states.h"
#include "broker/diagnosis/status/view_work.h"

namespace weir::broker {

/// Looks at the groups: makes their view with the lags in time, and decides which have a backlog.
class GroupWatch {
 public:
  using Done = std::function<void(const std::shared_ptr<const service::GroupsView>&)>;
  /// `looked` gets every view.
  GroupWatch(Services& node, NodeStates& states, ViewWork& work, Done looked)
      : node_(node), states_(states), work_(work), looked_(std::move(looked)), partitions_(node) {}

  /// Call it every second. A node that coordinates groups looks every few seconds.
  void tick();
  bool coordinates_any() const;
  /// Precondition: the states were just gathered.
  void look(Done done) { looks_.join(std::move(done)); }
  /// Adds the verdicts on the groups that this node coordinates.
  void add_verdicts(NodeState& state) const;
  /// A group's backlog is what its coordinator says; for this node's, that is the latest verdict. Only within ViewWork.
  void set_own_backlogs(service::GroupsView& view) const;

 private:
  struct Verdicts {
    std::shared_ptr<const service::GroupsView> view;
    std::vector<NodeState::Backlog> backlogs;  // Covers all groups, because this node may take any of them over.
    bool urgent = false;
  };
  void begin();
  void read(const LagTimes::Read& wanted, const std::function<void()>& done);
  void finish();
  Verdicts judge();

  Services& node_;
  NodeStates& states_;
  ViewWork& work_;
  const Done looked_;
  PartitionClient partitions_;
  std::set<LagTimes::Position> reading_;
  LagTimes::Results arrived_;
  Verdicts verdicts_;
  MonoTime next_look_;
  SharedRuns<Done> looks_{[this] { begin(); }};
  Slices reads_{node_.runtime};
  io::Timer late_{[this] { finish(); }};
  Lifetime waiting_;  // for the reads of this look
  // These belong to ViewWork.
  service::GroupsView view_;
  LagTimes lag_times_;
  health::BacklogWatch backlogs_;
};

}  // namespace weir::broker
