#include "tools/cli/records/input_decoder.h"

#include "base/text/utf8.h"

namespace weir::cli {
namespace {

bool is_valid_text(std::string_view bytes) { return find_invalid_utf8(bytes) == std::string_view::npos; }

/// Binary records may begin with a zero byte, too, but their line ends have none.
bool begins_as_utf16(std::string_view bytes) {
  if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF")) return true;
  if (bytes.size() < 2 || (bytes[0] == 0) == (bytes[1] == 0)) return false;
  const std::string_view line_end(bytes[0] == 0 ? "\0\n" : "\n\0", 2);
  return bytes.find(line_end) != std::string_view::npos || bytes.find('\n') == std::string_view::npos;
}

}  // namespace

void InputDecoder::feed(std::string_view bytes, std::string& out) {
  const bool at_end = bytes.empty();
  const size_t searched = utf16_ ? rest_.size() : 0;
  size_t from = 0, end = searched;
  rest_ += bytes;
  if (!utf16_) {
    if (rest_.size() < 2 && !at_end) return;
    utf16_ = begins_as_utf16(rest_);
    if (!*utf16_) text_.feed("\xEF\xBB\xBF", out);  // so that it does not guess again
  }
  if (*utf16_) {
    text_.feed(rest_, out);
    rest_.clear();
  }
  const std::string_view rest = rest_;
  for (; (end = rest.find('\n', end)) != std::string_view::npos; from = ++end) {
    take(rest.substr(from, end + 1 - from), out);
    saw_lf_ = true;
  }
  if (at_end) {
    take(rest.substr(from), out);
    return text_.finish(out);
  }
  // Text whose lines all end with CR must not wait for an LF.
  const bool has_new_cr = !saw_lf_ && rest.find('\r', searched) != std::string_view::npos;
  const std::string_view lines = has_new_cr ? rest.substr(0, rest.rfind('\r') + 1) : "";
  if (!lines.empty() && is_valid_text(lines)) {
    take(lines, out);
    from = lines.size();
  }
  rest_.erase(0, from);
}

void InputDecoder::take(std::string_view line, std::string& out) {
  if (!is_valid_text(line)) {
    out += line;
    return;
  }
  const size_t cr = line.find('\r');
  if (cr != std::string_view::npos && cr + 1 < line.size() && line[cr + 1] != '\n') split_at_cr_ = true;
  text_.feed(line, out);
}

}  // namespace weir::cli
