#include "processor/monitor/ingest/otlp.h"

#include <gtest/gtest.h>

#include "processor/monitor/ingest/protobuf_message.h"

namespace weir::processor {
namespace {

using M = ProtobufMessage;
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

  M counts, bounds;
  for (uint64_t n : {3, 2, 1}) counts.append_fixed(n);
  for (double b : {0.5, 1.0}) bounds.append_fixed(std::bit_cast<uint64_t>(b));
  const M buckets = M().fixed(3, kTimeNs).fixed(4, 6).real(5, 4.5).bytes(6, counts.text()).bytes(7, bounds.text());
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

TEST(Otlp, SaysWhatItDoesNotTake) {
  const M point = M().fixed(3, kTimeNs).fixed(6, 12);
  auto delta = parse_otlp(request(M().bytes(1, "d").message(7, M().message(1, point).message(1, point).number(2, 1))));
  ASSERT_TRUE(delta);
  EXPECT_EQ(delta->refused(), 2u);
  EXPECT_NE(delta->why().find("delta"), std::string::npos);
  auto exponential = parse_otlp(request(M().bytes(1, "e").message(10, M().message(1, point))));
  ASSERT_TRUE(exponential);
  EXPECT_EQ(exponential->refused(), 1u);
  EXPECT_EQ(parse_otlp("hello").code(), ErrorCode::malformed);
  EXPECT_EQ(parse_otlp(M().bytes(1, "hello").text()).code(), ErrorCode::malformed);
}

}  // namespace
}  // namespace weir::processor
