#include "processor/monitor/ingest/statsd_listener.h"

#include <linux/sock_diag.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>

#include "base/text/diag.h"
#include "base/text/json_text.h"
#include "base/util/clock.h"
#include "processor/monitor/ingest/statsd.h"
#include "processor/monitor/ingest/target_series.h"

namespace weir::processor::monitor {
namespace {

constexpr size_t kPacketBytesMax = 64 << 10;
constexpr int kPacketsPerTurn = 1000;
constexpr int64_t kStatsdWarningMs = 600'000;
constexpr int kSocketBufferBytes = 4 << 20;  // packets that come while the thread has to wait for a processor

Error socket_error(const io::Endpoint& at, int error) {
  const ErrorCode code = error == EADDRINUSE                 ? ErrorCode::busy_address
                         : error == EACCES || error == EPERM ? ErrorCode::permission_denied
                                                             : ErrorCode::invalid_argument;
  return Error(code, "weir.statsd.listener", at.to_string() + ": " + std::strerror(error));
}

/// The bound socket.
Result<int> bind_udp(const io::Endpoint& at) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_flags = AI_PASSIVE;
  hints.ai_socktype = SOCK_DGRAM;
  const char* host = at.host.empty() ? nullptr : at.host.c_str();
  if (const int error = ::getaddrinfo(host, std::to_string(at.port).c_str(), &hints, &found); error != 0)
    return Error(ErrorCode::invalid_argument, "weir.statsd.listener", at.to_string() + ": " + ::gai_strerror(error));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> addresses(found, ::freeaddrinfo);
  const int fd = ::socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return socket_error(at, errno);
  ::setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &kSocketBufferBytes, sizeof kSocketBufferBytes);
  if (::bind(fd, found->ai_addr, found->ai_addrlen) == 0) return fd;
  const int error = errno;
  ::close(fd);
  return socket_error(at, error);
}

}  // namespace

Result<std::unique_ptr<StatsdListener>> StatsdListener::open(const io::Endpoint& at, service::Node& node,
                                                             Duration interval, std::function<void(Metrics)> write) {
  TRY_ASSIGN(const int socket, bind_udp(at));
  const int stop = ::eventfd(0, EFD_CLOEXEC);
  return std::unique_ptr<StatsdListener>(new StatsdListener(socket, stop, node, interval, std::move(write)));
}

StatsdListener::StatsdListener(int socket, int stop, service::Node& node, Duration interval,
                               std::function<void(Metrics)> write)
    : socket_(socket),
      stop_(stop),
      write_(std::move(write)),
      thread_([this, subject = service::FaultScope::make(node.runtime, "metrics statsd"), id = node.node_id(),
               &memory = node.memory,
               interval] { run(*subject, memory, id, interval / std::chrono::milliseconds(1)); }) {}

StatsdListener::~StatsdListener() {
  ::eventfd_write(stop_, 1);
  thread_.join();
  ::close(stop_);
  ::close(socket_);
}

uint16_t StatsdListener::port() const {
  sockaddr_storage at{};
  socklen_t size = sizeof at;
  ::getsockname(socket_, reinterpret_cast<sockaddr*>(&at), &size);
  // The port is at the same place in both families.
  return ntohs(reinterpret_cast<const sockaddr_in&>(at).sin_port);
}

StatsdListener::Dropped StatsdListener::take_dropped() {
  uint32_t memory[SK_MEMINFO_VARS] = {};
  socklen_t size = sizeof memory;
  const bool known = ::getsockopt(socket_, SOL_SOCKET, SO_MEMINFO, memory, &size) == 0;
  const uint32_t packets = known ? memory[SK_MEMINFO_DROPS] : dropped_packets_;
  return {dropped_lines_.exchange(0), packets - std::exchange(dropped_packets_, packets)};
}

void StatsdListener::run(service::FaultScope& subject, const service::NodeMemory& memory, BrokerId node,
                         int64_t interval_ms) {
  processor::StatsdSeries series;
  processor::TargetSeries target(processor::Labels{{"node", std::to_string(node)}});
  std::string packet(kPacketBytesMax, '\0');
  WallMillis next = wall_clock_ms() / interval_ms * interval_ms + interval_ms;
  int64_t next_warning_ms = 0;
  uint64_t warned_of = 0;
  const auto warn = [&](const std::string& what) {
    if (mono_clock_ms() < next_warning_ms) return;
    next_warning_ms = mono_clock_ms() + kStatsdWarningMs;
    WEIR_WARN("StatsD: {}", what);
  };
  const auto attempt = [&](const std::function<void()>& work) {
    if (const Status done = subject.attempt(work); !done) warn(done.error().detail);
  };
  for (;;) {
    const WallMillis now = wall_clock_ms();
    if (now >= next || next - now > interval_ms) {  // or the clock was set back
      const WallMillis time = now / interval_ms * interval_ms;
      attempt([&] {
        if (Metrics metrics = target.update(series.flush(time), time); !metrics.empty()) write_(std::move(metrics));
      });
      if (std::exchange(warned_of, series.refused()) != series.refused()) {
        warn(fmt::format("{} lines so far were malformed, changed the type of a series, or found no room; the last: {}",
                         series.refused(), json_text(series.last_refused())));
      }
      next = time + interval_ms;
    }
    pollfd fds[] = {{socket_, POLLIN, 0}, {stop_, POLLIN, 0}};
    ::poll(fds, 2, static_cast<int>(std::clamp<WallMillis>(next - now, 0, 1000)));
    if (fds[1].revents != 0) return;
    series.set_bytes_max(static_cast<size_t>(memory.budget().figure() / 4));
    const uint64_t refused = series.refused();
    for (int i = 0; i < kPacketsPerTurn; ++i) {
      const ssize_t size = ::recv(socket_, packet.data(), packet.size(), 0);
      if (size < 0) break;
      attempt([&] { series.add({packet.data(), static_cast<size_t>(size)}); });
    }
    dropped_lines_ += series.refused() - refused;
  }
}

}  // namespace weir::processor::monitor
