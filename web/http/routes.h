#pragma once
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/service/routes.h"
#include "web/http/access.h"
#include "web/http/assets.h"
#include "web/live/hub.h"
#include "web/live/views.h"

namespace weir::web {

/// A response of the routes.
struct HttpReply : Reply {
  HttpReply(Reply reply = {}) : Reply(std::move(reply)) {}
  const Asset* asset = nullptr;  // instead of the body
};

/// Maps HTTP requests to responses: the page, the views of the node, and the routes of its services. One per server, on
/// the web thread.
class Routes {
 public:
  using Done = std::function<void(HttpReply)>;
  Routes(Hub& hub, Backend& backend, const RouteTable& table, AccessRules rules, std::shared_ptr<Loop> loop)
      : hub_(hub), backend_(backend), table_(table), rules_(std::move(rules)), loop_(std::move(loop)) {}

  /// The request's path still has its query. `done` is called once, now or later, on the web thread.
  void handle(Request request, const AccessRequest& access, Done done);
  const AccessRules& rules() const { return rules_; }
  /// Whether the target takes metrics, whose bodies may be larger than others.
  bool takes_large_body(std::string_view target) const;

 private:
  void get(std::string_view path, std::string_view query, Done done);
  void get_v1(std::string_view path, std::string_view query, Done done);
  Respond on_web_thread(Done done) const;

  Hub& hub_;
  Backend& backend_;
  const RouteTable& table_;
  AccessRules rules_;
  std::shared_ptr<Loop> loop_;
};

}  // namespace weir::web
