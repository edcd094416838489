#pragma once
#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/types.h"

namespace weir::service {

/// What keeps a node from doing more.
enum class Limit : uint8_t { disk_bytes, disk_operations, link, loop, memory };
inline constexpr std::array<std::string_view, 5> kLimitNames{"disk_bytes", "disk_operations", "link", "loop", "memory"};

inline std::string_view name_of(Limit limit) { return kLimitNames[static_cast<size_t>(limit)]; }
inline bool parse_name(std::string_view name, Limit& out) {
  const auto* found = std::ranges::find(kLimitNames, name);
  if (found != kLimitNames.end()) out = static_cast<Limit>(found - kLimitNames.begin());
  return found != kLimitNames.end();
}

/// How much of its capacity a node has used in the last ten seconds. A ratio goes from 0 to 1, and what is left of it
/// is the node's headroom.
struct LoadView {
  std::optional<Limit> limit{};  // only in the view of a cluster, because it depends on the other nodes
  double loop_ratio = 0;         // the time in which the event loop ran, or waited for a processor
  /// Relative to the rates at which the disk was last the limit. None: it has not been, so its capacity is unknown.
  std::optional<double> disk_ratio{};
  std::optional<double> memory_ratio{};
  double disk_bytes_rate = 0, disk_operations_rate = 0;
  double held_back_ratio = 0;  // the time in which producers waited for their turn
  // Only for the diagnosis.
  double loop_starved_ratio = 0;    // the part of `loop_ratio` without a processor
  double disk_backed_up_ratio = 0;  // the time in which the disk's queue was full
  double memory_waits_ratio = 0;    // the time in which connections waited for request memory
  std::vector<BrokerId> awaited{};  // the nodes for whose writes the producers waited
  /// These three cover the last 30 seconds. A part is busy if it is at its limit, and moves as much as a sound one.
  bool timed_out = false, disk_was_busy = false, was_busy = false;
  /// The clients with the most bytes and the most requests, as "a (60 %), b (30 %)"; empty far from any limit.
  std::string most_bytes{}, most_requests{};
  /// The disk, and the links from these leaders, deliver less than half of what they have shown. So does an idle link.
  bool disk_fell = false;
  std::vector<BrokerId> fallen_links{};

  template <class V>
  void fields(V& v) const {
    v.field("limit", limit).field("loop_ratio", loop_ratio).field("disk_ratio", disk_ratio);
    v.field("memory_ratio", memory_ratio).field("disk_bytes_rate", disk_bytes_rate);
    v.field("disk_operations_rate", disk_operations_rate).field("held_back_ratio", held_back_ratio);
  }
};

}  // namespace weir::service
