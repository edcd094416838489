#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/io/runtime.h"
#include "base/metrics/recent_latency.h"
#include "base/wire/messages/fetch.h"
#include "broker/fetch/fetch_session.h"
#include "broker/net/net_memory.h"
#include "replication/partition/replica_manager.h"

namespace weir::broker {

struct FetchOptions {
  FetchSessionLimits sessions;
  int32_t max_bytes = 55 << 20;  // fetch.max.bytes: cap of one response
  bool rack_aware = false;       // consumers read from an in-sync replica in their rack (KIP-392)
};

/// What a fetch needs besides the request's body.
struct FetchContext {
  std::string listener;                                    // its name; selects the endpoints in the response (KIP-951)
  std::function<bool(const std::string& topic)> may_read;  // empty: everything
  AnswerMemory* memory = nullptr;                          // limits the response in addition to the request's limits
  std::string principal{};                                 // a session serves only the one that created it
  uint64_t rights_version = 0;                             // changes whenever may_read does
  replication::FetchPositions::Consumer consumer{};        // null: its positions are not noted
  std::optional<Lifetime::Watch> reader{};                 // ends when the reader's connection does
  bool waits_for_store = true;  // beyond max_wait_ms; other nodes share a connection among their readers, so they do
                                // not
};

using replication::kFetchNoRecords;

/// The Fetch API (v4-18) of one shard, for consumers and followers: sessions, long polls and limits. The quorum serves
/// `__cluster_metadata`. Lives on the shard's thread; its replica manager outlives it. A waiting fetch costs nothing:
/// the partitions of its session wake it.
///
/// Fetches of one session are answered in order. A newer one ends the wait of an older one immediately, because a
/// follower acknowledges what it wrote while its long poll is still open.
class FetchHandler {
 public:
  using Reply = std::function<void(wire::FetchResponse)>;

  FetchHandler(io::Runtime& runtime, replication::ReplicaManager& replicas, FetchOptions options = {});
  ~FetchHandler();
  FetchHandler(const FetchHandler&) = delete;

  /// Calls `reply` once, during the call or later (at most max_wait and a disk read later), but never after the handler
  /// is destroyed. Call hurry() on the result when the reader has left.
  std::weak_ptr<FetchOp> handle(FetchContext context, wire::FetchRequest request, int16_t version, Reply reply);

  const FetchSessions& sessions() const { return sessions_; }
  size_t waiting() const { return ops_.size(); }
  /// Of responses with records to consumers: from the moment when there were records to the response.
  const metrics::RecentLatency& latency() const { return latency_; }

 private:
  friend class FetchOp;
  void finished(FetchOp& op);

  io::Runtime& runtime_;
  replication::ReplicaManager& replicas_;
  FetchOptions options_;
  FetchSessions sessions_;
  metrics::RecentLatency latency_;
  std::vector<std::shared_ptr<FetchOp>> ops_;  // each at its FetchOp::slot
  Lifetime lifetime_;
};

}  // namespace weir::broker
