#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <unordered_map>
#include <vector>

#include "base/util/types.h"

namespace weir::broker {

/// Where the events of each entity lie in one partition, and which ids they have, as hashes with a seed of this
/// process. Pure: the rules for appending are here, the log is elsewhere.
///
/// The events of an aborted transaction do not count. While a transaction is open, its entities end before its events
/// for readers, and their versions are undecided. Other entities are not held up.
class EventIndex {
 public:
  static constexpr Offset kAnyVersion = -2, kNoEvents = -1;
  using Hash = uint64_t;

  /// `transaction`: the producer, if the event is part of its open transaction. Precondition: offsets grow.
  void add(Hash entity, Hash id, Offset offset, std::optional<ProducerId> transaction = std::nullopt);
  void end_transaction(ProducerId producer, bool commit);
  /// Commits the transactions that lie wholly below the last stable offset, as consumers do if a marker is gone.
  void settle_below(Offset last_stable);
  bool has_open_transactions() const { return !transactions_.empty(); }
  /// About how much memory this takes.
  size_t bytes() const { return bytes_; }

  /// What lies in the log: events outside [start, end) do not count.
  struct Range {
    Offset start = 0, end = 0;
  };
  /// The part of `log` before the entity's first event in an open transaction.
  Range readable(Hash entity, Range log) const;
  /// The offset of the entity's newest event, or kNoEvents.
  Offset version(Hash entity, Range log) const;

  struct Verdict {
    enum class Kind : uint8_t { append, repeated, conflict, undecided } kind = Kind::append;
    Offset version = kNoEvents;  // repeated: of the last of these events; conflict: the entity's
  };
  /// Whether events with these ids may follow `expected`. If they do already, the request is a repetition. It is
  /// undecided if that depends on the outcome of an open transaction.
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
  using Place = std::pair<Hash, Offset>;
  Slice in(Hash entity, Range log) const;

  std::unordered_map<Hash, Events> entities_;
  std::map<ProducerId, std::vector<Place>> transactions_;  // the open ones
  std::set<Place> open_;                                   // their events
  size_t bytes_ = 0;
};

}  // namespace weir::broker
