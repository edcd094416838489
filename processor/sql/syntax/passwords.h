#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/http/secret_parts.h"
#include "base/util/result.h"
#include "processor/expr/diagnostic.h"

/// What people see of a script whose options hold secrets.
namespace weir::processor {

using weir::hide_url_passwords;

/// The script with `***` for the passwords in the values of its options, also in comments. Its queries and the numbers
/// of its lines stay as they are. If it has mistakes, more may be hidden. `place` is moved to the same text in the
/// result.
std::string hide_passwords(std::string_view script, Position* place = nullptr);
/// Errors: invalid_argument with the place of a `***` whose value a job would need.
Status require_passwords(std::string_view script);

/// The options of a script's tables, split into what people see and what is hidden from them.
struct TableLogins {
  std::string shown;                // is the same for the script and for the result of hide_passwords()
  std::vector<std::string> hidden;  // for each option, its value if that has a password, or else ""
};
/// Errors: those of parse_options().
Result<TableLogins> table_logins(std::string_view script);
/// The script with the hidden values in place of those that have `***`. Precondition: `logins.shown` is the script's.
std::string restore_passwords(std::string_view script, const TableLogins& logins);

}  // namespace weir::processor
