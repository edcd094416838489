#pragma once
#include <span>
#include <string>
#include <string_view>

#include "processor/monitor/template/value.h"

/// Printing as by Go's package fmt. Widths and precisions count characters.
namespace weir::processor::tmpl {

/// The longest text that a function may return. Those below stop soon after it, and their callers check the size.
inline constexpr size_t kValueBytesMax = 1 << 20;

std::string go_sprintf(std::string_view format, std::span<const Value> values);
/// Puts a space between two values if neither is a string; with `line`, between all, and a line feed at the end.
std::string go_sprint(std::span<const Value> values, bool line = false);
/// What `{{ value }}` writes.
std::string printed(const Value& value);
/// `verb` is one of e, f, g and x. A negative precision gives the fewest digits that identify the number.
std::string go_float(double value, char verb, int precision = -1);

}  // namespace weir::processor::tmpl
