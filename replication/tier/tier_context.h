#pragma once
#include <functional>
#include <memory>

#include "log/log_set.h"
#include "replication/partition/replica.h"
#include "replication/tier/chunk_cache.h"
#include "replication/tier/store_access.h"
#include "replication/tier/tier_limits.h"
#include "replication/tier/trailer_cache.h"

namespace weir::replication {

/// What all tiers of a node share. It outlives them.
struct TierEnv {
  static constexpr size_t kSweepsMax = 4;

  TierEnv(io::Runtime& on, log::LogSet& of_node, std::shared_ptr<objects::RemoteStore> remote, const TierLimits& given)
      : runtime(on), logs(of_node), limits(given), store(on, std::move(remote)) {}

  io::Runtime& runtime;
  log::LogSet& logs;
  const TierLimits limits;
  StoreAccess store;
  ChunkCache chunks{runtime};
  TrailerCache trailers;
  CreditLine uploads{runtime, 0};  // bytes
  CreditLine sweeps{runtime, kSweepsMax}, audits{runtime, 1};
  size_t object_bytes = limits.object_bytes;  // as far as the memory allows
  size_t streams = 0;                         // readers that keep reading, of all tiers
  bool is_stopping = false;
};

/// What the parts of one led tier share. It outlives them.
struct TierContext {
  TierEnv& env;
  Replica& replica;
  TierPtr tier;  // as committed; never null
  /// Only the names of this leader's objects have these upper 32 bits of their random part.
  uint32_t writer = 0;
  /// The leader's own figures for the fields of these names, which may be ahead of the record.
  Offset older_end = 0;
  WallMillis older_max_timestamp = -1;
  /// A part has something new for the record.
  std::function<void()> propose{};
  /// Runs the function once the controller has shown that this node still leads. Until then, what looks like a loss or
  /// a stranger may be the work of a later leader.
  std::function<void(std::function<void()>)> if_still_leading{};
  /// The records of these offsets seem to be neither in the store nor in the log.
  std::function<void(log::OffsetSpan)> suspect_loss{};

  log::PartitionLog& log() const { return replica.log(); }
  std::string folder() const { return tier->id.to_string(); }
  std::string path_of(const wire::TierObject& object) const { return object_path(tier->id, object); }
};

/// Whether the store has answered, but lacks the object or has a damaged one.
inline bool is_unreadable(ErrorCode code) { return code == ErrorCode::not_found || code == ErrorCode::corrupt_message; }

}  // namespace weir::replication
