#pragma once
#include <deque>
#include <optional>
#include <vector>

#include "base/views/views.h"

/// Each node measures its load, and the loads of all nodes together tell what holds each one back.
namespace weir::broker::health {

/// Turns the counters of one node into its load. Pure.
class LoadMeter {
 public:
  /// The counters have grown since the node started. The last two members hold at this moment.
  struct Reading {
    MonoTime at;
    double loop_running_s = 0, loop_starved_s = 0;
    double disk_bytes = 0, disk_operations = 0, disk_backed_up_s = 0;
    double held_back_s = 0;
    uint64_t timed_out = 0;
    bool waits_for_memory = false;
    std::vector<BrokerId> awaited{};
  };

  /// Call it every second. Returns nothing for the first ten seconds, and leaves out the memory's share and the
  /// clients.
  std::optional<service::LoadView> look(Reading reading);

 private:
  service::LoadView means() const;
  std::optional<double> disk_ratio(const service::LoadView& load);

  std::deque<Reading> readings_;
  /// The rates at which the disk was last the limit; 0: unknown.
  double bytes_capacity_ = 0, operations_capacity_ = 0;
  bool disk_is_full_ = false;
  MonoTime timed_out_until_{INT64_MIN}, disk_busy_until_{INT64_MIN}, busy_until_{INT64_MIN};
};

/// Whether name_limits() may find a limit on a node with this load.
bool is_near_a_limit(const service::LoadView& load);
/// Sets the limit in each node's load. If the facts fit no single cause, it names none.
void name_limits(std::vector<service::NodeView>& nodes);
/// Whether the node's disk is its limit now, because of how much it moves.
bool has_busy_disk(const service::NodeView& node);
/// Whether the producers of `leader` are held back, and wait for the writes of `node`.
bool waits_for(const service::NodeView& leader, BrokerId node);

}  // namespace weir::broker::health
