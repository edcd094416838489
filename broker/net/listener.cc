#include "broker/net/listener.h"

#include <utility>
#include <vector>

#include "base/util/diag.h"

namespace weir::broker {
namespace {
constexpr Duration kSayRefusalsEvery = 10s;
}  // namespace

Listener::~Listener() { close(); }

Status Listener::open(const io::Endpoint& at) {
  TRY_ASSIGN(socket_, runtime_.net().listen(at, *this));
  return {};
}

void Listener::close() {
  if (socket_ >= 0) runtime_.net().close(socket_);
  socket_ = -1;
  numbers_.clear();
  for (const auto& [number, c] : std::exchange(connections_, {})) c->close("the node stops");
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
  for (const ConnectionPtr& c : idle) c->close("idle");
}

void Listener::forget(Connection& connection) {
  auto it = numbers_.find(&connection);
  if (it == numbers_.end()) return;
  connections_.erase(it->second);
  numbers_.erase(it);
}

void Listener::accepted(io::SocketId socket, const io::Endpoint& local, const io::Endpoint& peer) {
  if (socket_ < 0 || connections_.size() >= connections_max_) {
    ++refused_;
    if (runtime_.now() >= refusals_said_next_) {
      WEIR_WARN("{} connections were refused, the last one from {}: {} are open (max.connections)",
                std::exchange(refused_, 0), peer.to_string(), connections_.size());
      refusals_said_next_ = runtime_.now() + kSayRefusalsEvery;
    }
    runtime_.net().close(socket);
    return;
  }
  auto c = std::make_shared<Connection>(runtime_, io::plain_stream(runtime_.net(), socket), local, peer, name_,
                                        handler_, memory_, limits_);
  numbers_[c.get()] = ++last_number_;
  connections_[last_number_] = c;
  c->start();
}

}  // namespace weir::broker
