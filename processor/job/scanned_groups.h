#pragma once
#include <memory>
#include <vector>

#include "processor/job/scanned_rows.h"
#include "processor/ops/window_aggregate.h"

/// Groups of a GROUP BY over windows, which the leader of an input partition has begun for the host of a job: a state
/// for each key and slice instead of the rows. Layout: format.md.
namespace weir::processor {

/// Runs the steps from the scan to the windows, on the leader. `plan` has such steps.
class ScannedGroupsWriter {
 public:
  ScannedGroupsWriter(const CompiledJob& job, const ScanPlan& plan);
  /// False: an expression has failed on one of the rows.
  bool add(const DecodedRows& rows);
  /// Ends the message and begins the next one.
  Buffer finish(const ScannedRange& range);

 private:
  std::vector<std::unique_ptr<Operator>> steps_;  // the last one gives its rows to windows_
  std::unique_ptr<WindowAggregate> windows_;
  EvalContext context_;
  std::vector<int64_t> watermark_before_;  // by row of a batch
  int64_t watermark_ = kNoWatermark;
  uint64_t read_ = 0, skipped_ = 0;
};

/// What the host gets.
class ScannedGroups {
 public:
  ScannedGroups(const CompiledJob& job, const ScanPlan& plan);
  /// Reads the only section of a message.
  void read(ConstBytes section);

  bool sound() const { return sound_; }  // else nothing below means anything
  /// For WindowAggregate::merge().
  WindowAggregate& windows() { return *windows_; }
  int64_t watermark() const { return watermark_; }  // the highest one
  int64_t rows_read() const { return read_; }       // before WHERE
  int64_t records_skipped() const { return skipped_; }

 private:
  std::unique_ptr<WindowAggregate> windows_;
  bool sound_ = false;
  int64_t watermark_ = kNoWatermark, read_ = 0, skipped_ = 0;
};

}  // namespace weir::processor
