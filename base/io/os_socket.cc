#include "base/io/os_socket.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <deque>
#include <map>
#include <mutex>
#include <thread>
#include <utility>

#include "base/io/disk.h"
#include "base/io/refused_accepts.h"
#include "base/io/runtime.h"
#include "base/io/socket_buffers.h"
#include "base/text/diag.h"

namespace weir::io {

namespace {
std::vector<SocketAddress> look_up(const Endpoint& at, int flags, int* gai_error) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const std::string port = std::to_string(at.port);
  *gai_error = ::getaddrinfo(at.host.empty() ? nullptr : at.host.c_str(), port.c_str(), &hints, &found);
  std::vector<SocketAddress> out;
  if (*gai_error != 0) return out;
  for (addrinfo* a = found; a; a = a->ai_next) {
    SocketAddress address;
    std::memcpy(&address.storage, a->ai_addr, a->ai_addrlen);
    address.size = a->ai_addrlen;
    out.push_back(address);
  }
  ::freeaddrinfo(found);
  return out;
}

int open_socket(int family, Blocking blocking) {
  return ::socket(family, SOCK_STREAM | SOCK_CLOEXEC | (blocking == Blocking::no ? SOCK_NONBLOCK : 0), 0);
}
}  // namespace

OwnedFd::~OwnedFd() { ::close(fd); }

std::vector<SocketAddress> numeric_address(const Endpoint& at) {
  int error = 0;
  return look_up(at, AI_NUMERICHOST, &error);
}

Endpoint endpoint_of(const SocketAddress& address) {
  char text[INET6_ADDRSTRLEN] = "";
  if (address.storage.ss_family == AF_INET) {
    const auto* v4 = reinterpret_cast<const sockaddr_in*>(&address.storage);
    ::inet_ntop(AF_INET, &v4->sin_addr, text, sizeof text);
    return {text, ntohs(v4->sin_port)};
  }
  if (address.storage.ss_family == AF_INET6) {
    const auto* v6 = reinterpret_cast<const sockaddr_in6*>(&address.storage);
    if (IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr))
      ::inet_ntop(AF_INET, v6->sin6_addr.s6_addr + 12, text, sizeof text);
    else
      ::inet_ntop(AF_INET6, &v6->sin6_addr, text, sizeof text);
    return {text, ntohs(v6->sin6_port)};
  }
  return {};
}

Endpoint local_endpoint_of(int fd) {
  SocketAddress address;
  address.size = sizeof address.storage;
  if (::getsockname(fd, reinterpret_cast<sockaddr*>(&address.storage), &address.size) != 0) return {};
  return endpoint_of(address);
}

Endpoint peer_endpoint_of(int fd) {
  SocketAddress address;
  address.size = sizeof address.storage;
  if (::getpeername(fd, reinterpret_cast<sockaddr*>(&address.storage), &address.size) != 0) return {};
  return endpoint_of(address);
}

namespace {

/// bind and listen; 0 or an errno. Retries, because a killed process may hold its port a few milliseconds longer: the
/// kernel tears down its rings, and the sockets in them, only after it has ended.
int take_port(int fd, const SocketAddress& address) {
  constexpr int kTries = 30;
  constexpr timespec kPause{0, 10'000'000};
  for (int i = 0;; ++i) {
    if (::bind(fd, address.get(), address.size) == 0 && ::listen(fd, 1024) == 0) return 0;
    if (errno != EADDRINUSE || i == kTries) return errno;
    ::nanosleep(&kPause, nullptr);
  }
}

}  // namespace

