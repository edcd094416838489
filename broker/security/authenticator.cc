#include "broker/security/authenticator.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/diag.h"
#include "base/text/printable.h"
#include "base/wire/frame.h"
#include "base/wire/messages/api_versions.h"
#include "base/wire/messages/sasl_authenticate.h"
#include "base/wire/messages/sasl_handshake.h"
#include "broker/context/delayed_tasks.h"
#include "broker/context/services.h"
#include "broker/diagnosis/refusals/client_table.h"
#include "broker/net/connection.h"
#include "broker/security/auth/http_logins.h"
#include "broker/security/auth/sasl_server.h"
#include "broker/security/rights/node_authority.h"
#include "broker/setup/listen_plan.h"

namespace weir::broker {

/// How far the login of one connection has got.
class SaslSession {
 public:
  enum class State : uint8_t { handshake, tokens, raw_tokens, checking, complete, failed };
  explicit SaslSession(const SaslSettings& listener) : settings(listener) {}

  const SaslSettings& settings;
  State state = State::handshake;
  int versions_left = 3;         // ApiVersions requests before the handshake
  const Realm* realm = nullptr;  // from the first handshake on
  std::shared_ptr<SaslServer> server;
  std::optional<LoginVerdict> login;  // the last that succeeded
  MonoTime ends = MonoTime::max();
  Duration unread_before_login{0};  // see Connection::time_unread()
  bool failure_counted = false;
  std::string late_error;  // Kafka reports a changed mechanism in response to the request after the handshake
};

namespace {

class NodeAuthenticator final : public Authenticator, public replication::MetadataListener {
 public:
  explicit NodeAuthenticator(Services& node)
      : node_(node),
        delay_(std::chrono::milliseconds(node.config.connection_failed_authentication_delay_ms)),
        checks_(node.runtime),
        delayed_(node.runtime),
        http_(node.runtime, checks_, node.authority, std::bind_front(&DelayedTasks::after, &delayed_), delay_) {}

  Status add(const SaslListener& listener) {
    config::Warnings warnings;
    TRY_ASSIGN(listeners_[listener.name], sasl_settings(node_.config, listener, warnings));
    for (const std::string& warning : warnings) WEIR_WARN("{}", warning);
    for (const Realm& realm : listeners_[listener.name].realms) {
      TRY(checks_.add(realm));
      http_.add(realm);
      if (std::ranges::any_of(realm.passwords, [](const auto& u) { return auth::is_weak_password(u.first, u.second); }))
        WEIR_WARN("listener {}: a {} password in sasl.jaas.config is weak; use a long, random one", listener.name,
                  realm.mechanism);
    }
    return {};
  }

  void set_ready() override { checks_.set_users(node_.quorum.image()->users); }

  void on_metadata(const replication::ImagePtr& image, const replication::MetadataDelta&) override {
    if (const auto known = checks_.users(); !known || known == image->users) return;
    checks_.set_users(image->users);
    std::map<std::string, size_t> closed;
    std::erase_if(of_stored_users_, [&](const std::weak_ptr<Connection>& entry) {
      const ConnectionPtr connection = entry.lock();
      if (!connection || connection->closed()) return true;
      const SaslSession& session = *connection->session.sasl;
      const std::string& user = session.login->user;
      const std::optional<auth::Scram> scram = session.realm->scram;
      if (!session.login->stored ||
          (scram ? checks_.stored_credential(user, *scram).has_value() : image->users->contains(user)))
        return false;
      node_.clients->refused(
          connection->session.client.get(),
          connection_refusal(RefusalCause::login_ended, connection->listener(), "its user was deleted"),
          node_.runtime.now());
      // The open request may be the one that deletes the user.
      connection->close_when_sent();
      delayed_.after(2s, [connection] { connection->close(Closing::refusal_counted); });
      ++closed[user];
      return true;
    });
    for (const auto& [user, count] : closed)
      WEIR_INFO("closing the connections of the deleted user {}: {}", printable(user), count);
  }

  void reload_keys(std::function<void(Status)> done) override { checks_.reload_keys(std::move(done)); }

