#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http.hpp>
#include <boost/beast/websocket/rfc6455.hpp>
#include <optional>

#include <fmt/format.h>

#include "base/io/os_socket.h"
#include "base/service/registry_form.h"
#include "base/text/ascii.h"
#include "base/text/diag.h"
#include "base/util/check.h"
#include "web/http/peers.h"
#include "web/http/server_core.h"

namespace weir::web {
namespace {
namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using boost::system::error_code;
using service::BodyStream;

// The page may load from and connect to this server only (data: URLs are allowed for images); nobody may frame it.
constexpr const char* kContentSecurityPolicy =
    "default-src 'self'; img-src 'self' data:; object-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors "
    "'none'";

constexpr size_t kCountedTextMax = 1000;
/// Beast reads no more at a time than its buffer has room for.
constexpr size_t kBodyReadBytes = 32 << 10;
constexpr auto kLoginWaitMax = std::chrono::duration_cast<std::chrono::milliseconds>(auth::GuessPace::kWaitMax);

class HttpSession final : public Session, public std::enable_shared_from_this<HttpSession> {
 public:
  HttpSession(ServerCore& core, uint64_t id, WebStream stream) : core_(core), id_(id), stream_(std::move(stream)) {
    const asio::ip::address peer = peer_of(stream_.socket());
    peer_loopback_ = peer.is_loopback();
    peer_address_ = peer.to_string();
    io::set_connection_options(stream_.socket().native_handle());
  }

  void start(bool https) {
    if (!https) return read_header();
    waiting_since_ms_ = core_.loop->now_ms();
    stream_.expires_after(core_.options.request_timeout);
    stream_.accept_tls(core_.options.tls,
                       [self = shared_from_this()](WebStream::Handshake result) { self->on_handshake(result); });
  }

  void close() override {
    incoming_.reset();
    stream_.close();
  }
  const Caller* receiver() const override { return body_ && caller_ ? &*caller_ : nullptr; }
  std::optional<int64_t> waiting_since_ms() const override { return waiting_since_ms_; }
  std::string_view holder() const override {
    return caller_ && !waiting_since_ms_ ? caller_->principal : peer_address_;
  }

 private:
  using Parser = http::request_parser<http::string_body>;

  void on_handshake(WebStream::Handshake result) {
    if (result == WebStream::Handshake::failed) return finish();
    if (result == WebStream::Handshake::plain_text)
      return reply(text_reply(400, "This port takes only HTTPS: begin the address with https://\n"));
    const auto record_refusal = [this](const std::string& why) {
      const std::string subject = tls::presented_subject(*stream_.tls());
      const auth::Identity claimed{subject.empty() ? auth::kAnonymous : "User:" + subject, peer_address_};
      if (core_.options.authority)
        core_.options.authority->refused({auth::Refusal::Kind::login, claimed, "HTTPS: " + why});
    };
    if (result == WebStream::Handshake::bad_certificate) {
      record_refusal(stream_.failure());
      count(401, stream_.failure());
      return finish();
    }
    // Without a principal, the client can still log in in another way.
    const Result<std::string> principal = core_.options.tls->principal_of(*stream_.tls());
    if (!principal) record_refusal(principal.error().detail);
    if (principal && *principal != auth::kAnonymous) certified_ = *principal;
    read_header();
  }

  void read_header() {
    waiting_since_ms_ = core_.loop->now_ms();
    parser_.emplace();
    parser_->header_limit(static_cast<uint32_t>(core_.options.header_bytes_max));
    parser_->body_limit(UINT64_MAX);  // until the path is known
    stream_.expires_after(core_.options.request_timeout);
    http::async_read_header(stream_, buffer_, *parser_,
                            [self = shared_from_this()](error_code error, size_t) { self->on_header(error); });
  }