Result<int> open_listener(const Endpoint& at, Blocking blocking) {
  int gai_error = 0;
  std::vector<SocketAddress> addresses = look_up(at, AI_PASSIVE, &gai_error);
  if (addresses.empty())
    return Error(ErrorCode::invalid_argument, "listen", at.to_string() + ": " + ::gai_strerror(gai_error));
  // No host means all addresses: a socket for IPv6 takes IPv4, too. The other one is for machines without IPv6.
  if (at.host.empty())
    std::ranges::stable_partition(addresses, [](const SocketAddress& a) { return a.storage.ss_family == AF_INET6; });
  int error = EADDRNOTAVAIL;
  for (const SocketAddress& address : addresses) {
    const int fd = open_socket(address.storage.ss_family, blocking);
    if (fd < 0) {
      error = errno;
      continue;
    }
    const int on = 1, off = 0;
    ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (at.host.empty() && address.storage.ss_family == AF_INET6)
      ::setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    SocketMemory::of_process().prepare_listener(fd);
    error = take_port(fd, address);
    if (error == 0) return fd;
    ::close(fd);
  }
  return error_of_errno(-error, "listen", at.to_string());
}

int open_stream(const SocketAddress& to, Blocking blocking) {
  const int fd = open_socket(to.storage.ss_family, blocking);
  if (fd < 0) return -errno;
  set_connection_options(fd);
  return fd;
}

void set_connection_options(int fd) {
  const int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ::setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);  // as in Kafka, with the kernel's intervals
}

static thread_local int64_t refused_accepts = 0;

int64_t take_refused_accepts() { return std::exchange(refused_accepts, 0); }

bool refuse_last_descriptors(int fd) {
  // Descriptors are given out lowest first, so a high one shows how many are left.
  constexpr rlim_t kReservedMax = 1024;
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) return false;
  const rlim_t reserved = std::min(limit.rlim_cur / 8, kReservedMax);
  if (static_cast<rlim_t>(fd) < limit.rlim_cur - reserved) return false;
  ::close(fd);
  ++refused_accepts;
  constexpr time_t kSayEvery = 10;
  static std::atomic<time_t> said_next{0};
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  if (time_t next = said_next; now.tv_sec >= next && said_next.compare_exchange_strong(next, now.tv_sec + kSayEvery)) {
    WEIR_WARN(
        "connections are refused: of {} files and connections that this process may have open only {} are left, for "
        "the "
        "log and for other nodes. Raise the limit on open files (ulimit -n, LimitNOFILE in a systemd unit)",
        limit.rlim_cur, reserved);
  }
  return true;
}

struct Resolver::Shared {
  std::mutex mutex;
  Runtime* runtime;  // null: the Resolver was destroyed
  size_t threads = 0;
  std::deque<Endpoint> queued;                       // for a thread
  std::map<std::string, std::vector<Done>> waiting;  // by endpoint; they share one lookup

  static void work(const std::shared_ptr<Shared>& self) {
    std::unique_lock lock(self->mutex);
    while (self->runtime && !self->queued.empty()) {
      const Endpoint name = std::move(self->queued.front());
      self->queued.pop_front();
      lock.unlock();
      int gai_error = 0;
      std::vector<SocketAddress> found = look_up(name, 0, &gai_error);
      const int32_t error = gai_error == 0 ? 0 : gai_error == EAI_AGAIN ? -EAGAIN : -EHOSTUNREACH;
      lock.lock();
      if (!self->runtime) break;
      const auto callers = self->waiting.extract(name.to_string());
      for (Done& done : callers.mapped())
        self->runtime->post([done = std::move(done), found, error] { done(found, error); });
    }
    --self->threads;
  }
};

Resolver::Resolver(Runtime& runtime) : shared_(std::make_shared<Shared>()) { shared_->runtime = &runtime; }

Resolver::~Resolver() {
  std::lock_guard lock(shared_->mutex);
  shared_->runtime = nullptr;
  shared_->waiting.clear();
}

void Resolver::resolve(const Endpoint& name, Done done) {
  if (auto numeric = numeric_address(name); !numeric.empty()) return done(std::move(numeric), 0);
  constexpr size_t kThreadsMax = 64;  // each name has its own, so that a slow one delays no other
  std::lock_guard lock(shared_->mutex);
  std::vector<Done>& callers = shared_->waiting[name.to_string()];
  callers.push_back(std::move(done));
  if (callers.size() > 1) return;
  shared_->queued.push_back(name);
  if (shared_->threads == kThreadsMax) return;
  std::thread([shared = shared_] { Shared::work(shared); }).detach();
  ++shared_->threads;
}

}  // namespace weir::io
