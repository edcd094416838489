#pragma once
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "processor/expr/dialect.h"
#include "processor/sql/syntax/ast.h"
#include "processor/table/table.h"

/// The options of a table that choose its formats and set them up.
namespace weir::processor {

struct KnownOption {
  const char* name;
  const char* refusal = nullptr;  // why it is not supported
  const char* text = "";          // for docs/use/sql.md
};

Error bad_value(const ast::Option& o, const std::vector<std::string>& allowed);
Result<bool> boolean_option(const ast::Option& o);

/// Each may also begin with `key.` or `value.`.
std::span<const KnownOption> format_options();
/// Returns null if no format has the option. Adds the names that may have been meant to `names`.
const KnownOption* find_format_option(std::string_view key, std::vector<std::string>& names);
/// Removes the 'value.format' of a `kafka` table that also has 'format', which Flink prefers. Release 0.3.0 took the
/// later of the two. Errors: the table could mean either.
Status drop_second_format(std::vector<ast::Option>& options);
/// The format that `part` of the records has, 'key.' or 'value.', with its options; nullopt if none is named.
Result<std::optional<Format>> bind_format(const std::vector<ast::Option>& options, std::string_view part,
                                          Dialect dialect);
/// Checks that the format can hold the fields.
Status check_format(const ast::Name& name, const Format& format, const std::vector<RecordField>& fields);
/// Why the formats of a table cannot write its rows; otherwise "".
std::string format_write_refusal(const Table& table);

}  // namespace weir::processor
