#pragma once
#include <sys/socket.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/io/net.h"

namespace weir::io {

class Runtime;

/// A descriptor that is closed with its owner.
struct OwnedFd {
  explicit OwnedFd(int f) : fd(f) {}
  OwnedFd(const OwnedFd&) = delete;
  OwnedFd& operator=(const OwnedFd&) = delete;
  ~OwnedFd();
  const int fd;
};

struct SocketAddress {
  sockaddr_storage storage{};
  socklen_t size = 0;
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
};

/// Whether calls on a socket block. epoll needs `no`; io_uring needs `yes`, as it returns -EAGAIN on non-blocking ones.
enum class Blocking { no, yes };

/// Socket functions that the real backends share. Descriptors are close-on-exec.
std::vector<SocketAddress> numeric_address(const Endpoint& at);  // empty: not numeric
Endpoint endpoint_of(const SocketAddress& address);
Endpoint local_endpoint_of(int fd);
Endpoint peer_endpoint_of(int fd);
Result<int> open_listener(const Endpoint& at, Blocking blocking);
/// A socket for connecting to `to`, or -errno.
int open_stream(const SocketAddress& to, Blocking blocking);
void set_connection_options(int fd);
/// Closes an accepted connection that would take one of the last descriptors: those are for files and for connections
/// to other nodes. Returns whether it did.
bool refuse_last_descriptors(int fd);

/// Resolves names on helper threads and posts the result to a runtime. May be destroyed during a lookup.
class Resolver {
 public:
  explicit Resolver(Runtime& runtime);
  ~Resolver();
  /// `done` gets the addresses, or none and a -errno. For a numeric address it is called at once.
  using Done = std::function<void(std::vector<SocketAddress>, int32_t error)>;
  void resolve(const Endpoint& name, Done done);

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
};

}  // namespace weir::io