  /// It refers to the parser's header.
  AccessRequest access() const {
    const auto& request = parser_->get();
    const auto header = [&](beast::string_view name) -> std::optional<std::string_view> {
      const auto found = request.find(name);
      return found == request.end() ? std::nullopt : std::optional(to_std(found->value()));
    };
    AccessRequest out{.host = header("Host").value_or(""),
                      .origin = header("Origin"),
                      .fetch_site = header("Sec-Fetch-Site"),
                      .authorization = header("Authorization"),
                      .peer_loopback = peer_loopback_,
                      .cookie = header("Cookie").value_or(""),
                      .address = peer_address_,
                      .certified = certified_,
                      .tls = stream_.tls() != nullptr,
                      .from_page = header("Origin") || header("X-Requested-With")};
    out.from_browser = out.origin || out.fetch_site || header("User-Agent").value_or("").starts_with("Mozilla/");
    out.may_be_browser = header("Accept-Language") && !header("Sec-Fetch-Mode");
    // No page of another origin can make a browser send these headers.
    if (header("X-Requested-With") == "weir") out.clicked = false;
    if (header("X-Weir-Action") == "run") out.clicked = true;
    for (const auto& field : request) out.forwarded.note(to_std(field.name_string()), to_std(field.value()));
    const AccessRules& rules = core_.routes.rules();
    const bool is_public = is_for_public_url(out, rules);
    if (out.forwarded.prefix.empty() && (had_prefix_ || is_public)) out.forwarded.prefix = rules.prefix;
    return out;
  }

  void on_header(error_code error) {
    if (error) return on_read_error(error);
    auto& request = parser_->get();
    const std::string target = without_prefix(to_std(request.target()), core_.routes.rules().prefix);
    had_prefix_ = target != to_std(request.target());
    if (had_prefix_) request.target(target);
    keep_alive_ = request.keep_alive() && !core_.closing;
    http_version_ = request.version();
    head_ = request.method() == http::verb::head;
    wording_ = core_.routes.wording_of(to_std(request.method_string()), to_std(request.target()));
    const std::string_view type = to_std(request[http::field::content_type]), media = type.substr(0, type.find(';'));
    content_type_ = ascii_lower(media).append(type.substr(media.size()));
    pins_https_ = stream_.tls() != nullptr && may_pin_https(to_std(request[http::field::host]));
    const AccessRequest sender = access();
    exchange_ = core_.routes.classify(to_std(request.method_string()), to_std(request.target()),
                                      to_std(request[http::field::content_type]));
    exchange_.agent = to_std(request[http::field::user_agent]).substr(0, kCountedTextMax);
    exchange_.from_browser = sender.from_page || sender.from_browser;
    exchange_.has_credentials = sender.authorization.has_value();
    if (core_.options.login_required) stream_.expires_after(core_.options.request_timeout + kLoginWaitMax);
    core_.routes.admit(to_std(request.method_string()), to_std(request.target()), sender,
                       [weak = weak_from_this()](Admission admission) {
                         if (const auto self = weak.lock()) self->on_admission(std::move(admission));
                       });
  }

  void on_admission(Admission admission) {
    if (core_.options.login_required) stream_.expires_after(core_.options.request_timeout);
    caller_ = std::move(admission.caller);
    if (caller_ && !caller_->rights.of_node()) exchange_.who = caller_->rights.who();
    if (admission.refusal) {
      keep_alive_ = keep_alive_ && parser_->is_done();  // its body stays unread
      return reply(std::move(*admission.refusal));
    }
    body_limit_ = caller_ ? core_.routes.body_bytes_max(to_std(parser_->get().target()), core_.options)
                          : core_.options.login_bytes_max;
    if (parser_->content_length() > body_limit_) return on_read_error(http::error::body_limit);
    parser_->body_limit(body_limit_);
    parser_->eager(true);
    if (!parser_->is_done()) return await_room();
    asio::post(stream_.get_executor(), [self = shared_from_this()] { self->on_request(); });
  }

  void await_room() {
    credit_ = std::make_shared<service::MemoryCredit>(core_.options.memory, exchange_.who.principal);
    // The session owns the body, so its functions do not outlive the session.
    const auto body = std::make_shared<BodyQueue::Body>(credit_, parser_->content_length().value_or(0));
    body->admit = [this] { begin_body(); };
    body->refuse = [this](const Error& why) {
      if (!std::exchange(incoming_, nullptr)->is_arriving) return refuse_body(why);
      displaced_ = why;
      error_code ignored;
      stream_.socket().cancel(ignored);
    };
    incoming_ = body;
    stream_.expires_never();
    core_.bodies.add(body);
  }

