#pragma once
// What the benchmarks that talk to the kernel directly have in common.
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <string>

#include "base/util/buffer.h"

namespace weir::bench {

inline constexpr size_t kBlock = 4096, kRingBytes = 32 << 20;

inline void require(bool ok, const std::string& what) {
  if (ok) return;
  std::fprintf(stderr, "%s: %s: %s\n", program_invocation_short_name, what.c_str(), std::strerror(errno));
  std::_Exit(1);
}

inline double seconds(clockid_t clock) {
  timespec t;
  ::clock_gettime(clock, &t);
  return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_nsec) / 1e9;
}

/// The two ends of a TCP connection over loopback.
struct Link {
  int sender, receiver;
};

inline Link connect_link() {
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0), sender = ::socket(AF_INET, SOCK_STREAM, 0);
  require(::bind(listener, generic, size) == 0 && ::listen(listener, 1) == 0, "listen");
  require(::getsockname(listener, generic, &size) == 0 && ::connect(sender, generic, size) == 0, "connect");
  const int receiver = ::accept(listener, nullptr, nullptr), on = 1;
  require(receiver >= 0, "accept");
  ::close(listener);
  for (int end : {sender, receiver}) ::setsockopt(end, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return {sender, receiver};
}

inline void send_all(int socket, const void* data, size_t size) {
  require(::send(socket, data, size, 0) == static_cast<ssize_t>(size), "send");
}

inline void receive_all(int socket, void* data, size_t size) {
  require(::recv(socket, data, size, MSG_WAITALL) == static_cast<ssize_t>(size), "receive");
}

inline Buffer filled(size_t size) {
  Buffer buffer = Buffer::allocate(size, kBlock);
  std::memset(buffer.data(), 'x', size);
  return buffer;
}

/// A file without a name, written once already: a write into an unwritten extent costs more.
inline int open_ring(const std::string& dir) {
  const int ring = ::open(dir.c_str(), O_TMPFILE | O_WRONLY | O_DIRECT | O_DSYNC, 0600);
  require(ring >= 0, "cannot open a file for direct I/O in " + dir);
  require(::pwrite(ring, filled(kRingBytes).data(), kRingBytes, 0) == kRingBytes, "write");
  return ring;
}

}  // namespace weir::bench
