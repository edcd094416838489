#pragma once
#include <array>
#include <vector>

#include "base/service/routes.h"
#include "tools/admin/manage/record_text.h"

/// A body of lines on the route that writes records.
namespace weir::console {

inline constexpr std::array kLineTypes = {"text/plain",
                                          "text/csv",
                                          "application/x-ndjson",
                                          "application/ndjson",
                                          "application/jsonl",
                                          "application/x-jsonl",
                                          "application/stream+json"};
/// A line fits into a topic with the default `max.message.bytes`.
inline constexpr size_t kBodyLineBytesMax = 1'000'000;
inline constexpr size_t kBodyLinesMax = 100'000, kLinesBodyBytesMax = 8 << 20;

/// Whether the body is lines, rather than a list of records. Earlier releases take such a list under any type that
/// begins with that of JSON, so it keeps its meaning under `application/jsonl`.
bool has_lines(const service::Request& request);

/// A record without a key for each line that is not blank. The body is decompressed, and read like clean_text() does.
/// Errors: invalid_argument, message_too_large, and those of service::plain_body().
Result<std::vector<manage::IncomingRecord>> parse_record_lines(const service::Request& request, WallMillis now_ms);

}  // namespace weir::console
