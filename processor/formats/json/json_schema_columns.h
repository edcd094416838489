#pragma once
#include <vector>

#include "base/schema/schema.h"
#include "processor/table/table.h"

namespace weir::processor {

/// Columns without numbers for the properties of a JSON Schema; what has no single type is STRING. Empty if the schema
/// names no properties.
std::vector<TableColumn> json_schema_columns(const schema::Schema& schema);

}  // namespace weir::processor