  void on_accepted(Connection& connection) override {
    const SaslSettings& settings = listeners_.at(connection.listener());
    connection.session.sasl = std::make_shared<SaslSession>(settings);
    connection.limit_frames(FrameLimits().frame_bytes_min, settings.frame_bytes_max);
  }

  bool intercept(Buffer& frame, ReplyTicket& ticket) override {
    SaslSession& session = *ticket.connection().session.sasl;
    if (session.state == State::complete && session.ends == MonoTime::max()) return false;
    if (session.state == State::raw_tokens) {
      step(as_string(frame), {std::move(ticket), std::nullopt});
      return true;
    }
    const int16_t key = load_be<int16_t>(frame.data());
    const bool is_handshake = key == wire::SaslHandshakeRequest::kApiKey;
    if (session.state == State::complete && !is_handshake) {
      if (node_.runtime.now() - grace(ticket.connection()) < session.ends) return false;
      ticket.refuse(RefusalCause::login_ended, "its login has expired, and it has not logged in again");
      return true;
    }
    if (session.state == State::handshake && key == wire::ApiVersionsRequest::kApiKey && session.versions_left-- > 0)
      return false;
    if (is_handshake && session.state != State::checking && session.state != State::failed)
      read<wire::SaslHandshakeRequest>(frame, std::move(ticket));
    else if (key == wire::SaslAuthenticateRequest::kApiKey && session.state == State::tokens)
      read<wire::SaslAuthenticateRequest>(frame, std::move(ticket));
    else if (key == wire::ApiVersionsRequest::kApiKey && session.state == State::tokens)
      read<wire::ApiVersionsRequest>(frame, std::move(ticket));
    else
      refuse_early(key, std::move(ticket));
    return true;
  }

  uint64_t reauthentications() const override { return reauthentications_; }
  LoginChecks& checks() override { return checks_; }
  const SaslSettings& settings_of(const std::string& listener) const override { return listeners_.at(listener); }

  bool takes_passwords() const override { return http_.takes_passwords(); }
  bool takes_tokens() const override { return http_.takes_tokens(); }
  void check_password(std::string user, std::string password, std::string host, Done done) override {
    http_.check_password(std::move(user), std::move(password), std::move(host), recording(std::move(done)));
  }
  void check_token(std::string token, std::string host, Done done) override {
    http_.check_token(std::move(token), std::move(host), recording(std::move(done)));
  }
  bool holds(const auth::Login& login, WallMillis now_ms) const override { return http_.holds(login, now_ms); }

 private:
  using State = SaslSession::State;
  using Step = SaslServer::Step;

  /// A request that was sent in time may have waited in the socket, with the next login behind it. So a login lasts
  /// longer by the time for which the node has not read. That has a limit, because a client can bring it about.
  static Duration grace(const Connection& connection) {
    constexpr Duration kGraceMax = std::chrono::minutes(1);  // twice the usual request.timeout.ms
    return std::min(connection.time_unread() - connection.session.sasl->unread_before_login, kGraceMax);
  }

  /// A request that has no response yet. The connection takes no other until that is sent.
  struct Asked {
    Asked(ReplyTicket taken, std::optional<wire::RequestHeader> given)
        : ticket(std::make_shared<ReplyTicket>(std::move(taken))),
          connection(ticket->connection().shared_from_this()),
          header(std::move(given)) {
      ticket->hold_others();
    }
    SaslSession& session() const { return *connection->session.sasl; }
    template <class Response>
    BufferChain encode(const Response& response) const {
      return wire::encode_response(response, header->api_version, header->correlation_id);
    }

    std::shared_ptr<ReplyTicket> ticket;
    ConnectionPtr connection;
    std::optional<wire::RequestHeader> header;  // a raw token has none
  };

  template <class Request>
  void read(const Buffer& frame, ReplyTicket ticket) {
    auto parsed = wire::parse_request(frame);
    const int16_t version = parsed ? parsed->header.api_version : int16_t{-1};
    if (version < Request::kMinVersion || version > Request::kMaxVersion)
      return ticket.refuse(RefusalCause::malformed_request,
                           "its login request has an unknown version or a malformed header");
    const auto request = wire::decode<Request>(parsed->body, version);
    if (!request) return ticket.refuse(RefusalCause::malformed_request, "its login request cannot be read");
    parsed->header.client_id.reset();
    serve(*request, {std::move(ticket), std::move(parsed->header)});
  }

