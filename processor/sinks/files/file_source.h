#pragma once
#include "processor/plan/table_copy.h"
#include "processor/sinks/files/file_rows.h"

/// Files as the input of a job or a query. They are read twice. The first reading checks and counts the records, and
/// notes what a later one needs to give the same records, with a watermark for which none of them is late.
namespace weir::processor {

/// Reads the files for the first time, and blocks while it does. The result has a `listing` instead of batches.
Result<TableCopy> survey_files(const InputPlan& input, const TimeZone* zone, const FileAccess& access,
                               const std::stop_token& stop);

/// The earliest event time in each run of records.
struct EarliestTimes {
  int64_t run_records = 1024;  // grows, so that the runs stay few
  std::vector<int64_t> of_runs;

  void add(Offset record, int64_t time);
};

/// Reads the files again, after survey_files(). The timestamp of a record is the watermark after it.
class FileBatches {
 public:
  FileBatches(const Table& table, const TableCopy& survey, const FileAccess& access, const std::stop_token& stop);

  /// Blocks; for long if `from` is not the end of the last batch.
  Result<Buffer> read(Offset from);

 private:
  FileRows rows_;
  const Offset end_;
  EarliestTimes earliest_;  // Holds the earliest time in each run and all runs after it.
  Offset next_ = kNoOffset;
};

}  // namespace weir::processor
