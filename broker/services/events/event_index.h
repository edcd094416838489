#pragma once
#include <cstdint>
#include <unordered_map>
#include <vector>

#include "base/util/types.h"

namespace weir::broker {

/// Where the events of each entity lie in one partition, and which ids they have, as hashes with a seed of this
/// process. Pure: the rules for appending are here, the log is elsewhere.
class EventIndex {
 public:
  static constexpr Offset kAnyVersion = -2, kNoEvents = -1;
  using Hash = uint64_t;

  /// Precondition: offsets grow.
  void add(Hash entity, Hash id, Offset offset);
  /// About how much memory this takes.
  size_t bytes() const { return bytes_; }

  /// What lies in the log: events outside [start, end) do not count.
  struct Range {
    Offset start = 0, end = 0;
  };
  /// The offset of the entity's newest event, or kNoEvents.
  Offset version(Hash entity, Range log) const;

  struct Verdict {
    enum class Kind : uint8_t { append, repeated, conflict } kind = Kind::append;
    Offset version = kNoEvents;  // repeated: of the last of these events; conflict: the entity's
  };
  /// Whether events with these ids may follow `expected`. If they do already, the request is a repetition.
  Verdict decide(Hash entity, Offset expected, const std::vector<Hash>& ids, Range log) const;

  struct Page {
    std::vector<Offset> offsets;  // ascending
    bool more = false;
  };
  /// Up to `count` events behind `after`: the first ones, or the last if `newest`.
  Page find(Hash entity, Offset after, size_t count, bool newest, Range log) const;

 private:
  struct Event {
    Offset offset;
    Hash id;
  };
  using Events = std::vector<Event>;
  struct Slice {
    Events::const_iterator begin, end;
  };
  Slice in(Hash entity, Range log) const;

  std::unordered_map<Hash, Events> entities_;
  size_t bytes_ = 0;
};

}  // namespace weir::broker
