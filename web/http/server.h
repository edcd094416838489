#pragma once
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/auth/logins.h"
#include "base/service/http_exchange.h"
#include "base/service/routes.h"
#include "base/tls/context.h"
#include "base/util/result.h"
#include "web/live/views.h"

namespace weir::service {
class NodeMemory;
}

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

struct WebOptions {
  /// "Authorization: Bearer TOKEN" allows everything. Without logins every write needs it, or, if it is not set, must
  /// come from loopback.
  std::optional<std::string> token;
  bool login_required = false;
  bool guards_reads = false;                // without logins, other machines read only what Kafka's port gives them
  bool kafka_is_open = false;               // Kafka clients need no login, on every address of this server
  auth::Authority* authority = nullptr;     // needed for logins; null: nobody's rights are limited
  auth::Logins* logins = nullptr;           // null: there are no users with passwords or JSON Web Tokens
  std::shared_ptr<const tls::Context> tls;  // needed for endpoints with https
  std::vector<std::string> allowed_hosts;   // further names under which browsers may reach this server
  std::string advertised_url{};             // as advertised_url() returns it
  bool trusts_network = false;              // weir.http.trust.network
  /// The operator has set weir.http.trust.network, which promises a check of Host even if it opens no writes.
  bool has_known_names = false;
  service::HttpExchangeSink on_exchanges;       // gets every refusal, and what programs were served
  std::shared_ptr<service::NodeMemory> memory;  // on which bodies draw; null: there is no limit
  size_t connections_max = 512;
  size_t subscriptions_max = 32;  // per WebSocket
  size_t header_bytes_max = 16 * 1024;
  size_t body_bytes_max = 256 * 1024;
  size_t login_bytes_max = 16 * 1024;            // body of a request without a login
  size_t large_bytes_max = 4 * 1024 * 1024;      // body of a request with records or schemas
  size_t pushed_bytes_max = 32 * 1024 * 1024;    // body of a request with metrics or OTLP's logs, as it is sent
  size_t message_bytes_max = 16 * 1024;          // a WebSocket message from a browser
  size_t series_bytes_max = 64 * 1024 * 1024;    // rows kept for pages that open later
  size_t series_rows_max = 4000;                 // per table and key
  size_t resume_deltas_max = 600;                // kept per channel: one minute at 10 Hz
  std::chrono::milliseconds push_interval{100};  // has no effect: the hub's intervals are constants
  std::chrono::milliseconds rows_interval{33};   // minimum interval between pushes of result rows
  std::chrono::milliseconds gather{4};           // how long the first row waits for others of the same window
  std::chrono::milliseconds request_timeout{15000};
  std::chrono::milliseconds ping_interval{15000};
};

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
