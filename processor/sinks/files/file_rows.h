#pragma once
#include "processor/formats/csv/csv_decoder.h"
#include "processor/formats/tables/table_reader.h"
#include "processor/sinks/files/file_text.h"
#include "processor/sinks/files/text_records.h"

namespace weir::processor {

/// The records in the files of a table, one after the other, without headers. If the table has columns from paths or
/// METADATA, each record begins with a line that has them as JSON, which a TableReader takes for the key. Calls block.
/// After an error, only seek() may follow.
class FileRows {
 public:
  FileRows(Table table, const FileAccess& access, const std::stop_token& stop)
      : table_(std::move(table)), store_(table_, access, stop) {}

  std::vector<ListedFile> files;
  CountingRules rules = CountingRules::current;
  /// Fills `files` with those that are there now.
  Status list();

  /// Valid until the next call; nothing at the end.
  Result<std::optional<std::string_view>> next();
  /// How many records lie before the next one.
  Offset position() const { return position_; }
  /// Only in files that have been read before.
  Status seek(Offset position);
  /// Decodes the last record, or a copy of it. False: it gives no row. Errors name the file and the line.
  Result<bool> decode(TableReader& reader, std::string_view record, size_t row) const;

 private:
  Status open_file();
  Result<bool> is_row(std::string_view record);
  /// For a file that may have headers.
  Result<bool> is_header(std::string_view record, const CsvFormat& csv);
  Error at_line(const std::string& why) const;

  const Table table_;
  TableFiles store_;
  const size_t fields_ = table_.value_fields().size();
  size_t file_ = 0;
  std::optional<FileText> text_;
  std::optional<TextRecords> records_;
  std::optional<CsvDecoder> csv_lines_;
  /// What is known of the file's headers.
  struct Headers {
    bool are_possible = false;
    bool at_first_line = true;
    bool at_top = true;        // no line but titles has come yet
    bool has_title = false;    // and one of them has counted as a row
    bool is_sheet = false;     // a line of nothing but delimiters is no row
    std::string first_line{};  // if it was skipped
  } headers_;
  std::string keyed_;  // the key's line, and the last record
  size_t key_bytes_ = 0;
  Offset position_ = 0;
};

}  // namespace weir::processor
