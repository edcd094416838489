#include "web/http/gate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <list>

#include <fmt/format.h>

#include "base/text/base64.h"
#include "tests/base/service/any_permission.h"
#include "tests/base/service/listed_rights.h"
#include "tests/web/fake_backend.h"
#include "tests/web/raw_client.h"

namespace weir::web {
namespace {
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

/// The password of each user is "pass:word"; the token "jwt" is carol's.
struct FixedLogins final : auth::Logins {
  bool takes_passwords() const override { return true; }
  bool takes_tokens() const override { return true; }
  void check_password(std::string user, std::string password, std::string host, Done done) override {
    ++checks;
    if (password != "pass:word" || !valid) return done(Error(ErrorCode::sasl_authentication_failed, "test", "wrong"));
    done(auth::Login{{"User:" + user, std::move(host)}});
  }
  void check_token(std::string token, std::string host, Done done) override {
    check_password("carol", token == "jwt" ? "pass:word" : "", std::move(host), std::move(done));
  }
  bool holds(const auth::Login& /*login*/, WallMillis /*now_ms*/) const override { return valid; }
  std::atomic<bool> valid{true};
  std::atomic<int> checks{0};
};

struct SilentBody final : BodyStream {
  void next(std::function<void(std::string, State)> /*take*/) override {}
};

class GateTest : public testing::Test {
 protected:
  void start(bool login_required = true, size_t connections_max = 512) {
    const auto echo = [](const Request& r, const Respond& respond) {
      respond(text_reply(200, fmt::format("[{}] {}", r.principal, r.rights.of_node() ? "node" : r.rights.who().host)));
    };
    routes.add({"GET", "/v1/me", kAnyRead, echo});
    routes.add({"POST", "/v1/me", kAnyWrite, echo});
    routes.add({"GET", "/v1/stream", kAnyRead,
                [](const Request&, const Respond& respond) { respond({.stream = std::make_shared<SilentBody>()}); }});
    WebOptions options{.token = "s3cret", .login_required = login_required, .authority = &acls, .logins = &logins};
    options.connections_max = connections_max;
    options.advertised_url = "https://ops.example/weir";
    ASSERT_TRUE(server.start({{"127.0.0.1", 0}}, backend, routes, options));
    port = server.endpoints()[0].port;
  }
  std::string head(const std::string& line, const std::string& headers) const {
    return fmt::format("{} HTTP/1.1\r\nHost: 127.0.0.1:{}\r\n{}\r\n", line, port, headers);
  }
  std::string ask(const std::string& line, const std::string& headers = "", const std::string& body = "") const {
    Socket socket(port);
    socket.send(
        head(line, fmt::format("{}Content-Type: application/json\r\nContent-Length: {}\r\n", headers, body.size())) +
        body);
    return socket.answer();
  }
  /// Returns the Cookie header.
  std::string log_in(const std::string& body = R"({"user":"alice","password":"pass:word"})") const {
    const std::string reply = ask("POST /v1/login", "", body);
    const size_t at = reply.find("weir_session_");
    EXPECT_NE(at, std::string::npos) << reply;
    return "Cookie: other=1; " + reply.substr(at, reply.find(';', at) - at) + "\r\n";
  }
  static std::string basic(const std::string& pair) { return "Authorization: Basic " + base64_of(pair) + "\r\n"; }

