#pragma once
#include <list>
#include <map>
#include <set>
#include <vector>

#include "base/io/background_work.h"
#include "replication/tier/tier_index.h"

namespace weir::replication {

/// Brings the records of one led tier into the node's cache, for all of their readers.
///
/// A reader that continues where it has ended is a **stream**. It gets larger ranges the longer it reads, up to whole
/// objects, and several of them ahead. The streams of a node share the memory equally. A range that has failed is not
/// asked for again before the next tick.
class TierReader {
 public:
  TierReader(TierContext& context, TierIndex& index);
  ~TierReader();

  /// See Partition.
  bool prepare(Offset from, const CreditLine::User& reader);
  /// Errors: kafka_storage_error, cancelled; offset_out_of_range only below the tier's start.
  void read(const log::ReadRequest& request, const Done<log::ReadResult>& done);
  void tick();

 private:
  struct Stream {
    Offset next = 0;
    size_t read_bytes = 0;
    MonoTime at;
  };
  /// One request for records, from before its object is known.
  struct Range {
    Offset from = 0, end = 0;  // `end` is `from` + 1 until then
    CreditLine::Credit credit;
    bool is_placed = false;
    std::vector<std::function<void()>> waiting{};
  };
  using RangeIt = std::list<Range>::iterator;

  /// After success, the cache has the offset.
  void load(Offset from, const CreditLine::User& reader, const Done<void>& done);
  RangeIt range_with(Offset offset);
  void begin(Offset from, CreditLine::Credit credit);
  void place(RangeIt range, const wire::TierEntry& entry);
  /// Without a trailer, it fetches the whole object with its own. Otherwise the range has the chunks [first, end).
  void fetch(RangeIt range, const wire::TierObject& object, const TrailerPtr& trailer, size_t first, size_t end);
  void fail(RangeIt range, log::OffsetSpan of_object, const Error& error);
  void finish(RangeIt range);

  void note_read(Offset from, const log::ReadResult& read);
  /// How much a stream that is at this offset may have in memory.
  size_t window_at(Offset offset) const;
  size_t range_bytes(size_t window) const;
  void read_ahead(Offset from);

  TierContext& c_;
  TierIndex& index_;
  std::list<Range> ranges_;
  std::vector<Stream> streams_;
  std::set<Offset> preparing_;
  std::map<Offset, Error> failed_;  // since the last tick, by the offsets at which the ranges began
  io::BackgroundWork checks_;
  Lifetime lifetime_;
};

}  // namespace weir::replication
