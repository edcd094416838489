#include "log/cache/known_readers.h"

#include <algorithm>
#include <utility>

namespace weir::log {

void KnownReaders::Reader::move_to(Offset next) {
  constexpr int kPauseTicksMax = 2;
  is_advancing = (next == at ? is_advancing : next > at) && idle_ticks <= kPauseTicksMax;
  has_returned = true;
  at = next;
  idle_ticks = 0;
}

/// The foremost reader makes room, because it needs the cache least.
void KnownReaders::add(Reader reader) {
  if (readers_.size() < kReadersMax) return readers_.push_back(std::move(reader));
  const auto rank = [](const Reader& other) { return std::pair(!other.is_known(), other.at); };
  *std::ranges::max_element(readers_, {}, rank) = std::move(reader);
}

Offset KnownReaders::note(const Lifetime::Watch& reader, Offset at) {
  const auto found = std::ranges::find_if(readers_, [&](const Reader& other) { return other.lifetime == reader; });
  if (found == readers_.end()) {
    add({reader, at});
    return at;
  }
  const Offset before = found->at;
  found->move_to(at);
  return before;
}

void KnownReaders::note_read(Offset from, Offset next) {
  const auto found = std::ranges::find_if(readers_, [&](const Reader& r) { return !r.lifetime && r.at == from; });
  if (found == readers_.end()) return add({std::nullopt, next});
  found->move_to(next);
}

void KnownReaders::tick() {
  for (Reader& reader : readers_) ++reader.idle_ticks;
  std::erase_if(readers_, [](const Reader& r) { return r.idle_ticks > kIdleTicksMax || (r.lifetime && !*r.lifetime); });
}

std::optional<Offset> KnownReaders::nearest_below(Offset end) const {
  std::optional<Offset> nearest;
  for (const Reader& reader : readers_)
    if (reader.at < end && reader.is_known()) nearest = std::max(reader.at, nearest.value_or(reader.at));
  return nearest;
}

bool KnownReaders::is_advancing(Offset at) const {
  return std::ranges::any_of(readers_, [&](const Reader& r) { return r.at == at && r.is_advancing && r.is_known(); });
}

}  // namespace weir::log