  void begin_body() {
    stream_.expires_after(core_.options.request_timeout);
    if (incoming_->bytes > kBodyReadBytes || parser_->chunked()) buffer_.reserve(kBodyReadBytes);
    if (!beast::iequals(parser_->get()[http::field::expect], "100-continue")) return read_body();
    static constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
    asio::async_write(stream_, asio::buffer(kContinue), [self = shared_from_this()](error_code failed, size_t) {
      if (failed) return self->finish();
      self->read_body();
    });
  }

  void read_body() {
    http::async_read_some(stream_, buffer_, *parser_,
                          [self = shared_from_this()](error_code error, size_t) { self->on_body_read(error); });
  }

  void on_body_read(error_code error) {
    if (displaced_) return refuse_body(*std::exchange(displaced_, std::nullopt));
    if (error) return on_read_error(error);
    // A body in chunks cannot wait for more room, because others may wait for the room that it holds.
    const Status taken = parser_->chunked() ? credit_->take_body(parser_->get().body().size()) : Status();
    if (!taken) return refuse_body(taken.error());
    if (!parser_->is_done()) return read_body();
    incoming_.reset();
    on_request();
  }

  void refuse_body(const Error& why) {
    keep_alive_ = false;
    reply(service::error_reply(why));
  }

  /// The route's copy of the credit covers the request for as long as the route keeps it.
  void release_body() {
    if (!credit_) return;
    std::string().swap(parser_->get().body());
    incoming_.reset();
    credit_.reset();
    if (buffer_.capacity() >= kBodyReadBytes) buffer_.shrink_to_fit();
  }

  void on_read_error(error_code error) {
    if (error.category() != make_error_code(http::error::end_of_stream).category())
      return finish();  // the socket: reset, timeout, closed
    if (error == http::error::end_of_stream || error == http::error::partial_message) return finish();
    keep_alive_ = false;
    http_version_ = 11;
    head_ = false;
    if (error == http::error::header_limit)
      return reply(error_reply(431, "limit_reached",
                               fmt::format("the request header is larger than {} bytes; shorten the URL or the cookies",
                                           core_.options.header_bytes_max)));
    if (error == http::error::body_limit)
      return reply(error_reply(413, "limit_reached",
                               fmt::format("the request body is larger than {} bytes; split it", body_limit_)));
    reply(error_reply(400, "malformed", "this is not a valid HTTP request: " + error.message()));
  }

  void on_request() {
    if (caller_ && !core_.has_room(*caller_, core_.options.connections_max)) {
      keep_alive_ = false;
      return reply(error_reply(503, "limit_reached", "too many requests are open; try again in a moment"));
    }
    const auto& request = parser_->get();
    none_match_ = std::string(to_std(request[http::field::if_none_match]));
    gzip_ = to_std(request[http::field::accept_encoding]).find("gzip") != std::string_view::npos;
    Request in;
    const AccessRequest sender = access();
    in.method = std::string(to_std(request.method_string()));
    in.path = std::string(to_std(request.target()));
    root_ = root_link(sender.forwarded.prefix, in.path);
    in.content_type = content_type_;
    in.credit = credit_;
    in.content_encoding = std::string(to_std(request[http::field::content_encoding]));

    if (caller_ && beast::websocket::is_upgrade(request) && in.path.substr(0, in.path.find('?')) == "/v1/live") {
      // Libraries such as Python's websocket-client name an http:// Origin over TLS, too. Only a browser's counts.
      AccessRequest opener = sender;
      opener.tls = sender.tls && to_std(request[http::field::user_agent]).starts_with("Mozilla/");
      if (auto why = refuse_live(opener, core_.routes.rules()); !why.empty()) {
        keep_alive_ = false;
        return reply(error_reply(403, "permission_denied", why));
      }
      if (!core_.takes_live(*caller_)) {
        keep_alive_ = false;
        return reply(error_reply(503, "limit_reached", "too many pages are open"));
      }
      stream_.expires_never();
      core_.sessions[id_] = make_ws_session(core_, id_, std::move(stream_), std::move(*caller_), parser_->release());
      return;
    }
    // A login that is being checked may have to make room like an idle connection.
    if (caller_) waiting_since_ms_.reset();
    if (request["Confluent-Accept-Unknown-Properties"] == "true" &&
        service::is_registry_path(service::path_of_target(in.path)))
      in.path += in.path.find('?') == std::string::npos ? "?details=true" : "&details=true";
    in.address = peer_address_;
    in.body = std::move(parser_->get().body());
    exchange_.bytes_in = in.body.size();
    answered_ = false;
    core_.routes.handle(std::move(in), sender, caller_, [weak = weak_from_this()](HttpReply out) {
      // Called on the web thread while the core lives; the session may have closed meanwhile.
      if (auto self = weak.lock()) self->reply(std::move(out));
    });
    // No I/O is in flight while the backend works, so it is the core's table that keeps this session alive.
    if (!answered_) stream_.expires_never();
  }

