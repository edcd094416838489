#include "web/http/server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <stdexcept>
#include <string>

#include <fmt/ranges.h>

#include "base/service/memory_credit.h"
#include "base/text/url_text.h"
#include "tests/base/service/any_permission.h"
#include "tests/web/fake_backend.h"
#include "tests/web/raw_client.h"
#include "web/http/routes.h"

// On loopback with port 0, over plain sockets, so that malformed input can be sent. Waits are reads with a deadline,
// never sleeps.
namespace weir::web {
namespace {
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;
using Clock = std::chrono::steady_clock;

uint64_t seq_of(const std::string& message) { return std::stoull(message.substr(message.find("\"seq\":") + 6)); }

class WebServerTest : public testing::Test {
 protected:
  /// Routes that respond with what they got.
  void SetUp() override {
    const auto echo = [this](const Request& r, const Respond& respond) {
      ++calls;
      if (r.body == "throw") throw std::logic_error("thrown");
      respond(text_reply(200, fmt::format("{} [{}] {} {} ({})", r.method, fmt::join(r.names, "|"), r.query,
                                          r.content_encoding, r.principal)));
    };
    routes.add({"POST", "/v1/jobs", service::kAnyWrite, echo});
    routes.add({"POST", "/v1/jobs/NAME/pause", service::kAnyWrite, echo});
    routes.add({"DELETE", "/v1/jobs/NAME", service::kAnyWrite, echo});
    routes.add({"POST", "/v1/metrics", service::kAnyWrite, echo, {"application/x-protobuf"}, true});
    for (const char* method : {"GET", "POST"}) routes.add({method, "/v1/query/*", service::kAnyRead, echo});
  }
  void start() {
    auto status = server.start({{"127.0.0.1", 0}}, backend, routes, options);
    ASSERT_TRUE(status.ok()) << status.error().message();
    port = server.endpoints()[0].port;
  }
  std::string request(const std::string& line, const std::string& headers = "", const std::string& body = "") {
    Socket socket(port);
    socket.send(line + " HTTP/1.1\r\nHost: 127.0.0.1:" + std::to_string(port) + "\r\nConnection: close\r\n" + headers +
                (body.empty() ? "" : "Content-Length: " + std::to_string(body.size()) + "\r\n") + "\r\n" + body);
    return socket.answer();
  }
  FakeBackend backend;
  RouteTable routes;
  std::atomic<int> calls{0};
  WebOptions options;
  WebServer server;
  uint16_t port = 0;
};

TEST_F(WebServerTest, AStuckNodeIsNeitherAliveNorReady) {
  start();
  for (const bool stuck : {true, false}) {
    server.set_stuck(stuck);
    for (const char* line : {"GET /healthz", "GET /readyz", "GET /readyz?rolling"})
      EXPECT_THAT(request(line), StartsWith(stuck ? "HTTP/1.1 503" : "HTTP/1.1 200")) << line;
  }
}

TEST_F(WebServerTest, HealthReadyMetrics) {
  start();
  EXPECT_THAT(request("GET /healthz"), StartsWith("HTTP/1.1 200"));
  EXPECT_THAT(request("GET /readyz"), StartsWith("HTTP/1.1 200"));
  backend.is_ready = false;
  EXPECT_THAT(request("GET /readyz"), StartsWith("HTTP/1.1 503"));
  auto metrics = request("GET /metrics");
  EXPECT_THAT(metrics, HasSubstr("text/plain; version=0.0.4"));
  EXPECT_THAT(metrics, HasSubstr("weir_build_info 1"));
}

TEST_F(WebServerTest, PageWithPolicyAndEtag) {
  start();
  auto page = request("GET /");
  EXPECT_THAT(page, StartsWith("HTTP/1.1 200"));
  EXPECT_THAT(page, HasSubstr("Content-Security-Policy: default-src 'self'"));
  EXPECT_THAT(page, HasSubstr("X-Content-Type-Options: nosniff"));
  EXPECT_THAT(page, HasSubstr("Cache-Control: no-cache"));
  EXPECT_THAT(request("GET /topics/orders?q=1"), HasSubstr("text/html"));
  EXPECT_THAT(request("GET /nothing"), StartsWith("HTTP/1.1 404"));
  EXPECT_THAT(request("GET /../etc/passwd"), StartsWith("HTTP/1.1 404"));
  auto etag = page.substr(page.find("ETag: ") + 6);
  etag = etag.substr(0, etag.find("\r\n"));
  EXPECT_THAT(request("GET /", "If-None-Match: " + etag + "\r\n"), StartsWith("HTTP/1.1 304"));
}

TEST_F(WebServerTest, PlusIsABlankInAQueryOnly) {
  backend.groups.groups = {
      {.group_id = "a+b", .state = "Stable"}, {.group_id = "a b", .state = "Empty"}, {.group_id = "x/y"}};
  start();
  EXPECT_THAT(request("GET /v1/groups/a+b"), HasSubstr(R"("group_id":"a+b")"));
  EXPECT_THAT(request("GET /v1/groups/a%2Bb"), HasSubstr(R"("group_id":"a+b")"));
  EXPECT_THAT(request("GET /v1/groups/a%20b"), HasSubstr(R"("group_id":"a b")"));
  EXPECT_THAT(request("GET /v1/groups/x%2Fy"), HasSubstr(R"("group_id":"x/y")"));
  EXPECT_THAT(request("GET /v1/groups/%zz"), StartsWith("HTTP/1.1 404"));
  EXPECT_EQ(query_value("topic=a+b%2Bc", "topic"), "a b+c");
}

TEST_F(WebServerTest, OnlyANewViewTellsThatSomethingIsMissing) {
  start();
  EXPECT_THAT(request("GET /v1/topics"), StartsWith("HTTP/1.1 200"));
  const int polls = backend.cluster_polls;
  EXPECT_THAT(request("GET /v1/topics/new"), StartsWith("HTTP/1.1 404"));
  EXPECT_GT(backend.cluster_polls, polls);
}

TEST_F(WebServerTest, RequestsReachTheRouteThatFits) {
  start();
  EXPECT_THAT(request("POST /v1/jobs/a%20b/pause?x=1"), HasSubstr("POST [a b] x=1"));
  EXPECT_THAT(request("GET /v1/query"), HasSubstr("GET []"));
  EXPECT_THAT(request("POST /v1/query/a/b", "Content-Type: text/plain\r\n", "x"), HasSubstr("POST []"));
  EXPECT_EQ(calls, 3);
  for (const char* line : {"GET /v1/queryx", "GET /v1/jobs/a/pause", "POST /v1/jobs//pause", "DELETE /v1/jobs/a/b"})
    EXPECT_THAT(request(line), StartsWith("HTTP/1.1 404")) << line;
  EXPECT_THAT(request("POST /v1/jobs/a/resume"), HasSubstr("no such write: POST /v1/jobs, POST /v1/jobs/NAME/pause"));
  EXPECT_EQ(calls, 3);
}

TEST_F(WebServerTest, AHandlerThatThrowsFailsItsRequestAlone) {
  start();
  const auto reply = request("POST /v1/jobs", "Content-Type: application/json\r\n", "throw");
  EXPECT_THAT(reply, StartsWith("HTTP/1.1 500"));
  EXPECT_THAT(reply, HasSubstr("thrown"));
  EXPECT_THAT(request("GET /healthz"), StartsWith("HTTP/1.1 200"));
}

TEST_F(WebServerTest, JsonResources) {
  start();
  EXPECT_THAT(request("GET /v1/cluster"), HasSubstr(R"("quorum":{"leader":1,"epoch":3)"));
  EXPECT_THAT(request("GET /v1/nodes/2"), HasSubstr(R"("alive":false)"));
  EXPECT_THAT(request("GET /v1/nodes/9"), StartsWith("HTTP/1.1 404"));
  EXPECT_THAT(request("GET /v1/topics"), HasSubstr(R"("states":"ou")"));
  EXPECT_THAT(request("GET /v1/topics/orders"), HasSubstr(R"("min_insync_replicas":1)"));
  EXPECT_THAT(request("GET /v1/partitions?topic=orders"), HasSubstr(R"("partition":1)"));
  EXPECT_THAT(request("GET /v1/partitions?topic=other"), HasSubstr(R"("partitions":[])"));
  EXPECT_THAT(request("GET /v1/groups/payments"), HasSubstr(R"("lag":null)"));
  EXPECT_THAT(request("GET /v1/jobs"), HasSubstr(R"(INSERT INTO \"x\")"));
  EXPECT_THAT(request("GET /v1/dashboard"), HasSubstr(R"("current_metrics":{})"));
  EXPECT_THAT(request("GET /v1/series?range_ms=x"), StartsWith("HTTP/1.1 400"));
  EXPECT_THAT(request("GET /v1/unknown"), StartsWith("HTTP/1.1 404"));
  EXPECT_THAT(request("GET /v1/live"), StartsWith("HTTP/1.1 426"));
}

TEST_F(WebServerTest, HeadAndKeepAlive) {
  start();
  Socket socket(port);
  std::string host = "Host: localhost\r\n\r\n";
  socket.send("HEAD /healthz HTTP/1.1\r\n" + host);
  std::string head;
  while (head.find("\r\n\r\n") == std::string::npos && socket.receive()) head = socket.in;
  EXPECT_THAT(head, HasSubstr("Content-Length: 3"));
  EXPECT_TRUE(head.ends_with("\r\n\r\n"));
  socket.in.clear();
  socket.send("GET /healthz HTTP/1.1\r\n" + host + "GET /readyz HTTP/1.1\r\n" + host);
  EXPECT_THAT(socket.answer(), HasSubstr("ok"));
  EXPECT_THAT(socket.answer(), HasSubstr("ready"));
}

TEST_F(WebServerTest, MalformedAndOversizedInput) {
  options.header_bytes_max = 4096;
  options.body_bytes_max = 10'000;
  start();
  for (const char* bad :
       {"GARBAGE\r\n\r\n", "GET / HTTP/9.9\r\n\r\n", "GET / HTTP/1.1\r\nno colon here\r\n\r\n",
        "\x16\x03\x01\x02\x01\xFC\x03\x03\r\n\r\n", "POST /v1/jobs HTTP/1.1\r\nContent-Length: -5\r\n\r\n"}) {
    Socket socket(port);
    socket.send(bad);
    EXPECT_THAT(socket.answer(), StartsWith("HTTP/1.1 400")) << bad;
  }
  EXPECT_THAT(request("GET /", "X-Long: " + std::string(8000, 'x') + "\r\n"), StartsWith("HTTP/1.1 431"));
  EXPECT_THAT(request("POST /v1/jobs", "Content-Type: application/json\r\n", std::string(20'000, 'x')),
              StartsWith("HTTP/1.1 413"));
  EXPECT_THAT(request("PUT /v1/jobs"), StartsWith("HTTP/1.1 405"));
  EXPECT_THAT(request("GET http://127.0.0.1/"), StartsWith("HTTP/1.1 400"));
  EXPECT_THAT(request("GET /healthz"), StartsWith("HTTP/1.1 200"));
}

TEST_F(WebServerTest, WritesNeedOwnOriginAndTheTypeOfTheirRoute) {
  start();
  const std::string json = "Content-Type: application/json\r\n";
  EXPECT_THAT(request("POST /v1/jobs", json, "{}"), HasSubstr("(HTTP, loopback)"));
  EXPECT_THAT(request("POST /v1/jobs", json + "Origin: http://evil.example\r\n", "{}"), StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(request("POST /v1/jobs", "Content-Type: text/plain\r\n", "{}"), StartsWith("HTTP/1.1 415"));
  EXPECT_THAT(request("POST /v1/metrics", json, "{}"), StartsWith("HTTP/1.1 415"));
  EXPECT_EQ(calls, 1);
}

TEST_F(WebServerTest, MetricsMayBeLargerThanOtherBodies) {
  options.body_bytes_max = 4000;
  options.pushed_bytes_max = 8000;
  start();
  const std::string protobuf = "Content-Type: application/x-protobuf\r\n";
  EXPECT_THAT(request("POST /v1/metrics", protobuf + "Content-Encoding: gzip\r\n", std::string(5000, ' ')),
              HasSubstr("gzip"));
  EXPECT_THAT(request("POST /v1/metrics", protobuf, std::string(8001, ' ')), StartsWith("HTTP/1.1 413"));
  EXPECT_THAT(request("POST /v1/jobs", "Content-Type: application/json\r\n", std::string(4001, ' ')),
              StartsWith("HTTP/1.1 413"));
}

TEST_F(WebServerTest, ABodyDrawsOnTheNodesMemoryAndItsRouteWordsTheRefusal) {
  PartBytes caps;
  caps[MemoryPart::requests] = 1 << 20;
  options.memory = std::make_shared<service::NodeMemory>(MemoryBudget(1 << 20, caps), 1);
  Route logs{"POST", "/v1/logs", service::kAnyWrite, routes.all()[0].handle, {"application/x-protobuf"}, true};
  logs.word_error = [](std::string_view type, Reply& reply) { reply.content_type = type; };
  routes.add(logs);
  start();
  const std::string protobuf = "Content-Type: application/x-protobuf\r\n";
  const std::string never = request("POST /v1/logs", protobuf, std::string(300'000, ' '));
  EXPECT_THAT(never, testing::AllOf(StartsWith("HTTP/1.1 413"), HasSubstr(protobuf), HasSubstr("weir.memory.bytes")));

  auto other = std::make_unique<service::MemoryCredit>(options.memory, "other");
  ASSERT_TRUE(other->take_body(250'000));
  EXPECT_THAT(request("POST /v1/logs", protobuf, "tiny"), StartsWith("HTTP/1.1 200"));
  const std::string head = "POST /v1/logs HTTP/1.1\r\nHost: 127.0.0.1\r\n" + protobuf, body(0x10000, ' ');
  Socket chunked(port), waiting(port);
  waiting.send(head + "Content-Length: 65536\r\n\r\n" + body);
  chunked.send(head + "Transfer-Encoding: chunked\r\n\r\n10000\r\n" + body + "\r\n0\r\n\r\n");
  EXPECT_THAT(chunked.answer(), testing::AllOf(StartsWith("HTTP/1.1 503"), HasSubstr("Retry-After: 1")));
  EXPECT_EQ(calls, 1);
  other.reset();
  EXPECT_THAT(waiting.answer(), StartsWith("HTTP/1.1 200"));
}

TEST_F(WebServerTest, TokenIsAskedForWhenConfigured) {
  options.token = "s3cret";
  start();
  EXPECT_THAT(request("DELETE /v1/jobs/a"), StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(request("DELETE /v1/jobs/a", "Authorization: Bearer no\r\n"), StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(request("DELETE /v1/jobs/a", "Authorization: Bearer s3cret\r\n"), HasSubstr("(HTTP, token)"));
  EXPECT_THAT(request("POST /v1/query"), StartsWith("HTTP/1.1 200"));
  EXPECT_THAT(request("GET /v1/jobs"), StartsWith("HTTP/1.1 200"));
}

TEST_F(WebServerTest, AReadThatIsAnActionNeedsWhatAWriteNeedsAndItsUsersWill) {
  routes.add({"GET", "/v1/outside", service::kAnyRead, [this](const Request& r, const Respond& respond) {
                if (r.action != "a file") return respond(service::action_reply("a file"));
                ++calls;
                respond(text_reply(200, "done"));
              }});
  options.token = "s3cret";
  start();
  EXPECT_THAT(request("GET /v1/outside"), HasSubstr("WWW-Authenticate: Bearer"));
  const std::string token = "Authorization: Bearer s3cret\r\n";
  const std::string own = fmt::format("Origin: http://127.0.0.1:{}\r\n", port),
                    page = own + "X-Requested-With: weir\r\n";
  for (const std::string& headers : std::vector<std::string>{
           "Sec-Fetch-Site: cross-site\r\n", "Sec-Fetch-Site: same-site\r\n", "Sec-Fetch-Site: same-origin\r\n",
           "Sec-Fetch-Site: none\r\n", "Origin: http://other.example\r\n", "Origin: null\r\n",
           "Origin: http://other.example\r\nX-Weir-Action: run\r\n", page})
    EXPECT_THAT(request("GET /v1/outside", token + headers), StartsWith("HTTP/1.1 403")) << headers;
  EXPECT_EQ(calls, 0);
  for (const std::string& headers : std::vector<std::string>{"", own, page + "X-Weir-Action: run\r\n"})
    EXPECT_THAT(request("GET /v1/outside", token + headers), StartsWith("HTTP/1.1 200")) << headers;
  EXPECT_EQ(calls, 3);
}

TEST_F(WebServerTest, ForeignHostAndOriginAreRefused) {
  start();
  Socket socket(port);
  socket.send("GET /v1/cluster HTTP/1.1\r\nHost: rebound.example\r\n\r\n");
  EXPECT_THAT(socket.answer(), StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(Ws(port, "Origin: http://evil.example\r\n").handshake, StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(Ws(port, "Origin: http://127.0.0.1:" + std::to_string(port) + "\r\n").handshake,
              StartsWith("HTTP/1.1 101"));
}

TEST_F(WebServerTest, LiveSnapshotDeltaAndResume) {
  start();
  uint64_t seen = 0;
  std::string epoch;
  {
    Ws ws(port);
    auto hello = ws.message();
    EXPECT_THAT(hello, HasSubstr("\"op\":\"hello\""));
    epoch = hello.substr(hello.find("\"epoch\":\"") + 9, 16);
    ws.send(R"({"op":"sub","id":1,"channel":"replication","params":{"topic":"orders"}})");
    EXPECT_THAT(ws.message(), HasSubstr("\"op\":\"snapshot\""));
    backend.set_cluster(FakeBackend::sample(200));
    auto delta = ws.message_with("\"op\":\"delta\"");
    EXPECT_THAT(delta, HasSubstr("\"high_watermark\":200"));
    seen = seq_of(delta);
  }
  Ws again(port);
  again.message();
  again.send(R"({"op":"sub","id":5,"channel":"replication","params":{"topic":"orders"},"from_seq":)" +
             std::to_string(seen) + ",\"epoch\":\"" + epoch + "\"}");
  auto first = again.message();
  EXPECT_THAT(first, HasSubstr("\"op\":\"delta\",\"id\":5,\"prev\":" + std::to_string(seen)));
  backend.set_cluster(FakeBackend::sample(300));
  EXPECT_THAT(again.message_with("\"high_watermark\":300"), HasSubstr("\"op\":\"delta\""));
}

TEST_F(WebServerTest, SeriesRowArrivesAtOnce) {
  start();
  backend.sink->table(sample_table());
  Ws ws(port);
  ws.send(R"({"op":"sub","id":1,"channel":"series","params":{"range_ms":60000}})");
  EXPECT_THAT(ws.message_with("\"op\":\"snapshot\""), HasSubstr("\"channel\":\"series\""));
  auto begun = Clock::now();
  backend.sink->rows({sample_row("checkout", 1000, 42)});
  EXPECT_THAT(ws.message_with("[\"checkout\"]"), HasSubstr("[42,null]"));
  EXPECT_LT(Clock::now() - begun, std::chrono::seconds(1));
}

TEST_F(WebServerTest, BadLiveMessagesAreAnsweredNotFatal) {
  options.message_bytes_max = 2000;
  start();
  Ws ws(port);
  ws.message();
  ws.send("not json");
  EXPECT_THAT(ws.message(), HasSubstr("\"op\":\"error\""));
  ws.send(R"({"op":"sub","id":1,"channel":"secrets"})");
  EXPECT_THAT(ws.message(), HasSubstr("no channel 'secrets'"));
  ws.send(R"({"op":"sub","id":-1,"channel":"jobs"})");
  EXPECT_THAT(ws.message(), HasSubstr("\"op\":\"error\""));
  ws.send(R"({"op":"unsub","id":77})");
  ws.send(R"({"op":"ping"})");
  EXPECT_EQ(ws.message(), R"({"op":"pong"})");
  ws.send(std::string(4000, ' '));
  EXPECT_EQ(ws.message(), "");
  EXPECT_THAT(request("GET /healthz"), StartsWith("HTTP/1.1 200"));
}

TEST_F(WebServerTest, SlowClientHoldsNobodyUpAndIsToldOfTheGap) {
  options.resume_deltas_max = 5;
  options.rows_interval = std::chrono::milliseconds(1);
  options.gather = std::chrono::milliseconds(1);
  start();
  backend.sink->table(sample_table());
  Ws slow(port, "", 4096), quick(port);
  slow.send(R"({"op":"sub","id":1,"channel":"series"})");
  quick.send(R"({"op":"sub","id":1,"channel":"series"})");
  slow.message_with("\"op\":\"snapshot\"");
  quick.message_with("\"op\":\"snapshot\"");
  for (int i = 0; i < 60; ++i) {  // several MB, of which the slow one reads nothing
    std::vector<SeriesRow> rows;
    std::string name(300, 'k');
    for (int r = 0; r < 100; ++r) rows.push_back(sample_row(name + std::to_string(r), i * 1000, i));
    backend.sink->rows(std::move(rows));
    ASSERT_NE(quick.message_with(",[" + std::to_string(i) + ",null]"), "") << i;
  }
  auto caught_up = slow.message_with("\"gap\":true");
  EXPECT_THAT(caught_up, HasSubstr("\"op\":\"snapshot\""));
  EXPECT_THAT(caught_up, HasSubstr("[59,null]"));
}

TEST_F(WebServerTest, PingsAndDropsWhoDoesNotAnswer) {
  options.ping_interval = std::chrono::milliseconds(50);
  start();
  Ws ws(port);
  ws.message();
  EXPECT_EQ(ws.message(), "");  // closed by the server: the pings were not answered
  EXPECT_GE(ws.pings, 1);
}

TEST_F(WebServerTest, ConnectionsAreBounded) {
  options.connections_max = 2;
  start();
  Ws first(port), second(port);
  EXPECT_THAT(second.handshake, StartsWith("HTTP/1.1 101"));
  Socket third(port);
  third.send("GET /healthz HTTP/1.1\r\n\r\n");
  EXPECT_THAT(third.until_closed(), Not(HasSubstr("200 OK")));
}

TEST_F(WebServerTest, IdleConnectionsKeepNobodyOut) {
  options.connections_max = 8;
  start();
  std::vector<std::unique_ptr<Socket>> idle;
  for (int i = 0; i < 40; ++i) {
    idle.push_back(std::make_unique<Socket>(port));
    if (i % 2) idle.back()->send("POST /v1/jobs HTTP/1.1\r\nContent-Length: 9\r\n\r\n{");  // and one that never ends
  }
  EXPECT_THAT(request("GET /healthz"), StartsWith("HTTP/1.1 200"));
  EXPECT_FALSE(idle[0]->receive());  // the one that waited longest had to go
}

TEST_F(WebServerTest, WebSocketsLeaveRoomForRequests) {
  options.connections_max = 8;
  start();
  std::vector<std::unique_ptr<Ws>> pages;
  for (int i = 0; i < 7; ++i) {
    pages.push_back(std::make_unique<Ws>(port));
    EXPECT_NE(pages.back()->message(), "");
  }
  EXPECT_THAT(Ws(port).handshake, StartsWith("HTTP/1.1 503"));
  EXPECT_THAT(request("GET /healthz"), StartsWith("HTTP/1.1 200"));
}

TEST_F(WebServerTest, HalfARequestIsDroppedAfterItsTime) {
  options.request_timeout = std::chrono::milliseconds(100);
  start();
  Socket socket(port);
  socket.send("GET /healthz HTT");
  EXPECT_EQ(socket.until_closed(), "");
}

TEST_F(WebServerTest, StopEndsEverything) {
  start();
  Ws ws(port);
  ws.message();
  ws.send(R"({"op":"sub","id":1,"channel":"cluster"})");
  auto sink = backend.sink;
  server.stop();
  EXPECT_EQ(backend.sink, nullptr);
  sink->rows({sample_row("late", 0, 1)});
  EXPECT_FALSE(Socket(port).connected());
  server.stop();
}

TEST_F(WebServerTest, AnswersAfterStopAreIgnored) {
  start();
  {
    std::lock_guard lock(backend.mutex);
    backend.hold = true;
  }
  Socket socket(port);
  socket.send("GET /v1/cluster HTTP/1.1\r\nHost: localhost\r\n\r\n");
  while (backend.cluster_polls == 0) EXPECT_FALSE(socket.receive(5));
  server.stop();
  for (auto& held : backend.held) held(backend.cluster);
}

TEST_F(WebServerTest, BusyAndBadAddressesAreClearErrors) {
  start();
  WebServer other;
  FakeBackend second;
  auto busy = other.start({{"127.0.0.1", port}}, second, routes);
  EXPECT_EQ(busy.code(), ErrorCode::busy_address);
  EXPECT_THAT(busy.error().message(), HasSubstr(std::to_string(port)));
  WebServer foreign;
  EXPECT_EQ(foreign.start({{"192.0.2.1", 0}}, second, routes).code(), ErrorCode::invalid_argument);
}

TEST(ParseEndpoint, Forms) {
  EXPECT_EQ(parse_endpoint("http://127.0.0.1:8081")->port, 8081);
  EXPECT_EQ(parse_endpoint("[::1]:0")->host, "::1");
  EXPECT_EQ(parse_endpoint(":8080")->host, "0.0.0.0");
  EXPECT_EQ(parse_endpoint("HTTP://localhost:80/")->host, "localhost");
  EXPECT_TRUE(parse_endpoint("HTTPS://a:8443")->https);
  EXPECT_FALSE(parse_endpoint("a:8443")->https);
  for (const char* bad : {"", "localhost", "host:", "host:99999", "ftp://h:1", "::1", "[::1:80", "h:8x"})
    EXPECT_FALSE(parse_endpoint(bad).ok()) << bad;
}

}  // namespace
}  // namespace weir::web
