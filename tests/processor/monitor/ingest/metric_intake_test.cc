#include "processor/monitor/ingest/metric_intake.h"

#include <gmock/gmock.h>
#include <zlib.h>

#include <optional>

#include "processor/monitor/service/monitoring.h"
#include "tests/processor/monitor/host/monitor_world.h"
#include "tests/processor/monitor/ingest/sent_metrics.h"

namespace weir::processor::monitor {
namespace {

using service::Reply;
using ::testing::HasSubstr;

constexpr const char *kJson = "application/json", *kProtobuf = "application/x-protobuf";
constexpr const char* kVersion2 = "application/x-protobuf; proto=io.prometheus.write.v2.Request";

std::string compressed(wire::Compression codec, const std::string& body) {
  return std::string(as_string(wire::compress(codec, as_bytes(body))->bytes()));
}

struct MetricIntakeTest : ::testing::Test {
  MetricIntakeTest() { intake.add_routes(routes); }
  ~MetricIntakeTest() override { service::g_inject_fault = nullptr; }

  /// Sends all requests at once.
  std::vector<Reply> send(const std::vector<service::Request>& requests) {
    std::vector<Reply> replies;
    for (const service::Request& request : requests)
      routes.call(request, [&](const Reply& r) {
        routes.find(request.method, request.path)->word_error(request.content_type, replies.emplace_back(r));
      });
    EXPECT_TRUE(w.nodes.world.run_until([&] { return replies.size() == requests.size(); }));
    return replies;
  }
  Reply post(const std::string& body, const char* type = kJson, const char* encoding = "") {
    return send({{"POST", "/v1/metrics", "", body, type, encoding}}).at(0);
  }
  Reply write(const std::string& body, const char* type = kProtobuf, const char* encoding = "") {
    return send({{"POST", "/api/v1/write", "", body, type, encoding}}).at(0);
  }
  Proto sample(int64_t seconds_ago, double value = 1) const {
    return Proto().real(1, value).number(2, static_cast<uint64_t>(now - seconds_ago * 1000));
  }
  /// A request of remote write 1.0 with a sample for each second, from `first` seconds ago to `last`.
  std::string series(const std::string& name, int64_t first, int64_t last, double value = 1) const {
    Proto out = Proto().message(1, Proto().bytes(1, "__name__").bytes(2, name));
    for (int64_t i = first; i != last; i += first > last ? -1 : 1) out.message(2, sample(i, value));
    return Proto().message(1, out.message(2, sample(last, value))).text();
  }
  /// A request of OTLP with a delta for each time.
  std::string deltas(const std::vector<int64_t>& seconds_ago) const {
    Proto sum = Proto().number(2, 1).number(3, 1);
    for (const int64_t ago : seconds_ago)
      sum.message(1, Proto().fixed(3, static_cast<uint64_t>(now - ago * 1000) * 1'000'000).real(4, 5));
    return Proto().message(1, Proto().message(2, Proto().message(2, Proto().bytes(1, "d").message(7, sum)))).text();
  }
  Offset end_offset(PartitionId partition) const {
    return node.partitions()->led({{"metrics", partition}, node.topic("metrics")->id})->high_watermark;
  }

