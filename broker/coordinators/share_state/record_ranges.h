#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/util/types.h"

namespace weir::broker {

/// What has become of a record in a share group (KIP-932). Numbered as in `__share_group_state`.
/// `archiving`: it is not delivered again, but its dead letter has yet to be written (KIP-1191).
enum class Delivery : int8_t { available = 0, acquired = 1, acknowledged = 2, archiving = 3, archived = 4 };

struct RecordState {
  Delivery delivery = Delivery::available;
  int16_t count = 0;     // of deliveries
  std::string member{};  // that has acquired it
  MonoTime locked_until{};
  bool rejected = false;  // by a member; not stored

  /// Nothing remains to be done for it.
  bool complete() const { return delivery == Delivery::acknowledged || delivery == Delivery::archived; }
};

/// The states of the offsets in [start, end), as ranges.
class RecordRanges {
 public:
  struct Range {
    Offset end;
    RecordState state;
  };

  explicit RecordRanges(Offset start) : start_(start), end_(start) {}

  Offset start() const { return start_; }
  Offset end() const { return end_; }
  const std::map<Offset, Range>& all() const { return ranges_; }

  /// Adds available offsets up to `end`.
  void extend(Offset end);
  /// Calls `visit(first, end, state)` for the ranges of [from, to) that are tracked, after cutting them to fit.
  template <class Visit>
  void each(Offset from, Offset to, Visit&& visit) {
    split(from);
    split(to);
    for (auto it = ranges_.lower_bound(from); it != ranges_.end() && it->first < to; ++it)
      visit(it->first, it->second.end, it->second.state);
  }
  /// Forgets the offsets below `start`, and then the complete ones at the front.
  void advance(Offset start = 0);

  /// Takes in stored batches. Progress is never undone, so a late copy of an earlier write does no harm. `Batch` is the
  /// StateBatch of a message or record.
  template <class Batch>
  void merge(const std::vector<Batch>& batches) {
    for (const Batch& b : batches)
      merge(b.first_offset, b.last_offset, static_cast<Delivery>(b.delivery_state), b.delivery_count);
  }
  /// The states as they are stored. Locks are not: an acquired record counts as available and not yet delivered.
  template <class Batch>
  std::vector<Batch> stored() const {
    std::vector<Batch> batches;
    for (const auto& [first, range] : ranges_) {
      const bool acquired = range.state.delivery == Delivery::acquired;
      const Batch b{first, range.end - 1, static_cast<int8_t>(acquired ? Delivery::available : range.state.delivery),
                    static_cast<int16_t>(range.state.count - acquired)};
      if (!range.state.complete() && b.delivery_count == 0) continue;
      Batch* last = batches.empty() ? nullptr : &batches.back();
      if (last && last->last_offset + 1 == first && last->delivery_state == b.delivery_state &&
          last->delivery_count == b.delivery_count)
        last->last_offset = b.last_offset;
      else
        batches.push_back(b);
    }
    return batches;
  }
  /// How many of the offsets are complete (KIP-1226).
  int32_t complete_count() const;
  void check_invariants() const;

 private:
  void split(Offset at);
  void merge(Offset first, Offset last, Delivery delivery, int16_t count);

  Offset start_, end_;
  std::map<Offset, Range> ranges_;  // by first offset, without gaps
};

}  // namespace weir::broker
