#pragma once
#include <cstdint>
#include <map>
#include <string>

#include "base/util/types.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor {

/// What is known about the nodes that write series with the label `node`.
struct SeriesNodes {
  struct Rounds {
    std::string topic;
    int64_t interval_ms = 0;  // 0: none are written
  };
  Rounds own, statsd;
  std::map<BrokerId, bool> fenced;  // by registered broker
};

/// Ends the series of nodes that are down, and those that a node has not continued after its restart. A process that
/// dies writes no stale markers, so each reader adds them to its own store.
void end_abandoned_series(SeriesStore& store, const SeriesNodes& nodes, int64_t now_ms);

}  // namespace weir::processor
