#pragma once
#include <cstdint>
#include <deque>
#include <vector>

#include "base/util/types.h"
#include "processor/keys/key_ages.h"
#include "processor/ops/operator.h"

namespace weir::processor {

/// 'table.exec.state.ttl' for the operators of one job. Keys leave the state only in expire(), never while records are
/// taken. So no row depends on the times that set_time() gives to keys until the next expire(), and a restart may give
/// them other ones.
///
/// While a job runs, its keys age by a steady clock, so no step of the wall clock lets them expire or holds them up.
/// Checkpoints have times of day.
class StateTtl {
 public:
  /// 0: nothing expires.
  explicit StateTtl(int64_t ttl_ms) : ttl_ms_(ttl_ms) {}
  StateTtl(const StateTtl&) = delete;  // the ages point to the times

  /// Lets the keys of an operator age, if it has any that do. It must outlive all further calls.
  void add(Operator& op);
  [[nodiscard]] bool is_used() const { return !operators_.empty(); }

  /// The time of what is written from here on. It never goes back.
  void set_time(int64_t now);
  /// Sets and returns the time at which a run begins. What has passed since the checkpoint counts only up to `sure`.
  int64_t resume(WallMillis now, WallMillis sure);
  /// Notes how far the wall clock is ahead of set_time(). True: save() writes other times from now on.
  bool follow_wall(WallMillis now);
  /// When expire() should be called next; kEndOfInput if there are no keys.
  [[nodiscard]] int64_t due() const;
  /// Removes the keys that have not been written for the TTL. Takes time for every key, and gives no rows.
  void expire();

  [[nodiscard]] int64_t bytes() const;
  /// The ages follow the state of all operators. load() takes a state with or without them.
  void save(StateWriter& out) const;
  void load(StateReader& in);

 private:
  void sweep();

  int64_t ttl_ms_;
  KeyAges::Times times_;
  int64_t not_before_ = INT64_MIN;  // the next expire()
  int64_t lag_ms_ = 0;              // behind the wall clock
  std::vector<Operator*> operators_;
  std::deque<KeyAges> ages_;  // parallel to operators_
};

}  // namespace weir::processor
