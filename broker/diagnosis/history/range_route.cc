#include "broker/diagnosis/history/range_route.h"

#include <charconv>

#include <fmt/format.h>

#include "base/text/url_text.h"

namespace weir::broker {
namespace {

constexpr size_t kRangeLimitMax = 10'000;

Result<TimeRange> time_range_of(std::string_view query) {
  const auto bad = [](std::string why) { return Error(ErrorCode::invalid_request, "query", std::move(why)); };
  TimeRange range;
  for (const auto& [name, text] : query_parameters(query)) {
    if (name != "from_ms" && name != "to_ms" && name != "limit")
      return bad(fmt::format("there is no parameter '{}'; use from_ms, to_ms and limit", name.substr(0, 100)));
    if (text.empty()) continue;
    int64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    const bool whole = error == std::errc() && end == text.data() + text.size() && number >= 0;
    if (name == "limit") {
      range.limit = whole ? static_cast<size_t>(number) : 0;
    } else if (whole) {
      (name == "from_ms" ? range.from_ms : range.to_ms) = number;
    } else {
      return bad(fmt::format("'{}' must be a whole number of milliseconds since 1970", name));
    }
  }
  if (range.limit == 0 || range.limit > kRangeLimitMax)
    return bad(fmt::format("'limit' must be a number from 1 to {}", kRangeLimitMax));
  if (range.from_ms > range.to_ms) return bad("'from_ms' is after 'to_ms'");
  return range;
}

}  // namespace

service::Route range_route(std::string path, io::Runtime& loop, Chronicle& chronicle,
                           std::function<void(const TimeRange&, JsonWriter&)> write, service::Resource resource) {
  const auto handle = [&loop, &chronicle, write = std::move(write)](const service::Request& request,
                                                                    const service::Respond& respond) {
    Result<TimeRange> range = time_range_of(request.query);
    if (!range) return respond(service::error_reply(range.error()));
    range->rights = request.rights;
    const auto reply = [write, range = *range, respond](bool complete) {
      JsonWriter out;
      write(range, out.begin_object());
      respond(service::json_reply(out.field("complete", complete).end_object().take()));
    };
    loop.post([&chronicle, reply] { chronicle.sync(reply); });
  };
  return {.method = "GET",
          .path = std::move(path),
          .permission = service::reads(auth::Operation::describe, resource, auth::Quota::time),
          .handle = handle,
          .for_commands = true};
}

}  // namespace weir::broker
