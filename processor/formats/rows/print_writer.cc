#include "processor/formats/rows/print_writer.h"

#include <fmt/format.h>

#include "base/text/characters.h"
#include "processor/formats/json/json_values.h"

namespace weir::processor {

namespace {

/// Control characters, line separators, and those that change the direction of the text.
bool acts_on_terminal(uint32_t c) {
  return c < 0x20 || (c >= 0x7F && c < 0xA0) || (c >= 0x2028 && c <= 0x202E) || (c >= 0x2066 && c <= 0x2069);
}

void append_printable(std::string& out, std::string_view bytes) {
  std::string text;
  append_decoded(text, bytes);
  for (std::string_view rest = text; !rest.empty();) {
    const uint32_t c = take_character(rest);
    if (c == '\n')
      out += "\\n";
    else if (acts_on_terminal(c))
      out += fmt::format("\\u{:04X}", c);
    else
      append_utf8(out, c);
  }
}

void append_printed_values(std::string& out, const std::vector<const Vector*>& values, size_t row) {
  out += '[';
  for (size_t c = 0; c < values.size(); ++c) {
    const Vector& v = *values[c];
    if (c > 0) out += ", ";
    if (v.null[row]) {
      out += "null";
    } else if (v.type.kind == TypeKind::row) {
      append_printed_values(out += "+I", v.fields, row);
    } else if (v.type.is_text() || v.type.is_collection()) {
      append_printable(out, v.strings[row]);
    } else {
      std::string json;
      append_json_value(json, v, row, {'T', true});
      std::erase(json, '"');
      out += json;
    }
  }
  out += ']';
}

}  // namespace

PrintWriter::PrintWriter(const Table& table) {
  const std::string& identifier = table.outside->option("print-identifier");
  append_printable(prefix_, identifier.empty() ? table.name : identifier);
  prefix_ += "> ";
}

void PrintWriter::append_change(std::string& out, const std::vector<const Vector*>& values, size_t row,
                                RowKind kind) const {
  constexpr const char* kKinds[] = {"+I", "-U", "+U", "-D"};
  append_printed_values(out.append(prefix_).append(kKinds[static_cast<size_t>(kind)]), values, row);
}

}  // namespace weir::processor
