#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/views/problems.h"
#include "replication/tier/tiers.h"

namespace weir::broker {

struct TierFacts {
  replication::TierStatus status;
  const replication::MetadataImage& image;
  BrokerId self = kNoBroker;
  MonoTime now;
  WallMillis wall_now = 0;
  std::optional<int64_t> disk_left_ms{};  // until the records that are not in the store fill this node's disk
};

/// Decides what is wrong with one node's store and with the tiers that it leads. Pure.
class TierWatch {
 public:
  /// Call it at least every few seconds.
  std::vector<service::Finding> look(const TierFacts& facts);

 private:
  struct Backlog {
    MonoTime since, last_overdue;
    uint64_t first_bytes = 0;
  };
  void add_store(const TierFacts& facts, std::vector<service::Finding>& out);
  void add_backlog(const TierFacts& facts, std::vector<service::Finding>& out);
  void add_waiting(const TierFacts& facts, std::vector<service::Finding>& out);

  uint64_t read_errors_ = 0;
  MonoTime read_failed_at_{0};
  std::optional<Backlog> backlog_;
  std::map<std::string, MonoTime> waiting_since_;  // by topic
};

}  // namespace weir::broker
