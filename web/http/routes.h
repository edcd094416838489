#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/service/routes.h"
#include "web/http/access.h"
#include "web/http/assets.h"
#include "web/http/gate.h"
#include "web/live/hub.h"
#include "web/live/views.h"

namespace weir::web {

/// A response of the routes.
struct HttpReply : Reply {
  HttpReply(Reply reply = {}) : Reply(std::move(reply)) {}
  const Asset* asset = nullptr;  // instead of the body
};

/// The verdict on a request's header. With neither member, the request goes to one of the routes that need no login.
struct Admission {
  std::optional<Caller> caller{};
  std::optional<Reply> refusal{};
};

/// Maps HTTP requests to responses: the page, the views of the node, and the routes of its services. One per server, on
/// the web thread, where it calls each `done` once, now or later.
class Routes {
 public:
  using Done = std::function<void(HttpReply)>;
  /// Serves the routes of `table`, and adds those of the views.
  Routes(Hub& hub, Backend& backend, Gate& gate, RouteTable table, AccessRules rules, std::shared_ptr<Loop> loop);

  /// Comes before the body is read.
  void admit(std::string_view method, std::string_view target, const AccessRequest& access,
             std::function<void(Admission)> done);
  /// The request's path still has its query. `caller` is that of its admission.
  void handle(Request request, const AccessRequest& access, const std::optional<Caller>& caller, Done done);
  /// Any thread may call this.
  void set_stuck(bool stuck) { stuck_ = stuck; }
  const AccessRules& rules() const { return rules_; }
  size_t body_bytes_max(std::string_view target, const WebOptions& options) const;
  /// Puts a reply into the form of the target's protocol.
  using Wording = void (*)(std::string_view content_type, Reply& reply);
  /// Null if that is Weir's own.
  Wording wording_of(std::string_view method, std::string_view target) const;
  /// Fills in the route, the purpose and the topic.
  service::HttpExchange classify(std::string_view method, std::string_view target, std::string_view content_type) const;

 private:
  void tell_readiness(const std::string& query, Done done);
  void call(Request request, const AccessRequest& access, const Caller& caller, Done done);
  struct Refusal {
    std::string why;
    bool asks_for_token = false;
    Reply reply(const std::string& before = "") const;
  };
  /// By the sender's token, Host and Origin.
  std::optional<Refusal> refusal(bool writes, const AccessRequest& access, const Caller& caller) const;
  Done allowing_action(Request request, std::optional<Refusal> refused, Done done);
  Respond on_web_thread(Done done) const;

  Hub& hub_;
  Backend& backend_;
  Gate& gate_;
  RouteTable table_;
  AccessRules rules_;
  std::shared_ptr<Loop> loop_;
  std::atomic<bool> stuck_{false};
};

}  // namespace weir::web
