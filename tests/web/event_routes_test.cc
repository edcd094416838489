#include "web/event_routes.h"

#include <gtest/gtest.h>

#include "tests/web/direct_loop.h"
#include "tests/web/fake_backend.h"

namespace weir::web {
namespace {

int status(FakeBackend& backend, const std::string& method, std::string_view path, std::string_view query = "",
           const std::string& type = "application/json") {
  HttpRequest r;
  r.method = method;
  r.content_type = type;
  r.body = "{}";
  r.access.host = "localhost:8080";
  r.access.peer_loopback = true;
  int out = 0;
  handle_events(r, path, query, backend, {}, std::make_shared<DirectLoop>(),
                [&out](const HttpReply& reply) { out = reply.status; });
  return out;
}

TEST(EventRoutes, HandEntitiesToTheBackend) {
  FakeBackend backend;
  EXPECT_EQ(status(backend, "POST", "/v1/events/orders/a%2Fb"), 201);
  EXPECT_TRUE(backend.event_calls.back().write);
  EXPECT_EQ(backend.event_calls.back().topic, "orders");
  EXPECT_EQ(backend.event_calls.back().key, "a/b");
  EXPECT_FALSE(backend.event_calls.back().snapshot);
  EXPECT_EQ(status(backend, "GET", "/v1/events/orders/7/snapshot", "after=12&limit=3"), 201);
  EXPECT_FALSE(backend.event_calls.back().write);
  EXPECT_TRUE(backend.event_calls.back().snapshot);
  EXPECT_EQ(backend.event_calls.back().after, 12);
  EXPECT_EQ(backend.event_calls.back().limit, 3);
}

TEST(EventRoutes, RefuseWhatTheyDoNotKnow) {
  FakeBackend backend;
  EXPECT_EQ(status(backend, "DELETE", "/v1/events/orders/7"), 405);
  EXPECT_EQ(status(backend, "POST", "/v1/events/orders/7", "", "text/plain"), 415);
  EXPECT_EQ(status(backend, "GET", "/v1/events/orders"), 404);
  EXPECT_EQ(status(backend, "GET", "/v1/events/orders/7/history"), 404);
  EXPECT_EQ(status(backend, "GET", "/v1/events/orders/7", "after=x"), 400);
}

}  // namespace
}  // namespace weir::web
