#pragma once
#include <string>
#include <vector>

#include "processor/formats/row_encoder.h"
#include "processor/table/table.h"

namespace weir::processor {

/// Writes a row as comma-separated values without a line end, byte for byte like Flink's csv format.
class CsvWriter final : public RowEncoder {
 public:
  /// As JsonWriter's.
  CsvWriter(const CsvFormat& format, const std::vector<RecordField>& fields);
  void append(std::string& out, const std::vector<const Vector*>& values, size_t row) const override;

 private:
  void append_text(std::string& out, std::string_view text) const;

  const CsvFormat format_;
  std::vector<size_t> columns_;
};

}  // namespace weir::processor
