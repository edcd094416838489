#pragma once
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "base/util/lifetime.h"
#include "broker/local/local_node.h"
#include "broker/losses/loss_book.h"
#include "broker/losses/unread_records.h"

namespace weir::broker {

/// Drives an UnreadRecords for each commit of the groups that this node coordinates. It asks a partition's leader only
/// when the log start has passed a commit. Lives on the event loop.
class UnreadWatch {
 public:
  static constexpr const char* kPath = "/v1/health/removed";

  UnreadWatch(LocalNode& node, LossBook& book) : node_(node), book_(book) {}
  void look_at(const service::GroupsView& view);
  /// The leader's side: responds to a request for kPath.
  service::Reply removed(const service::Request& request) const;

 private:
  void ask(BrokerId leader, const std::set<std::string>& topics);
  void judge(const RemovedOffsets& removed);

  LocalNode& node_;
  LossBook& book_;
  std::map<std::tuple<Uuid, PartitionId>, std::map<std::string, UnreadRecords>> readers_;  // by partition and group
  std::map<BrokerId, int> asking_;
  Lifetime lifetime_;
};

}  // namespace weir::broker
