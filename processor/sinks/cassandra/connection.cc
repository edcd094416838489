#include "processor/sinks/cassandra/connection.h"

#include <poll.h>

#include <array>

#include <re2/re2.h>

#include "base/text/ascii.h"

namespace weir::processor::cassandra {
namespace {

constexpr size_t kInFlightMax = 256;
constexpr int kConnectMsMax = 5000, kStopCheckMs = 200;

/// The errors of base/tls name Kafka's settings.
std::string with_option_names(std::string text) {
  for (const auto& [setting, option] : {std::pair{R"(ssl\.(truststore|ca)\.location)", "'ca-file'"},
                                        {R"(ssl\.(keystore|certificate)\.location)", "'cert-file'"},
                                        {R"(ssl\.key\.location)", "'key-file'"},
                                        {R"(ssl\.endpoint\.identification\.algorithm)", "or set 'server-name'"},
                                        {R"(ssl\.(cipher\.suites|enabled\.protocols))", "client_encryption_options"},
                                        {R"(security\.protocol)", "'tls'"}})
    RE2::GlobalReplace(&text, setting, option);
  return text;
}

}  // namespace

Error unexpected_response() { return {ErrorCode::connection_failed, kSystem, "its response does not fit the request"}; }

Result<ConnectionOptions> ConnectionOptions::of(const TargetSetup& setup, bool tls) {
  ConnectionOptions out{setup.option("username"), setup.secret, setup.option("server-name"), setup.timeout};
  if (!tls) return out;
  config::Values settings;
  for (const auto& [option, setting] : {std::pair{"ca-file", "ssl.ca.location"},
                                        {"cert-file", "ssl.certificate.location"},
                                        {"key-file", "ssl.key.location"}}) {
    if (setup.option(option).empty()) continue;
    TRY_ASSIGN(settings[setting], setup.access.secret_path(option, setup.option(option)));
  }
  if (equals_ignore_case(setup.option("insecure-skip-verify"), "true"))
    settings["enable.ssl.certificate.verification"] = "false";
  const auto context = tls::Context::load(settings, tls::Context::Side::client);
  if (!context) return Error(ErrorCode::invalid_config, kSystem, with_option_names(context.error().detail));
  out.tls = *context;
  return out;
}

Result<std::unique_ptr<Connection>> Connection::open(const io::Endpoint& to, const ConnectionOptions& options) {
  const int connect_ms = std::min(static_cast<int>(options.timeout.count()), kConnectMsMax);
  TRY_ASSIGN(const int fd, tls::connect_socket(to.host, to.port, connect_ms));
  std::unique_ptr<Connection> out(new Connection(fd, options));
  if (options.tls) TRY(out->start_tls(options.server_name.empty() ? to.host : options.server_name));
  TRY(out->log_in());
  return out;
}

Status Connection::start_tls(const std::string& host) {
  if (const auto renewed = options_.tls->renewed(); renewed && *renewed) options_.tls->adopt(**renewed);
  socket_.encrypt(options_.tls->session(host));
  restart_timeout();
  for (tls::Socket::Step step; (step = socket_.handshake()).bytes == 0;) TRY(follow(step));
  return {};
}

Status Connection::log_in() {
  const auto refused = [](std::string why) { return Error(ErrorCode::invalid_config, kSystem, std::move(why)); };
  TRY_ASSIGN(const Response started, ask(Request::startup()));
  if (started.opcode == Opcode::ready) return {};
  if (started.opcode != Opcode::authenticate) return unexpected_response();
  // Without a user, too: the node may know the client by its certificate.
  const Result<Response> login = ask(Request::login(options_.user, options_.password));
  if (login) return login->opcode == Opcode::auth_success ? Status() : refused("its login takes more than a password");
  if (error_is_retriable(login.code())) return login.error();
  if (options_.user.empty()) return refused("it requires a login; set 'username' and 'password-file'");
  const std::string& said = login.error().detail;
  return refused((said.find(options_.password) == std::string::npos ? said : "it refuses the login") +
                 "; check 'username' and the password");
}

/// From a peer that has responded as Cassandra does, unreadable bytes are a fault of the connection.
Error Connection::unreadable(const std::string& why) const {
  return {has_responded_ ? ErrorCode::connection_failed : ErrorCode::invalid_config, kSystem, why};
}

Status Connection::follow(const tls::Socket::Step& step) {
  if (options_.stop.stop_requested()) return ErrorCode::cancelled;
  if (!step.failure.empty() && options_.tls) return unreadable(with_option_names(step.failure));
  if (!step.failure.empty()) return Error(ErrorCode::connection_failed, kSystem, step.failure);
  if (step.closed) {
    const char* hint = has_responded_ ? ""
                       : options_.tls ? "; check that it has TLS, and whether it requires 'cert-file'"
                                      : "; if it requires TLS, set 'ca-file' or 'tls' = 'true'";
    return Error(ErrorCode::connection_failed, kSystem, std::string("it closed the connection") + hint);
  }
  if (std::chrono::steady_clock::now() > deadline_)
    return Error(ErrorCode::request_timed_out, kSystem, "no response within the table's 'timeout'");
  pollfd awaited{socket_.fd(), step.wait_for, 0};
  if (step.wait_for != 0) ::poll(&awaited, 1, kStopCheckMs);
  return {};
}

Status Connection::transfer(std::string_view& unsent) {
  const tls::Socket::Step sent = unsent.empty() ? tls::Socket::Step() : socket_.write(as_bytes(unsent), false);
  unsent.remove_prefix(sent.bytes);
  // Also after a failed write: the node may have said why it has closed the connection.
  std::array<uint8_t, 16 << 10> bytes;
  tls::Socket::Step read = socket_.read(bytes);
  received_ += as_string({bytes.data(), read.bytes});
  if (read.wait_for == 0) return follow(read);
  if (sent.bytes > 0 || sent.closed || !sent.failure.empty()) return follow(sent);
  read.wait_for |= sent.wait_for;
  return follow(read);
}

Status Connection::run(std::span<const Request> requests, const std::function<Status(Response&)>& each) {
  CHECK(requests.size() <= kTargetRowsMax, "each request has a stream of its own", requests.size());
  std::vector<bool> awaited;  // by stream
  std::string frames;         // OpenSSL needs them unchanged until they are sent
  std::string_view unsent;
  Status outcome;
  const auto has_more = [&] { return outcome && awaited.size() < requests.size(); };
  restart_timeout();
  for (size_t in_flight = 0; in_flight > 0 || !unsent.empty() || has_more();) {
    if (unsent.empty() && in_flight <= kInFlightMax / 2) {
      for (frames.clear(); has_more() && in_flight < kInFlightMax; ++in_flight, awaited.push_back(true))
        requests[awaited.size()].append_frame(frames, static_cast<uint16_t>(awaited.size()));
      unsent = frames;
    }
    TRY(transfer(unsent));
    std::string_view rest = received_;
    for (;;) {
      Result<std::optional<Response>> taken = take_response(rest);
      if (!taken) return unreadable(taken.error().detail + "; check the port and 'tls'");
      if (!*taken) break;
      Response& response = **taken;
      if (response.stream >= awaited.size() || !awaited[response.stream])
        return response.status ? unexpected_response() : unreadable(response.status.error().detail);
      awaited[response.stream] = false;
      --in_flight;
      has_responded_ = true;
      restart_timeout();
      if (Status handled = each(response); outcome) outcome = std::move(handled);
    }
    received_.erase(0, received_.size() - rest.size());
  }
  return outcome;
}

Result<std::vector<Response>> Connection::ask_all(const std::vector<Request>& requests) {
  std::vector<Response> out(requests.size());
  const Status status = run(requests, [&](Response& response) { return (out[response.stream] = response).status; });
  if (status.code() == ErrorCode::invalid_record)
    return Error(ErrorCode::invalid_config, kSystem, status.error().detail);
  if (!status) return status.error();
  return out;
}

Result<Response> Connection::ask(const Request& request) {
  TRY_ASSIGN(std::vector<Response> all, ask_all({request}));
  return std::move(all[0]);
}

Result<Prepared> Connection::prepare(const std::string& statement, size_t variables) {
  TRY_ASSIGN(Response response, ask(Request::prepare(statement)));
  if (response.prepared.id.empty() || response.prepared.variables.size() != variables) return unexpected_response();
  return std::move(response.prepared);
}

}  // namespace weir::processor::cassandra
