#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "processor/formats/parquet/parquet_options.h"

namespace weir::processor {

class ParquetColumn;
class RowEncoder;
struct ParquetSchema;

/// What all files of a table share. Precondition: parquet_options() has accepted the fields.
std::shared_ptr<const ParquetSchema> make_parquet_schema(const std::vector<RecordField>& fields,
                                                         const ParquetOptions& options);

/// Makes the rows for ParquetWriter::add(), and refuses those whose times do not fit the options.
std::unique_ptr<RowEncoder> make_parquet_rows(const std::vector<RecordField>& fields, const ParquetOptions& options);

/// Encodes one Parquet file, without I/O: the file is what the calls append to `out`, in their order. The caller may
/// empty `out` at any time. Between row groups, the writer holds only their entries for the footer.
class ParquetWriter {
 public:
  explicit ParquetWriter(std::shared_ptr<const ParquetSchema> schema);
  ParquetWriter(ParquetWriter&&) noexcept;
  ParquetWriter& operator=(ParquetWriter&&) noexcept;
  ~ParquetWriter();

  /// Adds a typed row (formats/typed_row.h) with the schema's fields, and ends the row group if it is full.
  /// Errors: invalid_argument, if the row is too large or a time does not fit its unit. The file must then be
  /// discarded.
  Status add(std::string_view row, std::string& out);
  /// Ends the row group, if it has rows, and frees its memory.
  void end_row_group(std::string& out);
  /// Ends the file. No call may follow.
  void finish(std::string& out);

  /// The memory that the writer has allocated. Like file_bytes(), it looks at each column.
  size_t memory_bytes() const;
  /// About the size of the file if it ended now. The last page of each column counts without compression.
  size_t file_bytes() const;

 private:
  void begin_file(std::string& out);
  size_t group_bytes() const;

  std::shared_ptr<const ParquetSchema> schema_;
  std::vector<ParquetColumn> columns_;  // empty between row groups
  std::string groups_;                  // for the footer
  size_t group_count_ = 0, group_rows_ = 0, file_rows_ = 0;
  size_t written_bytes_ = 0;
  size_t unmeasured_bytes_ = 0;  // The rows since the last check of the row group's size have this many bytes.
};

}  // namespace weir::processor
