#pragma once
#include <functional>
#include <memory>

#include "base/io/net.h"
#include "base/tls/socket.h"
#include "processor/sinks/cassandra/protocol.h"
#include "processor/sinks/target.h"

namespace weir::processor::cassandra {

struct ConnectionOptions {
  std::string user, password, server_name;
  std::chrono::milliseconds timeout;
  std::shared_ptr<tls::Context> tls{};  // null: none
  std::stop_token stop{};

  /// Reads the certificates. Errors: invalid_config.
  static Result<ConnectionOptions> of(const TargetSetup& setup, bool tls);
};

/// A connection to one node. Calls block.
///
/// Errors that leave it unusable: connection_failed; request_timed_out if the node is silent; cancelled.
class Connection {
 public:
  /// Connects and logs in. Further errors: invalid_config.
  static Result<std::unique_ptr<Connection>> open(const io::Endpoint& to, const ConnectionOptions& options);

  /// Sends up to kTargetRowsMax requests, many at a time; the node runs them in any order. `each` gets every response,
  /// whose stream is the index of its request. If it returns an error, only the requests on their way are completed.
  Status run(std::span<const Request> requests, const std::function<Status(Response&)>& each);
  /// The responses in the order of the requests. Further errors: those of the node, with invalid_config for an invalid
  /// request.
  Result<std::vector<Response>> ask_all(const std::vector<Request>& requests);
  Result<Response> ask(const Request& request);
  Result<Prepared> prepare(const std::string& statement, size_t variables);

 private:
  Connection(int fd, ConnectionOptions options) : socket_(fd), options_(std::move(options)) {}
  Status start_tls(const std::string& host);
  Status log_in();
  /// Sends some of `unsent`, or adds to `received_`, or waits until it can.
  Status transfer(std::string_view& unsent);
  Status follow(const tls::Socket::Step& step);
  Error unreadable(const std::string& why) const;
  void restart_timeout() { deadline_ = std::chrono::steady_clock::now() + options_.timeout; }

  tls::Socket socket_;
  const ConnectionOptions options_;
  std::chrono::steady_clock::time_point deadline_;
  std::string received_;
  bool has_responded_ = false;
};

/// For a response that is well-formed, but not what Cassandra gives to its request.
Error unexpected_response();

}  // namespace weir::processor::cassandra
