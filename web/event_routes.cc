#include "web/event_routes.h"

#include <charconv>
#include <string>

namespace weir::web {
namespace {

constexpr std::string_view kPrefix = "/v1/events/";
constexpr size_t kKeyBytesMax = 1024;

/// False if there is such a parameter, but it is not a number.
bool number_in(std::string_view query, std::string_view name, std::optional<int64_t>& out) {
  const std::string text = query_value(query, name);
  if (text.empty()) return true;
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return false;
  out = number;
  return true;
}

}  // namespace

bool is_event_path(std::string_view path) { return path.starts_with(kPrefix); }

void handle_events(const HttpRequest& request, std::string_view path, std::string_view query, Backend& backend,
                   const AccessRules& rules, std::shared_ptr<Loop> loop, std::function<void(HttpReply)> done) {
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (!reads && request.method != "POST")
    return done(
        error_reply(405, "invalid_request", "events are appended with POST and read with GET; none is removed"));
  if (auto why = reads ? refuse_read(request.access, rules) : refuse_write(request.access, rules); !why.empty())
    return done(error_reply(403, "permission_denied", why));
  // A form on another site cannot send this type without a preflight request.
  if (!reads && !request.content_type.starts_with("application/json"))
    return done(error_reply(415, "invalid_request", "the body must be application/json"));
  path.remove_prefix(kPrefix.size());
  const size_t slash = path.find('/');
  const std::string_view rest = slash == path.npos ? "" : path.substr(slash + 1);
  const size_t end = rest.find('/');
  EventCall call;
  call.write = !reads;
  call.topic = path_decode(path.substr(0, slash));
  call.key = path_decode(rest.substr(0, end));
  call.snapshot = end != rest.npos && rest.substr(end) == "/snapshot";
  call.body = request.body;
  if (call.topic.empty() || call.key.empty() || call.key.size() > kKeyBytesMax || (end != rest.npos && !call.snapshot))
    return done(error_reply(
        404, "not_found", "the path is /v1/events/TOPIC/KEY or /v1/events/TOPIC/KEY/snapshot; a / in the key is %2F"));
  if (!number_in(query, "after", call.after) || !number_in(query, "limit", call.limit))
    return done(error_reply(400, "invalid_request", "'after' and 'limit' must be whole numbers"));
  backend.events(std::move(call), reply_on(std::move(loop), std::move(done)));
}

}  // namespace weir::web
