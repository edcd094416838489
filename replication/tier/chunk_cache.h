#pragma once
#include <list>
#include <map>
#include <optional>
#include <vector>

#include "log/partition_log.h"
#include "replication/tier/credit_line.h"

namespace weir::replication {

/// The batches of the offsets [base, end) of a tier. They have passed their checksum.
struct TierChunk {
  Offset base = 0, end = 0;
  Buffer batches;
  std::vector<log::AbortedTxn> aborted;
};

/// The chunks that a node has fetched from its store, for all readers of all tiers. They share one limit with the
/// transfers that will bring more.
///
/// - A chunk that was read to its end gives way at once, and goes after some seconds in any case.
/// - Any other chunk stays while its reader keeps asking. So readers wait for room, instead of displacing each other's
///   records before those are used.
class ChunkCache {
 public:
  explicit ChunkCache(io::Runtime& runtime)
      : runtime_(runtime), line_(runtime, 0, [this](bool is_needed) { return spare_one(is_needed); }) {}

  CreditLine& line() { return line_; }
  const CreditLine& line() const { return line_; }
  void add(const Uuid& tier, TierChunk chunk);
  /// The chunk with that offset; null if it is not here. A reader wants it, so it counts as asked for.
  const TierChunk* ask_for(const Uuid& tier, Offset offset);
  /// Like PartitionLog::read, as far as the chunks are here. None if the first is not.
  std::optional<log::ReadResult> read(const Uuid& tier, const log::ReadRequest& request);
  /// Call it about once a second.
  void tick();

 private:
  using Key = std::pair<Uuid, Offset>;  // the chunk's end
  struct Item {
    Key key;
    TierChunk chunk;
    CreditLine::Credit credit;
    MonoTime asked_at;
    bool was_read = false;
  };
  using Items = std::list<Item>;  // those that were asked for longest ago come first

  std::optional<Items::iterator> touch(const Uuid& tier, Offset offset);
  void mark_read(Items::iterator item);
  bool drop_first(Items& items, Duration idle);
  bool spare_one(bool is_needed);

  io::Runtime& runtime_;
  CreditLine line_;
  Items unread_, read_;
  std::map<Key, Items::iterator> by_end_;
};

}  // namespace weir::replication
