#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "processor/expr/arena.h"
#include "processor/formats/json/json_values.h"
#include "processor/formats/record_decoder.h"
#include "processor/plan/table.h"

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
  /// What becomes of a record that lists the names of the columns; nothing if it is another one.
  std::optional<Outcome> take_header(std::string_view rest);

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
  /// Names another delimiter if a broken record seems to have one.
  std::string hint(std::string_view record) const;
  Outcome broken(std::string why);

  const CsvFormat format_;
  JsonValues values_;
  std::vector<Field> fields_;
  std::vector<Vector> storage_;
  std::vector<const Vector*> columns_;
  std::string failure_;
};

}  // namespace weir::processor
