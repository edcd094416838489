#include "web/prom/prom_api.h"

#include <algorithm>
#include <array>
#include <string>

#include "base/text/json_text.h"

namespace weir::web {
namespace {

constexpr std::string_view kApi = "/api/v1/";

/// Our own requests, whose results have no envelope.
bool is_own(std::string_view path) { return path == "/v1/query" || path.starts_with("/v1/query/"); }

using Parameters = std::vector<std::pair<std::string, std::string>>;

/// "a=1&b=2"
void add_parameters(std::string_view text, Parameters& out) {
  while (!text.empty()) {
    std::string_view pair = text.substr(0, text.find('&'));
    text.remove_prefix(std::min(pair.size() + 1, text.size()));
    size_t equals = std::min(pair.find('='), pair.size());
    std::string name = query_decode(pair.substr(0, equals));
    if (!name.empty()) out.emplace_back(std::move(name), query_decode(pair.substr(std::min(equals + 1, pair.size()))));
  }
}

struct ErrorType {
  int status;
  const char* name;
};

ErrorType type_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::invalid_argument:
      return {400, "bad_data"};
    case ErrorCode::resource_not_found:
      return {404, "not_found"};
    case ErrorCode::invalid_request:
    case ErrorCode::limit_reached:
    case ErrorCode::unsupported:
      return {422, "execution"};
    case ErrorCode::request_timed_out:
      return {503, "timeout"};
    default:
      return error_is_retriable(code) ? ErrorType{503, "unavailable"} : ErrorType{500, "internal"};
  }
}

HttpReply json_reply(int status, std::string body) {
  return {status, "application/json", std::move(body), nullptr, {}};
}

HttpReply reply_to(std::string_view path, const Result<std::string>& data) {
  const bool envelope = !is_own(path);
  if (data) return json_reply(200, envelope ? R"({"status":"success","data":)" + *data + "}" : *data + "\n");
  const Error& error = data.error();
  const ErrorType type = type_of(error.code);
  const std::string why = error.detail.empty() ? error.message() : error.detail;
  if (!envelope) return error_reply(type.status, error_name(error.code), why);
  return json_reply(type.status, std::string(R"({"status":"error","errorType":")") + type.name + R"(","error":)" +
                                     json_text(why) + "}");
}

}  // namespace

bool is_prom_path(std::string_view path) {
  if (path == "/-/healthy" || path == "/-/ready" || is_own(path)) return true;
  if (!path.starts_with(kApi)) return false;
  path.remove_prefix(kApi.size());
  constexpr std::array<std::string_view, 8> kPaths = {
      "query", "query_range", "series", "labels", "metadata", "query_exemplars", "format_query", "status/buildinfo"};
  return path.starts_with("label/") || std::find(kPaths.begin(), kPaths.end(), path) != kPaths.end();
}

void handle_prom(const HttpRequest& request, std::string_view path, std::string_view query, Backend& backend,
                 std::shared_ptr<Loop> loop, std::function<void(HttpReply)> done) {
  if (path.starts_with("/-/")) {
    bool up = path == "/-/healthy" || backend.ready();
    return done(
        {up ? 200 : 503, "text/plain; charset=utf-8", up ? "Weir is up.\n" : "Weir is starting.\n", nullptr, {}});
  }
  PromRequest prom{path_decode(is_own(path) ? path : path.substr(kApi.size())), {}};
  if (!request.body.empty()) {
    if (!request.content_type.starts_with("application/x-www-form-urlencoded")) {
      return done(reply_to(path, Error(ErrorCode::invalid_argument, "web",
                                       "the parameters must be sent as a form (application/x-www-form-urlencoded)")));
    }
    add_parameters(request.body, prom.parameters);
  }
  add_parameters(query, prom.parameters);
  auto reply = [loop = std::move(loop), path = std::string(path), done = std::move(done)](Result<std::string> data) {
    loop->post([done, reply = reply_to(path, data)] { done(reply); });
  };
  backend.prometheus(std::move(prom), std::move(reply));
}

}  // namespace weir::web
