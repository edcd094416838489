#include "tools/cli/demo/loopback_http.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdlib>
#include <cstring>

#include "base/http/http_client.h"

namespace weir::cli::demo {
namespace {

constexpr size_t kMessageBytesMax = size_t{4} << 20;
constexpr std::chrono::seconds kMessageTimeMax{2};

struct HttpMessage {
  std::string head, body;
};

sockaddr_in loopback_address(int port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

bool await_readable(int fd, int wait_ms) {
  pollfd wanted{.fd = fd, .events = POLLIN, .revents = 0};
  return ::poll(&wanted, 1, wait_ms) > 0;
}

bool send_text(int fd, const std::string& text) {
  return ::send(fd, text.data(), text.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(text.size());
}

/// Reads one message. Both sides of Weir send a Content-Length; without one the body is empty.
std::optional<HttpMessage> read_message(int fd) {
  const auto until = std::chrono::steady_clock::now() + kMessageTimeMax;
  std::string text;
  std::array<char, 16'384> chunk{};
  while (text.size() <= kMessageBytesMax && std::chrono::steady_clock::now() < until) {
    if (!await_readable(fd, 100)) continue;
    const ssize_t count = ::recv(fd, chunk.data(), chunk.size(), 0);
    if (count <= 0) break;
    text.append(chunk.data(), static_cast<size_t>(count));
    const size_t head_end = text.find("\r\n\r\n");
    if (head_end == std::string::npos) continue;
    const std::string head = text.substr(0, head_end);
    const char* field = ::strcasestr(head.c_str(), "\r\ncontent-length:");
    const size_t length = field != nullptr ? std::strtoull(std::strchr(field, ':') + 1, nullptr, 10) : 0;
    if (text.size() - head_end - 4 >= length) return HttpMessage{head, text.substr(head_end + 4, length)};
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> http_get(int port, const std::string& path) {
  auto reply = HttpClient().send({.url = {"http", "127.0.0.1", std::to_string(port), path},
                                  .timeout = kMessageTimeMax,
                                  .reply_bytes_max = kMessageBytesMax});
  return reply && reply->status == 200 && !reply->cut ? std::optional(std::move(reply->body)) : std::nullopt;
}

Webhook::Webhook(int port) : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)) {
  if (fd_ < 0) return;
  const int on = 1;
  ::setsockopt(fd_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in address = loopback_address(port);
  socklen_t size = sizeof address;
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  if (::bind(fd_, generic, size) == 0 && ::listen(fd_, 16) == 0 && ::getsockname(fd_, generic, &size) == 0)
    port_ = ntohs(address.sin_port);
}

Webhook::~Webhook() {
  if (fd_ >= 0) ::close(fd_);
}

std::optional<std::string> Webhook::receive(int wait_ms) const {
  const int peer = await_readable(fd_, wait_ms) ? ::accept4(fd_, nullptr, nullptr, SOCK_CLOEXEC) : -1;
  if (peer < 0) return std::nullopt;
  std::optional<HttpMessage> request = read_message(peer);
  const bool answered = request && send_text(peer, "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n");
  ::close(peer);
  if (!answered) return std::nullopt;
  return std::move(request->body);
}

}  // namespace weir::cli::demo
