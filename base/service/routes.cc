#include "base/service/routes.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/service/registry_form.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "base/util/contain.h"

namespace weir::service {
namespace {

/// Removes "/a" from "/a/b" and returns "a".
std::string_view take_segment(std::string_view& path) {
  const std::string_view segment = path.substr(1, path.find('/', 1) - 1);
  path.remove_prefix(segment.size() + 1);
  return segment;
}

/// The values of the pattern's capitals; nothing if the path does not fit.
std::optional<std::vector<std::string>> match_path(std::string_view pattern, std::string_view path) {
  std::vector<std::string> names;
  while (!pattern.empty()) {
    if (pattern == "/*") return names;
    if (path.empty()) return std::nullopt;
    const std::string_view wanted = take_segment(pattern), found = take_segment(path);
    if (wanted[0] >= 'A' && wanted[0] <= 'Z' && !found.empty())
      names.push_back(path_decode(found));
    else if (wanted != found)
      return std::nullopt;
  }
  return path.empty() ? std::optional(std::move(names)) : std::nullopt;
}

Status require_permission(const Permission& permission, const Request& request) {
  const Resource& on = permission.resource;
  if (on.named == Resource::Named::each) return {};
  return request.rights.require(permission.operation, on.type,
                                on.named == Resource::Named::here ? on.name : request.names.at(0));
}

}  // namespace

int http_status_of(ErrorCode code) {
  if (auth::is_denial(code)) return 403;
  switch (code) {
    case ErrorCode::invalid_request:
    case ErrorCode::invalid_argument:
    case ErrorCode::malformed:
    case ErrorCode::invalid_config:
    case ErrorCode::invalid_topic_exception:
    case ErrorCode::invalid_partitions:
    case ErrorCode::invalid_replication_factor:
    case ErrorCode::invalid_replica_assignment:
    case ErrorCode::invalid_record:
    case ErrorCode::invalid_timestamp:
      return 400;
    case ErrorCode::not_found:
    case ErrorCode::unknown_topic_or_partition:
    case ErrorCode::resource_not_found:
    case ErrorCode::group_id_not_found:
    case ErrorCode::transactional_id_not_found:
      return 404;
    case ErrorCode::already_exists:
    case ErrorCode::topic_already_exists:
    case ErrorCode::non_empty_group:
    case ErrorCode::policy_violation:
      return 409;
    case ErrorCode::message_too_large:
      return 413;
    case ErrorCode::unsupported_compression_type:
      return 415;
    case ErrorCode::limit_reached:
      return 429;
    case ErrorCode::unsupported:
      return 501;
    case ErrorCode::broker_not_available:
      return 503;
    case ErrorCode::request_timed_out:
      return 504;
    default:
      return error_is_retriable(code) ? 503 : 500;
  }
}

Reply json_reply(std::string json, int status) { return {status, std::move(json) + '\n'}; }

Reply text_reply(int status, std::string text) { return {status, std::move(text), "text/plain; charset=utf-8"}; }

Reply error_reply(int status, std::string_view code, std::string_view message) {
  const auto missing = status == 403 ? auth::missing_right(message) : std::nullopt;
  if (!missing) return json_reply(error_json(code, message), status);
  JsonWriter w;
  w.begin_object().key("error").begin_object().field("code", code).field("message", message);
  return json_reply(w.field("user", missing->user).field("right", missing->right).end_object().end_object().take(),
                    status);
}

Reply error_reply(const Error& error) {
  return error_reply(http_status_of(error.code), error_name(error.code),
                     error.detail.empty() ? error.message() : error.detail);
}

Reply action_reply(std::string outside) {
  Reply reply = error_reply(403, error_name(ErrorCode::action_required),
                            fmt::format("the query uses {}, outside the cluster. Such a query runs only when you press "
                                        "Run on the page Query, or send it with a command",
                                        outside));
  reply.action = std::move(outside);
  return reply;
}

std::string topic_of(const Route& route, std::string_view path) {
  const Resource& on = route.permission.resource;
  if (on.type != auth::ResourceType::topic) return {};
  if (on.named == Resource::Named::here) return on.name;
  if (route.path.find("/SUBJECT") != std::string::npos)
    return std::string(topic_of_subject(match_path(route.path, path).value().front()));
  if (on.named == Resource::Named::each && route.path.find("/TOPIC") == std::string::npos) return {};
  const auto names = match_path(route.path, path);
  return names && !names->empty() ? names->front() : "";
}

const Route* RouteTable::find(std::string_view method, std::string_view path) const {
  const auto found = std::ranges::find_if(
      routes_, [&](const Route& r) { return r.method == method && match_path(r.path, path); });
  return found == routes_.end() ? nullptr : &*found;
}

void RouteTable::call(Request request, const Respond& respond) const {
  const Route* route = find(request.method, request.path);
  if (!route) {
    std::vector<std::string> writes;
    for (const Route& r : routes_)
      if (r.permission.writes && !r.path.ends_with('*')) writes.push_back(r.method + " " + r.path);
    return respond(error_reply(404, "not_found", fmt::format("no such write: {}", fmt::join(writes, ", "))));
  }
  const auto is_sent = [&](const std::string& type) { return request.content_type.starts_with(type); };
  if (route->permission.writes && !request.body.empty() && std::ranges::none_of(route->body_types, is_sent)) {
    return respond(
        error_reply(415, "invalid_request", fmt::format("the body must be {}", fmt::join(route->body_types, " or "))));
  }
  request.names = match_path(route->path, request.path).value_or(std::vector<std::string>());
  if (const Status allowed = require_permission(route->permission, request); !allowed)
    return respond(error_reply(allowed.error()));
  const auto handle = [route](Request checked, const Respond& done) {
    const Status handled = contain("request", [&] {
      route->handle(std::move(checked), done);
      return Status();
    });
    if (!handled) done(error_reply(handled.error()));
  };
  const auto proceed = [this, route, handle](Request metered, const Respond& done) {
    const bool acts = route->permission.writes || !metered.action.empty();
    if (auditor_ && acts) return auditor_->audit(*route, std::move(metered), done, handle);
    handle(std::move(metered), done);
  };
  if (meter_ && route->permission.quota != auth::Quota::none && !request.rights.of_node() &&
      !std::exchange(request.charged, true))
    return meter_->meter(route->permission.quota, std::move(request), respond, proceed);
  proceed(std::move(request), respond);
}

}  // namespace weir::service
