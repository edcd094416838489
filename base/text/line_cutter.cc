#include "base/text/line_cutter.h"

#include <algorithm>
#include <utility>

#include "base/text/saved_text.h"
#include "base/text/utf8.h"

namespace weir::follow {
namespace {

constexpr std::string_view kLittleEndianMark = "\xFF\xFE", kBigEndianMark = "\xFE\xFF", kUtf8Mark = "\xEF\xBB\xBF";

/// Without a mark, UTF-16 shows by the zero byte in its first character.
std::string_view utf16_mark_of(std::string_view head) {
  if (head.size() < 2) return {};
  if (head.starts_with(kLittleEndianMark) || (head[0] != 0 && head[1] == 0)) return kLittleEndianMark;
  if (head.starts_with(kBigEndianMark) || (head[0] == 0 && head[1] != 0)) return kBigEndianMark;
  return {};
}

}  // namespace

bool looks_binary(std::string_view head) {
  const std::string text = clean_text(head);
  const auto controls = std::ranges::count_if(
      text, [](unsigned char c) { return c < 0x20 && (c < 7 || c > 13) && c != 0x1B; });
  // The last character may be cut in two.
  const bool is_utf8 = std::min(find_invalid_utf8(text), text.size()) + 3 >= text.size();
  // A text may have a stray zero.
  const auto zeros = std::ranges::count(text, '\0');
  return (zeros > 1 && zeros * 100 > std::ssize(text)) || (!is_utf8 && controls > 0);
}

LineCutter::LineCutter(std::string_view head, int64_t offset, std::string tail)
    : utf16_mark_(utf16_mark_of(head)),
      knows_encoding_(offset > 0),
      buffer_(tail),
      begin_(tail.size()),
      searched_(tail.size()),
      offset_(offset),
      tail_(std::move(tail)) {}

void LineCutter::feed(std::string_view bytes, Lines& out) {
  buffer_ += bytes;
  if (!knows_encoding_ && buffer_.size() < 2) return;
  if (!std::exchange(knows_encoding_, true)) utf16_mark_ = utf16_mark_of(buffer_);
  cut(out);
}

void LineCutter::finish(Lines& out) {
  knows_encoding_ = true;
  cut(out);
  if (!has_half_line()) return;
  take_line(buffer_.size(), out);
  pass(buffer_.size());
  trim();
}

void LineCutter::cut(Lines& out) {
  size_t next_lf = buffer_.find('\n', searched_);
  for (size_t end = 0; (end = find_line_end(next_lf)) != std::string::npos; pass(end + width())) {
    const bool completes_crlf = end == begin_ && dropped_ == 0 && end >= width() && has_at(end - width(), '\r') &&
                                has_at(end, '\n');
    if (!completes_crlf) take_line(end, out);
  }
  searched_ = buffer_.size() - (buffer_.size() - begin_) % width();
  trim();
}

size_t LineCutter::find_line_end(size_t& next_lf) const {
  if (width() == 2) {
    for (size_t at = searched_; at + 2 <= buffer_.size(); at += 2)
      if (has_at(at, '\n') || has_at(at, '\r')) return at;
    return std::string::npos;
  }
  if (next_lf < searched_) next_lf = buffer_.find('\n', searched_);
  return std::min(next_lf, std::string_view(buffer_).substr(0, next_lf).find('\r', searched_));
}

bool LineCutter::has_at(size_t at, char ascii) const {
  if (width() == 1) return buffer_[at] == ascii;
  const size_t low = utf16_mark_ == kLittleEndianMark ? 0 : 1;
  return buffer_[at + low] == ascii && buffer_[at + 1 - low] == 0;
}

void LineCutter::take_line(size_t end, Lines& out) {
  std::string_view line = std::string_view(buffer_).substr(begin_, end - begin_);
  if (dropped_ > 0 || line.size() > kLineBytesMax) {
    out.too_long.push_back({offset_, dropped_ + static_cast<int64_t>(line.size())});
    return;
  }
  if (width() == 2) {
    out.text += clean_text(std::string(utf16_mark_).append(line));
  } else {
    if (line.starts_with(kUtf8Mark)) line.remove_prefix(kUtf8Mark.size());
    out.text += line;
  }
  out.text += '\n';
}

void LineCutter::pass(size_t next) {
  offset_ += std::exchange(dropped_, 0) + static_cast<int64_t>(next - begin_);
  begin_ = next;
  searched_ = next;
}

void LineCutter::trim() {
  if (dropped_ == 0) tail_.assign(buffer_, begin_ - std::min(begin_, kTailBytes), std::min(begin_, kTailBytes));
  if (dropped_ > 0 || searched_ - begin_ > kLineBytesMax) {
    dropped_ += static_cast<int64_t>(searched_ - begin_);
    begin_ = searched_;
  }
  if (begin_ <= kTailBytes) return;
  // The copy frees the large buffer, which a quiet file would otherwise keep.
  buffer_ = buffer_.substr(begin_ - kTailBytes);
  searched_ -= begin_ - kTailBytes;
  begin_ = kTailBytes;
}

}  // namespace weir::follow
