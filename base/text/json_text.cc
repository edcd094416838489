#include "base/text/json_text.h"

#include "base/text/hex.h"
#include "base/text/utf8.h"

namespace weir {

void append_json_escaped(std::string& out, std::string_view text) {
  size_t i = 0;
  while (i < text.size() && text[i] >= ' ' && text[i] <= '~' && text[i] != '"' && text[i] != '\\') ++i;
  out.append(text.substr(0, i));
  while (i < text.size()) {
    unsigned char c = static_cast<unsigned char>(text[i]);
    if (c == '"' || c == '\\') {
      out += '\\';
      out += static_cast<char>(c);
    } else if (c == '\n') {
      out += "\\n";
    } else if (c < 0x20 || c == 0x7F) {
      append_hex(out += "\\u00", c);
    } else if (size_t length = utf8_length(text.substr(i))) {
      out.append(text.substr(i, length));
      i += length;
      continue;
    } else {
      out += "\xEF\xBF\xBD";
    }
    ++i;
  }
}

std::string json_text(std::string_view text) {
  std::string out = "\"";
  append_json_escaped(out, text);
  out += '"';
  return out;
}

}  // namespace weir
