#pragma once
#include <optional>
#include <vector>

#include "base/util/lifetime.h"
#include "base/util/types.h"

namespace weir::log {

/// Where the readers of one log will continue. Pure: time passes in ticks of about a second.
///
/// A reader with a lifetime is known at once, and until that ends. One without is known once it has continued where it
/// stopped, so that a single look at some records keeps nothing in memory. Both are forgotten after kIdleTicksMax.
class KnownReaders {
 public:
  static constexpr size_t kReadersMax = 64;
  static constexpr int kIdleTicksMax = 10;

  /// Returns where the reader was before; `at` if it is new.
  Offset note(const Lifetime::Watch& reader, Offset at);
  /// A reader without a lifetime has read [from, next).
  void note_read(Offset from, Offset next);
  void tick();

  /// The position of the nearest reader below `end`.
  std::optional<Offset> nearest_below(Offset end) const;
  /// Whether a reader has come to `at` from earlier records without a long pause, and so will soon go further.
  bool is_advancing(Offset at) const;
  bool empty() const { return readers_.empty(); }

 private:
  struct Reader {
    std::optional<Lifetime::Watch> lifetime;
    Offset at = 0;
    bool has_returned = false, is_advancing = false;
    int idle_ticks = 0;

    bool is_known() const { return lifetime ? static_cast<bool>(*lifetime) : has_returned; }
    void move_to(Offset next);
  };
  void add(Reader reader);

  std::vector<Reader> readers_;
};

}  // namespace weir::log
