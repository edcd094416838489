#pragma once
#include <optional>
#include <vector>

#include "base/util/lifetime.h"
#include "broker/fetch/fetch_plan.h"
#include "replication/partition/replica_manager.h"

namespace weir::broker {

class FetchSession;
class SessionPartition;

/// The reads of one fetch session. A read of the disk may outlast the fetch that began it. When it ends, the fetch that
/// is being served by then takes its records, or they stay in the log's cache for the next one.
class SessionReads {
 public:
  explicit SessionReads(FetchSession& session) : session_(session) {}

  struct Order {
    SessionPartition& at;
    replication::Partition& partition;
    replication::Isolation isolation;
    const FetchPlan::Offer& offer;
    const FetchPlan::Grant& grant;
    const std::optional<Lifetime::Watch>& reader;
    const Lifetime& node;
  };
  /// Returns what the grant allows, if that is at hand. Otherwise a read has begun, and the plan knows.
  std::optional<Result<log::ReadResult>> take(const Order& order);
  /// Whether a read for the partition has just ended.
  bool has_arrived(const SessionPartition& p) const { return arrived_ && ended_.at == &p; }
  /// Call it before the partition is destroyed.
  void forget(const SessionPartition& p);

 private:
  using Outcome = std::optional<Result<log::ReadResult>>;
  struct Read {
    uint64_t number = 0;
    SessionPartition* at = nullptr;  // null: forgotten
    Offset from = 0;
    replication::Isolation isolation{};
    FetchPlan::Grant grant;
    FetchPlan::Reservation reservation;
  };
  Outcome take_arrived(const Order& order);
  void on_read(uint64_t number, Outcome outcome);

  FetchSession& session_;
  uint64_t reads_ = 0;
  std::vector<Read> under_way_;
  Outcome at_once_;  // from a read that ends within take()
  Read ended_;
  Outcome arrived_;  // what that read has brought, while a fetch may take it
};

}  // namespace weir::broker
