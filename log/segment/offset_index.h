#pragma once
#include <optional>
#include <vector>

#include "base/util/bytes.h"
#include "base/util/result.h"
#include "base/util/types.h"

namespace weir::log {

/// Sparse map from offset to file position for one segment, with about one entry per `index.interval.bytes`. Entries
/// are Kafka's: (last offset of a batch, position where the batch begins). Pure; SegmentFiles writes the file.
/// Layout: format.md §3. Invariant: offsets and positions increase.
class OffsetIndex {
 public:
  static constexpr size_t kEntrySize = 8;
  explicit OffsetIndex(Offset base) : base_(base) {}

  /// Where to begin a scan for `target`: the position in the last entry at or below it; 0 if there is none. Errors:
  /// offset_out_of_range below the base.
  Result<FilePos> lookup(Offset target) const;
  struct Place {
    Offset offset = 0;  // last one of the batch that begins at `pos`
    FilePos pos = 0;
  };
  /// Where to end a run of whole batches that begins at `begin`: at the last entry up to `end`, or else the first one
  /// behind. nullopt if there is none with an offset below `up_to`.
  std::optional<Place> cut(FilePos begin, FilePos end, Offset up_to) const;
  /// Preconditions (CHECKed): both are above those of the last entry, and the offset fits.
  void append(Offset offset, FilePos pos);
  /// Drops entries for batches that begin at or above `pos`.
  void truncate_to_position(FilePos pos);

  size_t entries_below(FilePos pos) const;
  /// Last offset of the last indexed batch that begins below `pos`; the base if there is none.
  Offset last_offset_below(FilePos pos) const;
  size_t entries() const { return entries_.size(); }
  FilePos last_position() const { return entries_.empty() ? 0 : entries_.back().pos; }
  Offset last_offset() const { return entries_.empty() ? base_ : base_ + entries_.back().relative; }
  void encode(size_t from_entry, std::vector<uint8_t>& out) const;
  /// Reads entries as long as they increase and lie below `limit`; ignores the rest (a torn end).
  static OffsetIndex decode(Offset base, ConstBytes bytes, FilePos limit);
  void check_invariants() const;

 private:
  struct Entry {
    uint32_t relative;
    uint32_t pos;
  };
  Offset base_;
  std::vector<Entry> entries_;
};

}  // namespace weir::log
