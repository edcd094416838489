#include "broker/services/events/event_api.h"

#include "tests/broker/services/events/event_world.h"

namespace weir::broker {
namespace {

struct ApiWorld : EventWorld {
  using EventWorld::EventWorld;
  service::Reply call(EventCall c) {
    c.topic = c.topic.empty() ? "orders" : c.topic;
    c.key = "42";
    std::optional<service::Reply> reply;
    processes.begin()->second->api.call(std::move(c), [&](service::Reply r) { reply = std::move(r); });
    EXPECT_TRUE(world.run_until([&] { return reply.has_value(); }, 60s));
    return reply.value_or(service::Reply{0, ""});
  }
  service::Reply post(const std::string& body) { return call({.write = true, .body = body}); }
  std::string get(std::optional<int64_t> after = {}, std::optional<int64_t> limit = {}) {
    return call({.after = after, .limit = limit}).body;
  }
};

bool has(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

TEST(EventApi, AppendsAndReadsEvents) {
  ApiWorld w;
  const service::Reply first = w.post(
      R"({"expected_version":-1,"events":[{"id":"a","type":"Created","data":{"total":12345678901234567.10}},)"
      R"({"id":"b","type":"Paid","data":null}]})");
  EXPECT_EQ(first.status, 201) << first.body;
  EXPECT_EQ(first.body, "{\"version\":1}\n");
  const std::string all = w.get();
  EXPECT_TRUE(has(all, R"("version":1,"events":[{"version":0,"id":"a","type":"Created","time_ms":)")) << all;
  EXPECT_TRUE(has(all, R"("data":{"total":12345678901234567.10}})")) << all;
  EXPECT_TRUE(has(w.get(0), R"("events":[{"version":1,"id":"b")"));
  EXPECT_TRUE(has(w.get({}, 1), R"("more":true)"));
  EXPECT_TRUE(has(w.get(1), R"("events":[],"more":false)"));
  EXPECT_TRUE(has(w.get(INT64_MAX), R"("events":[],"more":false)"));
}

TEST(EventApi, FindsTheEntityInThePath) {
  ApiWorld w;
  service::RouteTable routes;
  w.processes.begin()->second->api.add_routes(routes);
  auto send = [&](std::string method, std::string path, std::string query = "", std::string body = "") {
    std::optional<service::Reply> reply;
    routes.call({method, path, query, body, "application/json"}, [&](service::Reply r) { reply = std::move(r); });
    EXPECT_TRUE(w.world.run_until([&] { return reply.has_value(); }, 60s));
    return reply.value_or(service::Reply{0});
  };
  EXPECT_EQ(send("POST", "/v1/events/orders/a%2Fb", "", R"({"events":[{"type":"Seen","data":1}]})").status, 201);
  EXPECT_TRUE(has(send("GET", "/v1/events/orders/a%2Fb", "after=-1&limit=3").body, R"("type":"Seen")"));
  EXPECT_TRUE(has(send("GET", "/v1/events/orders/a%2Fb/snapshot").body, R"("snapshot":null,"version":0)"));
  EXPECT_FALSE(has(send("GET", "/v1/events/orders/snapshot").body, R"("snapshot")")) << "a key of that name";
  EXPECT_EQ(send("DELETE", "/v1/events/orders/7").status, 405);
  EXPECT_EQ(send("GET", "/v1/events/orders").status, 404);
  EXPECT_EQ(send("GET", "/v1/events/orders/7/history").status, 404);
  EXPECT_EQ(send("GET", "/v1/events/orders/7", "after=x").status, 400);
}

TEST(EventApi, RefusesAnAppendBehindAnotherVersion) {
  ApiWorld w;
  const std::string create = R"({"expected_version":-1,"events":[{"id":"a","type":"Created","data":{}}]})";
  EXPECT_EQ(w.post(create).status, 201);
  EXPECT_EQ(w.post(create).status, 200) << "the same event comes again";
  const service::Reply late = w.post(R"({"expected_version":-1,"events":[{"type":"Created","data":{}}]})");
  EXPECT_EQ(late.status, 409);
  EXPECT_TRUE(has(late.body, R"("version":0})")) << late.body;
  EXPECT_EQ(w.post(R"({"events":[{"type":"Seen","data":1}]})").status, 201) << "any version";
  EXPECT_TRUE(has(w.get(), R"("version":1)"));
}

TEST(EventApi, ReadsTheNewestSnapshotAndTheEventsSince) {
  ApiWorld w;
  auto snapshot = [&](const std::string& body) { return w.call({.write = true, .snapshot = true, .body = body}); };
  for (int i = 0; i < 5; ++i) EXPECT_EQ(w.post(R"({"events":[{"type":"Added","data":1}]})").status, 201);
  EXPECT_TRUE(has(w.call({.snapshot = true}).body, R"({"snapshot":null,"version":4,"events":[{"version":0,)"));
  EXPECT_EQ(snapshot(R"({"version":1,"data":{"sum":2}})").status, 201);
  EXPECT_EQ(snapshot(R"({"version":3,"data":{"sum":4}})").status, 201);
  const std::string found = w.call({.snapshot = true}).body;
  EXPECT_TRUE(has(found, R"({"snapshot":{"version":3,"data":{"sum":4}},"version":4,"events":[{"version":4,)")) << found;
  const auto& topics = w.processes.begin()->second->node.image();
  EXPECT_EQ(topics.config(replication::ConfigType::topic, "orders.snapshots").at("cleanup.policy"), "compact")
      << "snapshots must not expire";
  const service::Reply early = snapshot(R"({"version":9,"data":{}})");
  EXPECT_EQ(early.status, 400);
  EXPECT_TRUE(has(early.body, "the entity has version 4")) << early.body;
}

TEST(EventApi, AnExceptionAtAnyStepFailsOnlyItsRequest) {
  static int steps_left;
  ApiWorld w;
  const std::string event = R"({"events":[{"type":"Seen","data":1}]})";
  ASSERT_EQ(w.post(event).status, 201);
  service::g_inject_fault = [](const service::FaultScope& subject) {
    if (subject.name() == "events" && --steps_left == 0) throw std::bad_alloc();
  };
  const EventCall calls[] = {{.write = true, .body = event},
                             {},
                             {.write = true, .snapshot = true, .body = R"({"version":0,"data":1})"},
                             {.snapshot = true}};
  for (const EventCall& call : calls) {
    int step = 1;
    for (;; ++step) {
      steps_left = step;
      const service::Reply reply = w.call(call);
      if (std::exchange(steps_left, 0) > 0) break;
      EXPECT_EQ(reply.status, 500) << step;
      EXPECT_TRUE(has(reply.body, "ran out of memory")) << reply.body;
      EXPECT_LT(w.call(call).status, 300) << step;
    }
    EXPECT_GT(step, 3);
  }
  service::g_inject_fault = nullptr;
}

TEST(EventApi, ServesNothingInSafeMode) {
  EventWorld w(1, 1, {.safe_mode = true});
  EventWorld::Process& p = *w.processes.at(0);
  EventApi safe(p.node, true);
  for (EventApi* api : {&safe, &p.api}) {  // the second stands for another node, which asks this one
    service::RouteTable routes;
    api->add_routes(routes);
    service::Reply reply{0};
    routes.call({"GET", "/v1/events/orders/7"}, [&](service::Reply r) { reply = std::move(r); });
    ASSERT_TRUE(w.world.run_until([&] { return reply.status != 0; }, 60s));
    EXPECT_EQ(reply.status, 503);
    EXPECT_TRUE(has(reply.body, "safe mode")) << reply.body;
  }
}

TEST(EventApi, WaitsOnlyAMomentForATopic) {
  ApiWorld w;
  broker::Services& node = w.processes.begin()->second->node;
  const std::string event = R"({"events":[{"type":"Seen","data":1}]})";
  const MonoTime began = node.runtime.now();
  EXPECT_EQ(w.call({.write = true, .topic = "bills", .body = event}).status, 404);
  EXPECT_EQ(w.call({.snapshot = true, .topic = "bills"}).status, 404);
  EXPECT_EQ(w.call({.snapshot = true}).status, 200) << "without a topic of snapshots";
  EXPECT_LT(node.runtime.now() - began, 1s) << "simulated time";
  node.topics.ensure("bills", [](ErrorCode) {});
  EXPECT_EQ(w.call({.write = true, .topic = "bills", .body = event}).status, 201);
}

TEST(EventApi, IsUnavailableWithoutRoomForTheIndex) {
  ApiWorld w(1, 1, {.index_bytes_max = 1});
  ASSERT_EQ(w.post(R"({"events":[{"type":"Seen","data":1}]})").status, 201);
  const service::Reply reply = w.call({});
  EXPECT_EQ(reply.status, 503);
  EXPECT_TRUE(has(reply.body, "limit_reached")) << reply.body;
}

TEST(EventApi, RefusesTheTopicsOfTheClusterItself) {
  ApiWorld w;
  for (const char* topic : {"__consumer_offsets", "__weir_jobs"}) {
    w.processes.begin()->second->node.topics.ensure(topic, [](ErrorCode) {});
    w.world.run_for(1s);
    EXPECT_EQ(w.call({.write = true, .topic = topic, .body = R"({"events":[{"type":"A","data":1}]})"}).status, 400);
    EXPECT_EQ(w.call({.topic = topic}).status, 400);
  }
}

TEST(EventApi, SaysWhatIsWrong) {
  ApiWorld w;
  const std::pair<const char*, const char*> kWrong[] = {
      {"{", "error"},
      {R"({"expectedVersion":7,"events":[{"type":"A","data":1}]})", "is unknown; write"},
      {R"({"events":[]})", "an array of 1 to 1000 events"},
      {R"({"events":[{"type":"A","data":1},{"data":1}]})", "events[1]: \\\"type\\\" is missing"},
      {R"({"events":[{"type":"A"}]})", "events[0]: \\\"data\\\" is missing"},
      {R"({"expected_version":"any","events":[{"type":"A","data":1}]})", "must be the version of the newest event"}};
  for (const auto& [body, why] : kWrong) {
    const service::Reply reply = w.post(body);
    EXPECT_EQ(reply.status, 400) << body;
    EXPECT_TRUE(has(reply.body, why)) << reply.body;
  }
  const service::Reply unknown = w.call({.topic = "nothing"});
  EXPECT_EQ(unknown.status, 404);
  EXPECT_TRUE(has(unknown.body, "there is no topic nothing")) << unknown.body;
  EXPECT_EQ(w.call({.limit = 5000}).status, 400);
}

}  // namespace
}  // namespace weir::broker
