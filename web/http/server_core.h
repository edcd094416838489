#pragma once
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/string_body.hpp>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "web/http/body_queue.h"
#include "web/http/routes.h"
#include "web/http/stream.h"
#include "web/live/hub.h"

/// Private to server.cc, http_session.cc and ws_session.cc: with stream.cc, the only files of this folder that see
/// Boost.
namespace weir::web {

inline std::string_view to_std(boost::beast::string_view text) { return {text.data(), text.size()}; }

inline boost::asio::ip::address peer_of(const boost::asio::ip::tcp::socket& socket) {
  boost::system::error_code ignored;
  const auto peer = socket.remote_endpoint(ignored).address();
  if (peer.is_v6() && peer.to_v6().is_v4_mapped())
    return boost::asio::ip::make_address_v4(boost::asio::ip::v4_mapped, peer.to_v6());
  return peer;
}

/// A connection, owned by the core's table until it closes. Its pending I/O keeps it alive, too; a pending response
/// from the backend does not.
class Session {
 public:
  virtual ~Session() = default;
  virtual void close() = 0;
  /// When the connection began to wait for its peer to send a request or read a response. nullopt while the peer waits
  /// for this server, and for a WebSocket.
  virtual std::optional<int64_t> waiting_since_ms() const { return std::nullopt; }
  /// To whom it keeps sending, by a WebSocket or a body that is made while it is sent; otherwise null.
  virtual const Caller* receiver() const = 0;
  /// Against whose share it counts: the peer's address while it waits for that, and otherwise the user.
  virtual std::string_view holder() const = 0;
};

/// The state of a running server, used on the web thread only.
struct ServerCore {
  ServerCore(Backend& backend_in, const RouteTable& table, WebOptions options_in, AccessRules rules,
             std::shared_ptr<Loop> loop_in, boost::asio::io_context& io_in, uint64_t first_seq, std::string epoch)
      : io(io_in),
        backend(backend_in),
        options(std::move(options_in)),
        loop(std::move(loop_in)),
        hub(std::make_shared<Hub>(loop, backend, options, first_seq, std::move(epoch))),
        gate(std::make_shared<Gate>(options, loop)),
        routes(*hub, backend, *gate, table, std::move(rules), loop) {}

  void accept(boost::asio::ip::tcp::acceptor& acceptor, bool https);
  void add_http(boost::asio::ip::tcp::socket socket, bool https);
  void remove(uint64_t id);
  /// Passes it on with others, so that a request does not cost the event loop a wake-up.
  void count(service::HttpExchange exchange);
  void close_all();
  /// Closes the connections that keep sending to somebody whose login has ended, for as long as there are connections.
  void watch_logins();
  /// Closes the connection that has waited longest for its peer, among those of the address that has most, so that idle
  /// ones keep nobody out. Returns false if no connection is waiting.
  bool make_room();
  /// WebSockets must leave an eighth of the connections to plain requests.
  bool takes_live(const Caller& caller) const {
    const size_t limit = options.connections_max - options.connections_max / 8;
    return hub->clients() < limit || (options.login_required && has_room(caller, limit));
  }
  /// Whether the caller may keep one more connection busy. Precondition: that one still counts as waiting.
  bool has_room(const Caller& caller, size_t limit) const;

  boost::asio::io_context& io;
  Backend& backend;
  WebOptions options;
  std::shared_ptr<Loop> loop;
  std::shared_ptr<Hub> hub;
  std::shared_ptr<Gate> gate;
  Routes routes;
  BodyQueue bodies{loop};
  std::vector<boost::asio::ip::tcp::acceptor> acceptors;
  std::map<uint64_t, std::shared_ptr<Session>> sessions;
  std::vector<service::HttpExchange> exchanges;
  uint64_t next_session = 1;
  bool closing = false, watching_logins = false;
};

std::shared_ptr<Session> make_http_session(ServerCore& core, uint64_t id, WebStream stream, bool https);
std::shared_ptr<Session> make_ws_session(ServerCore& core, uint64_t id, WebStream stream, Caller caller,
                                         boost::beast::http::request<boost::beast::http::string_body> request);

}  // namespace weir::web
