#pragma once
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/service/node.h"
#include "base/util/lifetime.h"

namespace weir::service {

/// How requests reach the node that leads a partition.
struct LeaderWay {
  TopicPartition tp;
  /// The query parameter that marks a request as passed on. The previous release must use the same for the route.
  std::string mark = "forwarded=true";
  Duration timeout = std::chrono::seconds(10);
};

/// Whether the query has a parameter with the name of `mark`.
bool was_passed_on(const Request& request, std::string_view mark);
/// Sends the request to the leader once, with the rights of its sender. After an error, the leader may or may not have
/// carried it out. Returns false, and sends nothing, if no other node leads or the request was passed on before.
bool pass_on(Node& node, const LeaderWay& way, Request request, std::function<void(Result<Reply>)> done);

/// Makes the routes of a service that lives on the event loop. They are also served to commands and other nodes.
class LoopRoutes {
 public:
  static constexpr Duration kLeaderWaitMax = std::chrono::seconds(5);
  static constexpr size_t kWaitingMax = 64;

  /// Called on the event loop. It responds, now or later, unless it returns an error or throws.
  using Handler = std::function<Status(const Request&, const Respond&)>;

  /// `unavailable` is the reply after stop(), and when a leader does not respond.
  LoopRoutes(Node& node, Reply unavailable) : node_(node), unavailable_(std::move(unavailable)) {}

  Route route(std::string method, std::string path, Permission permission, Handler handler);
  /// A route whose handler returns not_leader_or_follower, having changed nothing, if it needs the leader. The request
  /// is then passed on. While that is not possible, the handler is called again, for up to kLeaderWaitMax.
  Route leader_route(std::string method, std::string path, Permission permission, Handler handler, LeaderWay way);
  /// No handler is called after this.
  void stop();

 private:
  struct Call {
    Handler handler;
    LeaderWay way;
    Request request;
    Respond respond;
    MonoTime until;
  };
  void seek_leader(Call call);
  void retry_waiting();

  Node& node_;
  const Reply unavailable_;
  std::vector<Call> waiting_;  // for a leader
  io::Timer timer_{[this] { retry_waiting(); }};
  Lifetime lifetime_;
};

}  // namespace weir::service
