#pragma once
#include <memory>
#include <vector>

#include "processor/job/scan/scanned_rows.h"
#include "processor/ops/windows/window_aggregate.h"

/// Partial groups of a windowed GROUP BY, built by an input partition's leader or by a worker: a state for each key and
/// slice instead of the rows. Layout of the leader's message: format.md.
namespace weir::processor {

/// The groups of consecutive records of one partition.
class ScannedGroups {
 public:
  ScannedGroups(const CompiledJob& job, const ScanPlan& plan);
  /// Reads the only section of a message.
  void read(ConstBytes section);
  void clear();

  bool sound() const { return sound_; }  // else nothing below means anything
  /// For WindowAggregate::merge().
  WindowAggregate& windows() { return *windows_; }
  int64_t watermark() const { return watermark_; }  // the highest one
  int64_t rows_read() const { return read_; }       // before WHERE
  int64_t records_skipped() const { return skipped_; }
  int64_t records_dropped() const { return dropped_; }  // see DecodedRows

 private:
  friend class ScannedGroupsWriter;
  std::unique_ptr<WindowAggregate> windows_;
  bool sound_ = true;
  int64_t watermark_ = kNoWatermark, read_ = 0, skipped_ = 0, dropped_ = 0;
};

/// Runs the steps from the scan to the windows. `plan` has such steps.
class ScannedGroupsWriter {
 public:
  ScannedGroupsWriter(const CompiledJob& job, const ScanPlan& plan);
  /// False: an expression has failed on one of the rows.
  bool add(const DecodedRows& rows);
  /// The groups of what has been added.
  ScannedGroups& groups() { return groups_; }
  /// Makes a message of the groups, and clears them.
  Buffer finish(const ScannedRange& range);

 private:
  std::vector<std::unique_ptr<Operator>> steps_;  // the last one gives its rows to groups_
  ScannedGroups groups_;
  EvalContext context_;
  std::vector<int64_t> watermark_before_;  // by row of a batch
};

}  // namespace weir::processor
