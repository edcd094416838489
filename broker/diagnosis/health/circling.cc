#include "broker/diagnosis/health/circling.h"

#include <algorithm>
#include <iterator>

namespace weir::broker::health {
namespace {

constexpr int64_t kRoundMsMax = 1'800'000, kCircleQuietMsMin = 30'000;
/// The looks miss the very end of a round, so one look beyond it proves nothing.
constexpr int64_t kLooksBeyondCircle = 3;

}  // namespace

void Circling::look(Offset from, Offset to, WallMillis now) {
  if (returns_ > 0) {
    looks_beyond_ = to > top() ? looks_beyond_ + 1 : 0;
    if (looks_beyond_ >= kLooksBeyondCircle || has_stopped(now)) *this = {};
  }
  if (to < from) add_return(from, to, now);
}

void Circling::add_return(Offset from, Offset to, WallMillis now) {
  returned_ms_ = now;
  if (is_circle()) {
    ++returns_;
    return;
  }
  std::erase_if(turns_, [to](const Turn& turn) { return turn.from <= to; });
  turns_.push_back({now, from});
  returns_ = std::ssize(turns_);
}

/// The first return may be a reset from far ahead, so it counts only while it is the only one.
Offset Circling::top() const {
  return std::ranges::max_element(turns_.begin() + (turns_.size() > 1 ? 1 : 0), turns_.end(), {}, &Turn::from)->from;
}

bool Circling::has_stopped(WallMillis now) const {
  if (!is_circle()) return now - returned_ms_ > kRoundMsMax;
  const int64_t round_ms = (returned_ms_ - since()) / (returns_ - 2);
  return now - returned_ms_ > std::max(kCircleQuietMsMin, 3 * round_ms);
}

}  // namespace weir::broker::health
