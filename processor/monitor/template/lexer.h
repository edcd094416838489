#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"

namespace weir::processor::tmpl {

inline constexpr size_t kTokensMax = 100'000;

struct Token {
  enum class Kind : uint8_t {
    text,      // outside of actions, trimmed as `{{-` and `-}}` say
    open,      // {{
    close,     // }}
    word,      // a keyword or a function
    field,     // .Name
    variable,  // $name
    number,
    quoted,  // in any of the three quotes
    sign,    // . | ( ) , = :=
    end,
  };
  Kind kind = Kind::end;
  std::string_view text;
  size_t at = 0;
  bool spaced = false;  // white space stands before it

  bool is(std::string_view word_or_sign) const {
    return (kind == Kind::word || kind == Kind::sign) && text == word_or_sign;
  }
};

/// Splits a template into tokens, without its comments; the last one is `end`. With `any_label_names`, the field after
/// one of Alertmanager's maps of labels may have characters such as `-`, `.` and `/`. Errors: see syntax_error.
Result<std::vector<Token>> split_template(std::string_view text, bool any_label_names);

/// invalid_argument; the detail begins with the line of `at` if the text has several.
Error syntax_error(std::string_view text, size_t at, const std::string& why);

}  // namespace weir::processor::tmpl
