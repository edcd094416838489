#pragma once
#include <optional>
#include <string>
#include <vector>

#include "processor/job/core/job_core.h"
#include "processor/job/core/null_columns.h"
#include "processor/job/core/operator_graph.h"
#include "processor/job/core/read_trail.h"
#include "processor/job/scan/piece_reader.h"
#include "processor/job/scan/scanned_groups.h"
#include "processor/job/scan/scanned_rows.h"
#include "processor/ops/journal.h"

namespace weir::processor {

/// Brings decoded rows to the operators, with the watermark before each of them.
class RowLane {
 public:
  using Partitions = std::vector<std::vector<PartitionProgress>>;  // by input
  struct Failure {
    RecordRange records;
    std::string why;
    bool in_log = false;        // the log cannot be read any further, so the records cannot be skipped
    bool unread = false;        // see StoredBatches::read()
    bool of_no_record = false;  // such as the crash of a function's program
  };

  /// The arguments must outlive the lane.
  RowLane(OperatorGraph& graph, Partitions& partitions, SideRecords& side, const CompiledJob& job, bool keep_late);

  /// Takes the rows that the reader holds of a piece, and moves the partition past them. False after a failure: the
  /// partition is then where the same records can be taken again.
  bool take(const Piece& piece, const PieceReader& reader);
  /// The same for rows that the partition's leader has read; `filter` as in ScanPlan.
  bool take(const Piece& piece, const ScannedBatch& scanned, int filter);

  /// The same for groups that the leader or a worker has built, for the windows of the node `windows`.
  bool take(const Piece& piece, ScannedGroups& groups, int windows);

  /// Notes the rows that are left out because an expression fails, and leaves out those that earlier hosts have noted.
  /// `skips`: the caller continues without the record of a failure.
  void note_failures(JournalTape& tape, bool skips) { failures_ = &tape, skips_failures_ = skips; }

  std::optional<Failure> failure;
  int64_t rows_in = 0, rows_skipped = 0;
  int64_t rows_dropped = 0, rows_set_aside = 0;  // see JobStats
  Misfits misfits;
  int64_t watermark_ceiling = INT64_MAX;  // see JobCore::set_watermark_ceiling()
  NullColumns null_columns;
  ReadTrail trail;
  std::vector<LateRow> late;

 private:
  /// Leaves out the lines without a time that are too many.
  void follow_continued_lines(const Piece& piece, const DecodedRows& from, ContinuedLines& run);
  bool take_rows(const Piece& piece, const DecodedRows& from, PartitionProgress& progress);
  /// Notes the watermark before each row. Returns the partition's progress after them.
  PartitionProgress follow_watermark(int input, const DecodedRows& from, PartitionProgress progress);
  /// Sends `rows` to the operators, less those at which an expression fails. `filter`: they have passed its WHERE.
  bool send(const Piece& piece, RowBatch& rows, const std::vector<Offset>& offsets, int filter);
  /// Takes the row at which an expression has failed out of `rows`. False: the job has failed.
  bool leave_out_failed_row(const Piece& piece, const std::vector<Offset>& offsets, Selection& rows);
  void repeat_failure(const Piece& piece, const std::vector<Offset>& offsets, Selection rows);
  void move(const Piece& piece, int64_t watermark, int64_t rows_read, int64_t skipped, int64_t dropped);
  bool fail(const Piece& piece, Offset from, Offset end, const std::string& why);

  const CompiledJob& job_;
  OperatorGraph& graph_;
  Partitions& partitions_;
  SideRecords& side_;
  const bool keep_late_;
  JournalTape* failures_ = nullptr;
  bool skips_failures_ = false;
  EvalContext context_;
  std::vector<int64_t> watermark_before_;  // by row of the current batch
  std::vector<uint16_t> late_;             // of the current batch
  std::vector<uint16_t> readable_;         // rows of the current batch, if others were set aside
};

}  // namespace weir::processor
