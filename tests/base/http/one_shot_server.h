#pragma once
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <future>
#include <string>

#include "base/http/http_client.h"

namespace weir {

/// Listens on loopback. Connections wait in the backlog until answer() takes one.
class OneShotServer {
 public:
  OneShotServer() : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    CHECK(::bind(socket_, generic, size) == 0 && ::listen(socket_, 64) == 0, "cannot listen");
    ::getsockname(socket_, generic, &size);
    url_ = {.host = "127.0.0.1", .port = std::to_string(ntohs(address.sin_port)), .target = "/"};
  }
  ~OneShotServer() { ::close(socket_); }

  const Url& url() const { return url_; }

  /// Reads a request that ends in `end`, sends `response` and hangs up. The future has the request.
  std::future<std::string> answer(std::string response, std::string end = "END") const {
    return std::async(std::launch::async, [this, response = std::move(response), end = std::move(end)] {
      const int peer = ::accept(socket_, nullptr, nullptr);
      std::string request, part(1 << 16, '\0');
      for (ssize_t n = 0; !request.ends_with(end) && (n = ::read(peer, part.data(), part.size())) > 0;)
        request.append(part, 0, static_cast<size_t>(n));
      ::send(peer, response.data(), response.size(), MSG_NOSIGNAL);
      ::close(peer);
      return request;
    });
  }

 private:
  const int socket_;
  Url url_;
};

inline std::string response_with(const std::string& status, const std::string& body) {
  return "HTTP/1.1 " + status + "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

}  // namespace weir
