#include "broker/net/listener.h"

#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/tls/tls_stream.h"

namespace weir::broker {

Listener::~Listener() { close(); }

Status Listener::open(const io::Endpoint& at) {
  TRY_ASSIGN(socket_, runtime_.net().listen(at, *this));
  return {};
}

void Listener::set_guard(ListenerGuard guard) {
  guard_ = std::move(guard);
  if (guard_.tls) handshakes_ = std::make_unique<io::BackgroundWork>(runtime_, io::BackgroundWork::Mode::parallel);
}

void Listener::close() {
  if (socket_ >= 0) runtime_.net().close(socket_);
  socket_ = -1;
  entries_.clear();
  pending_.clear();
  for (const auto& [number, c] : std::exchange(connections_, {})) c->close(Closing::node_stops);
}

void Listener::go_on() {
  const auto all = connections_;
  for (const auto& [number, c] : all) c->go_on();
}

void Listener::close_idle(MonoTime before) {
  std::vector<ConnectionPtr> idle;
  for (const auto& [number, c] : connections_) {
    if (c->last_active() < before) idle.push_back(c);
  }
  for (const ConnectionPtr& c : idle) c->close(Closing::idle);
  pending_.tick(runtime_.now());
}

void Listener::forget(Connection& connection) {
  auto it = entries_.find(&connection);
  if (it == entries_.end()) return;
  connections_.erase(it->second.number);
  entries_.erase(it);
}

void Listener::accepted(io::SocketId socket, const io::Endpoint& local, const io::Endpoint& peer) {
  if (!gate_) return serve(socket, local, peer, nullptr);
  gate_(socket, peer,
        [this, socket, local, peer](std::shared_ptr<void> place) { serve(socket, local, peer, std::move(place)); });
}

void Listener::serve(io::SocketId socket, const io::Endpoint& local, const io::Endpoint& peer,
                     std::shared_ptr<void> place) {
  if (socket_ < 0) return runtime_.net().close(socket);
  auto* encrypted = guard_.tls ? new tls::TlsStream(runtime_, socket, guard_.tls) : nullptr;
  auto stream = encrypted ? std::unique_ptr<io::Stream>(encrypted) : io::plain_stream(runtime_.net(), socket);
  auto c = std::make_shared<Connection>(runtime_, std::move(stream), local, peer, name_, handler_, memory_, limits_);
  entries_[c.get()] = {++last_number_, std::move(place)};
  connections_[last_number_] = c;
  if (!guard_.tls && !guard_.begin_sasl) return c->start();
  c->session.authenticated = false;
  pending_.add(c, runtime_.now());
  if (!encrypted) return admit(*c, {}, {});
  encrypted->shake_hands(handshakes_.get(), [this, &connection = *c, encrypted](const Status& handshake) {
    admit(connection, handshake, encrypted->principal());
  });
}

void Listener::admit(Connection& connection, const Status& handshake, const std::string& principal) {
  if (!principal.empty() && (!handshake || !guard_.begin_sasl)) connection.session.identity.principal = principal;
  if (handshake) {
    if (guard_.begin_sasl)
      guard_.begin_sasl(connection);
    else
      connection.session.authenticated = true;
    connection.start();
  } else if (handshake.code() == ErrorCode::closed) {  // also a probe, of another node or a load balancer
    connection.close(Closing::client_left);
  } else if (handshake.code() == ErrorCode::sasl_authentication_failed && guard_.authority) {
    guard_.authority->refused(
        {auth::Refusal::Kind::login, connection.session.identity, "TLS: " + handshake.error().detail});
    connection.refuse_quietly(RefusalCause::login_failed, "TLS: " + handshake.error().detail);
  } else {
    connection.refuse(RefusalCause::tls_failed, fmt::format("its TLS handshake on the listener {} has failed: {}",
                                                            name_, handshake.error().detail));
  }
}

}  // namespace weir::broker
