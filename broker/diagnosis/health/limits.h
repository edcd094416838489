#pragma once
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/views/views.h"

/// Each node measures its load, and the loads of all nodes together tell what holds each one back.
namespace weir::broker::health {

/// Compares a rate with the best that it has ever kept up for ten seconds. Pure.
class ShownRate {
 public:
  /// Call it every second.
  void add(double rate);
  /// Whether none of the last ten seconds has reached half of `share` of the best. So load in bursts does not count.
  bool fell(double share) const;

 private:
  std::deque<double> recent_;
  double best_ = 0;
};

/// Turns the counters of one node into its load. Pure.
class LoadMeter {
 public:
  /// The counters have grown since the node started. The last three members hold at this moment.
  struct Reading {
    MonoTime at;
    double loop_running_s = 0, loop_starved_s = 0;
    double disk_bytes = 0, disk_operations = 0, disk_backed_up_s = 0;
    double held_back_s = 0;
    uint64_t timed_out = 0;
    bool waits_for_memory = false;
    std::vector<BrokerId> awaited{};
    std::map<BrokerId, double> link_rates{};  // the bytes a second from each leader that this node follows
  };

  /// Call it every second. Returns nothing for the first ten seconds, and leaves out the memory's share and the
  /// clients.
  std::optional<service::LoadView> look(Reading reading);

 private:
  void note_rates(const Reading& before, const Reading& reading);
  service::LoadView means() const;
  std::optional<double> disk_ratio(const service::LoadView& load);

  std::deque<Reading> readings_;
  /// The rates at which the disk was last the limit; 0: unknown.
  double bytes_capacity_ = 0, operations_capacity_ = 0;
  ShownRate disk_bytes_, disk_operations_;
  std::map<BrokerId, ShownRate> links_;
  bool disk_is_full_ = false;
  MonoTime timed_out_until_{INT64_MIN}, disk_busy_until_{INT64_MIN}, busy_until_{INT64_MIN};
};

/// Whether name_limits() may find a limit on a node with this load.
bool is_near_a_limit(const service::LoadView& load);
/// Sets the limit in each node's load. If the facts fit no single cause, it names none.
void name_limits(std::vector<service::NodeView>& nodes);
/// Whether the node's disk is its limit now, because of how much it moves.
bool has_busy_disk(const service::NodeView& node);
/// Whether producers wait for a disk that delivers much less than it has shown, and no lack of CPU explains that.
bool has_fallen_disk(const service::NodeView& node, const std::vector<service::NodeView>& nodes);
/// The followers that the producers of `leader` wait for, and whose links deliver much less than they have shown.
std::set<BrokerId> fallen_links(const service::NodeView& leader, const std::vector<service::NodeView>& nodes);
/// Whether the producers of `leader` are held back, and wait for the writes of `node`.
bool waits_for(const service::NodeView& leader, BrokerId node);

}  // namespace weir::broker::health
