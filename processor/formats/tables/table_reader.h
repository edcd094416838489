#pragma once
#include <memory>
#include <string>
#include <vector>

#include "base/wire/record_batch.h"
#include "processor/expr/arena.h"
#include "processor/formats/record_decoder.h"
#include "processor/table/table.h"

namespace weir::processor {

/// Turns the records of a table's topic into rows of its physical columns: the formats decode value and key, and
/// METADATA columns come from the rest. The functions are RecordDecoder's.
class TableReader {
 public:
  using Outcome = RecordDecoder::Outcome;

  /// Decodes the columns and fields with the numbers `wanted`. `table` must outlive the reader.
  TableReader(const Table& table, const std::vector<int>& wanted);

  /// What a row may need of a record besides its value.
  struct RecordParts {
    PartitionId partition = 0;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    wire::TimestampType timestamp_type = wire::TimestampType::create_time;
    wire::RecordView record;
    const std::string* topic = nullptr;  // if the table has several
  };
  /// Whether begin_record() must precede decode().
  bool needs_parts() const { return key_ || !metadata_.empty(); }
  /// The record must stay valid until its rows are taken.
  void begin_record(const RecordParts& parts) { parts_ = parts; }

  Outcome decode(std::string_view value, size_t readable, size_t row) {
    if (needs_parts()) {
      if (key_ && of_files_) take_key_line(value, readable);
      Outcome outcome = read_parts(row);
      if (outcome != Outcome::decoded) return outcome;
    }
    return value_->decode(value, readable, row);
  }
  size_t decode_run(std::span<const std::string_view> values, const char* readable_end, size_t row) {
    return needs_parts() ? 0 : value_->decode_run(values, readable_end, row);
  }
  /// A record without a value. If it gives a row, only the columns of its key and its metadata are not null.
  Outcome decode_null(size_t row);
  bool takes_back() const { return value_->takes_back(); }
  bool lacks_old_row() const { return value_->lacks_old_row(); }
  RecordDecoder::Misfit misfit() const { return value_->misfit(); }
  bool is_indented() const { return value_->is_indented(); }
  void keep_first_line_in(std::string* first_line) { value_->keep_first_line_in(first_line); }
  bool has_more() const { return value_->has_more(); }
  Outcome decode_next(size_t row) {
    if (needs_parts()) read_parts(row);
    return value_->decode_next(row);
  }
  void clear();
  const std::vector<const Vector*>& columns() const { return columns_; }
  const std::string& failure() const { return failure_.empty() ? value_->failure() : failure_; }
  bool key_has_failed() const { return !failure_.empty(); }
  /// Takes the place of the table's WATERMARK, unless it is null; see files/file_source.h.
  const Vector* exact_watermark() const { return of_files_ && table_.watermark ? &metadata_.back()->values : nullptr; }

 private:
  struct MetadataColumn {
    Metadata source;
    Vector values;
  };
  /// Reads the key and the metadata. skipped: the key gives no row, and so the record gives none.
  Outcome read_parts(size_t row);
  void read_metadata(MetadataColumn& column, size_t row);
  void take_key_line(std::string_view& value, size_t& readable);

  const Table& table_;
  const bool of_files_ = table_.has_files();
  std::unique_ptr<RecordDecoder> value_, key_;
  std::vector<std::unique_ptr<MetadataColumn>> metadata_;
  std::vector<const Vector*> columns_;
  RecordParts parts_;
  Arena arena_;
  std::string failure_;  // of the key
};

}  // namespace weir::processor
