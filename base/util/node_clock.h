#pragma once
#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <optional>

#include "base/util/types.h"

namespace weir {

/// A node's time of day, and how far it can be trusted. It is the system's wall clock, with two exceptions:
///
/// - A step of the wall clock counts only once it has lasted. Until then, the time goes on with the steady clock.
/// - If most nodes agree on another time, theirs counts.
///
/// So the time jumps only if most clocks stay at a new time. That time may be wrong, too, and may be taken back.
class NodeClock {
 public:
  /// Smaller steps, and smaller differences between nodes, are taken as they are.
  static constexpr int64_t kStepMs = 5'000;
  /// How long a step must last before the time follows it.
  static constexpr int64_t kFollowMs = 30'000;
  /// How long the time stays in doubt after it has jumped.
  static constexpr int64_t kDoubtMs = 60'000;

  struct Reading {
    WallMillis system_ms = 0;
    int64_t steady_ms = 0;  // never steps
  };
  /// `read` is called from any thread.
  explicit NodeClock(std::function<Reading()> read) : read_(std::move(read)) {}
  /// The one that all runtimes of a real process share. Until a node starts it, it is the system's wall clock.
  static NodeClock& of_process();

  // From any thread.

  WallMillis now() const;
  /// Returns by how much now() may be too late; 0 while the clock is trusted. See Runtime::sure_now().
  int64_t doubt_ms() const { return doubt_ms_; }
  /// Whether now() has jumped, in either direction, within kDoubtMs.
  bool has_just_jumped() const { return jumped_; }

  /// The system's time, while it has made a step that the time has not followed yet. It may be the right one.
  std::optional<WallMillis> stepped_ms() const;

  // On the node's event loop.

  /// With `has_peers`, all time is in doubt until one of them is heard, or for kDoubtMs.
  void start(bool has_peers);
  /// `last_run_ms` is the last sure time that the node has stored. If that is long ago, the time since then is in doubt
  /// for kDoubtMs: the machine may have started with a wrong clock.
  void recall(WallMillis last_run_ms);
  /// The clock of `node` is `ahead_ms` ahead of own_ms().
  void hear(BrokerId node, int64_t ahead_ms);
  /// Looks at the clocks. Call it about every second.
  void tick();
  /// The time by this machine's clock alone, which is what nodes tell each other.
  WallMillis own_ms() const;
  /// A step of the system's clock that the time has not followed yet, or 0.
  int64_t unfollowed_step_ms() const { return step_ ? step_->offset - own_ : 0; }
  /// That step, or one that the time has followed within kDoubtMs; otherwise 0.
  int64_t recent_step_ms() const { return step_ ? unfollowed_step_ms() : followed_step_ms_; }

 private:
  /// A time of day, as its distance from the steady clock.
  struct Offset {
    int64_t offset = 0;
    int64_t steady_ms = 0;  // when it began, was heard, or lapses
  };
  void follow_system(const Reading& reading);
  void decide(int64_t steady_ms);
  /// The latest time that nothing speaks against.
  int64_t sure_offset(int64_t steady_ms) const;

  std::function<Reading()> read_;
  std::atomic<bool> started_ = false, jumped_ = false, outvoted_ = false;
  std::atomic<int64_t> offset_ = 0, doubt_ms_ = 0;

  std::atomic<int64_t> own_ = 0;
  std::optional<Offset> step_;
  std::map<BrokerId, Offset> others_;
  std::deque<Offset> earlier_;  // times that may still turn out to be right
  int64_t awaits_peers_until_ = INT64_MIN, jumped_until_ = INT64_MIN;
  int64_t followed_step_ms_ = 0, followed_at_ = 0;
};

}  // namespace weir
