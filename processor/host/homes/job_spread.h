#pragma once
#include <map>
#include <optional>

#include "base/util/types.h"
#include "processor/host/table/job_placement.h"

namespace weir::processor::host {

/// Counts the jobs of homes and nodes, and decides where the next one goes. Pure.
class JobSpread {
 public:
  using Leaders = std::map<HomeId, BrokerId>;  // Lists the homes that can run jobs.
  explicit JobSpread(Leaders leaders) : leaders_(std::move(leaders)) {}

  void add(HomeId home, int64_t jobs = 1);
  /// The home with the fewest jobs on `node`, or else on the node with the fewest. Never kMainHome.
  std::optional<HomeId> emptiest(std::optional<BrokerId> node = std::nullopt) const;
  /// How many more jobs the node of this home has than the emptiest one; 0 if that is not worth a move.
  int64_t surplus(HomeId home) const;

 private:
  Leaders leaders_;
  std::map<HomeId, int64_t> by_home_;
  std::map<BrokerId, int64_t> by_node_;
};

}  // namespace weir::processor::host
