#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/io/background_work.h"
#include "base/io/stream.h"
#include "base/tls/context.h"

namespace weir::tls {

/// TLS over a connection of a runtime. The pool of threads does the handshake, and the encryption of more than a few
/// records. An idle stream holds no buffer. The end of the peer's stream is 0, with or without its close_notify.
class TlsStream final : public io::Stream {
 public:
  /// Takes over the socket. A client names the `host` that it has connected to, and a server none.
  TlsStream(io::Runtime& runtime, io::SocketId socket, std::shared_ptr<const Context> context, std::string host = {});
  ~TlsStream() override;

  /// Call it first; recv() and send() may follow its success. `done` is called later, unless the stream is closed
  /// before. Streams that share `lane`, which must last until they are closed, take one turn in the pool together.
  /// Errors, with the next step: closed if the peer has gone; sasl_authentication_failed if its certificate is refused;
  /// malformed.
  void shake_hands(io::BackgroundWork* lane, std::function<void(Status)> done);
  /// After a server's handshake: who the client is or, if that has failed, claimed to be. Empty if it is unknown.
  const std::string& principal() const;

  void recv(Bytes into, size_t low_water_mark, io::Completion& completion) override;
  void send(const std::vector<ConstBytes>& slices, io::Completion& completion) override;
  void close() override;
  std::string failure() const override;

 private:
  class Link;
  std::shared_ptr<Link> link_;  // outlives this while the socket has operations in flight
};

}  // namespace weir::tls
