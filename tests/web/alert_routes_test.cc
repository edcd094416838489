#include "web/alert_routes.h"

#include <gtest/gtest.h>

#include "tests/web/direct_loop.h"
#include "tests/web/fake_backend.h"

namespace weir::web {
namespace {

/// A request from this machine.
HttpRequest request(std::string method, std::string type, std::string body) {
  HttpRequest r;
  r.method = std::move(method);
  r.content_type = std::move(type);
  r.body = std::move(body);
  r.access.host = "localhost:8080";
  r.access.peer_loopback = true;
  return r;
}

int status(FakeBackend& backend, const HttpRequest& r, std::string_view path, std::string_view query = "") {
  int out = 0;
  handle_alerts(r, path, query, backend, {}, std::make_shared<DirectLoop>(),
                [&out](const HttpReply& reply) { out = reply.status; });
  return out;
}

TEST(AlertRoutes, KnowTheirPaths) {
  for (const char* path : {"/v1/alerts", "/v1/alerts/silences/1", "/api/v1/rules", "/api/v1/alerts", "/api/v2/alerts"})
    EXPECT_TRUE(is_alert_path(path)) << path;
  for (const char* path : {"/v1/alertsx", "/api/v1/query", "/api/v2/status"}) EXPECT_FALSE(is_alert_path(path)) << path;
}

TEST(AlertRoutes, HandRequestsToTheBackend) {
  FakeBackend backend;
  EXPECT_EQ(status(backend, request("POST", "application/yaml", "groups: []"), "/v1/alerts/rules", "file=a%2Db"), 200);
  EXPECT_EQ(status(backend, request("HEAD", "", ""), "/v1/alerts"), 200);
  EXPECT_EQ(backend.alert_calls,
            (std::vector<std::string>{"POST /v1/alerts/rules a-b groups: []", "GET /v1/alerts  "}));
}

TEST(AlertRoutes, RefuseWhatAPageOfAnotherSiteCouldSend) {
  FakeBackend backend;
  EXPECT_EQ(status(backend, request("POST", "text/plain", "{}"), "/v1/alerts/silences"), 415);
  HttpRequest foreign = request("POST", "application/json", "{}");
  foreign.access.origin = "http://elsewhere.example";
  EXPECT_EQ(status(backend, foreign, "/v1/alerts/silences"), 403);
  EXPECT_TRUE(backend.alert_calls.empty());
}

}  // namespace
}  // namespace weir::web
