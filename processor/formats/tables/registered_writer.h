#pragma once
#include <memory>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/formats/row_encoder.h"
#include "processor/table/table.h"

/// Writing in a format that has a registry.
namespace weir::processor {

/// The schema that rows are written with; empty if only the subject can tell. Needs no registry. Errors: the
/// columns do not fit the table's schema, or have none.
Result<std::string> written_schema(const Format& format, const std::vector<RecordField>& fields);

/// Registers that schema, which may wait (outside_wait.h). Errors: the registry's verdict.
Result<std::unique_ptr<RowEncoder>> make_registered_writer(const Format& format,
                                                           const std::vector<RecordField>& fields);

}  // namespace weir::processor
