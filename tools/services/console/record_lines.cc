#include "tools/services/console/record_lines.h"

#include <algorithm>
#include <utility>

#include "base/text/counts.h"
#include "base/text/saved_text.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/record_text.h"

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
  TextDecoder decoder;
  std::string pending;  // from the beginning of a line on
  size_t number = 0;
  bool is_cut = false;
  for (bool is_last = false; !is_last;) {
    size_t from = 0, end = pending.size();
    is_last = text.size() <= kLinePieceBytes;
    decoder.feed(text.substr(0, kLinePieceBytes), pending);
    text.remove_prefix(std::min(text.size(), kLinePieceBytes));
    if (is_last) {
      decoder.finish(pending);
      pending += '\n';
    }
    for (; (end = pending.find('\n', end)) != std::string::npos; from = ++end) {
      const std::string_view line(pending.data() + from, end - from);
      ++number;
      if (std::exchange(is_cut, false) || line.size() > kBodyLineBytesMax)
        TRY(take(number, too_long));
      else if (line.find_first_not_of(" \t") != std::string_view::npos)
        TRY(take(number, line));
    }
    is_cut = is_cut || pending.size() - from > kBodyLineBytesMax;
    pending.erase(0, is_cut ? pending.size() : from);
  }
  return {};
}

}  // namespace weir::console