  template <class Response>
  void out_of_turn(const Asked& asked) {
    record(*asked.connection, "", fmt::format("it sent {} out of turn", wire::find_api(Response::kApiKey)->name));
    Response response;
    response.error_code = static_cast<int16_t>(ErrorCode::illegal_sasl_state);
    fail(asked, asked.encode(response));
  }

  void serve(const wire::ApiVersionsRequest&, const Asked& asked) { out_of_turn<wire::ApiVersionsResponse>(asked); }

  void serve(const wire::SaslHandshakeRequest& request, const Asked& asked) {
    SaslSession& session = asked.session();
    const std::vector<Realm>& realms = session.settings.realms;
    const bool raw = asked.header->api_version == 0;
    if (session.state == State::tokens || (raw && session.login))
      return out_of_turn<wire::SaslHandshakeResponse>(asked);
    wire::SaslHandshakeResponse response;
    for (const Realm& realm : realms) response.mechanisms.push_back(realm.mechanism);
    const auto realm = std::ranges::find(realms, request.mechanism, &Realm::mechanism);
    if (realm == realms.end()) {
      record(*asked.connection, "",
             request.mechanism == "GSSAPI" ? "Kerberos (GSSAPI) is not supported; set the client's sasl.mechanism"
                                           : "its mechanism is not in sasl.enabled.mechanisms");
      response.error_code = static_cast<int16_t>(ErrorCode::unsupported_sasl_mechanism);
      return fail(asked, asked.encode(response));
    }
    if (!session.login) session.realm = &*realm;
    if (session.realm != &*realm) {
      session.late_error = fmt::format(
          "SASL mechanism '{}' requested by client is not supported for re-authentication of mechanism '{}'",
          realm->mechanism, session.realm->mechanism);
    }
    session.server = std::make_shared<SaslServer>(checks_, *realm, asked.connection->peer().host,
                                                  session.login.has_value());
    session.state = raw ? State::raw_tokens : State::tokens;
    if (raw) asked.connection->limit_frames(0, session.settings.frame_bytes_max);
    if (session.login) return reply_apart(asked, asked.encode(response));
    asked.ticket->reply(asked.encode(response));
  }

  /// If the response to a repeated handshake arrives together with an earlier one, the Java client leaves it unread in
  /// its TLS buffer until a request times out. So it follows after a pause.
  void reply_apart(const Asked& asked, BufferChain response) {
    constexpr Duration kPause = std::chrono::milliseconds(20);
    const Connection& c = *asked.connection;
    if (c.closed() || (c.open_requests() == 1 && c.held_bytes() == 0 && node_.runtime.now() - c.last_taken() >= kPause))
      return asked.ticket->reply(std::move(response));
    delayed_.after(kPause, [this, asked, response = std::move(response)] { reply_apart(asked, response); });
  }

  void serve(const wire::SaslAuthenticateRequest& request, const Asked& asked) {
    const SaslSession& session = asked.session();
    if (session.late_error.empty()) return step(as_string(request.auth_bytes), asked);
    record(*asked.connection, session.login->user, session.late_error);
    refuse(asked, session.late_error);
  }

  void step(std::string_view message, const Asked& asked) {
    const State before = std::exchange(asked.session().state, State::checking);
    const auto server = asked.session().server;
    server->step(message, [this, asked, before](const Step& step) {
      const LoginVerdict& verdict = step.verdict;
      if (verdict.code == ErrorCode::sasl_authentication_failed || verdict.code == ErrorCode::limit_reached)
        record(*asked.connection, verdict.user, asked.session().realm->mechanism + ": " + verdict.reason);
      if (verdict.wait == Duration{0}) return carry_out(step, asked, before);
      delayed_.after(verdict.wait, [this, step, asked, before] { carry_out(step, asked, before); });
    });
  }

