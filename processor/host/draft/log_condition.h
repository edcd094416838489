#pragma once
#include <string>
#include <vector>

#include "processor/host/draft/log_fields.h"

namespace weir::processor::host {

/// Turns a condition that names the fields of a log as they are written, such as `http.status >= 500`, into SQL over
/// the table of `fields`. Each mention of a field is a number, a boolean or a text, as the condition uses it there. A
/// name in backticks may be one that the sample lacks, which adds to `notes`, as do sampled values that cannot be read
/// so. Errors: the condition cannot be parsed, names an unknown field, would compare numbers as text, or can read no
/// value of a field.
Result<std::string> condition_sql(const std::string& condition, LogFields& fields, std::vector<std::string>& notes);

}  // namespace weir::processor::host
