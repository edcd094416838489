#pragma once
#include <deque>
#include <set>

#include "base/schema/avro.h"
#include "processor/formats/inferred_columns.h"
#include "processor/table/table.h"

/// How the types of SQL and of Avro correspond.
namespace weir::processor {

/// The fields as one ROW that is NOT NULL, each with its name and number in the record.
TableColumn avro_row(const std::vector<RecordField>& fields);
/// Whether a root that is not a union stands for the only column instead of the row, as the keys of topics often do.
bool is_single_value(const schema::AvroType& root, const TableColumn& row);
/// Whether the two hold the same sort of value, whatever their parts are. Such values are both read and written.
bool corresponds(const schema::AvroType& type, Type sql);
/// The column that a type implies, without numbers. What SQL has no type for is a STRING.
TableColumn avro_column(const std::string& name, const schema::AvroType& declared, InferredRows& rows);
/// For messages: "long", "timestamp-millis".
std::string avro_type_name(const schema::AvroType& type);

/// The schema that Flink derives from a column (AvroSchemaConverter).
class DerivedAvro {
 public:
  DerivedAvro(const AvroFormat& format, const TableColumn& column);
  DerivedAvro(const DerivedAvro&) = delete;
  const schema::AvroType& root() const { return *root_; }
  std::string text() const;

 private:
  schema::AvroType& add(schema::AvroType::Kind kind);
  const schema::AvroType* derive(const TableColumn& column, const std::string& name);

  const bool legacy_timestamps_;
  std::deque<schema::AvroType> types_;
  std::set<std::string> names_;
  const schema::AvroType* root_;
};

}  // namespace weir::processor
