#pragma once
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/auth/logins.h"
#include "base/service/http_exchange.h"
#include "base/service/routes.h"
#include "base/tls/context.h"

namespace weir::service {
class NodeMemory;
}

namespace weir::web {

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
  size_t login_bytes_max = 16 * 1024;           // body of a request without a login
  size_t large_bytes_max = 4 * 1024 * 1024;     // body of a request with records or schemas
  size_t pushed_bytes_max = 32 * 1024 * 1024;   // body of a request with metrics or OTLP's logs, as it is sent
  size_t message_bytes_max = 16 * 1024;         // a WebSocket message from a browser
  size_t series_bytes_max = 64 * 1024 * 1024;   // rows kept for pages that open later
  size_t series_rows_max = 4000;                // per table and key
  size_t resume_deltas_max = 600;               // kept per channel: one minute at 10 Hz
  std::chrono::milliseconds rows_interval{33};  // minimum interval between pushes of result rows
  std::chrono::milliseconds gather{4};          // how long the first row waits for others of the same window
  std::chrono::milliseconds request_timeout{15000};
  std::chrono::milliseconds ping_interval{15000};
};

}  // namespace weir::web
