#pragma once
#include <string_view>

#include "base/util/result.h"
#include "processor/formats/parquet/parquet_column.h"

namespace weir::processor {

/// Splits a typed row (formats/typed_row.h) into values with their repetition and definition levels, and adds these to
/// `columns`, one for each leaf of the schema. Without columns, it only checks the row. Errors: see
/// ParquetWriter::add().
Status shred_row(const ParquetSchema& schema, std::string_view row, ParquetColumn* columns);

}  // namespace weir::processor
