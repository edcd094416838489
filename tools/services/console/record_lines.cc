#include "tools/services/console/record_lines.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/service/request_body.h"
#include "base/text/counts.h"
#include "base/text/saved_text.h"
#include "tools/admin/manage/errors.h"

namespace weir::console {
namespace {

Error lines_too_large(const std::string& what, const char* remedy) {
  return Error(ErrorCode::message_too_large, "lines", fmt::format("{}, so nothing was written; {}", what, remedy));
}

}  // namespace

bool has_lines(const service::Request& request) {
  const auto is_sent = [&](const char* type) { return request.content_type.starts_with(type); };
  if (std::ranges::none_of(kLineTypes, is_sent)) return false;
  return !is_sent("application/json") || !manage::parse_record_list(request.body, 0);
}

Result<std::vector<manage::IncomingRecord>> parse_record_lines(const service::Request& request, WallMillis now_ms) {
  TRY_ASSIGN(const Buffer plain, service::plain_body(request, kLinesBodyBytesMax));
  const std::string_view bytes = as_string(plain.bytes());
  if (bytes.starts_with("\x1F\x8B"))
    return manage::usage("the body is compressed; send it with the header 'Content-Encoding: gzip'");
  const std::string text = clean_text(bytes);
  std::vector<manage::IncomingRecord> out;
  for (size_t from = 0, number = 1; from < text.size(); ++number) {
    const std::string_view line = std::string_view(text).substr(from, text.find('\n', from) - from);
    from += line.size() + 1;
    if (line.find_first_not_of(" \t") == std::string_view::npos) continue;
    if (line.size() > kBodyLineBytesMax) {
      return lines_too_large(fmt::format("line {} has more than {} bytes", number, grouped(kBodyLineBytesMax)),
                             "shorten it, or leave it out");
    }
    if (out.size() == kBodyLinesMax)
      return lines_too_large("the body has more than " + grouped(kBodyLinesMax) + " lines", "send fewer at a time");
    out.push_back({.record = {.value = std::string(line), .timestamp = now_ms}});
  }
  return out;
}

}  // namespace weir::console
