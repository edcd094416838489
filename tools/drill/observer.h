#pragma once
#include <atomic>
#include <map>
#include <mutex>
#include <set>
#include <thread>
#include <vector>

#include "tools/drill/report.h"
#include "tools/drill/stopwatch.h"
#include "tools/drill/workload.h"

namespace weir::drill {

/// What is wrong with the cluster, according to its latest metadata.
struct Trouble {
  std::set<BrokerId> missing;  // from an ISR, or from the list of brokers
  std::set<BrokerId> down;     // of these, the ones that the cluster no longer lists
  bool unreachable = false;    // no node responds
  bool any() const { return unreachable || !missing.empty(); }
};

/// Watches the leaders and ISRs of the target's partitions on its own thread.
class Observer {
 public:
  /// A node that does not respond within `timeout_ms` is passed over.
  Observer(const Target& target, const Stopwatch& watch, int timeout_ms);
  ~Observer();
  Observer(const Observer&) = delete;
  Observer& operator=(const Observer&) = delete;

  /// Nodes hit by a fault. Cut off from the others, they would return outdated metadata, so they are queried only if no
  /// other node responds.
  void avoid(std::vector<size_t> nodes);
  /// Queries another node from now on. This is for faults whose victims are not known.
  void move_on() { moves_on_ = true; }
  Trouble trouble() const;
  /// Leaders by partition, as last seen; kNoBroker: none.
  std::vector<BrokerId> leaders() const;
  /// True if metadata requested at or after `ms` shows every partition with a leader and all its replicas in sync.
  bool whole_since(int64_t ms) const;
  std::vector<LeaderChange> changes() const;

 private:
  enum class Seen { nothing, outdated, current };

  void run(int timeout_ms);
  Seen look(client::Connection& node);

  const Target target_;
  const Stopwatch& watch_;
  std::atomic<bool> stop_ = false, moves_on_ = false;
  mutable std::mutex mutex_;  // guards what follows
  std::vector<size_t> avoided_;
  std::map<PartitionId, LeaderChange> now_;
  std::map<PartitionId, LeaderEpoch> epochs_;
  std::vector<LeaderChange> changes_;
  std::set<BrokerId> brokers_;  // all that were ever listed
  Trouble trouble_;
  int64_t whole_ms_ = -1;  // when metadata last showed every partition whole; -1: the latest does not
  std::thread thread_;     // last, because it uses the others
};

}  // namespace weir::drill