  void carry_out(const Step& step, const Asked& asked, State before) {
    switch (step.kind) {
      case Step::Kind::challenge:
        asked.session().state = before;
        return send(asked, step.message, 0);
      case Step::Kind::accepted:
        return accept(asked, step);
      case Step::Kind::refused:
        return refuse(asked, step.message);
      case Step::Kind::undecided:
        return delayed_.after(delay_, [asked, why = step.verdict.reason] {
          asked.ticket->refuse(RefusalCause::login_undecided, "its login cannot be checked: " + why);
        });
    }
  }

  void accept(const Asked& asked, const Step& step) {
    if (asked.connection->closed()) return;
    SaslSession& session = asked.session();
    const LoginVerdict& login = step.verdict;
    if (login.stored && !checks_.users()->contains(login.user))
      return asked.ticket->refuse(RefusalCause::login_failed, "its user was deleted while the login was held back");
    if (session.login && session.login->user != login.user) {
      const std::string text = fmt::format("Cannot change principals during re-authentication from User.{}: User.{}",
                                           session.login->user, login.user);
      record(*asked.connection, login.user, text);
      return refuse(asked, text);
    }
    // KIP-368. A token that passed only because of the clock skew has no time left, but 0 would mean "no limit".
    int64_t lifetime_ms = session.realm->session_ms_max;
    if (login.expires_ms) {
      const int64_t left_ms = *login.expires_ms - node_.runtime.wall_now();
      lifetime_ms = std::clamp<int64_t>(left_ms, 1, lifetime_ms > 0 ? lifetime_ms : config::kLongestMs);
    }
    if (lifetime_ms > 0) session.ends = node_.runtime.now() + std::chrono::milliseconds(lifetime_ms);
    if (login.expires_ms && *login.expires_ms <= node_.runtime.wall_now()) session.ends = node_.runtime.now();
    if (!session.login) {  // a later login must not undo WeirActFor
      asked.connection->session.identity.principal = "User:" + login.user;
      asked.connection->session.authenticated = true;
      asked.connection->unlimit_frames();
      node_.clients->on_login(asked.connection->session.identity, asked.connection->listener());
      record_success({"User:" + login.user, asked.connection->peer().host}, session.realm->mechanism);
    } else {
      ++reauthentications_;
    }
    if (login.stored && !(session.login && session.login->stored)) watch(asked.connection);
    session.unread_before_login = asked.connection->time_unread();
    session.login = login;
    session.state = State::complete;
    session.server.reset();
    send(asked, step.message, lifetime_ms);
  }

  void watch(const ConnectionPtr& connection) {
    if (of_stored_users_.size() >= prune_at_) {
      std::erase_if(of_stored_users_, [](const auto& entry) { return entry.expired(); });
      prune_at_ = 2 * of_stored_users_.size() + 64;
    }
    of_stored_users_.push_back(connection);
  }

  static void send(const Asked& asked, const std::string& message, int64_t lifetime_ms) {
    if (asked.header) {
      return asked.ticket->reply(
          asked.encode(wire::SaslAuthenticateResponse{0, "", {message.begin(), message.end()}, lifetime_ms}));
    }
    Buffer frame = Buffer::copy_of(as_bytes(std::string(4, '\0') + message));
    store_be(frame.data(), static_cast<int32_t>(message.size()));
    asked.ticket->reply({std::move(frame)});
  }

  /// With raw tokens there is no way to send an error.
  void refuse(const Asked& asked, const std::string& text) {
    const wire::SaslAuthenticateResponse response{
        static_cast<int16_t>(ErrorCode::sasl_authentication_failed), text, {}, 0};
    fail(asked, asked.header ? asked.encode(response) : BufferChain());
  }

  void refuse_early(int16_t key, ReplyTicket ticket) {
    const Asked asked(std::move(ticket), std::nullopt);
    const wire::ApiRow* row = wire::find_api(key);
    record(*asked.connection, "",
           fmt::format("it sent {} without having logged in; the listener {} needs SASL",
                       row ? row->name : "an unknown request", asked.connection->listener()));
    fail(asked, {});
  }

