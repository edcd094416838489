#pragma once
#include <string>

#include "base/io/runtime.h"

namespace weir::processor::monitor {

/// Gives the same response to every request, on the simulated network.
class PageServer final : public io::Acceptor {
 public:
  PageServer(io::Runtime& runtime, const io::Endpoint& at)
      : runtime_(runtime), socket_(*runtime.net().listen(at, *this)) {}
  ~PageServer() override { runtime_.net().close(socket_); }

  std::string response;  // empty: none
  int requests = 0;

  void accepted(io::SocketId connection, const io::Endpoint&, const io::Endpoint&) override {
    ++requests;
    auto* c = new Connection{{}, *this, connection, response};
    c->done = [](io::Completion& self, int32_t result) noexcept { static_cast<Connection&>(self).on_done(result); };
    runtime_.net().recv(connection, c->request, *c);
  }

 private:
  struct Connection : io::Completion {
    Connection(io::Completion c, PageServer& s, io::SocketId id, std::string text)
        : io::Completion(c), runtime(s.runtime_), socket(id), response(std::move(text)) {}
    void on_done(int32_t result) {
      if (result <= 0) {
        runtime.net().close(socket);
        delete this;
      } else if (responded || response.empty()) {
        runtime.net().recv(socket, request, *this);
      } else {
        responded = true;
        runtime.net().send(socket, {as_bytes(response)}, *this);
        runtime.net().shutdown_send(socket);
      }
    }
    io::Runtime& runtime;
    const io::SocketId socket;
    const std::string response;
    uint8_t request[4096];
    bool responded = false;
  };
  io::Runtime& runtime_;
  const io::SocketId socket_;
};

}  // namespace weir::processor::monitor
