#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/service/routes.h"
#include "base/util/result.h"
#include "web/live/views.h"
#include "web/options.h"

namespace weir::web {

/// Where the server listens.
struct Endpoint {
  std::string host;
  uint16_t port = 0;
  bool https = false;
};

/// "https://a:8443", "http://127.0.0.1:8080", "127.0.0.1:8080", "[::1]:0", ":8080" (all addresses) → Endpoint. One
/// element of weir.http.listeners.
Result<Endpoint> parse_endpoint(std::string_view text);

/// Sends a request to a route of another node, from any thread. The callback is called once, on any thread.
using CallNode = std::function<void(BrokerId, service::Request, std::function<void(Result<service::Reply>)>)>;

/// The HTTP and WebSocket server of one node. It owns one thread with its own io_context; start and stop are called
/// from other threads.
class WebServer {
 public:
  WebServer();
  ~WebServer();  // stops
  WebServer(const WebServer&) = delete;
  WebServer& operator=(const WebServer&) = delete;

  /// Binds all endpoints, starts the thread and hands the backend its series sink. `backend` and the handlers of
  /// `routes` outlive the server, which copies the table. Errors: busy_address, permission_denied, invalid_argument (a
  /// name that does not resolve).
  Status start(const std::vector<Endpoint>& listen, Backend& backend, const RouteTable& routes,
               WebOptions options = {});
  /// Makes the started server accept the sessions of other nodes. Returns the route by which those ask about its own.
  service::Route share_sessions(BrokerId node, CallNode call);
  /// The endpoints as bound, in the order given (port 0 replaced).
  const std::vector<Endpoint>& endpoints() const;
  /// Closes everything and joins the thread. Idempotent.
  void stop();
  /// While the node is stuck, /healthz and /readyz fail. Any thread may call this, but not during start() or stop().
  void set_stuck(bool stuck);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace weir::web