  /// Sends the last response after connection.failed.authentication.delay.ms, and closes the connection.
  void fail(const Asked& asked, BufferChain response) {
    asked.session().state = State::failed;
    count_failure(*asked.connection, {.host = asked.connection->peer().host}, "its login failed");
    delayed_.after(delay_, [this, asked, response = std::move(response)] {
      if (response.empty()) return asked.ticket->close_connection(Closing::refusal_counted);
      // kafka-python drops a response that it reads together with the end of the stream.
      constexpr Duration kTimeToRead = std::chrono::milliseconds(500);
      asked.connection->mute_until(node_.runtime.now() + 2 * kTimeToRead);
      asked.ticket->reply(response);
      delayed_.after(kTimeToRead, [connection = asked.connection] { connection->close_when_sent(); });
    });
  }

  void record(const Connection& connection, const std::string& user, std::string what) {
    const auth::Identity claimed{user.empty() ? auth::kAnonymous : "User:" + user, connection.peer().host};
    // A name that no user has may be a password in the wrong field, so only the audit log gets it.
    const Realm* realm = connection.session.sasl->realm;
    const bool known = node_.quorum.image()->users->contains(user) || (realm && realm->passwords.contains(user));
    count_failure(connection, known ? claimed : auth::Identity{.host = claimed.host}, what);
    node_.authority.refused({auth::Refusal::Kind::login, claimed, std::move(what)});
  }

  /// Once for a connection. With OAUTHBEARER, a client may leave between the verdict and the last response.
  void count_failure(const Connection& connection, const auth::Identity& claimed, const std::string& why) {
    if (std::exchange(connection.session.sasl->failure_counted, true)) return;
    const MonoTime now = node_.runtime.now();
    const auto client = connection.session.is_own ? nullptr
                                                  : node_.clients->client(connection.session.client_id, claimed, now);
    node_.clients->refused(client.get(), connection_refusal(RefusalCause::login_failed, connection.listener(), why),
                           now);
  }

  /// Clients log in for each connection, so the audit log gets only the first of each hour.
  void record_success(const auth::Identity& who, const std::string& way) {
    constexpr size_t kPerHourMax = 1000;
    if (node_.runtime.now() >= hour_ends_) {
      hour_ends_ = node_.runtime.now() + std::chrono::hours(1);
      recorded_.clear();
      recorded_users_ = {};
    }
    if (!node_.audit || !recorded_users_.has_room(who.principal, kPerHourMax) ||
        !recorded_.insert({who.principal, who.host, way}).second)
      return;
    recorded_users_.take(who.principal);
    node_.audit({who, "LOGIN", way});
  }

  /// A success is always reported on the event loop.
  Done recording(Done done) {
    return [this, done = std::move(done)](Result<auth::Login> login) {
      if (login) record_success(login->who, "HTTP");
      done(std::move(login));
    };
  }

  Services& node_;
  const Duration delay_;
  std::map<std::string, SaslSettings> listeners_;
  LoginChecks checks_;
  DelayedTasks delayed_;
  HttpLogins http_;
  std::vector<std::weak_ptr<Connection>> of_stored_users_;
  size_t prune_at_ = 0;
  uint64_t reauthentications_ = 0;
  std::set<std::array<std::string, 3>> recorded_;
  Shares recorded_users_;
  MonoTime hour_ends_{0};
};

}  // namespace

Result<std::unique_ptr<Authenticator>> Authenticator::open(Services& node, const ListenPlan& plan) {
  std::unique_ptr<NodeAuthenticator> made;
  for (const ListenerSpec& listener : plan.open) {
    if (!plan.protocol_of(listener.name).sasl) continue;
    if (!made) made = std::make_unique<NodeAuthenticator>(node);
    const bool for_peers = std::ranges::count(node.peer_listeners, listener.name) > 0;
    TRY(made->add({listener.name, !plan.is_controller(listener.name),
                   for_peers ? ascii_upper(client_settings(node.config, plan, listener.name)["sasl.mechanism"]) : ""}));
  }
  if (made) node.quorum.add_listener(*made);
  return std::unique_ptr<Authenticator>(std::move(made));
}

}  // namespace weir::broker
