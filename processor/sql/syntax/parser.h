#pragma once
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "processor/expr/dialect.h"
#include "processor/sql/syntax/ast.h"

namespace weir::processor {

/// The statements of a script in order; the INSERTs of a statement set (EXECUTE STATEMENT SET BEGIN … END, BEGIN
/// STATEMENT SET … END) are listed one by one. Errors: invalid_argument with position, what was found and expected.
Result<std::vector<ast::Statement>> parse_script(std::string_view script, Dialect dialect = kNewestDialect);

/// Every option that the compiler takes from a script.
struct ScriptOptions {
  std::vector<std::vector<ast::Option>> of_tables;  // the list of each WITH and of each hint OPTIONS
  std::vector<ast::Option> others;                  // settings, other hints, and the addresses of JAR files
};
/// Takes a script of any dialect. Errors: those of parse_script().
Result<ScriptOptions> parse_options(std::string_view script);

/// Whether the script has a CREATE FUNCTION, and may so call programs of the node's operator.
bool declares_functions(std::string_view script);

}  // namespace weir::processor
