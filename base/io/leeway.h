#pragma once
#include <array>

#include "base/util/types.h"

namespace weir::io {

/// How much longer than configured a thread waits before it blames a peer or a disk for silence. Pure; each runtime
/// feeds its own. It only ever lengthens a wait, so it must not time anything that others rely on to end.
///
/// - Time in which this thread was held up does not count: the answer may be unread, or the request unsent.
/// - Hold-ups in quick succession show a machine that is short of CPU, where peers are probably slow, too. They
///   multiply all limits. A single one, however long, does not.
/// - Verdicts that keep turning out hasty double the limits.
class Leeway {
 public:
  static constexpr int kFactorMax = 16;
  /// One that lengthens nothing.
  static const Leeway& none();

  /// A turn begins. `due`: that of the earliest timer.
  void on_turn(MonoTime now, MonoTime due);
  /// An election or a fencing would not have happened with somewhat longer limits.
  void on_hasty_verdict();

  /// When a wait of `limit` that began at `since` is over. That may move, so ask again when the time has come.
  MonoTime deadline(MonoTime since, Duration limit) const;
  /// `limit` times factor(), but at most 20 s longer.
  Duration stretch(Duration limit) const;
  int factor() const { return factor_; }
  /// For how long hold-ups have kept lengthening the limits; zero if they have stopped.
  Duration starved_for() const;
  /// Returns by how much all hold-ups so far have delayed timers.
  Duration held_up() const { return held_up_; }

 private:
  static constexpr MonoTime kLongAgo{INT64_MIN / 2};
  struct HoldUp {
    MonoTime from = kLongAgo, to = kLongAgo;  // the turns around it
    Duration late{0};
  };
  void note(const HoldUp& hold_up);
  void raise_to(int64_t factor, Duration kept_for);

  MonoTime now_ = kLongAgo;
  std::array<HoldUp, 8> recent_{};  // newest first; older ones count as waiting, so that every wait ends
  Duration held_up_{0};
  int factor_ = 1;
  MonoTime halves_at_ = kLongAgo;
  MonoTime starved_from_ = kLongAgo, starved_at_ = kLongAgo;
  int hasty_verdicts_ = 0;
  MonoTime hasty_at_ = kLongAgo;
};

}  // namespace weir::io