  MonitorWorld w;
  service::Node& node = *w.local;
  const WallMillis now = node.runtime.wall_now();
  MetricWriter writer{node, node.runtime, "metrics"};
  bool loading = false;
  MetricIntake intake{node, node.runtime, writer, [this] {
                        SampleStore store = sample_store_of(*w.monitor);
                        store.loaded = [this] {
                          return loading ? ErrorCode::broker_not_available : w.monitor->loaded();
                        };
                        return store;
                      }()};
  service::RouteTable routes;
};

TEST_F(MetricIntakeTest, MetricsAreSeriesWhenTheResponseComes) {
  EXPECT_EQ(post(R"([{"name":"a","value":1},{"name":"b","value":2}])").body, "{\"samples\":2}\n");
  EXPECT_EQ(w.monitor->usage().count(SampleOutcome::added), 2u);
  EXPECT_EQ(w.values("b"), std::vector<double>{2});
}

TEST_F(MetricIntakeTest, EachRecordReachesTheTopicForJobs) {
  const std::string same = R"({"name":"a","value":1})";
  EXPECT_THAT(post(same + same + R"({"name":"a","value":1,"timestamp":1000000000})").body, HasSubstr("1 of 3"));
  EXPECT_EQ(end_offset(0), 3);
}

TEST_F(MetricIntakeTest, SeriesStayInTheirPartition) {
  ASSERT_EQ(w.nodes.create("metrics", 3), 0);
  for (int round = 0; round < 3; ++round) {
    std::string body;
    for (int i = 0; i < 30; ++i)
      body += "{\"name\":\"m\",\"i\":\"" + std::to_string(i) + "\",\"value\":" + std::to_string(round) + "}\n";
    ASSERT_EQ(post(body).status, 200);
  }
  for (PartitionId p = 0; p < 3; ++p) {
    const Offset end = end_offset(p);
    EXPECT_GT(end, 0);
    EXPECT_EQ(end % 3, 0) << "each series has a record of each round";
  }
}

TEST_F(MetricIntakeTest, BodiesAreDecompressedWithinLimits) {
  EXPECT_EQ(write(compressed(wire::Compression::snappy, series("a", 1, 1)), kProtobuf, "snappy").status, 204);
  const std::string record = R"({"name":"b","value":1})" + std::string(100'000, ' ');
  std::string deflated(1000, '\0');
  uLongf size = deflated.size();
  ASSERT_EQ(::compress(reinterpret_cast<Bytef*>(deflated.data()), &size, as_bytes(record).data(), record.size()), Z_OK);
  EXPECT_EQ(post(deflated.substr(0, size), kJson, "Deflate").status, 200);
  EXPECT_EQ(post(deflated.substr(0, size - 9), kJson, "deflate").status, 400);
  EXPECT_EQ(post(compressed(wire::Compression::zstd, std::string(65 << 20, ' ')), kJson, "zstd").status, 413);
  EXPECT_EQ(write("hello", kProtobuf, "snappy").status, 400);
  EXPECT_EQ(write(series("a", 0, 0), kProtobuf, "br").status, 415);
  EXPECT_EQ(write(series("a", 0, 0), "application/x-protobuf;proto=io.prometheus.write.v3.Request").status, 415);
}

TEST_F(MetricIntakeTest, WhatIsRefusedKeepsNothingElseOut) {
  const Reply reply = post(R"([{"name":"a","value":1},{"name":"b","value":2,"l":")" + std::string(5000, 'x') + "\"}]");
  EXPECT_EQ(reply.status, 400);
  EXPECT_THAT(reply.body, HasSubstr(R"({"error":{"code":"invalid_request","message":"1 of 2 samples)"));
  EXPECT_EQ(w.values("a"), std::vector<double>{1});
  EXPECT_EQ(post("{\"name\":\"a\"}").status, 400);
  EXPECT_THAT(post(R"({"name":"a","value":2,"timestamp":"2999-01-01T00:00:00Z"})").body, HasSubstr("clock"));
}

TEST_F(MetricIntakeTest, WhatTheStoreWouldNotKeepIsRefused) {
  EXPECT_THAT(write(series("old", 3 * 86'400, 3 * 86'400)).body, HasSubstr("retention"));
  EXPECT_EQ(write(series("a", 1, 100)).status, 204) << "the samples of a request may be in any order";
  EXPECT_EQ(write(series("a", 100, 1)).status, 204) << "a sender may repeat a request";
  EXPECT_THAT(write(series("a", 140, 101)).body, HasSubstr("40 of 40 samples"));
  EXPECT_THAT(write(series("a", 90, 90, 2)).body, HasSubstr("1 of 1 samples")) << "it is too late to replace it";
  EXPECT_THAT(write(series("b", 1, 1, 2) + series("b", 1, 1, 3)).body, HasSubstr("1 of 2 samples"));
  EXPECT_EQ(w.values("a"), std::vector<double>(100, 1));
  EXPECT_EQ(w.values("b"), std::vector<double>{3});
  EXPECT_EQ(write(series("b", 1, 1, 4)).status, 204);
  EXPECT_EQ(w.values("b"), std::vector<double>{4}) << "the later request counts";
}

TEST_F(MetricIntakeTest, SamplesThatAreStillOnTheirWayCount) {
  ASSERT_EQ(write(series("other", 1, 1)).status, 204);
  const std::vector<Reply> replies = send({{"POST", "/api/v1/write", "", series("a", 100, 1), kProtobuf},
                                           {"POST", "/api/v1/write", "", series("a", 110, 101), kProtobuf}});
  EXPECT_EQ(replies.at(0).status, 204);
  EXPECT_THAT(replies.at(1).body, HasSubstr("10 of 10 samples"));
  EXPECT_EQ(w.values("a").size(), 100u);
}

TEST_F(MetricIntakeTest, ANodeThatLoadsItsHistoryWaitsOrGives503) {
  loading = true;
  EXPECT_EQ(write(series("a", 1, 1)).status, 503);
  io::Timer loaded([this] { loading = false; });
  node.runtime.arm_in(loaded, 2s);
  EXPECT_EQ(write(series("a", 1, 1)).status, 204);
}

TEST_F(MetricIntakeTest, RemoteWrite2SaysWhatWasWritten) {
  const auto written = [&](const Proto& points) {
    const Reply reply = write(Proto().bytes(4, "").bytes(4, "__name__").bytes(4, "a").message(5, points).text(),
                              kVersion2);
    std::string out = std::to_string(reply.status);
    for (const auto& [name, value] : reply.headers) out += " " + name.substr(26, 1) + value;
    return out;
  };
  const auto named = [] { return Proto().numbers(1, {1, 2}); };
  EXPECT_EQ(written(named().message(2, sample(9)).message(3, Proto().number(15, static_cast<uint64_t>(now)))),
            "204 S1 H1 E0");
  EXPECT_EQ(written(named().message(2, sample(8)).message(2, sample(300'000))), "400 S1 H0 E0");
  EXPECT_EQ(written(named().message(2, sample(7)).message(4, Proto().real(2, 1))), "400 S1 H0 E0");
  EXPECT_EQ(written(Proto().numbers(1, {9, 9})), "400 S0 H0 E0");
}

TEST_F(MetricIntakeTest, OtlpGetsItsOwnResponses) {
  for (const char* empty : {"{}", R"({"future":1,"resourceMetrics":[]})"}) EXPECT_EQ(post(empty).status, 200) << empty;
  EXPECT_EQ(post("", kProtobuf).status, 200);
  EXPECT_EQ(post(deltas({30, 20}), kProtobuf).body, "");
  EXPECT_EQ(post(deltas({20}), kProtobuf).body, "") << "it is repeated";

  const Reply partly = post(deltas({25, 10}), kProtobuf);
  EXPECT_EQ(partly.status, 200);
  EXPECT_EQ(partly.content_type, kProtobuf);
  const std::string message = partly.body.substr(partly.body.find("1 of 2 points"));
  EXPECT_EQ(partly.body, Proto().message(1, Proto().number(1, 1).bytes(2, message)).text());
  EXPECT_EQ(w.values("d_total"), (std::vector<double>{5, 10, 15}));
  EXPECT_EQ(post(deltas({25}), kProtobuf).status, 400);

  const Reply garbage = post("hello", kProtobuf);
  EXPECT_EQ(garbage.status, 400);
  EXPECT_EQ(garbage.body, Proto().number(1, 3).bytes(2, garbage.body.substr(garbage.body.find("the request"))).text());
  EXPECT_THAT(post(R"({"resourceMetrics":[7]})").body,
              HasSubstr(R"("code":3,"message":"1 of 1 points were refused: `resourceMetrics` has)"));
}

TEST_F(MetricIntakeTest, AnExceptionFailsOneRequest) {
  service::g_inject_fault = [](const service::FaultScope& subject) {
    if (subject.name() == "metrics push") throw std::bad_alloc();
  };
  EXPECT_EQ(write(series("a", 1, 1)).status, 500);
  service::g_inject_fault = nullptr;
  EXPECT_EQ(write(series("a", 1, 1)).status, 204);
}

TEST_F(MetricIntakeTest, ARequestThatCrashesTheNodeIsNotToBeSentAgain) {
  static bool may_exit;
  may_exit = false;
  service::g_inject_fault = [](const service::FaultScope& subject) {
    if (subject.name() == "metrics push") service::FaultScope::current()->fail("it crashed", [] { may_exit = true; });
  };
  const Reply reply = write(series("a", 1, 1));
  EXPECT_EQ(reply.status, 400);
  EXPECT_THAT(reply.body, HasSubstr("because it crashed"));
  EXPECT_FALSE(may_exit) << "the response has yet to leave";
  EXPECT_TRUE(w.nodes.world.run_until([] { return may_exit; }));
}

TEST_F(MetricIntakeTest, NoRoomForASeriesIsToldToItsSender) {
  MonitorWorld small({"metrics"}, {}, {.series_max = 2});
  MetricWriter to(*small.local, small.local->runtime, "metrics");
  MetricIntake full(*small.local, small.local->runtime, to, sample_store_of(*small.monitor));
  full.add_routes(routes = {});
  Reply reply{0};
  routes.call({"POST", "/api/v1/write", "", series("a", 1, 1) + series("b", 1, 1) + series("c", 1, 1), kProtobuf},
              [&](const Reply& r) { reply = r; });
  ASSERT_TRUE(small.nodes.world.run_until([&] { return reply.status != 0; }));
  EXPECT_THAT(reply.body, HasSubstr("1 of 3 samples were refused: a sample begins a series for which there is no"));
}

TEST_F(MetricIntakeTest, NothingIsTakenInSafeMode) {
  broker::LocalNode safe(w.nodes.node().services(), true);
  MetricIntake idle(safe, safe.runtime, writer, sample_store_of(*w.monitor));
  idle.add_routes(routes = {});
  const Reply reply = write(series("a", 1, 1));
  EXPECT_EQ(reply.status, 503);
  EXPECT_THAT(reply.body, HasSubstr("safe mode"));
}

}  // namespace
}  // namespace weir::processor::monitor
