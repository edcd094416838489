#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/service/shared_records.h"
#include "base/util/types.h"
#include "base/wire/record_batch.h"
#include "processor/expr/evaluator.h"
#include "processor/formats/tables/table_reader.h"
#include "processor/job/scan/continued_lines.h"
#include "processor/job/scan/misfits.h"
#include "processor/job/scan/record_range.h"
#include "processor/partition_origin.h"
#include "processor/plan/plan.h"

namespace weir::processor {

class StoredBatches;

/// Record batches of one partition that are read together: about as many records as a batch of rows holds.
struct Piece {
  int input = 0;
  PartitionId partition = 0;
  Offset from = 0;  // records below are ignored
  Offset end = -1;  // so are records from here on; -1: none
  std::vector<wire::RecordBatchView> batches;
  const uint8_t* buffer_end = nullptr;       // bytes up to here may be read
  std::string damage;                        // why the bytes after the batches cannot be read; empty: they can
  service::SharedRecords* shared = nullptr;  // see FetchedBatches
  StoredBatches* stored = nullptr;           // holds the batches, which have not been read yet
  ConstBytes scanned{};                      // a section of scanned rows instead of batches
  bool grouped = false;                      // or scanned groups
  Offset scanned_to = 0;                     // its partition continues here
  const PartitionOrigin* origin = nullptr;
};

/// Up to kBatchRows decoded rows.
struct DecodedRows {
  DecodedRows(const InputPlan& plan, const TimeZone* zone);

  TableReader reader;
  std::optional<Evaluator> watermark_expr;  // none: the table has no event time
  EvalContext context;
  size_t count = 0;
  int64_t skipped = 0;  // records before, between and after the rows
  int64_t dropped = 0;  // of those, the ones that are broken and go to no other topic
  Misfits misfits;
  const Vector* watermark = nullptr;  // by row; null if the table has no event time
  std::vector<Offset> offsets;        // by row: of its record
  std::vector<uint8_t> deletes;       // by row of a table that changes: 1 if it is taken back, or kReplacesUntold
  Selection readable;                 // the rows that count
  std::vector<std::pair<Offset, std::string>> unreadable;  // records that are set aside, and why
  std::vector<ContinuedLine> continued;
  std::string first_line;  // the partition's, after these records
  std::vector<uint16_t> readable_rows;
};

/// `rows` without one of them; the result points into `into`, which `rows` may do, too.
Selection without(Selection rows, size_t row, std::vector<uint16_t>& into);

/// Decodes the records of pieces into columns, and computes how each row moves the watermark. It changes nothing else,
/// so several readers may work at a time, each on one thread.
class PieceReader {
 public:
  /// Records that would break the job.
  struct Failure {
    Offset from = 0, end = 0;
    std::string why;
    bool of_no_record = false;  // see RowLane
  };
  /// What happens to records that cannot be decoded, or have no event time because of an error.
  enum class OnError { fail, skip, set_aside };

  /// Leaves out the records in `skip`. The arguments must outlive the reader.
  PieceReader(int input, const InputPlan& plan, const TimeZone* zone, const std::vector<RecordRange>& skip,
              OnError on_error);

  /// Begins a piece. Its bytes must stay valid while its rows are used. If the table joins lines, `first_line` is the
  /// one that the records before the piece have left waiting.
  void begin(const Piece& piece, std::string_view first_line = {});
  /// Decodes up to `batches_max` batches of rows, which replace those of the last call.
  void read(size_t batches_max);
  /// Whether there is more to read() in the piece.
  bool more() const { return !failure_ && (at_ < values_.size() || next_batch_ < piece_->batches.size()); }
  /// Why read() has stopped. The rows are those that come before it, in full batches.
  const std::optional<Failure>& failure() const { return failure_; }

  size_t size() const { return used_; }
  const DecodedRows& rows(size_t i) const { return *rows_[i]; }
  /// The offset after what has been read.
  Offset reached() const { return reached_; }
  /// The size of the values in the piece, as far as they were read.
  size_t value_bytes() const { return value_bytes_; }

 private:
  void open_batch();
  void decode_records(size_t batches_max);
  bool decode(DecodedRows& rows);
  bool eval_watermark(DecodedRows& rows);
  static void set_aside_untimed(DecodedRows& rows);
  DecodedRows& next_rows();
  bool skips(Offset from, Offset end) const;

  const int input_;
  const InputPlan& plan_;
  const TimeZone* const zone_;
  const std::vector<RecordRange>& skip_;
  const OnError on_error_;
  const bool joins_lines_ = plan_.table.joins_lines();

  const Piece* piece_ = nullptr;
  size_t next_batch_ = 0;
  std::vector<wire::RecordIterator> open_;  // keep decompressed data
  // The records of the current batch.
  std::vector<std::string_view> values_;  // without data: a tombstone
  std::vector<Offset> offsets_;
  std::vector<wire::RecordView> views_;  // if the table needs them
  const char* readable_end_ = nullptr;
  size_t at_ = 0;  // the next one
  TableReader::RecordParts parts_;
  bool within_record_ = false;  // the last rows' reader holds the rest of the record's rows
  std::string first_line_;
  Offset reached_ = 0;
  size_t value_bytes_ = 0;
  std::optional<Failure> failure_;

  std::vector<std::unique_ptr<DecodedRows>> rows_;
  size_t used_ = 0;
};

}  // namespace weir::processor
