#include "processor/monitor/ingest/otlp.h"

#include <gtest/gtest.h>

#include "tests/processor/monitor/ingest/sent_metrics.h"

namespace weir::processor {
namespace {

using M = Proto;
using Lines = std::vector<std::string>;

constexpr uint64_t kTimeNs = 1'700'000'000'123'000'000;

Lines lines(const Result<PushedMetrics>& metrics) {
  if (!metrics) return {metrics.error().message()};
  Lines out;
  for (const MetricRecord& r : metrics->records()) out.push_back(to_json(r));
  return out;
}

M attribute(const std::string& name, const std::string& value) {
  return M().bytes(1, name).message(2, M().bytes(1, value));
}
M resource() {
  return M().message(1, attribute("service.name", "cart")).message(1, attribute("service.instance.id", "i1"));
}
std::string request(const M& metric) {
  return M().message(1, M().message(1, resource()).message(2, M().message(2, metric))).text();
}

const std::string kSuffix = R"(,"timestamp":1700000000123})";
const std::string kService = R"("instance":"i1","job":"cart")";

const Lines kCounter = {R"({"name":"http_requests_total","type":"counter","labels":{"code":"200",)" + kService +
                        R"(},"value":12)" + kSuffix};
const Lines kHistogram = {
    R"({"name":"latency_seconds_bucket","type":"histogram","labels":{)" + kService + R"(,"le":"0.5"},"value":3)" +
        kSuffix,
    R"({"name":"latency_seconds_bucket","type":"histogram","labels":{)" + kService + R"(,"le":"1"},"value":5)" +
        kSuffix,
    R"({"name":"latency_seconds_bucket","type":"histogram","labels":{)" + kService + R"(,"le":"+Inf"},"value":6)" +
        kSuffix,
    R"({"name":"latency_seconds_sum","type":"histogram","labels":{)" + kService + R"(},"value":4.5)" + kSuffix,
    R"({"name":"latency_seconds_count","type":"histogram","labels":{)" + kService + R"(},"value":6)" + kSuffix};

TEST(Otlp, ReadsProtobuf) {
  const M point = M().fixed(3, kTimeNs).fixed(6, 12).message(7, attribute("code", "200"));
  const M sum = M().message(1, point).number(2, 2).number(3, 1);
  EXPECT_EQ(lines(parse_otlp(request(M().bytes(1, "http.requests").message(7, sum)))), kCounter);

  const M buckets = M().fixed(3, kTimeNs).fixed(4, 6).real(5, 4.5).fixeds(6, {3, 2, 1}).reals(7, {0.5, 1});
  const M histogram = M().message(1, buckets).number(2, 2);
  EXPECT_EQ(lines(parse_otlp(request(M().bytes(1, "latency").bytes(3, "s").message(9, histogram)))), kHistogram);
}

TEST(Otlp, ReadsJson) {
  auto json = [](const std::string& metric) {
    return R"({"resourceMetrics":[{"resource":{"attributes":[{"key":"service.name","value":{"stringValue":"cart"}},)"
           R"({"key":"service.instance.id","value":{"stringValue":"i1"}}]},"scopeMetrics":[{"metrics":[)" +
           metric + "]}]}]}";
  };
  EXPECT_EQ(
      lines(parse_otlp_json(json(
          R"({"name":"http.requests","sum":{"aggregationTemporality":2,"isMonotonic":true,"dataPoints":[)"
          R"({"timeUnixNano":"1700000000123000000","asInt":"12","attributes":[{"key":"code","value":{"intValue":"200"}}]}]}})"))),
      kCounter);
  EXPECT_EQ(
      lines(parse_otlp_json(json(
          R"({"name":"latency","unit":"s","histogram":{"aggregationTemporality":2,"dataPoints":[)"
          R"({"timeUnixNano":"1700000000123000000","count":"6","sum":4.5,"bucketCounts":["3","2","1"],"explicitBounds":[0.5,1]}]}})"))),
      kHistogram);
  EXPECT_EQ(parse_otlp_json("{").code(), ErrorCode::malformed);
}

TEST(Otlp, ReadsGaugesAndSummaries) {
  const M gauge = M().message(1, M().fixed(3, kTimeNs).real(4, 0.25));
  EXPECT_EQ(lines(parse_otlp(request(M().bytes(1, "load").bytes(3, "1").message(5, gauge)))),
            Lines{R"({"name":"load_ratio","type":"gauge","labels":{)" + kService + R"(},"value":0.25)" + kSuffix});
  const M ended = M().message(1, M().fixed(3, kTimeNs).number(8, 1));
  EXPECT_EQ(lines(parse_otlp(request(M().bytes(1, "load").message(5, ended)))),
            Lines{R"({"name":"load","type":"gauge","labels":{)" + kService + R"(},"value":null)" + kSuffix});
  const M point = M().fixed(3, kTimeNs).fixed(4, 2).real(5, 3).message(6, M().real(1, 0.5).real(2, 1.5));
  const Lines summary = lines(parse_otlp(request(M().bytes(1, "t").message(11, M().message(1, point)))));
  ASSERT_EQ(summary.size(), 3u);
  EXPECT_EQ(summary[0],
            R"({"name":"t","type":"summary","labels":{)" + kService + R"(,"quantile":"0.5"},"value":1.5)" + kSuffix);
}

std::string json_request(const std::string& metric) {
  return R"({"resourceMetrics":[{"scopeMetrics":[{"metrics":[)" + metric + "]}]}]}";
}

TEST(Otlp, SaysWhatItDoesNotTake) {
  const M point = M().fixed(3, kTimeNs).fixed(6, 12);
  const auto refused = [](uint32_t field, const M& data) {
    const auto r = parse_otlp(request(M().bytes(1, "d").message(field, data)));
    return std::to_string(r->refused()) + " " + r->why().substr(0, 20);
  };
  EXPECT_EQ(refused(7, M().message(1, point).message(1, point).number(2, 1)), "2 a sum that may fall ");
  EXPECT_EQ(refused(5, M().message(1, M().fixed(3, kTimeNs)).message(1, point)), "1 a point has no value");
  EXPECT_EQ(refused(9, M().message(1, M().fixed(3, kTimeNs).reals(7, {1, 2}))), "1 a histogram needs ri");
  EXPECT_EQ(refused(9, M().message(1, M().fixeds(6, {1, 2}).reals(7, {1}))), "1 a sample has no time");
  EXPECT_EQ(parse_otlp("hello").code(), ErrorCode::malformed);
}

TEST(Otlp, AMalformedPartCostsOnlyItself) {
  const auto outcome = [](const Result<PushedMetrics>& r) {
    return std::to_string(r->taken()) + " " + std::to_string(r->refused()) + " " + r->why().substr(0, 18);
  };
  const M point = M().fixed(3, kTimeNs).fixed(6, 12);
  const std::string good = request(M().bytes(1, "a").message(5, M().message(1, point)));
  EXPECT_EQ(outcome(parse_otlp(M().bytes(1, "hello").text() + good)), "1 1 a resource is not ");
  EXPECT_EQ(outcome(parse_otlp(request(M().bytes(5, "hello")) + good)), "1 1 a metric is not va");
  EXPECT_EQ(outcome(parse_otlp(request(M().bytes(1, "a").message(5, M().bytes(1, "hello").message(1, point))))),
            "1 1 a point is not val");
  const std::string json = R"({"timeUnixNano":"1700000000000000000","asInt":1})";
  EXPECT_EQ(
      outcome(parse_otlp_json(json_request(R"({"name":"a","gauge":{"dataPoints":[{"asInt":"12x"},)" + json + "]}}"))),
      "1 1 `asInt` has a valu");
  const std::string two_points = R"({"gauge":{"dataPoints":[)" + json + "," + json + R"(]},"name":)";
  EXPECT_EQ(outcome(parse_otlp_json(json_request(two_points + "7}," + two_points + R"("a"})"))),
            "2 2 `name` has a value");
}

TEST(Otlp, AttributesOfEveryTypeBecomeLabels) {
  const auto label = [](const std::string& value) {
    const auto r = parse_otlp_json(
        json_request(R"({"name":"m","gauge":{"data_points":[{"timeUnixNano":1.7e18,"asDouble":"NaN",)"
                     R"("attributes":[{"key":"a","value":{)" +
                     value + "}}]}]}}"));
    return r ? std::string(label_value(r->records().at(0).labels, "a")) : r.error().detail;
  };
  EXPECT_EQ(label(R"("doubleValue":0.25)"), "0.25");
  EXPECT_EQ(label(R"("doubleValue":1e-7)"), "1e-7");
  EXPECT_EQ(label(R"("doubleValue":2e6)"), "2000000");
  EXPECT_EQ(label(R"("intValue":"-9007199254740993")"), "-9007199254740993");
  EXPECT_EQ(label(R"("boolValue":false)"), "false");
  EXPECT_EQ(label(R"("bytesValue":"AAE=")"), "AAE=");
  EXPECT_EQ(label(R"("arrayValue":{"values":[{"stringValue":"x\""},{"intValue":1},{}]})"), R"(["x\"",1,null])");
  EXPECT_EQ(
      label(
          R"("kvlistValue":{"values":[{"key":"z","value":{"boolValue":true}},{"key":"b","value":{"arrayValue":{}}}]})"),
      R"({"b":[],"z":true})");
}

