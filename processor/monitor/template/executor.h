#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "processor/monitor/template/functions.h"
#include "processor/monitor/template/syntax.h"

namespace weir::processor::tmpl {

inline constexpr int kCallDepthMax = 400;  // Actions, parentheses and templates are nested at most this deep.
inline constexpr int kValueDepthMax = 32;

/// One expansion of a template.
struct Request {
  const Definitions& definitions;
  std::string_view name;
  Value dot;
  std::vector<Value> variables;  // those of the dialect
  Environment environment;
  bool html = false;
  size_t bytes_max = 0;  // the text is cut here, between characters
};

/// Gives valid UTF-8. A step is an action, an operand, a turn of a loop, an element that a function makes, or four
/// bytes that it reads or makes; `steps_left` is reduced by those taken. Errors, with Go's words as the detail:
/// limit_reached; not_found for a field or a template that does not exist; invalid_argument for all others.
Result<std::string> expand_template(const Request& request, size_t& steps_left);

}  // namespace weir::processor::tmpl
