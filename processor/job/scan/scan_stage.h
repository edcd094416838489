#pragma once
#include <memory>
#include <optional>

#include "processor/job/scan/piece_reader.h"
#include "processor/job/scan/scanned_groups.h"
#include "processor/job/scan/scanned_rows.h"

namespace weir::processor {

/// Does the first stage of a job for one input, on a node that leads a partition of it: decodes the records into the
/// columns that the host needs, computes the watermark of each row and applies the WHERE behind the scan. If the job
/// groups the rows next, it does that, too, as long as the groups are much smaller than the rows. One thread at a time.
class ScanStage {
 public:
  /// `plan` is that of the job's input.
  ScanStage(std::shared_ptr<const CompiledJob> job, size_t input, ScanPlan plan);

  struct Records {
    PartitionId partition = 0;
    Offset from = 0;
    Offset end = -1;  // of what the job reads; -1: none
    BufferChain batches;
    std::vector<std::shared_ptr<service::SharedRecords>> shared{};  // by buffer, or empty
  };
  /// The rows as ScannedRowsWriter writes them, or groups of them (scanned_groups.h). Nothing: the host has to read
  /// these records by itself, because one of them cannot be read, which it must report, or they are very large, or the
  /// columns are as large as the records.
  std::optional<Buffer> scan(const Records& records);

 private:
  bool scan(const Piece& piece, bool grouping);
  bool add(const DecodedRows& rows);

  const std::shared_ptr<const CompiledJob> job_;
  const size_t input_;
  const ScanPlan plan_;
  const std::vector<RecordRange> skip_;  // none
  PieceReader reader_;
  ScannedRowsWriter writer_;
  std::optional<ScannedGroupsWriter> groups_;
  int rows_instead_ = 0;  // messages until groups are tried again
  int64_t rows_read_ = 0;
  std::optional<Evaluator> where_;
  EvalContext context_;
  std::vector<uint16_t> passing_;
};

}  // namespace weir::processor
