#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "processor/expr/arena.h"
#include "processor/formats/csv/csv_header.h"
#include "processor/formats/json/json_values.h"
#include "processor/formats/record_decoder.h"
#include "processor/table/table.h"

namespace weir::processor {

/// Decodes records of one line of comma-separated values, like Flink's csv format. Fields belong to columns by
/// position.
class CsvDecoder final : public RecordDecoder {
 public:
  /// As JsonDecoder's.
  CsvDecoder(const CsvFormat& format, const std::vector<RecordField>& fields, size_t value_count,
             const std::vector<int>& wanted);

  Outcome decode(std::string_view value, size_t readable, size_t row) override;
  void clear() override { values_.arena().clear(); }
  const std::vector<const Vector*>& columns() const override { return columns_; }
  const std::string& failure() const override { return failure_; }
  /// Whether a record is a header. `at_top`: it is where a file has one. The result does not point into the decoder.
  CsvLine kind_of(std::string_view record, bool at_top);

 private:
  struct Field {
    std::string name;
    Type type;
    Vector* out;  // null: no query reads it
  };
  /// Takes the next field from the front of `rest`, without quotes and escapes; false if a quote has no end. `last`:
  /// nothing follows it.
  bool take_field(std::string_view& rest, std::string_view& field, bool& last);
  bool store(std::string_view field, Vector& out, size_t row);
  /// Whether one of the first two fields names a column. Most rows are known by the first bytes of these.
  bool begins_like_header(std::string_view record);
  /// What becomes of a topic's record if it is a header; nothing if it is a row.
  std::optional<Outcome> take_header(std::string_view record);
  /// Whether the field is a value of the type. It fills no column.
  bool is_value(std::string_view field, Type type);
  /// Whether a record with too few fields, which Flink fills with NULLs, has nothing to do with the columns.
  bool is_foreign(std::string_view record, size_t count, std::string_view last_field);
  /// Another delimiter, which a record has often enough for all columns.
  std::optional<char> other_delimiter(std::string_view record) const;
  /// Names another delimiter if a broken record seems to have one.
  std::string hint(std::string_view record) const;
  Outcome broken(std::string why);

  const CsvFormat format_;
  const CsvHeaders headers_;
  JsonValues values_;
  Vector tried_;
  std::vector<Field> fields_;
  std::vector<Vector> storage_;
  std::vector<const Vector*> columns_;
  std::string failure_;
};

}  // namespace weir::processor
