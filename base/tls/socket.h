#pragma once
#include <memory>
#include <string>

#include "base/tls/context.h"
#include "base/util/bytes.h"

namespace weir::tls {

/// A connected socket that never blocks, with or without TLS. Writing to it never raises SIGPIPE.
class Socket {
 public:
  /// The outcome of one attempt. At most one field is set; none: try again.
  struct Step {
    size_t bytes = 0;
    short wait_for = 0;     // the events of poll()
    bool closed = false;    // by the other side
    std::string failure{};  // in lower case
  };

  /// Takes the descriptor over.
  explicit Socket(int fd) : fd_(fd) {}
  ~Socket();
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  /// From here on, everything goes through the session, beginning with handshake().
  void encrypt(Session session);
  /// `bytes` is 1 when it is complete.
  Step handshake();
  Step read(Bytes into);
  /// `more` bytes follow at once.
  Step write(ConstBytes bytes, bool more);

  int fd() const { return fd_; }

 private:
  Step tls_step(int result);

  int fd_;
  Session session_;
};

/// A descriptor for a Socket. Blocks, for `timeout_ms` at each address of the host. Errors: connection_failed.
Result<int> connect_socket(const std::string& host, uint16_t port, int timeout_ms);

/// "connection refused"
std::string os_error(int code);

}  // namespace weir::tls
