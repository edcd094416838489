#include "tools/services/console/record_lines.h"

#include <algorithm>
#include <utility>

#include "base/text/counts.h"
#include "base/text/line_cutter.h"
#include "base/text/split.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/records/record_text.h"

namespace weir::console {
namespace {

constexpr size_t kLinePieceBytes = 32 << 10;

}  // namespace

bool has_lines(const service::Request& request) {
  const auto is_sent = [&](const char* type) { return request.content_type.starts_with(type); };
  if (std::ranges::none_of(kLineTypes, is_sent)) return false;
  return !is_sent("application/json") || !request.body.contains("\"records\"") ||
         !manage::parse_record_list(request.body, 0);
}

Result<service::PlainBody> plain_lines(const service::Request& request) {
  TRY_ASSIGN(service::PlainBody plain, service::plain_body(request, kLinesBodyBytesMax));
  if (plain.text.starts_with("\x1F\x8B"))
    return manage::usage("the body is compressed; send it with the header 'Content-Encoding: gzip'");
  if (plain.text.size() <= 2 * kBodyLinesMax) return plain;
  size_t lines = 0;
  TRY(each_line(plain.text, [&](size_t, const Result<std::string_view>&) -> Status {
    if (++lines <= kBodyLinesMax) return {};
    return manage::failed(
        "the body has more than " + grouped(kBodyLinesMax) + " lines, so nothing was written; send fewer at a time",
        ErrorCode::message_too_large);
  }));
  return plain;
}

Status each_line(std::string_view text, const TakeLine& take) {
  const Result<std::string_view> too_long = manage::failed(
      "it has more than " + grouped(kBodyLineBytesMax) + " bytes; shorten it", ErrorCode::message_too_large);
  static_assert(kLinePieceBytes < kBodyLineBytesMax, "a line that is too long is the first that ends in its piece");
  LineCutter cutter(kBodyLineBytesMax);
  size_t number = 0;
  for (bool is_last = false; !is_last; text.remove_prefix(std::min(text.size(), kLinePieceBytes))) {
    Lines lines;
    is_last = text.empty();
    is_last ? cutter.finish(lines) : cutter.feed(text.substr(0, kLinePieceBytes), lines);
    if (!lines.too_long.empty()) TRY(take(++number, too_long));
    for (const std::string_view line : split_at(lines.text, '\n')) {
      ++number;
      if (line.find_first_not_of(" \t") != std::string_view::npos) TRY(take(number, line));
    }
  }
  return {};
}

}  // namespace weir::console
