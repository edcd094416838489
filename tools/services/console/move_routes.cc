#include <charconv>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/moves/moves.h"
#include "tools/services/console/client_routes.h"

namespace weir::console {
namespace {

struct MoveStart {
  std::optional<BrokerId> drain;
  std::optional<std::string> throttle, topic;
  std::optional<int32_t> replicas;
  template <class V>
  void fields(V& v) const {
    v.field("drain", drain).field("throttle", throttle).field("topic", topic).field("replicas", replicas);
  }
  manage::moves::Goal goal() const {
    return {drain, topic ? std::set{*topic} : std::set<std::string>(), replicas.value_or(0)};
  }
};

struct MoveLimit {
  std::string throttle;
  template <class V>
  void fields(V& v) const {
    v.field("throttle", throttle);
  }
};

template <class T>
Result<service::Reply> move_reply(const Result<T>& result) {
  if (!result) return result.error();
  return service::json_reply(JsonWriter().value(*result).take());
}

Result<int32_t> move_number(std::string_view text, const std::string& what) {
  int32_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc() || end != text.end()) return manage::usage(what + " is a number");
  return number;
}

Result<service::Reply> get_moves(client::Client& client, const service::Request&) {
  TRY_ASSIGN(const auto layout, manage::moves::read_layout(client));
  return service::json_reply(manage::moves::status_json(layout));
}

Result<service::Reply> get_move_plan(client::Client& client, const service::Request& request) {
  MoveStart asked;
  for (const auto& [name, value] : query_parameters(request.query)) {
    if (name == "drain" && !asked.drain) {
      TRY_ASSIGN(asked.drain, move_number(value, "a node id"));
    } else if (name == "replicas" && !asked.replicas) {
      TRY_ASSIGN(asked.replicas, move_number(value, "`replicas`"));
    } else if (name == "topic" && !asked.topic) {
      asked.topic = value;
    } else {
      return manage::usage("the parameters are `drain`, or `topic` and `replicas`, each at most once");
    }
  }
  TRY_ASSIGN(auto layout, manage::moves::read_layout(client, asked.goal()));
  return move_reply(manage::moves::plan_moves(std::move(layout), asked.goal()));
}

Result<service::Reply> start_moves(client::Client& client, const service::Request& request) {
  TRY_ASSIGN(const auto body, JsonFields::parse<MoveStart>(request.body, JsonFields::Check::names));
  std::optional<int64_t> throttle;
  if (body.throttle) {
    TRY_ASSIGN(throttle, manage::moves::parse_throttle(*body.throttle));
  }
  return move_reply(manage::moves::start(client, body.goal(), throttle));
}

Result<service::Reply> throttle_moves(client::Client& client, const service::Request& request) {
  TRY_ASSIGN(const auto body, JsonFields::parse<MoveLimit>(request.body, JsonFields::Check::names));
  TRY_ASSIGN(const int64_t throttle, manage::moves::parse_throttle(body.throttle));
  TRY(manage::moves::set_throttle(client, throttle));
  return get_moves(client, request);
}

Result<service::Reply> cancel_moves(client::Client& client, const service::Request& request) {
  if (!request.query.empty()) return manage::usage("this cancels all moves, and takes no parameters");
  return move_reply(manage::moves::cancel(client, std::nullopt));
}

Result<service::Reply> undrain_node(client::Client& client, const service::Request& request) {
  TRY_ASSIGN(const BrokerId node, move_number(request.names.at(0), "a node id"));
  return move_reply(manage::moves::cancel(client, node));
}

}  // namespace

void add_move_routes(service::RouteTable& routes, ClientWork& work) {
  using auth::Operation, auth::Quota, service::reads, service::writes;
  routes.add(work.route("GET", "/v1/moves", reads(Operation::describe, service::cluster(), Quota::none), get_moves));
  routes.add(
      work.route("GET", "/v1/moves/plan", reads(Operation::describe, service::cluster(), Quota::none), get_move_plan));
  routes.add(work.route("POST", "/v1/moves", writes(Operation::alter, service::cluster(), Quota::none), start_moves));
  routes.add(work.route("POST", "/v1/moves/throttle", writes(Operation::alter_configs, service::cluster(), Quota::none),
                        throttle_moves));
  routes.add(
      work.route("DELETE", "/v1/moves", writes(Operation::alter, service::cluster(), Quota::none), cancel_moves));
  routes.add(work.route("POST", "/v1/nodes/NODE/undrain",
                        writes(Operation::alter_configs, service::cluster(), Quota::none), undrain_node));
}

}  // namespace weir::console
