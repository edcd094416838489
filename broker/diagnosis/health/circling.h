#pragma once
#include <vector>

#include "base/util/types.h"

namespace weir::broker::health {

/// Tells from samples of a reader's position whether it keeps going back over the same records. Pure.
///
/// One or two returns are a reset or a retry. The third to records that it had passed each time makes a circle, which
/// lasts until the reader gets beyond it, or no longer returns.
class Circling {
 public:
  /// The position was `from` at the last look.
  void look(Offset from, Offset to, WallMillis now);

  bool is_circle() const { return returns_ >= kReturns; }
  int64_t returns() const { return returns_; }
  /// Precondition of both: is_circle().
  WallMillis since() const { return turns_[1].at; }
  /// The furthest position of its rounds.
  Offset top() const;

 private:
  static constexpr int64_t kReturns = 3;
  struct Turn {
    WallMillis at;
    Offset from;
  };
  void add_return(Offset from, Offset to, WallMillis now);
  bool has_stopped(WallMillis now) const;

  std::vector<Turn> turns_;  // the first kReturns
  int64_t returns_ = 0, looks_beyond_ = 0;
  WallMillis returned_ms_ = 0;
};

}  // namespace weir::broker::health
