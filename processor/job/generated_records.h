#pragma once
#include <cstddef>

#include "base/util/buffer.h"
#include "base/util/types.h"
#include "base/util/uuid.h"
#include "processor/table/table.h"

namespace weir::processor {

/// The records of a table with 'connector' = 'datagen': a topic of one partition that has been written to at a steady
/// rate since `start_ms`. A record is a function of the table, that time and its offset, so a job that restarts reads
/// the same ones again. For that reason the way in which values are drawn must never change.
class GeneratedRecords {
 public:
  /// `table` must outlive it.
  GeneratedRecords(const Table& table, WallMillis start_ms) : table_(table), start_ms_(start_ms) {}
  GeneratedRecords(const Table& table, const Uuid& id);

  /// The id of the topic. It holds `start_ms`, which thereby becomes part of a job's first checkpoint.
  Uuid id() const;
  /// The offset after the records that exist at this time.
  Offset end_at(WallMillis now_ms) const;
  /// When a record comes to exist, which is also its timestamp.
  WallMillis time_of(Offset offset) const;
  /// One batch with the records in [from, end), or about `bytes_max` of them. Precondition: from < end.
  Buffer read(Offset from, Offset end, size_t bytes_max) const;

 private:
  const Table& table_;
  WallMillis start_ms_ = 0;
};

}  // namespace weir::processor
