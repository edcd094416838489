#pragma once
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "base/views/problems.h"

namespace weir::service {

/// Holds the losses of a service until the ledger has asked for them (Service::add_losses). Pure.
class LossTally {
 public:
  /// Beyond this, the loss that has not grown for the longest time is forgotten.
  static constexpr size_t kLossesMax = 1000;
  /// A loss is reported for this long after it has last grown.
  static constexpr int64_t kReportedMs = 3'600'000;

  explicit LossTally(BrokerId node) : node_(node) {}
  /// Adds `loss.count` to a counter of this process, which `loss.source` names. For what no other node sees.
  void count(Loss loss, WallMillis now);
  /// For a loss whose source and mark are the same on every node.
  void note(Loss loss, WallMillis now);
  void add_to(std::vector<Loss>& out, WallMillis now) const;

 private:
  struct Entry {
    Loss loss;
    WallMillis grown_ms = 0;
  };
  Entry& entry_of(const Loss& loss);

  const BrokerId node_;
  std::map<std::tuple<std::string, std::string, std::string>, Entry> entries_;  // by kind, subject and source
};

}  // namespace weir::service
