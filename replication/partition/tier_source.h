#pragma once
#include <functional>
#include <optional>

#include "log/partition_log.h"

namespace weir::replication {

/// What a replica that leads a partition with a tier needs from replication/tier. The replica owns it for one leader
/// epoch. Partition describes the calls of the same names.
class TierSource {
 public:
  using Reader = std::optional<Lifetime::Watch>;
  using TimeDone = std::function<void(Result<log::TimestampOffset>)>;

  /// Drops the callbacks that are still open.
  virtual ~TierSource() = default;
  /// Ends them with not_leader_or_follower instead.
  virtual void abandon() = 0;
  /// The tier's record has changed, or a client has asked for a later start.
  virtual void on_changed() = 0;

  virtual bool prepare_read(Offset from, const Reader& reader) = 0;
  /// The result has the aborted transactions. Precondition: the tier's start is at most `request.from`.
  virtual void read(const log::ReadRequest& request, std::function<void(Result<log::ReadResult>)> done) = 0;
  virtual void offset_for_timestamp(WallMillis timestamp, Offset up_to, TimeDone done, Reader reader) = 0;
  virtual void offset_of_max_timestamp(TimeDone done, Reader reader) = 0;
  virtual bool awaits_uploads() const = 0;
};

}  // namespace weir::replication