TEST(Otlp, TheOtherAttributesOfAResourceGoToTargetInfo) {
  M point = M().fixed(3, kTimeNs).real(4, 1);
  for (const char* key : {"job", "k8s.pod", "k8s-pod", "__name__", "9"}) point.message(7, attribute(key, key));
  const M gauge = M().bytes(1, "g").message(5, M().message(1, point));
  const M more = resource().message(1, attribute("service.namespace", "shop")).message(1, attribute("host.name", "w1"));
  const auto r = parse_otlp(M().message(1, M().message(2, M().message(2, gauge)).message(1, more)).text());
  EXPECT_EQ(values_by_labels(r->records()),
            (ValuesByLabels{{R"(g{_9="9", instance="i1", job="shop/cart", k8s_pod="k8s-pod;k8s.pod"})", 1},
                            {R"(target_info{host_name="w1", instance="i1", job="shop/cart"})", 1}}));
  EXPECT_EQ(r->taken(), 1u);
}

const std::string kExponential = json_request(
    R"({"name":"size","unit":"By","exponentialHistogram":{"aggregationTemporality":"AGGREGATION_TEMPORALITY_DELTA",)"
    R"("dataPoints":[{"startTimeUnixNano":"1699999999000000000","timeUnixNano":"1700000000123000000","count":"10",)"
    R"("sum":20,"scale":1,"zeroCount":"1","positive":{"offset":-1,"bucketCounts":["1","2","0","4"]},)"
    R"("negative":{"bucketCounts":["2"]}}]}})");