  void count(int status, std::string_view body) {
    exchange_.who.host = peer_address_;
    exchange_.status = status;
    exchange_.bytes_out = body.size();
    if (status >= 400) exchange_.error_body = body.substr(0, kCountedTextMax);
    core_.count(std::exchange(exchange_, {}));
  }

  void reply(HttpReply out) {
    if (std::exchange(answered_, true) && response_) return;
    release_body();
    count(out.status, out.body);
    if (wording_) std::exchange(wording_, nullptr)(content_type_, out);
    waiting_since_ms_ = core_.loop->now_ms();
    http::response<http::string_body> response;
    response.version(http_version_);
    response.result(static_cast<unsigned>(out.status));
    response.set(http::field::server, "weir");
    response.set("Content-Security-Policy", kContentSecurityPolicy);
    response.set("X-Content-Type-Options", "nosniff");
    if (pins_https_) response.set("Strict-Transport-Security", "max-age=15552000");
    response.set("Referrer-Policy", "no-referrer");
    response.set("Cross-Origin-Resource-Policy", "same-origin");
    if (out.status == 429 || out.status == 503) response.set(http::field::retry_after, "1");
    for (const auto& [name, value] : out.headers) response.set(name, value);
    if (out.asset) {
      const bool is_page = out.asset->path == "/index.html";
      std::string etag(out.asset->etag);
      if (is_page) {
        etag.insert(1, root_);
        response.set("Content-Security-Policy", page_policy(core_.routes.rules().prefix));
      }
      response.set(http::field::content_type,
                   beast::string_view(out.asset->content_type.data(), out.asset->content_type.size()));
      response.set(http::field::etag, etag);
      response.set(http::field::cache_control, out.asset->hashed ? "public, max-age=31536000, immutable" : "no-cache");
      response.set(http::field::vary, "Accept-Encoding");
      if (!none_match_.empty() && none_match_.find(etag) != std::string::npos) {
        response.result(http::status::not_modified);
      } else if (is_page) {
        response.body() = page_under(out.asset->body, root_);
      } else if (gzip_ && !out.asset->gzip.empty()) {
        response.set(http::field::content_encoding, "gzip");
        response.body() = out.asset->gzip;
      } else {
        response.body() = out.asset->body;
      }
    } else {
      response.set(http::field::content_type, out.content_type);
      response.set(http::field::cache_control, "no-store");
      response.body() = std::move(out.body);
    }
    const bool streams = out.stream != nullptr;
    keep_alive_ = keep_alive_ && !streams;
    response.keep_alive(keep_alive_);
    size_t length = response.body().size();
    if (head_) response.body().clear();
    if (streams) response.chunked(http_version_ >= 11);
    if (!streams && response.result() != http::status::not_modified) response.content_length(length);
    if (!head_) body_ = std::move(out.stream);
    if (body_) end_when_peer_leaves();
    response_ = std::make_unique<http::response<http::string_body>>(std::move(response));
    serializer_.emplace(*response_);
    stream_.expires_after(core_.options.request_timeout);
    auto done = [self = shared_from_this()](error_code error, size_t) { self->on_written(error); };
    if (head_ || streams)
      http::async_write_header(stream_, *serializer_, std::move(done));
    else
      http::async_write(stream_, *serializer_, std::move(done));
  }

