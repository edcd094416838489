#pragma once
#include <string>
#include <vector>

#include "base/schema/avro.h"
#include "processor/table/table.h"

/// How a topic without CREATE TABLE is read, given the schemas of its records.
namespace weir::processor {

struct AvroReading {
  /// They have no numbers. There is one without a name if the records have no fields.
  std::vector<TableColumn> columns;
  /// The option `schema`. It is empty unless its defaults, aliases or logical types can decide a value.
  std::string schema;
};

/// `newest` has the newest schema of each type of record, and gives the fields. The columns are wide enough for the
/// `older` versions, too. What SQL has no type for is a STRING. All schemas are Avro, and `newest` is not empty.
AvroReading avro_reading(const std::vector<schema::SchemaPtr>& newest, const std::vector<schema::SchemaPtr>& older);

}  // namespace weir::processor
