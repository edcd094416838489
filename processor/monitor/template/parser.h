#pragma once
#include <span>
#include <string_view>

#include "base/util/result.h"
#include "processor/monitor/template/syntax.h"

namespace weir::processor::tmpl {

inline constexpr int kNestingMax = 200;
inline constexpr size_t kVariablesMax = 1000;

/// What sets the templates of Prometheus and of Alertmanager apart.
struct Dialect {
  /// If two functions have the same name, the first one counts.
  std::vector<const Function*> functions;
  /// Declared outside of any `define`, in the slots from 1.
  std::vector<std::string_view> variables;
  bool any_label_names = false;  // see split_template
};

/// Adds the templates that a text defines to `into`, and the rest of the text under the source's name. As in Go, one
/// that is only white space does not replace another. Returns the number of tokens, which measures the memory used.
/// Errors: invalid_argument; `into` is unchanged.
Result<size_t> parse_template(Source source, const Dialect& dialect, Definitions& into);

}  // namespace weir::processor::tmpl