  void on_written(error_code error) {
    serializer_.reset();
    response_.reset();
    if (error) return finish();
    if (body_) return pull();
    if (keep_alive_ && !core_.closing) return read_header();
    stream_.shut_down();
    linger_until_ms_ = core_.loop->now_ms() + core_.options.request_timeout / std::chrono::milliseconds(1);
    linger();
  }

  /// A search may have nothing to write for minutes, so a failed write cannot be the only sign.
  void end_when_peer_leaves() {
    stream_.socket().async_wait(asio::socket_base::wait_read, [self = shared_from_this()](error_code) {
      if (self->body_) self->finish();
    });
  }

  void pull() {
    waiting_since_ms_.reset();
    stream_.expires_never();
    body_->next([loop = core_.loop, weak = weak_from_this()](std::string bytes, BodyStream::State state) {
      loop->post([weak, bytes = std::move(bytes), state]() mutable {
        if (const auto self = weak.lock(); self && self->body_) self->write_piece(std::move(bytes), state);
      });
    });
  }

  void write_piece(std::string bytes, BodyStream::State state) {
    const bool chunked = http_version_ >= 11;
    piece_ = chunked && !bytes.empty() ? fmt::format("{:x}\r\n{}\r\n", bytes.size(), bytes) : std::move(bytes);
    // A body that failed lacks the last chunk, so that nobody takes it for complete.
    if (chunked && state == BodyStream::State::ended) piece_ += "0\r\n\r\n";
    if (state != BodyStream::State::more) body_.reset();
    stream_.expires_after(core_.options.request_timeout);
    asio::async_write(stream_, asio::buffer(piece_),
                      [self = shared_from_this()](error_code error, size_t) { self->on_written(error); });
  }

  /// After the last response, reads what the peer still sends, for as long as a request may take. Many clients look at
  /// the response only when they have sent their whole body, and a reset would destroy it.
  void linger() {
    stream_.expires_after(std::chrono::seconds(2));
    sink_.resize(16 << 10);
    stream_.async_read_some(asio::buffer(sink_), [self = shared_from_this()](error_code error, size_t) {
      if (error || self->core_.loop->now_ms() > self->linger_until_ms_) return self->finish();
      self->linger();
    });
  }

  void finish() {
    body_.reset();
    close();
    core_.remove(id_);
  }

  ServerCore& core_;
  const uint64_t id_;
  WebStream stream_;
  beast::flat_buffer buffer_;
  std::optional<Parser> parser_;
  std::shared_ptr<service::MemoryCredit> credit_;  // of the request's body, until its response
  std::shared_ptr<BodyQueue::Body> incoming_;      // while that body waits or arrives
  std::optional<Error> displaced_;                 // why the read in flight was cancelled
  std::unique_ptr<http::response<http::string_body>> response_;
  std::optional<http::response_serializer<http::string_body>> serializer_;
  std::shared_ptr<BodyStream> body_;  // while more of it follows
  std::string none_match_, sink_, piece_;
  size_t body_limit_ = 0;
  int64_t linger_until_ms_ = 0;
  std::string peer_address_, certified_;
  service::HttpExchange exchange_;  // until its response
  std::optional<Caller> caller_;    // of the latest request
  std::string root_;                // its root_link()
  std::optional<int64_t> waiting_since_ms_;
  unsigned http_version_ = 11;
  Routes::Wording wording_ = nullptr;  // until the response
  std::string content_type_;
  bool had_prefix_ = false;
  bool peer_loopback_ = false, keep_alive_ = false, head_ = false, gzip_ = false, answered_ = true, pins_https_ = false;
};

}  // namespace

std::shared_ptr<Session> make_http_session(ServerCore& core, uint64_t id, WebStream stream, bool https) {
  auto session = std::make_shared<HttpSession>(core, id, std::move(stream));
  session->start(https);
  return session;
}

}  // namespace weir::web
