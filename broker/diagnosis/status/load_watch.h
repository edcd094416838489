#pragma once
#include <optional>

#include "base/service/service.h"
#include "broker/context/services.h"
#include "broker/diagnosis/health/limits.h"
#include "broker/diagnosis/status/replica_table.h"

namespace weir::broker {

/// Measures how much of its capacity this node uses, and for which clients. Lives on the event loop.
class LoadWatch {
 public:
  LoadWatch(Services& node, const service::ServiceList& services) : node_(node), services_(services) {}

  /// Call it every second.
  void tick();
  void add_to(NodeState& out) const;
  void add_metrics(metrics::Exposition& out) const;

 private:
  std::optional<double> memory_ratio() const;

  Services& node_;
  const service::ServiceList& services_;
  health::LoadMeter meter_;
  std::optional<service::LoadView> load_;
  std::optional<double> memory_ratio_;
  int64_t ticks_ = 0;
};

/// The reverse of LoadWatch::add_to(). None if the node has only just started.
std::optional<service::LoadView> load_in(const NodeState& state);

}  // namespace weir::broker
