#include "processor/sql/syntax/script_limits.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/saved_text.h"
#include "processor/sql/syntax/lexer.h"

namespace weir::processor {

Status check_script(std::string_view script) {
  if (script.size() > kScriptBytesMax)
    return sql_error({}, fmt::format("the script has {} KiB, and the limit is {}; split it into several jobs, and "
                                     "produce long lists of values to a topic",
                                     (script.size() + 1023) >> 10, kScriptBytesMax >> 10));
  if (const Status text = check_utf8(script); !text) return sql_error({}, text.error().detail);
  TRY_ASSIGN(const std::vector<Token> tokens, tokenize(script));
  int parts = 0;
  std::vector<size_t> commas = {0};  // Has a count for the statement, and one for each open parenthesis.
  for (const Token& t : tokens) {
    if (t.is("(")) commas.push_back(0);
    if (t.is(")") && commas.size() > 1) commas.pop_back();
    if (t.is(";") || t.is("SELECT")) commas.back() = 0;
    if (t.is(",") && ++commas.back() >= kListItemsMax)
      return sql_error(t.at, fmt::format("a list has at most {} items; produce long lists to a topic", kListItemsMax));
    parts += t.is("CREATE") || t.is("INSERT") || t.is("SELECT") || t.is("JOIN") || t.is("OVER") ? 1 : 0;
    if (parts > kScriptPartsMax)
      return sql_error(t.at, fmt::format("the script has more than {} parts (each CREATE, INSERT, SELECT, JOIN and "
                                         "OVER is one); split it into several jobs",
                                         kScriptPartsMax));
  }
  return {};
}

}  // namespace weir::processor
