#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/service/backend.h"
#include "base/wire/record_batch.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor::monitor {

/// Reads the rows that jobs write to one topic. It never changes, so any thread may use it.
class RowReader {
 public:
  virtual ~RowReader() = default;
  /// Stands for how the rows become samples.
  virtual uint64_t hash() const = 0;
  /// True if all rows of the batch are too old to keep, and have been counted as such.
  virtual bool skip_if_too_old(SeriesStore& store, const wire::RecordBatchView& batch) const = 0;
  /// Adds the row's samples to `store`, and the row to `shown`. Either may be null.
  virtual void read(std::string_view json, WallMillis written_ms, SeriesStore* store,
                    std::vector<service::SeriesRow>* shown) const = 0;
};

/// What a Monitor needs to know about the results of jobs; results/ implements it. Lives on the event loop.
class ResultSource {
 public:
  virtual ~ResultSource() = default;
  virtual std::vector<service::SeriesTable> tables() const = 0;
  /// Null if the topic holds none of the tables.
  virtual std::shared_ptr<const RowReader> reader_of(const std::string& topic) const = 0;
};

}  // namespace weir::processor::monitor
