#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "processor/formats/record_decoder.h"
#include "processor/formats/row_encoder.h"
#include "processor/table/table.h"

namespace weir::processor {

/// Flink's raw format: the bytes of the record are the value of the table's only column, a text in UTF-8, BYTES, or a
/// number of the type's size. A null in place of the bytes is NULL.
class RawDecoder final : public RecordDecoder {
 public:
  /// As JsonDecoder's, with one field.
  RawDecoder(const RawFormat& format, const std::vector<RecordField>& fields, size_t value_count,
             const std::vector<int>& wanted);

  Outcome decode(std::string_view value, size_t readable, size_t row) override;
  Outcome decode_null(size_t row) override { return storage_.null[row] = 1, Outcome::decoded; }
  void clear() override {}
  const std::vector<const Vector*>& columns() const override { return columns_; }
  const std::string& failure() const override { return failure_; }

 private:
  const RawFormat format_;
  Vector storage_;
  std::vector<const Vector*> columns_;
  std::string failure_;
};

class RawWriter final : public RowEncoder {
 public:
  RawWriter(const RawFormat& format, const std::vector<RecordField>& fields)
      : format_(format), column_(static_cast<size_t>(fields[0].number)) {}
  void append(std::string& out, const std::vector<const Vector*>& values, size_t row) const override;
  bool is_null(const std::vector<const Vector*>& values, size_t row) const override {
    return values[column_]->null[row];
  }

 private:
  const RawFormat format_;
  size_t column_;
};

/// Whether the format has a form for values of this type.
bool raw_holds(Type type);

}  // namespace weir::processor
