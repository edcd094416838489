#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/service/partitions.h"
#include "base/util/lifetime.h"
#include "broker/services/events/event_client.h"

namespace weir::broker {

/// Lets a request through only if the entity's own partition holds its whole history. Lives on the event loop.
///
/// Events end up elsewhere when partitions are added, and when a producer hashes keys in another way. So each request
/// asks all other partitions for the key. Their leaders also refuse if their logs have lost records (event_store.h).
/// The first append sets weir.entities=whole, and from then on the cluster refuses changes that would cut a history.
class HistoryGuard {
 public:
  HistoryGuard(Services& node, EventClient& client) : node_(node), client_(client) {}

  struct Access {
    std::string topic, key;
    bool appends = false;
    auth::Rights rights{};
  };
  /// Errors: offset_out_of_range if the history may be incomplete; invalid_config if the topic's own settings would
  /// cut it; a denial if the retention of other records would change, and the sender may not do that; those of
  /// EventClient.
  using Done = std::function<void(const Status&)>;
  void admit(const Access& access, const Done& done);
  /// What is open then has no response.
  void stop();

 private:
  bool needs_mark(const Access& access) const;
  void mark_if_allowed(const Access& access, size_t partition_count, const Done& done);
  void mark(const Access& access, const Done& done);

  Services& node_;
  EventClient& client_;
  std::unique_ptr<service::Partitions> partitions_;  // opened at its first use
  Lifetime lifetime_;
};

}  // namespace weir::broker
