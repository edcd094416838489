#pragma once
#include <string>
#include <vector>

#include "tools/drill/observer.h"
#include "tools/drill/report.h"

namespace weir::drill {

/// Tells from what clients can see when a fault that somebody else causes begins and ends. A leader that merely moves
/// is not a fault. A state machine without I/O.
class FaultWatch {
 public:
  /// A partition that acknowledges nothing for this long counts as a fault, whatever the metadata says.
  static constexpr int64_t kSilentMs = 2000;

  struct Signs {
    std::vector<BrokerId> leaders;
    Trouble trouble{};
    bool silent = false;  // see kSilentMs
    bool healed = true;   // everything has worked since troubled_ms()
  };
  enum class Change { none, began, grew, ended };
  Change step(const Signs& signs, int64_t now);

  bool in_fault() const { return in_fault_; }
  /// When the last sign of a fault was seen.
  int64_t troubled_ms() const { return troubled_ms_; }
  /// These describe the current or last fault: the nodes that were missing, what was seen, and the leaders before it.
  std::vector<BrokerId> victims() const { return {victims_.begin(), victims_.end()}; }
  std::string fault() const;
  const std::vector<BrokerId>& leaders_before() const { return leaders_; }

 private:
  bool in_fault_ = false, unreachable_ = false;
  int64_t troubled_ms_ = 0;
  std::set<BrokerId> victims_;
  std::vector<BrokerId> leaders_, calm_leaders_;
};

}  // namespace weir::drill
