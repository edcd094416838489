#pragma once
#include <optional>

#include "tools/drill/observer.h"
#include "tools/drill/standard_client.h"
#include "tools/drill/transaction_load.h"
#include "tools/drill/workload.h"

namespace weir::drill {

/// All that runs against the cluster while the faults last. It starts with this object.
struct Load {
  Load(const Target& target, const Stopwatch& watch, int observer_timeout_ms);

  /// True if every replica was seen in sync, and every partition has acknowledged a batch, since this time.
  bool healed_since(int64_t ms) const;
  /// True if the standard clients have got through to every partition since this time, too.
  bool clients_back_since(int64_t ms) const;
  /// `leaders` are those of the partitions before the round.
  Outages outages(const Round& round, const std::vector<BrokerId>& leaders, int64_t from, int64_t to) const;
  /// Brings the report's timeline up to `now`.
  void draw(Report& report, int64_t now) const;

  Observer observer;
  Workload workload;
  StandardClient standard, tuned;
  std::optional<TransactionLoad> transactions;
};

}  // namespace weir::drill
