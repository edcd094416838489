#pragma once
#include <functional>

#include "base/wire/messages/weir_events.h"

namespace weir::broker {

/// Appends to and reads the entities of partitions that this node leads. Implemented in broker/services/events. Lives
/// on shard 0.
class EventService {
 public:
  virtual ~EventService() = default;
  using Reply = std::function<void(wire::WeirEventsResponse)>;
  /// Calls `reply` once, or never after the node has stopped.
  virtual void handle(wire::WeirEventsRequest request, Reply reply) = 0;
};

}  // namespace weir::broker
