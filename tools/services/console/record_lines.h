#pragma once
#include <array>
#include <functional>
#include <string_view>

#include "base/service/request_body.h"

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

/// The decompressed body. Errors: invalid_argument, message_too_large, and those of service::plain_body().
Result<service::PlainBody> plain_lines(const service::Request& request);

/// Gets the number of a line, counted from 1, and its text or else why it is refused.
using TakeLine = std::function<Status(size_t number, const Result<std::string_view>&)>;
/// Calls `take` for each line that is not blank. The text is read like clean_text() does, but piece by piece. Errors:
/// those of `take`.
Status each_line(std::string_view text, const TakeLine& take);

}  // namespace weir::console
