#include "broker/security/throttles/throttles.h"

#include "broker/security/rights/node_authority.h"
#include "tests/broker/quota_world.h"

namespace weir::broker {
namespace {

/// Pieces of 4,000 bytes without end.
struct EndlessBody : service::BodyStream {
  void next(std::function<void(std::string, State)> take) override { take(std::string(4000, 'x'), State::more); }
};

struct MeteredRoutes : testing::Test {
  MeteredRoutes() {
    add("/write", auth::Quota::produce, {});
    add("/read", auth::Quota::fetch, {.body = std::string(15'000, 'x')});
    add("/stream", auth::Quota::fetch, {.stream = std::make_shared<EndlessBody>()});
    add("/other", auth::Quota::time, {});
    routes.set_meter(*w.node().services().throttles);
  }
  void add(const char* path, auth::Quota quota, const service::Reply& reply) {
    routes.add({"POST", path, service::reads(auth::Operation::describe, service::kNoResource, quota),
                [reply](const service::Request&, const service::Respond& respond) { respond(reply); }});
  }
  /// The reply comes before the event loop runs again.
  service::Reply call(const char* path, const std::string& user = "alice", size_t bytes = 0, bool charged = false) {
    service::Request request{.method = "POST", .path = path, .body = std::string(bytes, 'x'), .charged = charged};
    if (!user.empty()) request.rights = {w.node().services().authority, {"User:" + user}};
    service::Reply reply{.status = 0};
    routes.call(std::move(request), [&](service::Reply r) { reply = std::move(r); });
    return reply;
  }

  NodeWorld w;
  service::RouteTable routes;
};

TEST_F(MeteredRoutes, AUserOverTheQuotaGets429UntilTheStatedTime) {
  EXPECT_EQ(call("/write", "alice", 1 << 20).status, 200);
  set_quota(w, kEveryUser, auth::kProducerByteRate, 1000);
  EXPECT_EQ(call("/write", "alice", 15'000).status, 200);
  const service::Reply refused = call("/write");
  EXPECT_EQ(refused.status, 429);
  EXPECT_NE(refused.body.find("producer_byte_rate"), std::string::npos);
  ASSERT_EQ(refused.headers.at(0), (std::pair<std::string, std::string>{"Retry-After", "11"}));
  EXPECT_EQ(call("/write", "bob").status, 200);
  EXPECT_EQ(call("/write", "").status, 200) << "the node itself";
  EXPECT_EQ(call("/write", "alice", 0, true).status, 200) << "passed on by another node";
  EXPECT_EQ(call("/read").status, 200);
  w.world.run_for(11s);
  EXPECT_EQ(call("/write").status, 200);
}

TEST_F(MeteredRoutes, TheyShareTheUsersBudgetWithKafkaClients) {
  w.create("t");
  set_quota(w, kEveryUser, auth::kProducerByteRate, 1000);
  QuotaCaller c(w, "c", "app");
  c.become("alice");
  EXPECT_GT(c.produce(15'000), 0);
  EXPECT_EQ(call("/write").status, 429);
}

TEST_F(MeteredRoutes, ResponsesAndTimeCount) {
  set_quota(w, kEveryUser, auth::kConsumerByteRate, 1000);
  EXPECT_EQ(call("/read").status, 200);
  EXPECT_EQ(call("/read").status, 429);
  set_quota(w, kEveryUser, auth::kRequestPercentage, 1e-4);
  EXPECT_EQ(call("/other").status, 200);
  EXPECT_EQ(call("/other").status, 429);
}

TEST_F(MeteredRoutes, AStreamIsSlowedDown) {
  set_quota(w, kEveryUser, auth::kConsumerByteRate, 1000);
  auto stream = call("/stream").stream;
  size_t bytes = 0;
  bool waiting = false;
  for (const MonoTime end = w.world.now() + 100s; w.world.now() < end; w.world.run_for(100ms)) {
    if (std::exchange(waiting, true)) continue;
    stream->next([&](const std::string& piece, service::BodyStream::State) {
      bytes += piece.size();
      waiting = false;
    });
  }
  EXPECT_GT(bytes, 80'000U);
  EXPECT_LT(bytes, 150'000U);
  const size_t before = bytes;
  stream.reset();
  w.world.run_for(30s);
  EXPECT_EQ(bytes, before);
}

}  // namespace
}  // namespace weir::broker