  FakeBackend backend;
  RouteTable routes;
  ListedRights acls;
  FixedLogins logins;
  WebServer server;
  uint16_t port = 0;
};

TEST_F(GateTest, ServesNextToNothingBeforeALogin) {
  start();
  for (const char* line : {"GET /healthz", "GET /readyz", "GET /", "GET /topics/orders", "GET /v1/login"})
    EXPECT_THAT(ask(line), StartsWith("HTTP/1.1 200")) << line;
  for (const char* line : {"GET /v1/me", "POST /v1/me", "GET /metrics", "GET /v1/nothing", "POST /v1/nothing", "PUT /",
                           "POST /healthz", "POST /topics", "GET /v1/login/", "GET /healthz/../v1/me", "GET *"})
    EXPECT_THAT(ask(line), AllOf(StartsWith("HTTP/1.1 401"), HasSubstr("Basic realm"), Not(HasSubstr("/v1/me"))))
        << line;
  EXPECT_THAT(Ws(port).handshake, StartsWith("HTTP/1.1 401"));
  EXPECT_THAT(ask("GET /v1/me", "X-Requested-With: weir\r\n"),
              AllOf(HasSubstr("Bearer realm"), Not(HasSubstr("Basic"))));
}

TEST_F(GateTest, ReadsNoLargeBodyBeforeALogin) {
  start();
  for (const auto& [line, status] : {std::pair{"POST /v1/me", "401"}, {"POST /v1/login", "413"}, {"GET /", "413"}}) {
    Socket socket(port);
    socket.send(head(line, "Content-Length: 20000\r\nExpect: 100-continue\r\n"));
    EXPECT_THAT(socket.answer(), AllOf(StartsWith(std::string("HTTP/1.1 ") + status), HasSubstr("Connection: close")));
  }
}

TEST_F(GateTest, TakesPasswordsAndTokensInTheHeader) {
  start();
  for (const char* line : {"GET /v1/me", "POST /v1/me"})
    EXPECT_THAT(ask(line, basic("alice:pass:word")), HasSubstr("[User:alice] 127.0.0.1"));
  EXPECT_EQ(logins.checks, 1);
  EXPECT_THAT(ask("POST /v1/me", "Authorization: bearer jwt\r\n"), HasSubstr("[User:carol]"));
  EXPECT_THAT(ask("POST /v1/me", "Authorization: Bearer s3cret\r\n"), HasSubstr("[HTTP, token] node"));
  for (const char* value : {"", "Basic", "Basic !", "Basic YQ==", "Basic YTpi", "Bearer", "Bearer s3cre", "Digest a"})
    EXPECT_THAT(ask("GET /v1/me", fmt::format("Authorization: {}\r\n", value)), StartsWith("HTTP/1.1 401")) << value;
  logins.valid = false;
  EXPECT_THAT(ask("GET /v1/me", basic("alice:pass:word")), StartsWith("HTTP/1.1 401"));
}

TEST_F(GateTest, EachRequestOfAConnectionNeedsItsOwnLogin) {
  start();
  Socket socket(port);
  socket.send(head("GET /v1/me", basic("alice:pass:word")) + head("GET /v1/me", ""));
  EXPECT_THAT(socket.answer(), StartsWith("HTTP/1.1 200"));
  EXPECT_THAT(socket.answer(), StartsWith("HTTP/1.1 401"));
}

TEST_F(GateTest, ALoginSetsACookieForThisPort) {
  start();
  const std::string form = R"({"user":"alice","password":"pass:word"})";
  EXPECT_THAT(ask("POST /v1/login", "", form), AllOf(HasSubstr(fmt::format("Set-Cookie: weir_session_{}=", port)),
                                                     HasSubstr("HttpOnly; SameSite=Strict\r\n"),
                                                     HasSubstr(R"("user":"alice")"), HasSubstr("Alter weir:jobs")));
  EXPECT_THAT(ask("POST /v1/login", fmt::format("Origin: https://127.0.0.1:{}\r\n", port), form),
              HasSubstr("; Secure"));
  EXPECT_THAT(ask("POST /v1/login", "Origin: http://other.example\r\n", form), StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(ask("POST /v1/login", "", R"({"user":"alice","password":"x"})"),
              AllOf(StartsWith("HTTP/1.1 401"), Not(HasSubstr("Set-Cookie")), Not(HasSubstr("Basic"))));
  for (const char* body : {"", "{}", R"({"user":"alice"})", R"({"user":"a","token":"s3cret"})", R"({"s3cret":1})"})
    EXPECT_THAT(ask("POST /v1/login", "", body), AllOf(StartsWith("HTTP/1.1 400"), Not(HasSubstr("s3cret")))) << body;
  const std::string cookie = log_in();
  EXPECT_NE(cookie, log_in());
  EXPECT_THAT(ask("POST /v1/me", cookie), HasSubstr("[User:alice]"));
  EXPECT_THAT(ask("GET /v1/me", cookie + "Origin: http://127.0.0.1:1\r\n"), StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(ask("GET /v1/me", log_in(R"({"token":"s3cret"})")), HasSubstr("[HTTP, token] node"));
}

TEST_F(GateTest, TheEndOfALoginClosesItsWebSocketsAndStreams) {
  start();
  for (const bool logs_out : {true, false}) {
    const std::string cookie = log_in();
    Ws page(port, cookie);
    EXPECT_THAT(page.message(), HasSubstr("hello"));
    Socket stream(port);
    stream.send(head("GET /v1/stream", cookie));
    EXPECT_THAT(stream.answer(), StartsWith("HTTP/1.1 200"));
    if (logs_out) {
      EXPECT_THAT(ask("DELETE /v1/login", cookie), HasSubstr("Max-Age=0"));
    } else {
      logins.valid = false;
    }
    EXPECT_TRUE(page.is_closed_by_peer());
    EXPECT_TRUE(stream.is_closed_by_peer());
    EXPECT_THAT(ask("GET /v1/me", cookie), AllOf(StartsWith("HTTP/1.1 401"), HasSubstr("log in again")));
  }
}

TEST_F(GateTest, ThePrefixLeadsToTheSameRoutesWithTheSameRights) {
  start();
  EXPECT_THAT(ask("GET /weir"), HasSubstr("=\"/weir/"));
  EXPECT_THAT(ask("GET /weir/v1/me"), StartsWith("HTTP/1.1 401"));
  EXPECT_THAT(ask("POST /weir/v1/login", "", R"({"token":"s3cret"})"), HasSubstr("; Path=/weir;"));
  const std::string cookie = log_in();
  EXPECT_THAT(ask("GET /weir/v1/me", cookie), HasSubstr("[User:alice]"));
  // Or a client could get around a proxy's rules for paths.
  EXPECT_THAT(ask("GET /own/v1/me", cookie + "X-Forwarded-Prefix: /own\r\n"), StartsWith("HTTP/1.1 404"));
}

/// Logs in at node 1, and then turns to node 2.
class SharedSessionTest : public GateTest {
 protected:
  void start_both(const char* second_token = "s3cret") {
    start();
    const Route keeper = server.share_sessions(1, nullptr);
    alice = kProxy + cookie_for(R"({"user":"alice","password":"pass:word"})");
    by_token = kProxy + cookie_for(R"({"token":"s3cret"})");
    ASSERT_TRUE(second.start({{"127.0.0.1", 0}}, second_backend, routes,
                             {.token = second_token, .login_required = true, .authority = &acls, .logins = &logins}));
    second.share_sessions(2, [this, keeper](BrokerId to, const Request& request, const auto& done) {
      if (to != 1 || !reachable) return done(ErrorCode::broker_not_available);
      keeper.handle(request, done);
    });
    port = second.endpoints()[0].port;
  }
  std::string cookie_for(const char* form) const {
    const std::string cookie = log_in(form);
    return "Cookie: weir_session_80" + cookie.substr(cookie.rfind('='));
  }

  static constexpr const char* kProxy = "X-Forwarded-Host: ops.example\r\n";
  std::string alice, by_token;
  std::atomic<bool> reachable{true};
  FakeBackend second_backend;
  WebServer second;
};

TEST_F(SharedSessionTest, AnotherNodeTakesOnlyWhatTheKeeperConfirms) {
  start_both();
  EXPECT_THAT(ask("POST /v1/me", alice), HasSubstr("[User:alice] 127.0.0.1"));
  EXPECT_THAT(ask("POST /v1/me", by_token), HasSubstr("[HTTP, token] node"));
  EXPECT_THAT(ask("POST /v1/me", alice + "Origin: http://other.example\r\n"), StartsWith("HTTP/1.1 403"));
  for (const char* start : {"=1.0", "=2.", "=3.", "=-1.", "=99999999999.", "=.", "="})
    EXPECT_THAT(ask("GET /v1/me", std::string(alice).replace(alice.find("=1."), 3, start)), StartsWith("HTTP/1.1 401"))
        << start;
  reachable = false;
  EXPECT_THAT(ask("GET /v1/me", alice), StartsWith("HTTP/1.1 401"));
  reachable = true;
  logins.valid = false;
  EXPECT_THAT(ask("GET /v1/me", alice), StartsWith("HTTP/1.1 401"));
}

TEST_F(SharedSessionTest, ATokenDoesNotOpenANodeThatHasAnother) {
  start_both("another");
  EXPECT_THAT(ask("GET /v1/me", by_token), StartsWith("HTTP/1.1 401"));
}

TEST_F(SharedSessionTest, ALogoutAtAnyNodeEndsTheSessionAtAll) {
  start_both();
  Ws page(port, alice);
  EXPECT_THAT(page.message(), HasSubstr("hello"));
  EXPECT_THAT(ask("DELETE /v1/login", alice), HasSubstr("Max-Age=0"));
  EXPECT_TRUE(page.is_closed_by_peer());
  port = server.endpoints()[0].port;
  EXPECT_THAT(ask("GET /v1/me", alice), StartsWith("HTTP/1.1 401"));
  EXPECT_THAT(ask("GET /v1/me", by_token), StartsWith("HTTP/1.1 200"));
}

TEST_F(GateTest, WithoutLoginsAnAuthorizerJudgesTheAnonymousUser) {
  start(false);
  EXPECT_THAT(ask("GET /v1/me", basic("admin:pass:word")), HasSubstr("[User:ANONYMOUS]"));
  EXPECT_THAT(ask("GET /v1/topics"), AllOf(StartsWith("HTTP/1.1 200"), Not(HasSubstr("orders"))));
  EXPECT_THAT(ask("GET /v1/topics", "Authorization: Bearer s3cret\r\n"), HasSubstr("orders"));
  EXPECT_THAT(ask("POST /v1/me"), StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(ask("POST /v1/login", "", R"({"token":"s3cret"})"), StartsWith("HTTP/1.1 409"));
}

TEST_F(GateTest, AForbiddenTopicIsAsMissingAsAnyOther) {
  start();
  const std::string cookie = log_in();
  for (const auto& [hidden, missing] :
       {std::pair{"topics/orders", "topics/nothing"}, {"groups/payments", "groups/nothing"}})
    EXPECT_EQ(ask(std::string("GET /v1/") + hidden, cookie), ask(std::string("GET /v1/") + missing, cookie));
  EXPECT_THAT(ask("GET /v1/jobs", cookie),
              AllOf(StartsWith("HTTP/1.1 403"), HasSubstr("Describe on Cluster weir:jobs")));
  acls.allow("alice Describe orders");
  EXPECT_THAT(ask("GET /v1/topics/orders", cookie), StartsWith("HTTP/1.1 200"));
}

TEST_F(GateTest, AUserWhoHasAllConnectionsKeepsNobodyElseOut) {
  start(true, 8);
  const std::string alice = basic("alice:pass:word"), bob = basic("bob:pass:word");
  std::list<Ws> pages;
  for (int i = 0; i < 7; ++i) EXPECT_THAT(pages.emplace_back(port, alice).message(), HasSubstr("hello"));
  EXPECT_THAT(Ws(port, alice).handshake, StartsWith("HTTP/1.1 503"));
  EXPECT_THAT(pages.emplace_back(port, bob).message(), HasSubstr("hello"));
  EXPECT_THAT(ask("GET /v1/me", alice), StartsWith("HTTP/1.1 503"));
  EXPECT_THAT(ask("GET /v1/me", basic("carol:pass:word")), StartsWith("HTTP/1.1 200"));
}

TEST_F(GateTest, AfterAGuessTheRightPasswordIsCheckedAgain) {
  start();
  for (const char* pair : {"alice:pass:word", "alice:guess", "alice:pass:word"}) ask("GET /v1/me", basic(pair));
  EXPECT_EQ(logins.checks, 3);
}

TEST_F(GateTest, GuessesOfTheTokenAreLimited) {
  start();
  std::list<Socket> guesses;
  for (int i = 0; i < 100; ++i) guesses.emplace_back(port).send(head("GET /v1/me", "Authorization: Bearer guess\r\n"));
  EXPECT_THAT(ask("GET /v1/me", basic("alice:pass:word")), StartsWith("HTTP/1.1 200"));
  EXPECT_LT(logins.checks, 60);
}

}  // namespace
}  // namespace weir::web
