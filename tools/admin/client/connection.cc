#include "tools/admin/client/connection.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <thread>

#include "base/util/version.h"
#include "base/wire/messages/api_versions.h"

namespace weir::client {
namespace {

// Kafka's default for socket.request.max.bytes is 100 MiB; a response above this is garbage, or not Kafka's at all.
constexpr int32_t kFrameBytesMax = 256 << 20;
constexpr int64_t kQuietMsMax = 300'000;  // a broker that needs a longer pause asks again

}  // namespace

Result<std::unique_ptr<Connection>> Connection::open(const io::Endpoint& to, const ConnectionOptions& options) {
  const Result<int> fd = tls::connect_socket(to.host.empty() ? "127.0.0.1" : to.host, to.port,
                                             options.connect_timeout_ms);
  if (!fd) return Error(fd.code(), "client", to.to_string() + ": " + fd.error().detail);
  std::unique_ptr<Connection> connection(new Connection(*fd, to, options));
  if (connection->uses_tls()) TRY(connection->start_tls());
  TRY(connection->handshake());
  if (connection->uses_sasl()) TRY(connection->log_in());
  if (options.act_for) TRY(connection->act_for(*options.act_for));
  return connection;
}

Error Connection::fail(ErrorCode code, const std::string& why) {
  broken_ = true;
  return Error(code, "client", peer_.to_string() + ": " + why);
}

Error Connection::closed_by_broker() {
  if (responses_ == 0 && uses_tls()) {
    return refused(ErrorCode::connection_failed,
                   " closes the connection after the TLS handshake; if it requires a client certificate, " +
                       how_to_secure("set ssl.keystore.location to one that it trusts"));
  }
  if (responses_ == 0) {
    return refused(ErrorCode::connection_failed,
                   " closes the connection at the first request: it is not a Kafka listener, expects TLS, or is out of "
                   "file descriptors or connections (max.connections). For a node that is full, see its log or its "
                   "dashboard, or ask another node with -b. For TLS, " +
                       how_to_secure("set security.protocol to SSL or SASL_SSL"));
  }
  if (auto why = responses_ == 1 ? login_needed() : std::nullopt) return std::move(*why);
  return fail(ErrorCode::connection_failed, "the broker closed the connection");
}

Error Connection::not_kafka(ConstBytes prefix) {
  if (prefix[0] == 0x15 && prefix[1] == 3) {  // RFC 8446 §5.1: an alert
    return refused(ErrorCode::connection_failed,
                   " expects TLS; " + how_to_secure("set security.protocol to SSL or SASL_SSL"));
  }
  broken_ = true;
  std::string what = " answers with something that is not Kafka's protocol";
  if (as_string(prefix) == "HTTP") what = " is an HTTP server, such as the dashboard, and not a Kafka listener";
  return Error::reason(ErrorCode::connection_failed, "client",
                       peer_.to_string() + what + "; `-b HOST:PORT` names another address, `weir cluster ps` lists " +
                           "those of a local cluster");
}

Status Connection::handshake() {
  using Request = wire::ApiVersionsRequest;
  using Response = wire::ApiVersionsResponse;
  versions_[Request::kApiKey] = {0, 3};
  Request request;
  request.client_software_name = "weir";
  request.client_software_version = kVersion;
  wire::ApiVersionsResponse response;
  for (int16_t version : {3, 0}) {
    TRY_ASSIGN(Sent sent, send(request, version));
    TRY_ASSIGN(Buffer body, read(sent));
    // KIP-511: a broker that lacks the version responds with this error in version 0.
    bool refused = body.size() >= 2 &&
                   load_be<int16_t>(body.data()) == static_cast<int16_t>(ErrorCode::unsupported_version);
    if (refused && version > 0) continue;
    auto decoded = wire::decode<Response>(body, sent.version);
    if (!decoded) return fail(ErrorCode::connection_failed, "this is not a Kafka broker: " + decoded.error().message());
    response = std::move(*decoded);
    break;
  }
  if (response.error_code != 0) return fail(static_cast<ErrorCode>(response.error_code), "ApiVersions was refused");
  versions_.clear();
  for (const auto& api : response.api_keys) versions_[api.api_key] = {api.min_version, api.max_version};
  return {};
}

Result<int16_t> Connection::pick_version(int16_t api_key, int16_t min, int16_t max) const {
  const wire::ApiRow* row = wire::find_api(api_key);
  std::string name(row ? row->name : "?");
  auto it = versions_.find(api_key);
  if (it == versions_.end())
    return Error(ErrorCode::unsupported_version, "client", peer_.to_string() + " does not offer " + name);
  int16_t version = std::min(max, it->second.max);
  if (version < std::max(min, it->second.min)) {
    return Error(ErrorCode::unsupported_version, "client",
                 peer_.to_string() + " offers " + name + " " + std::to_string(it->second.min) + " to " +
                     std::to_string(it->second.max) + " only");
  }
  return version;
}

Status Connection::wait_for(short events, int64_t deadline_ms) {
  for (;;) {
    int64_t left = deadline_ms - mono_clock_ms();
    if (left <= 0)
      return fail(ErrorCode::request_timed_out,
                  "no answer within " + std::to_string(options_.request_timeout_ms) + " ms");
    if (options_.abandon && *options_.abandon) return fail(ErrorCode::cancelled, "the request was abandoned");
    pollfd wait{socket_.fd(), events, 0};
    int n = ::poll(&wait, 1, static_cast<int>(std::min<int64_t>(left, options_.abandon ? 100 : 1'000'000)));
    if (n > 0) return {};
    if (n < 0 && errno != EINTR) return fail(ErrorCode::connection_failed, tls::os_error(errno));
  }
}

Status Connection::follow(const tls::Socket::Step& step, int64_t deadline_ms) {
  if (step.closed) return closed_by_broker();
  if (step.wait_for != 0) return wait_for(step.wait_for, deadline_ms);
  if (step.failure.empty()) return {};
  if (uses_tls() && responses_ == 0) return refused(ErrorCode::connection_failed, ": " + step.failure);
  return fail(ErrorCode::connection_failed, step.failure);
}

Status Connection::await_turn() {
  quiet_until_ms_ = std::min(quiet_until_ms_, mono_clock_ms() + kQuietMsMax);
  for (int64_t left = 0; (left = quiet_until_ms_ - mono_clock_ms()) > 0;) {
    if (options_.abandon && *options_.abandon) return fail(ErrorCode::cancelled, "the request was abandoned");
    std::this_thread::sleep_for(std::chrono::milliseconds(std::min<int64_t>(left, 100)));
  }
  // The login's requests would discard a response that is under way.
  return renewable_ && awaited_ == 0 && mono_clock_ms() >= renew_ms_ ? log_in() : Status();
}

void Connection::extend(int64_t& deadline_ms) const {
  deadline_ms = std::max(deadline_ms, mono_clock_ms() + options_.request_timeout_ms);
}

Status Connection::write(const BufferChain& frame, int64_t& deadline_ms) {
  if (broken_) return fail(ErrorCode::connection_failed, "the connection is broken");
  for (size_t i = 0; i < frame.size(); ++i) {
    for (ConstBytes rest = frame[i].bytes(); !rest.empty();) {
      const tls::Socket::Step step = socket_.write(rest, i + 1 < frame.size());
      TRY(follow(step, deadline_ms));
      rest = rest.subspan(step.bytes);
      if (step.bytes > 0) extend(deadline_ms);
    }
  }
  return {};
}

Status Connection::read_exactly(Bytes into, int64_t& deadline_ms) {
  while (!into.empty()) {
    const tls::Socket::Step step = socket_.read(into);
    TRY(follow(step, deadline_ms));
    into = into.subspan(step.bytes);
    if (step.bytes > 0) extend(deadline_ms);
  }
  return {};
}

Result<Buffer> Connection::read(const Sent& sent) {
  if (broken_) return fail(ErrorCode::connection_failed, "the connection is broken");
  Buffer frame;
  int64_t deadline_ms = sent.deadline_ms;
  do {
    uint8_t prefix[4];
    TRY(read_exactly(prefix, deadline_ms));
    auto size = load_be<int32_t>(prefix);
    if (size < 4 || size > kFrameBytesMax) return not_kafka(prefix);
    frame = Buffer::allocate(static_cast<size_t>(size));
    TRY(read_exactly(frame.mutable_bytes(), deadline_ms));
    // Lower ids belong to responses whose callers have given up.
  } while (load_be<int32_t>(frame.data()) < sent.correlation_id);
  ++responses_;
  if (sent.correlation_id == awaited_) awaited_ = 0;
  auto parsed = wire::parse_response(frame, sent.api_key, sent.version);
  if (!parsed) return fail(parsed.code(), "the answer cannot be read");
  if (parsed->correlation_id != sent.correlation_id) return fail(ErrorCode::malformed, "an answer to another request");
  return parsed->body;
}

}  // namespace weir::client
