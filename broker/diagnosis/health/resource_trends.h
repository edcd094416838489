#pragma once
#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/views/problems.h"

namespace weir::broker::health {

/// Says when the resources of one node will run out. Pure.
///
/// A resource has a trend if it has grown in each of the last three steps, on one of three scales of time, and is
/// well beyond the peak from which it last fell. So neither a burst nor the rise and fall under retention is a trend.
class ResourceTrends {
 public:
  static constexpr int64_t kStepMs = 10'000;
  /// The level of this resource is the problem `disk_full`.
  static constexpr const char* kDisk = "disk space";

  /// A finding that is no problem. Its count is the part of a node's disk that gives way, because the store has it.
  static constexpr const char* kDiskGivingWay = "disk_giving_way";

  struct Trend {
    service::Usage usage;
    std::optional<int64_t> left_ms;
    bool runs_out = false;                        // soon enough to be a problem
    bool may_be_burst = false;                    // so far, it may be a bulk load that will end in time
    std::array<std::vector<int64_t>, 3> samples;  // for each scale
    int64_t looks = 0, peak = 0, peak_look = 0;
  };

  /// Call it every kStepMs with all resources.
  void look(const std::vector<service::Usage>& all);
  const std::map<std::string, Trend>& all() const { return trends_; }
  void add_findings(BrokerId node, std::vector<service::Finding>& out) const;

 private:
  std::map<std::string, Trend> trends_;  // by name
};

/// "40s", "12m" or "3h", rounded down; empty if less than a step is left.
std::string rough_time_left(int64_t left_ms);

}  // namespace weir::broker::health
