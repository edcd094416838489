#pragma once
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/auth/rights.h"
#include "base/io/net.h"
#include "base/tls/socket.h"
#include "base/util/clock.h"
#include "base/wire/frame.h"
#include "tools/admin/client/security.h"

namespace weir::client {

struct ConnectionOptions {
  int connect_timeout_ms = 5'000;
  /// For one response, counted from the last bytes of the request or of the response.
  int request_timeout_ms = 30'000;
  std::string client_id = "weir";
  /// If another thread sets it, a wait for the broker ends within 100 ms, with `cancelled`.
  const std::atomic<bool>* abandon = nullptr;
  /// Null: plain text without a login.
  std::shared_ptr<const Security> security{};
  /// For a node's own client: the user whose rights it takes before its first request.
  std::optional<auth::Identity> act_for{};
  /// By HOST:PORT: the host that the broker's certificate must name, if it is not HOST.
  std::map<std::string, std::string> certificate_hosts{};

  /// Whether ACLs are likely to apply. A request that is only a guess should not be sent then: denials are logged.
  bool has_identity() const {
    return (security && (security->tls || security->sasl)) || (act_for && act_for->principal != auth::kAnonymous);
  }
};

/// One TCP connection to a broker with blocking calls and time limits. Requests may be pipelined; responses come in the
/// same order. Not thread-safe. After a transport error or a timeout it is broken() and can only be destroyed.
class Connection {
 public:
  /// Connects (trying each address of a name in turn), fetches the API versions and logs in. Errors: connection_failed,
  /// also when the name does not resolve or TLS fails, request_timed_out, and those of SASL; the detail begins with
  /// "HOST:PORT".
  static Result<std::unique_ptr<Connection>> open(const io::Endpoint& to, const ConnectionOptions& options);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// What receive() needs to read the response to one request.
  struct Sent {
    int16_t api_key, version;
    int32_t correlation_id;
    int64_t deadline_ms;
  };

  /// Sends in the newest version that both sides support, up to `version_max`. Errors also: unsupported_version.
  template <class Request>
  Result<Sent> send(const Request& request, int16_t version_max = Request::kMaxVersion) {
    TRY_ASSIGN(int16_t version, pick_version(Request::kApiKey, Request::kMinVersion, version_max));
    TRY(await_turn());
    Sent sent{Request::kApiKey, version, next_correlation_++, mono_clock_ms() + options_.request_timeout_ms};
    TRY(write(wire::encode_request(request, version, sent.correlation_id, options_.client_id), sent.deadline_ms));
    awaited_ = sent.correlation_id;
    if constexpr (requires { request.acks; }) {
      if (request.acks == 0) awaited_ = 0;
    }
    return sent;
  }
  /// Receives the response to `sent`, discarding those to older requests that were never received.
  template <class Response>
  Result<Response> receive(const Sent& sent) {
    TRY_ASSIGN(Buffer body, read(sent));
    auto response = wire::decode<Response>(body, sent.version);
    if (!response) broken_ = true;
    if constexpr (requires { response->throttle_time_ms; }) {
      if (response && response->throttle_time_ms > 0) quiet_until_ms_ = mono_clock_ms() + response->throttle_time_ms;
    }
    return response;
  }
  template <class Request, class Response>
  Result<Response> call(const Request& request, int16_t version_max = Request::kMaxVersion) {
    TRY_ASSIGN(Sent sent, send(request, version_max));
    return receive<Response>(sent);
  }

  /// Waits out the broker's throttle time (KIP-219), and renews a login that is about to end (KIP-368). send() does so
  /// by itself, before the request's time begins to count.
  Status await_turn();

  /// Also true if its login is about to end, and only a new connection can get another.
  bool broken() const { return broken_ || (!renewable_ && awaited_ == 0 && mono_clock_ms() >= renew_ms_); }
  /// For the requests that are sent from now on.
  void set_request_timeout(int ms) { options_.request_timeout_ms = ms; }
  const io::Endpoint& peer() const { return peer_; }
  /// Whether the broker supports this API, in this version or a later one.
  bool has_api(int16_t api_key, int16_t version = 0) const {
    return versions_.contains(api_key) && versions_.at(api_key).max >= version;
  }

 private:
  struct Range {
    int16_t min, max;
  };

  Connection(int fd, io::Endpoint peer, const ConnectionOptions& options)
      : socket_(fd), peer_(std::move(peer)), options_(options) {}
  Status handshake();
  Result<int16_t> pick_version(int16_t api_key, int16_t min, int16_t max) const;
  Status write(const BufferChain& frame, int64_t& deadline_ms);
  Result<Buffer> read(const Sent& sent);
  Status read_exactly(Bytes into, int64_t& deadline_ms);
  /// Bytes have moved, so the time for a response begins again.
  void extend(int64_t& deadline_ms) const;
  Status wait_for(short events, int64_t deadline_ms);
  Error fail(ErrorCode code, const std::string& why);
  /// The error for a response whose first bytes are not a plausible length.
  Error not_kafka(ConstBytes prefix);
  /// Waits as the step asks, or returns its error.
  Status follow(const tls::Socket::Step& step, int64_t deadline_ms);
  Error closed_by_broker();

  // In login.cc.
  Status start_tls();
  Status log_in();
  Status act_for(const auth::Identity& who);
  /// A listener with SASL just closes a connection without a login. This asks it on another whether that was why.
  std::optional<Error> login_needed();
  /// `what` follows the address, and includes the next step.
  Error refused(ErrorCode code, const std::string& what);
  /// The next step: this change of the client's settings, or how to give some.
  std::string how_to_secure(std::string_view change) const;
  bool uses_tls() const { return options_.security && options_.security->tls; }
  bool uses_sasl() const { return options_.security && options_.security->sasl; }

  static constexpr int64_t kNever = INT64_MAX;

  tls::Socket socket_;
  io::Endpoint peer_;
  ConnectionOptions options_;
  std::map<int16_t, Range> versions_;
  int32_t next_correlation_ = 1;
  int32_t awaited_ = 0;  // the newest request, until its response has been read
  int64_t responses_ = 0, quiet_until_ms_ = 0, renew_ms_ = kNever;
  bool broken_ = false, renewable_ = true, probing_ = false;
};

}  // namespace weir::client
