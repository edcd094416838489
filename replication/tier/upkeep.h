#pragma once
#include <optional>
#include <string>

#include "replication/tier/tier_context.h"

namespace weir::replication {

/// Removes the objects of one led tier that have been below its committed start for file.delete.delay.ms.
///
/// An object of the leader's epoch or a later one that it has not written is a **stranger's**: a copy of the cluster
/// uses the same store, and may need what this one would remove. Nothing is removed after that.
class Upkeep {
 public:
  explicit Upkeep(TierContext& context);

  void tick();
  /// There may be garbage although the start has not moved.
  void sweep_again() { sweeps_again_ = true; }
  /// Call it for each object that a listing shows. Returns whether deleting may go on.
  bool trusts(const wire::TierObject& object);

  /// The path of a stranger's object, once it is certain that no later leader has written it; otherwise empty.
  const std::string& stranger() const { return stranger_; }
  int64_t delete_lag_bytes() const { return std::max<int64_t>(c_.tier->start_position - swept_.position, 0); }

 private:
  struct Start {
    Offset offset = 0;
    int64_t position = 0;
  };
  void sweep();

  TierContext& c_;
  Start swept_;
  std::optional<Start> due_;
  MonoTime due_at_;
  Offset checked_end_;  // the objects up to here have been looked at for strangers
  bool is_sweeping_ = false, sweeps_again_ = false, has_doubt_ = false;
  std::string stranger_;
  Lifetime lifetime_;
};

}  // namespace weir::replication
