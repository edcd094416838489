#pragma once
#include <map>
#include <memory>

#include "base/service/fault_scope.h"
#include "base/service/service.h"
#include "base/util/lifetime.h"
#include "base/util/topic_partition.h"
#include "broker/context/event_service.h"
#include "broker/context/services.h"

namespace weir::broker {

struct EventStoreOptions {
  size_t index_bytes_max = 256 << 20;  // of all partitions together
  size_t requests_max = 10'000;        // at a time
  bool safe_mode = false;              // every request is refused
};

/// Appends to and reads the entities of partitions that this node leads. Lives on the shard's thread.
///
/// The leader decides whether an append may follow a version, in the same turn in which it appends: no other record can
/// come between, whoever writes it. For this it keeps an index of the partition in memory (event_index.h), which it
/// reads from the log at the first request, up to the log's end. The decision counts only if the batch is committed: a
/// deposed leader that decides on an old state cannot commit it. That is why the index is not built from the
/// committed reader of base/service/partitions.h; it follows the markers of transactions itself.
class EventStore final : public EventService, public service::Service {
 public:
  explicit EventStore(broker::Services& node, EventStoreOptions options = {});
  ~EventStore() override;

  /// Errors of the response: invalid_update_version, if the entity has another version than expected;
  /// concurrent_transactions, not_leader_or_follower, coordinator_load_in_progress and other retriable ones;
  /// offset_out_of_range, if the partition has lost records and does not accept partial histories;
  /// limit_reached, if the index does not fit into memory; those of an append, such as message_too_large;
  /// unknown_server_error after an exception.
  void handle(wire::WeirEventsRequest request, Reply reply) override;
  void stop(std::function<void()> done) override;

 private:
  class Part;
  /// Forgets the partition's index, if there is one, and answers its requests with `why`.
  void close(const TopicPartition& tp, const Error& why);
  /// Forgets the indexes that were not used for longest, but none that is in use, until there is room. False if there
  /// is none.
  bool make_room();

  broker::Services& node_;
  const EventStoreOptions options_;
  const uint64_t seed_;  // of the hashes
  std::map<TopicPartition, std::shared_ptr<Part>> parts_;
  std::shared_ptr<size_t> requests_ = std::make_shared<size_t>(0);  // in progress
  const std::shared_ptr<service::FaultScope> subject_ = service::FaultScope::make(node_.runtime, "events");
  Lifetime lifetime_;
};

}  // namespace weir::broker
