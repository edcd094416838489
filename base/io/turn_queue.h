#pragma once
#include <vector>

#include "base/util/types.h"

namespace weir::io {

/// Decides which threads may work, of which there are `at_once` at most. The one that has had the least time goes
/// first, so busy threads get equal shares, and one with little work waits for at most one slice. Pure.
class TurnQueue {
 public:
  static constexpr Duration kSlice = 5ms;
  /// A turn that lasts this long no longer counts: its thread may be waiting for something else, or has crashed.
  static constexpr Duration kTurnMax = 3 * kSlice;
  /// How much time a thread can save up while it has no work.
  static constexpr Duration kCreditMax = 50ms;

  struct Member {
    Duration used = -kCreditMax;
    MonoTime since;  // Its turn began at this time.
  };

  explicit TurnQueue(size_t at_once) : at_once_(at_once) { running_.reserve(at_once); }

  /// Precondition: it neither waits nor has a turn.
  void add(Member& member);
  /// The waiting member that is next, or null.
  Member* first() const { return waiting_.empty() ? nullptr : waiting_.front(); }
  /// When the first one may begin, unless a turn ends before.
  MonoTime free_at() const { return running_.size() < at_once_ ? MonoTime{} : running_.front()->since + kTurnMax; }
  /// Begins the turn of the first one.
  void begin(MonoTime now);
  void end(Member& member, MonoTime now);

 private:
  const size_t at_once_;
  std::vector<Member*> waiting_;  // by `used`
  std::vector<Member*> running_;  // by `since`
  Duration most_used_{};          // at the beginning of any turn
};

}  // namespace weir::io
