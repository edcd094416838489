#pragma once
#include <string>
#include <vector>

#include "processor/formats/json/json_values.h"
#include "processor/formats/row_encoder.h"
#include "processor/table/table.h"

namespace weir::processor {

/// Writes rows of a sink as JSON, byte for byte like Flink's json format.
class JsonWriter final : public RowEncoder {
 public:
  /// The number of a field is the index of its column in the values.
  JsonWriter(const JsonFormat& format, const std::vector<RecordField>& fields);
  void append(std::string& out, const std::vector<const Vector*>& values, size_t row) const override;

 private:
  struct Field {
    std::string name;  // "name": with quotes and colon
    size_t index;
    std::vector<Field> fields;                      // of a ROW
    std::shared_ptr<const TableColumn> restyled{};  // a collection that the format's options may write in another way
  };
  Field field_of(const std::string& name, const TableColumn& column, size_t index) const;
  void append_restyled(std::string& out, JsonReader& in, const TableColumn& column) const;
  void append_object(std::string& out, const std::vector<Field>& fields, const std::vector<const Vector*>& values,
                     size_t row) const;

  std::vector<Field> fields_;
  JsonStyle style_;
  bool leave_out_nulls_;
};

}  // namespace weir::processor
