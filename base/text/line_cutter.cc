#include "base/text/line_cutter.h"

#include <algorithm>
#include <utility>

namespace weir {
namespace {

/// UTF-32 stays as it is, so that its zeros show that it is no text.
Encoding encoding_of_lines(std::string_view head) {
  const Encoding marked = marked_encoding(head);
  return is_utf16(marked) ? marked : Encoding::utf8;
}

}  // namespace

LineCutter::LineCutter(std::string_view head, int64_t offset, std::string tail)
    : encoding_(encoding_of_lines(head)),
      knows_encoding_(offset > 0),
      buffer_(tail),
      begin_(tail.size()),
      searched_(tail.size()),
      offset_(offset),
      tail_(std::move(tail)) {}

void LineCutter::feed(std::string_view bytes, Lines& out) {
  buffer_ += bytes;
  if (knows_encoding_ || buffer_.size() >= kMarkBytes || buffer_.find_first_of("\r\n") != std::string::npos) cut(out);
}

void LineCutter::finish(Lines& out) {
  cut(out);
  if (!has_half_line()) return;
  const size_t before = out.text.size();
  take_line(buffer_.size(), out);
  if (out.text.size() == before + 1) out.text.pop_back();  // a mark alone is no line
  pass(buffer_.size());
  trim();
}

void LineCutter::give_half_line(Lines& out) {
  if (searched_ == begin_) return;
  const size_t high = encoding_ == Encoding::utf16_le ? searched_ - 1 : searched_ - width();
  const bool begins_pair = width() == 2 && (buffer_[high] & 0xFC) == 0xD8;
  const size_t end = begins_pair ? searched_ - 2 : searched_;
  append_as_utf8(out.text, std::string_view(buffer_).substr(begin_, end - begin_), encoding_);
  pass(end);
  trim();
}

void LineCutter::cut(Lines& out) {
  if (!std::exchange(knows_encoding_, true)) encoding_ = encoding_of_lines(buffer_);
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
  const size_t low = encoding_ == Encoding::utf16_le ? 0 : 1;
  return buffer_[at + low] == ascii && buffer_[at + 1 - low] == 0;
}

void LineCutter::take_line(size_t end, Lines& out) {
  has_cut_at_cr_ |= dropped_ == 0 && begin_ >= width() && has_at(begin_ - width(), '\r');
  const std::string_view line = std::string_view(buffer_).substr(begin_, end - begin_);
  if (dropped_ > 0 || line.size() > line_bytes_max_) {
    out.too_long.push_back({offset_, dropped_ + static_cast<int64_t>(line.size())});
    return;
  }
  append_as_utf8(out.text, line, encoding_);
  out.text += '\n';
}

void LineCutter::pass(size_t next) {
  offset_ += std::exchange(dropped_, 0) + static_cast<int64_t>(next - begin_);
  begin_ = next;
  searched_ = next;
}

void LineCutter::trim() {
  if (dropped_ == 0) tail_.assign(buffer_, begin_ - std::min(begin_, kTailBytes), std::min(begin_, kTailBytes));
  if (dropped_ > 0 || searched_ - begin_ > line_bytes_max_) {
    dropped_ += static_cast<int64_t>(searched_ - begin_);
    begin_ = searched_;
  }
  if (begin_ <= kTailBytes) return;
  // The copy frees the large buffer, which a quiet file would otherwise keep.
  buffer_ = buffer_.substr(begin_ - kTailBytes);
  searched_ -= begin_ - kTailBytes;
  begin_ = kTailBytes;
}

}  // namespace weir
