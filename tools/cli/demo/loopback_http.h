#pragma once
#include <optional>
#include <string>

/// Just enough HTTP for the demo to talk to its own nodes on 127.0.0.1. A message may have up to 4 MiB and take 2 s.
namespace weir::cli::demo {

/// The body of a 200 response; nullopt for any other outcome.
std::optional<std::string> http_get(int port, const std::string& path);

/// Receives the notifications of a webhook, one at a time.
class Webhook {
 public:
  /// Port 0 picks a free one.
  explicit Webhook(int port);
  ~Webhook();
  Webhook(const Webhook&) = delete;
  Webhook& operator=(const Webhook&) = delete;

  /// 0 if the port could not be bound.
  int port() const { return port_; }
  /// Waits for a request, responds with 204 and returns its body. Nullopt if no complete request arrived in time.
  std::optional<std::string> receive(int wait_ms) const;

 private:
  int fd_, port_ = 0;
};

}  // namespace weir::cli::demo
