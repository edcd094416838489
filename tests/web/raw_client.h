#pragma once
#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <string>
#include <string_view>

/// Clients of a server on loopback, over plain sockets, so that malformed input can be sent.
namespace weir::web {

class Socket {
 public:
  explicit Socket(uint16_t port, int receive_buffer = 0) : fd_(socket(AF_INET, SOCK_STREAM, 0)) {
    if (receive_buffer) setsockopt(fd_, SOL_SOCKET, SO_RCVBUF, &receive_buffer, sizeof(receive_buffer));
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_port = htons(port);
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    connected_ = connect(fd_, reinterpret_cast<sockaddr*>(&at), sizeof(at)) == 0;
  }
  ~Socket() { close(fd_); }
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  bool connected() const { return connected_; }
  void send(std::string_view text) {
    while (!text.empty()) {
      ssize_t n = ::send(fd_, text.data(), text.size(), MSG_NOSIGNAL);
      if (n <= 0) return;
      text.remove_prefix(static_cast<size_t>(n));
    }
  }
  /// More bytes into `in`; false at the end of the stream or after the deadline.
  bool receive(int timeout_ms = 5000) {
    pollfd p{fd_, POLLIN, 0};
    if (poll(&p, 1, timeout_ms) <= 0) return false;
    char buffer[65536];
    ssize_t n = recv(fd_, buffer, sizeof(buffer), 0);
    if (n <= 0) return false;
    in.append(buffer, static_cast<size_t>(n));
    return true;
  }
  std::string until_closed() {
    while (receive()) {
    }
    return std::move(in);
  }
  bool is_closed_by_peer() {
    while (receive(10'000)) in.clear();
    char byte = 0;
    return recv(fd_, &byte, 1, MSG_DONTWAIT) == 0;
  }
  /// One HTTP answer with its body.
  std::string answer() {
    size_t head;
    while ((head = in.find("\r\n\r\n")) == std::string::npos) {
      if (!receive()) return std::move(in);
    }
    size_t length = 0;
    if (size_t at = in.find("Content-Length: "); at < head) length = std::stoul(in.substr(at + 16));
    while (in.size() < head + 4 + length && receive()) {
    }
    std::string out = in.substr(0, head + 4 + length);
    in.erase(0, out.size());
    return out;
  }

  std::string in;

 private:
  int fd_;
  bool connected_ = false;
};

/// A WebSocket client as small as RFC 6455 allows: one masked text frame out, unmasked frames in.
class Ws {
 public:
  explicit Ws(uint16_t port, const std::string& headers = "", int receive_buffer = 0) : socket_(port, receive_buffer) {
    socket_.send("GET /v1/live HTTP/1.1\r\nHost: 127.0.0.1:" + std::to_string(port) +
                 "\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: "
                 "dGhlIHNhbXBsZSBub25jZQ==\r\n" +
                 headers + "\r\n");
    handshake = socket_.answer();
  }
  void send(std::string_view text) {
    std::string frame = {static_cast<char>(0x81)};
    if (text.size() < 126) {
      frame += static_cast<char>(0x80 | text.size());
    } else {
      frame += static_cast<char>(0x80 | 126);
      frame += static_cast<char>(text.size() >> 8);
      frame += static_cast<char>(text.size());
    }
    frame += std::string(4, '\0');  // a mask of zeros
    frame += text;
    socket_.send(frame);
  }
  /// The next text message; empty when closed or after `timeout_ms`. Pings are left unanswered.
  std::string message(int timeout_ms = 5000) {
    auto& in = socket_.in;
    while (true) {
      size_t head = 2;
      if (in.size() >= head) {
        auto byte = [&](size_t i) { return static_cast<uint64_t>(static_cast<unsigned char>(in[i])); };
        uint64_t length = byte(1) & 0x7F;
        if (length == 126) head = 4;
        if (length == 127) head = 10;
        if (in.size() >= head) {
          if (length == 126) length = byte(2) << 8 | byte(3);
          if (length == 127) {
            length = 0;
            for (size_t i = 2; i < 10; ++i) length = length << 8 | byte(i);
          }
          if (in.size() >= head + length) {
            int opcode = static_cast<int>(byte(0) & 15);
            std::string text = in.substr(head, length);
            in.erase(0, head + length);
            if (opcode == 1) return text;
            if (opcode == 9) ++pings;
            if (opcode == 8) return {};
            continue;
          }
        }
      }
      if (!socket_.receive(timeout_ms)) return {};
    }
  }
  /// The next message that holds `part`.
  std::string message_with(const std::string& part) {
    for (int i = 0; i < 1000; ++i) {
      auto text = message();
      if (text.empty() || text.find(part) != std::string::npos) return text;
    }
    return {};
  }
  bool is_closed_by_peer() { return socket_.is_closed_by_peer(); }

  std::string handshake;
  int pings = 0;

 private:
  Socket socket_;
};

}  // namespace weir::web
