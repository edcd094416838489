#include "tools/drill/relay.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <sstream>

namespace weir::drill {
namespace {

using namespace std::chrono_literals;

constexpr size_t kChunk = 64 << 10;
constexpr std::chrono::milliseconds kSearchEvery = 5ms, kSearchLimit = 5s;

sockaddr_in loopback(uint16_t port) {
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_port = htons(port);
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return at;
}

int new_socket() { return ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0); }

void no_delay(int fd) {
  int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

uint64_t bit_of(int from, int to) {
  return uint64_t{1} << (static_cast<unsigned>(from - 1) * Relay::kNodesMax + static_cast<unsigned>(to - 1));
}

/// The inode of a socket, found in /proc/net/tcp by the ports of both ends; empty if there is none.
std::string inode_of(uint16_t local, uint16_t remote) {
  std::ifstream in("/proc/net/tcp");
  const std::string ends[2] = {fmt::format(":{:04X}", local), fmt::format(":{:04X}", remote)};
  std::string line;
  while (std::getline(in, line)) {
    std::istringstream fields(line);
    std::string number, here, there, skipped, inode;
    fields >> number >> here >> there;
    if (!here.ends_with(ends[0]) || !there.ends_with(ends[1])) continue;
    for (int i = 0; i < 6; ++i) fields >> skipped;
    fields >> inode;
    return inode;
  }
  return "";
}

bool holds_socket(pid_t pid, const std::string& inode) {
  const std::string wanted = "socket:[" + inode + "]";
  std::error_code code;
  for (std::filesystem::directory_iterator it(fmt::format("/proc/{}/fd", pid), code), end; !code && it != end;
       it.increment(code)) {
    std::error_code gone;
    if (std::filesystem::read_symlink(it->path(), gone) == wanted) return true;
  }
  return false;
}

}  // namespace

Result<std::unique_ptr<Relay>> Relay::open(const std::vector<Route>& routes, int nodes,
                                           std::function<pid_t(int)> pid_of) {
  CHECK(nodes <= kNodesMax, "a bit for each pair of nodes");
  std::unique_ptr<Relay> relay(new Relay(nodes, std::move(pid_of)));
  for (const Route& route : routes) {
    const int fd = new_socket(), on = 1;
    ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    const sockaddr_in at = loopback(route.listen);
    relay->listeners_.push_back({route, fd});
    if (::bind(fd, reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0 || ::listen(fd, 128) != 0) {
      return Error::complete(
          ErrorCode::busy_address, "drill",
          fmt::format("the relay between the nodes cannot listen on port {}: {}", route.listen, std::strerror(errno)));
    }
  }
  relay->wake_fd_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  relay->thread_ = std::thread([r = relay.get()] { r->run(); });
  return relay;
}

Relay::~Relay() {
  stop_ = true;
  wake();
  if (thread_.joinable()) thread_.join();
  for (const Listener& l : listeners_) ::close(l.fd);
  for (const auto& link : links_) close(*link);
  if (wake_fd_ >= 0) ::close(wake_fd_);
}

void Relay::wake() {
  if (wake_fd_ >= 0) ::eventfd_write(wake_fd_, 1);
}

void Relay::cut(int from, int to) {
  cuts_ |= bit_of(from, to);
  wake();
}

void Relay::heal() {
  cuts_ = 0;
  wake();
}

bool Relay::passes(const Link& link, int direction) const {
  const int from = link.node[direction], to = link.node[1 - direction];
  if (link.node[0] == 0) return link.is_unknown;
  return from == to || !(cuts_ & bit_of(from, to));
}

void Relay::close(const Link& link) {
  if (link.is_unknown) --unknown_;
  ::close(link.fd[0]);
  ::close(link.fd[1]);
}

int Relay::opener_of(const Link& link) const {
  sockaddr_in opener{}, here{};
  socklen_t opener_size = sizeof opener, here_size = sizeof here;
  if (::getpeername(link.fd[0], reinterpret_cast<sockaddr*>(&opener), &opener_size) != 0) return 0;
  if (::getsockname(link.fd[0], reinterpret_cast<sockaddr*>(&here), &here_size) != 0) return 0;
  const std::string inode = inode_of(ntohs(opener.sin_port), ntohs(here.sin_port));
  for (int node = 1; !inode.empty() && node <= nodes_; ++node) {
    if (pid_t pid = pid_of_(node); pid && holds_socket(pid, inode)) return node;
  }
  return 0;
}

bool Relay::identify(Link& link) {
  link.node[0] = opener_of(link);
  if (link.node[0] != 0) return true;
  // A socket that its node has closed belongs to nobody any more.
  pollfd opener{link.fd[0], POLLRDHUP, 0};
  if (::poll(&opener, 1, 0) > 0) return false;
  // An open one can be missed: /proc/net/tcp changes while it is read, and the process of a node that was just started
  // may not be recorded yet.
  if (std::chrono::steady_clock::now() - link.accepted < kSearchLimit) return true;
  link.is_unknown = true;
  ++unknown_;
  return true;
}

bool Relay::identify_new() {
  bool searching = false;
  std::erase_if(links_, [&](const auto& link) {
    if (link->node[0] != 0 || link->is_unknown) return false;
    const bool closed = !identify(*link);
    if (closed) close(*link);
    searching = searching || (!closed && link->node[0] == 0 && !link->is_unknown);
    return closed;
  });
  return searching;
}

void Relay::accept(const Listener& listener) {
  const int fd = ::accept4(listener.fd, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
  if (fd < 0) return;
  auto link = std::make_unique<Link>();
  link->accepted = std::chrono::steady_clock::now();
  link->node[0] = 0;
  link->node[1] = listener.route.node;
  link->fd[0] = fd;
  link->fd[1] = new_socket();
  no_delay(fd);
  no_delay(link->fd[1]);
  const sockaddr_in at = loopback(listener.route.target);
  const bool fails = ::connect(link->fd[1], reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0 &&
                     errno != EINPROGRESS;
  if (fails)
    close(*link);
  else
    links_.push_back(std::move(link));
}

bool Relay::carry(Link& link) {
  for (int d : {0, 1}) {
    if (!passes(link, d)) continue;
    std::vector<char>& waiting = link.waiting[d];
    if (waiting.empty() && !link.ended[d]) {
      waiting.resize(kChunk);
      const ssize_t n = ::recv(link.fd[d], waiting.data(), waiting.size(), 0);
      link.ended[d] = n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR);
      waiting.resize(n > 0 ? static_cast<size_t>(n) : 0);
    }
    if (!waiting.empty()) {
      const ssize_t n = ::send(link.fd[1 - d], waiting.data(), waiting.size(), MSG_NOSIGNAL);
      if (n < 0 && errno != EAGAIN && errno != EINTR) return false;
      if (n > 0) waiting.erase(waiting.begin(), waiting.begin() + n);
    }
    if (link.ended[d] && waiting.empty()) return false;
  }
  return true;
}

void Relay::run() {
  std::vector<pollfd> polled;
  while (!stop_) {
    const bool searching = identify_new();
    polled.assign(1, {wake_fd_, POLLIN, 0});
    for (const Listener& l : listeners_) polled.push_back({l.fd, POLLIN, 0});
    for (const auto& link : links_) {
      short events[2] = {0, 0};
      for (int d : {0, 1}) {
        if (!passes(*link, d)) continue;
        if (link->waiting[d].empty())
          events[d] |= POLLIN;
        else
          events[1 - d] |= POLLOUT;
      }
      // poll() reports a hang-up even if no events are requested: leave such sockets out, or this loop would spin.
      for (int side : {0, 1}) polled.push_back({events[side] ? link->fd[side] : -1, events[side], 0});
    }
    const int wait_ms = searching ? static_cast<int>(kSearchEvery.count()) : -1;
    if (::poll(polled.data(), polled.size(), wait_ms) < 0 && errno != EINTR) return;
    eventfd_t count = 0;
    if (polled[0].revents) ::eventfd_read(wake_fd_, &count);
    const size_t first = 1 + listeners_.size();
    std::vector<std::unique_ptr<Link>> kept;
    for (size_t i = 0; i < links_.size(); ++i) {
      const bool ready = polled[first + 2 * i].revents || polled[first + 2 * i + 1].revents;
      if (!ready || carry(*links_[i]))
        kept.push_back(std::move(links_[i]));
      else
        close(*links_[i]);
    }
    links_ = std::move(kept);
    for (size_t i = 0; i < listeners_.size(); ++i) {
      if (polled[1 + i].revents) accept(listeners_[i]);
    }
  }
}

}  // namespace weir::drill
