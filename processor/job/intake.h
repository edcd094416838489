#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "processor/job/job_core.h"
#include "processor/job/row_lane.h"

namespace weir::processor {

/// Brings what was fetched to the operators: cuts it into pieces, which the workers read in parallel and the operators
/// take in order. So the operators see the same from any number of workers.
class Intake {
 public:
  /// The arguments must outlive it.
  Intake(const CompiledJob& job, const JobCoreOptions& options, OperatorGraph& graph, RowLane::Partitions& partitions,
         SideRecords& side, const std::vector<std::optional<ScanPlan>>& scans);
  ~Intake();

  /// Takes everything up to the first failure. The operators run on the calling thread; without `share`, it also does
  /// all the reading. `on_step` is called on it between two pieces, every few megabytes, and returns false to stop.
  std::optional<RowLane::Failure> take(const std::vector<FetchedBatches>& fetched, bool share,
                                       const std::function<bool()>& on_step);
  RowLane& rows() { return lane_; }

 private:
  class Round;
  /// A piece whose batches were in a file.
  struct Loaded {
    Buffer bytes;
    Piece piece;
  };
  std::vector<Piece> cut(const std::vector<FetchedBatches>& fetched) const;
  PieceReader& reader(size_t slot, int input);
  void load(const Piece& piece, Loaded& into) const;
  ScannedBatch& scanned(size_t slot, int input);
  ScannedGroups& groups(size_t slot, int input);

  const CompiledJob& job_;
  const JobCoreOptions& options_;
  RowLane::Partitions& partitions_;
  const SideRecords& side_;
  const std::vector<std::optional<ScanPlan>>& scans_;  // by input
  RowLane lane_;
  // By slot of the pipeline and by input.
  std::vector<std::vector<std::unique_ptr<PieceReader>>> readers_;
  std::vector<std::vector<std::unique_ptr<ScannedBatch>>> scanned_;
  std::vector<std::vector<std::unique_ptr<ScannedGroups>>> groups_;
  std::vector<Loaded> loaded_;  // by slot
};

}  // namespace weir::processor
