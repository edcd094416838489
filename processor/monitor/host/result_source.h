#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/service/backend.h"
#include "base/wire/record_batch.h"
#include "processor/monitor/host/job_succession.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor::monitor {

/// What the dashboard gets of some records.
struct ShownRows {
  std::vector<service::SeriesRow> rows;
  bool replaces = false;  // rows that it has got before no longer count, so it has to get the topic's rows again
};

/// Reads the rows that jobs write to one topic. Lives on the monitor thread, but any thread may call hash().
class RowReader {
 public:
  /// Where rows go. `store` and `shown` may be null.
  struct Targets {
    SeriesStore* store = nullptr;
    JobSuccession* stored_jobs = nullptr;  // whose rows the store has; see begin()
    ShownRows* shown = nullptr;
  };

  virtual ~RowReader() = default;
  /// Stands for how the rows become samples.
  virtual uint64_t hash() const = 0;
  /// Enters the topic's present job. `resumes`: the store has the records before the next one.
  virtual void begin(JobSuccession& stored_jobs, bool resumes) const = 0;
  /// True if all rows of the batch are too old to keep, and have been counted as such.
  virtual bool skip_if_too_old(SeriesStore& store, const wire::RecordBatchView& batch) = 0;
  /// Errors: request_timed_out if a schema registry does not respond; the record has to be read again later.
  virtual Status read(const wire::RecordView& record, const Targets& to) = 0;
};

/// What a Monitor needs to know about the results of jobs; results/ implements it. Lives on the event loop.
class ResultSource {
 public:
  virtual ~ResultSource() = default;
  virtual std::vector<service::SeriesTable> tables() const = 0;
  /// Null if the topic holds none of the tables.
  virtual std::shared_ptr<RowReader> reader_of(const std::string& topic) const = 0;
};

}  // namespace weir::processor::monitor
