#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "processor/expr/dialect.h"
#include "processor/sql/syntax/ast.h"

/// Options that scripts for Flink have, and that change no row.
namespace weir::processor {

/// Returns `options` as `more` overrides them, without those that only tune Flink. Of an option that is set twice, the
/// last value counts.
std::vector<ast::Option> effective_options(std::vector<ast::Option> options, const std::vector<ast::Option>& more,
                                           Dialect dialect);

/// What the author of a valid script should know about its options, each as "LINE:COLUMN: …". Unlike the warnings of a
/// job, these are no problems of the cluster. They quote no values.
std::vector<std::string> option_notes(std::string_view script);

}  // namespace weir::processor
