#pragma once
#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <optional>

#include "base/util/types.h"

namespace weir {

/// A node's time of day, and how far it can be trusted. Doubt delays only what cannot be undone, so there are three
/// times:
///
/// - The lasting time is the system's wall clock, with two exceptions. A step counts only once it has lasted; until
/// then,
///   the time goes on with the steady clock. And if most nodes agree on another time, theirs counts.
/// - The best known time, now(), takes a step forward at once, unless most nodes are against it. It waits with a step
///   back, because a stamp that is too early gets its record deleted.
/// - The sure time, doubt_ms() and margin_ms() before now(), is the latest one that nothing speaks against.
class NodeClock {
 public:
  /// Smaller steps, and smaller differences between nodes, are taken as they are.
  static constexpr int64_t kStepMs = 5'000;
  /// How long a step must last before the lasting time follows it.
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
  /// The lasting time at `now_ms`, which now() has just returned.
  WallMillis without_lead(WallMillis now_ms) const;
  /// Returns by how much now() may be too late; 0 while the clock is trusted. See Runtime::sure_now().
  int64_t doubt_ms() const;
  /// Returns by how much even a trusted clock may be too late, judging by the other nodes. It is below kStepMs.
  int64_t margin_ms() const { return margin_ms_; }
  /// Whether now() has jumped, in either direction, within kDoubtMs.
  bool has_just_jumped() const { return lead_ms() > 0 || jumped_; }

  /// While a step has not lasted yet, the time on its other side. That one may be right instead of now().
  std::optional<WallMillis> other_ms() const;

  // On the node's event loop.

  /// With `has_peers`, all time is in doubt until one of them is heard, or for kDoubtMs.
  void start(bool has_peers);
  /// `last_run_ms` is the last sure time that the node has stored. If that is long ago, the time since then is in doubt
  /// for kDoubtMs: the machine may have started with a wrong clock.
  void recall(WallMillis last_run_ms);
  /// The clock of `node` is `ahead_ms` ahead of own_ms(), apart from its unfollowed_step_ms(). The measurement may be
  /// too high by `error_ms`.
  void hear(BrokerId node, int64_t ahead_ms, int64_t step_ms = 0, int64_t error_ms = 0);
  /// Looks at the clocks. Call it about every second.
  void tick();
  /// The lasting time by this machine's clock alone, which is what nodes tell each other.
  WallMillis own_ms() const;
  /// A step of the system's clock that own_ms() has not followed yet, or 0. It does not wait for tick().
  int64_t unfollowed_step_ms() const;
  /// Such a step as of the last tick(), or one that own_ms() has followed within kDoubtMs; otherwise 0.
  int64_t recent_step_ms() const { return step_ ? step_->offset - own_ : followed_step_ms_; }

 private:
  /// A time of day, as its distance from the steady clock.
  struct Offset {
    int64_t offset = 0;
    int64_t steady_ms = 0;  // when it began, was heard, or lapses
    int64_t step_ms = 0;    // that another node has not followed yet
    int64_t error_ms = 0;   // by which another node's offset may be too high
  };
  WallMillis lasting_at(const Reading& reading) const;
  WallMillis best_at(const Reading& reading) const;
  /// By how much now() is ahead of the lasting time.
  int64_t lead_ms() const;
  void bound_by_others();
  void follow_system(const Reading& reading);
  void decide(int64_t steady_ms);
  /// The latest time that nothing speaks against.
  int64_t sure_offset(int64_t steady_ms) const;

  std::function<Reading()> read_;
  std::atomic<bool> started_ = false, jumped_ = false, outvoted_ = false;
  std::atomic<int64_t> offset_ = 0, doubt_ms_ = 0, margin_ms_ = 0;  // they belong to the lasting time
  /// With their steps, the other nodes outvote a system's clock whose offset is outside of these.
  std::atomic<int64_t> offset_min_ = INT64_MIN, offset_max_ = INT64_MAX;

  std::atomic<int64_t> own_ = 0;
  std::optional<Offset> step_;
  std::map<BrokerId, Offset> others_;
  std::deque<Offset> earlier_;  // times that may still turn out to be right
  int64_t awaits_peers_until_ = INT64_MIN, jumped_until_ = INT64_MIN;
  int64_t followed_step_ms_ = 0, followed_at_ = 0;
};

}  // namespace weir
