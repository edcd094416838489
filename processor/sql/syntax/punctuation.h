#pragma once
#include <string>
#include <string_view>

#include "base/util/error.h"

/// Signs that look like those of SQL but are not ASCII, as input methods and word processors write them. The lexer
/// takes them as parts of names, which scripts may rely on. So they are only pointed out once a statement is wrong.
namespace weir::processor {

/// "`，` is not ASCII; write `,` instead" if `text` begins with such a sign, otherwise "".
std::string punctuation_advice(std::string_view text);
/// Adds the advice for such a sign outside of quotes, if the statement that `error` points to has one.
Error with_punctuation_advice(Error error, std::string_view script);

}  // namespace weir::processor
