#pragma once
#include <cstdint>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/result.h"
#include "base/util/types.h"
#include "processor/expr/vector.h"
#include "processor/plan/scan_plan.h"

/// Messages from the leader of an input partition to the host of a job: the rows that it has read, or what it has made
/// of them (scanned_groups.h). Layout: format.md.
namespace weir::processor {

struct DecodedRows;

enum class ScannedForm : uint32_t { rows = 1, groups = 2 };

/// The records [from, end) that a message is about.
struct ScannedRange {
  Offset from = 0, end = 0;
  WallMillis newest = -1;  // timestamp
};

inline constexpr size_t kScannedHeaderBytes = 32, kSectionSizeBytes = 4;
/// Fills in the header, for which there is room, and adds the CRC.
Buffer seal_scanned(std::vector<uint8_t>& message, ScannedForm form, uint32_t sections, const ScannedRange& range);

class ScannedRowsWriter {
 public:
  explicit ScannedRowsWriter(const ScanPlan& plan);
  /// Adds those of `rows` that have passed WHERE; the others only move the watermark.
  void add(const DecodedRows& rows, Selection passing);
  /// Ends the message and begins the next one.
  Buffer finish(const ScannedRange& range);

 private:
  struct Column {
    Type type;
    std::vector<int64_t> numbers;  // values, or the sizes of `text`
    std::vector<double> reals;
    std::vector<uint8_t> text, null;
    bool some_null = false;
  };
  void add(Column& to, const Vector& from, Selection rows);
  void write(Column& column);
  void end_section();

  const ScanPlan& plan_;
  std::vector<uint8_t> out_;
  uint32_t sections_ = 0;
  int64_t watermark_;
  // Of the current section:
  std::vector<Column> columns_;
  std::vector<int64_t> watermark_before_, offsets_;
  uint32_t read_ = 0, skipped_ = 0, dropped_ = 0;
};

/// Checks a message from another node, on which the functions below rely, but not what is in its groups. Errors:
/// corrupt_message, malformed.
Status check_scanned_rows(ConstBytes message, const ScanPlan& plan, Offset from);

ScannedRange scanned_range(ConstBytes message);
ScannedForm scanned_form(ConstBytes message);
std::vector<ConstBytes> scanned_sections(ConstBytes message);

/// One section as columns. Strings point into the message.
class ScannedBatch {
 public:
  explicit ScannedBatch(const ScanPlan& plan);
  void read(ConstBytes section);

  size_t size() const { return size_; }
  /// By index in the table; null for those that nobody reads.
  const std::vector<const Vector*>& columns() const { return columns_; }
  const std::vector<Offset>& offsets() const { return offsets_; }
  /// The highest watermark in the message before each row, and after the section.
  const std::vector<int64_t>& watermark_before() const { return watermark_before_; }
  int64_t watermark() const { return watermark_; }
  int64_t rows_read() const { return read_; }  // before WHERE
  int64_t records_skipped() const { return skipped_; }
  int64_t records_dropped() const { return dropped_; }  // see DecodedRows

 private:
  const ScanPlan& plan_;
  std::vector<Vector> values_;
  std::vector<const Vector*> columns_;
  std::vector<Offset> offsets_;
  std::vector<int64_t> watermark_before_, sizes_;
  int64_t watermark_ = 0, read_ = 0, skipped_ = 0, dropped_ = 0;
  size_t size_ = 0;
};

}  // namespace weir::processor