TEST(Otlp, ExponentialHistogramsGetFixedBuckets) {
  const auto r = parse_otlp_json(kExponential);
  ASSERT_TRUE(r) << r.error().detail;
  const ValuesByLabels values = values_by_labels(r->records());
  for (const auto& [le, count] : ValuesByLabels{{"0", 3}, {"0.5", 3}, {"1", 4}, {"2", 6}, {"4", 10}, {"+Inf", 10}})
    EXPECT_EQ(values.at("size_bytes_bucket{le=\"" + le + "\"}"), count) << le;
  EXPECT_EQ(to_json(r->records().back()),
            R"({"name":"size_bytes_count","type":"histogram","since":1699999999000,"delta":10)" + kSuffix);
}

TEST(Otlp, RefusesFallingBoundsAndCounters) {
  for (
      const std::string data :
      {R"("histogram":{"dataPoints":[{"timeUnixNano":"1700000000000000000","bucketCounts":[1,1,1],"explicitBounds":[2,1]}]})",
       R"("sum":{"isMonotonic":true,"aggregationTemporality":1,"dataPoints":[{"timeUnixNano":"1700000000000000000","asInt":-1}]})"}) {
    const auto r = parse_otlp_json(R"({"resourceMetrics":[{"scopeMetrics":[{"metrics":[{"name":"m",)" + data +
                                   "}]}]}]}");
    ASSERT_TRUE(r) << r.error().detail;
    EXPECT_TRUE(r->records().empty()) << data;
    EXPECT_FALSE(r->why().empty()) << data;
  }
}

TEST(Otlp, DamagedRequestsGiveAnErrorOrValidRecords) {
  const M point = M().fixed(3, kTimeNs).fixed(4, 6).fixeds(6, {3, 3}).reals(7, {0.5}).message(9, attribute("a", "é"));
  const std::string protobuf = request(M().bytes(1, "t").bytes(3, "By/s").message(9, M().message(1, point)));
  SplitMix64 rng(2);
  int read = 0;
  for (int i = 0; i < 2000; ++i) {
    const auto r = i % 8 == 0 ? parse_otlp_json(damaged(kExponential, rng)) : parse_otlp(damaged(protobuf, rng));
    ASSERT_TRUE(r ? survive_their_topic(r->records()) : r.code() == ErrorCode::malformed) << i;
    read += r && !r->records().empty() ? 1 : 0;
  }
  EXPECT_GT(read, 100);
}

}  // namespace
}  // namespace weir::processor
