#include "base/service/loop_routes.h"

#include <algorithm>

#include "base/text/url_text.h"
#include "base/util/contain.h"

namespace weir::service {

bool was_passed_on(const Request& request, std::string_view mark) {
  const std::string_view name = mark.substr(0, mark.find('='));
  return std::ranges::any_of(query_parameters(request.query), [&](const auto& p) { return p.first == name; });
}

bool pass_on(Node& node, const LeaderWay& way, Request request, std::function<void(Result<Reply>)> done) {
  const BrokerId leader = node.leader(way.tp);
  if (leader == kNoBroker || leader == node.node_id() || was_passed_on(request, way.mark)) return false;
  request.query = request.query.empty() ? way.mark : way.mark + "&" + request.query;
  node.call(leader, std::move(request), way.timeout, std::move(done));
  return true;
}

Route LoopRoutes::route(std::string method, std::string path, Permission permission, Handler handler) {
  auto handle = [loop = node_.loop_link, alive = lifetime_.watch(), unavailable = unavailable_,
                 handler = std::move(handler)](Request request, Respond respond) {
    loop->post([alive, unavailable, handler, request = std::move(request), respond = std::move(respond)] {
      if (!alive) return respond(unavailable);
      const Status taken = contain("request", [&] { return handler(request, respond); });
      if (!taken) respond(error_reply(taken.error()));
    });
  };
  return {.method = std::move(method),
          .path = std::move(path),
          .permission = permission,
          .handle = std::move(handle),
          .for_commands = true};
}

Route LoopRoutes::leader_route(std::string method, std::string path, Permission permission, Handler handler,
                               LeaderWay way) {
  auto seek = [this, handler = std::move(handler), way = std::move(way)](const Request& request,
                                                                         const Respond& respond) {
    seek_leader({handler, way, request, respond, node_.runtime.now() + kLeaderWaitMax});
    return Status();
  };
  return route(std::move(method), std::move(path), permission, std::move(seek));
}

void LoopRoutes::seek_leader(Call call) {
  const Status taken = contain("request", [&] { return call.handler(call.request, call.respond); });
  if (taken) return;
  if (taken.code() != ErrorCode::not_leader_or_follower) return call.respond(error_reply(taken.error()));
  const auto relay = [respond = call.respond, unavailable = unavailable_](const Result<Reply>& reply) {
    respond(reply ? *reply : unavailable);
  };
  if (pass_on(node_, call.way, call.request, relay)) return;
  if (node_.runtime.now() >= call.until || waiting_.size() >= kWaitingMax)
    return call.respond(error_reply(taken.error()));
  waiting_.push_back(std::move(call));
  if (!timer_.armed()) node_.runtime.arm_in(timer_, std::chrono::milliseconds(50));
}

void LoopRoutes::retry_waiting() {
  for (Call& call : std::exchange(waiting_, {})) seek_leader(std::move(call));
}

void LoopRoutes::stop() {
  lifetime_.end();
  for (const Call& call : std::exchange(waiting_, {})) call.respond(unavailable_);
}

}  // namespace weir::service
