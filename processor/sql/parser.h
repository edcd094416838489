#pragma once
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "processor/sql/ast.h"
#include "processor/sql/dialect.h"

namespace weir::processor {

/// The statements of a script in order; the INSERTs of a statement set (EXECUTE STATEMENT SET BEGIN … END, BEGIN
/// STATEMENT SET … END) are listed one by one. Errors: invalid_argument with position, what was found and expected.
Result<std::vector<ast::Statement>> parse_script(std::string_view script, Dialect dialect = kNewestDialect);

/// Whether the script has a CREATE FUNCTION, and may so call programs of the node's operator.
bool declares_functions(std::string_view script);

}  // namespace weir::processor
