#pragma once
#include <map>
#include <vector>

#include "base/views/problems.h"
#include "broker/context/services.h"

namespace weir::broker {

/// Finds the broker's own work that makes no progress: compaction, retention, and coordinators that load their
/// partitions. It also finds retention that deletes records at once.
class StalledUpkeep {
 public:
  explicit StalledUpkeep(Services& node) : node_(node) {}
  /// Call it every second.
  std::vector<service::Finding> look();

 private:
  struct Load {
    Offset offset = 0;
    MonoTime since{0};
  };
  void add_compactions(std::vector<service::Finding>& out) const;
  void add_late_compactions(std::vector<service::Finding>& out) const;
  void add_retentions(std::vector<service::Finding>& out) const;
  void add_early_expiries(std::vector<service::Finding>& out) const;

  Services& node_;
  std::map<TopicPartition, Load> loads_;
};

}  // namespace weir::broker
