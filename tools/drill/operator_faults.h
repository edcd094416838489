#pragma once
#include <functional>
#include <string>
#include <vector>

#include "tools/drill/fault_watch.h"
#include "tools/drill/load.h"

namespace weir::drill {

/// Feeds a FaultWatch with what the load sees, adds a round for each fault, and tells the operator.
class OperatorFaults {
 public:
  using Say = std::function<void(const std::string&)>;
  OperatorFaults(Load& load, const Stopwatch& watch, std::vector<Round>& rounds, Say say)
      : load_(load),
        watch_(watch),
        rounds_(rounds),
        say_(std::move(say)),
        told_changes_(load.observer.changes().size()) {}

  /// Call this many times a second.
  void follow();
  /// Sets the outages of the last round, up to now.
  void measure();

  bool in_fault() const { return faults_.in_fault(); }
  /// True while some partition acknowledges nothing.
  bool is_silent() const { return watch_.ms() - load_.workload.acks().silent_since() >= FaultWatch::kSilentMs; }

 private:
  int64_t begin_of_fault(int64_t now) const;
  void say_at(int64_t ms, const std::string& text) const;

  Load& load_;
  const Stopwatch& watch_;
  std::vector<Round>& rounds_;
  const Say say_;
  FaultWatch faults_;
  size_t told_changes_;
  int64_t moved_on_ms_ = 0;
};

}  // namespace weir::drill
