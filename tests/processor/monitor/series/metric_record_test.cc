#include "processor/monitor/series/metric_record.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <limits>

namespace weir::processor {
namespace {

constexpr int64_t kWritten = 1'700'000'000'000;

/// The sample as "name{label=value,…} value at time", or the error.
std::string read(const std::string& json) {
  auto r = parse_metric_record(json, kWritten);
  if (!r) return r.error().detail;
  std::string name, labels;
  for (const Label& l : r->labels) {
    if (l.name == kMetricName)
      name = l.value;
    else
      labels += (labels.empty() ? "" : ",") + l.name + "=" + l.value;
  }
  std::string value = std::to_string(r->sample.value);
  value.erase(value.find_last_not_of('0') + 1);
  return name + "{" + labels + "} " + value + " at " + std::to_string(r->sample.time_ms) +
         (r->type.empty() ? "" : " " + r->type);
}

TEST(MetricRecord, ReadsTheDocumentedRecord) {
  EXPECT_EQ(read(R"({"name":"http_requests_total","type":"counter","labels":{"code":"200","az":"b"},"value":12.5,)"
                 R"("timestamp":1700000000123})"),
            "http_requests_total{az=b,code=200} 12.5 at 1700000000123 counter");
  EXPECT_EQ(read(R"({"name":"up","value":1})"), "up{} 1. at 1700000000000");
}

TEST(MetricRecord, ReadsRecordsWithAServiceAndAMetric) {
  EXPECT_EQ(read(R"({"service":"api","metric":"latency_ms","value":12.5,"timestamp":1700000001,"attempt":3})"),
            "latency_ms{service=api} 12.5 at 1700000001000");
  EXPECT_EQ(read(R"({"metric":"cpu","name":"host-1","type":"order","value":-3})"),
            "cpu{name=host-1,type=order} -3. at 1700000000000");
}

TEST(MetricRecord, AcceptsTimesInSecondsMillisecondsAndStrings) {
  auto time_of = [](const std::string& time) {
    auto r = parse_metric_record(R"({"name":"m","value":1,"timestamp":)" + time + "}", kWritten);
    return r ? r->sample.time_ms : -1;
  };
  EXPECT_EQ(time_of("1700000000.25"), 1700000000250);
  EXPECT_EQ(time_of("1700000000250"), 1700000000250);
  EXPECT_EQ(time_of("\"2023-11-14T22:13:20Z\""), kWritten);
  EXPECT_EQ(time_of("\"2023-11-14T22:13:20.250123\""), kWritten + 250);
  EXPECT_EQ(time_of("\"2023-11-15T06:13:20+08:00\""), kWritten);
  EXPECT_EQ(time_of("\"2023-11-14 22:13:20\""), kWritten);
  EXPECT_EQ(time_of("\"yesterday\""), -1);
  EXPECT_EQ(time_of("1e300"), -1);
  EXPECT_EQ(time_of("[]"), -1);
}

TEST(MetricRecord, NamesWhatIsWrong) {
  EXPECT_EQ(read(R"({"value":1})"), "the field \"name\" (or \"metric\") is missing");
  EXPECT_EQ(read(R"({"name":"m"})"), "the field \"value\" is missing");
  EXPECT_EQ(read(R"({"name":5,"value":1})"), "name: must be a string, the name of the metric");
  EXPECT_EQ(read(R"({"name":"m","value":"12"})").substr(0, 6), "value:");
  EXPECT_EQ(read(R"({"name":"m","value":1,"labels":{"a":{}}})"), "labels.a: must be a string");
  EXPECT_EQ(read("[1]"), "a record must be a JSON object");
  EXPECT_FALSE(parse_metric_record("{", kWritten));
  EXPECT_FALSE(parse_metric_record("", kWritten));
}

TEST(MetricRecord, ReplacesCharactersThatPrometheusDoesNotAllow) {
  EXPECT_EQ(
      read(R"({"name":"http.server duration:p99","value":1,"labels":{"k8s.pod":"a","k8s-pod":"b","9":"x","e":""}})"),
      "http_server_duration:p99{_9=x,k8s_pod=b;a} 1. at 1700000000000");
}

TEST(MetricRecord, KeepsCharactersOutsideAscii) {
  EXPECT_EQ(read(R"({"name":"温度.max","value":1,"labels":{"城市":"a","门店":"b"}})"),
            "温度_max{城市=a,门店=b} 1. at 1700000000000");
}

TEST(MetricRecord, WritesWhatItReads) {
  constexpr double kInf = std::numeric_limits<double>::infinity();
  for (double value : {0.1, 12.0, 1e300, -27670116110564327424.0, -5e-324, kInf, -kInf}) {
    const MetricRecord one{{{kMetricName, "m"}, {"a", "b\"\n"}}, {kWritten, value}, "gauge"};
    auto again = parse_metric_record(to_json(one), 0);
    ASSERT_TRUE(again) << to_json(one);
    EXPECT_EQ(again->labels, one.labels);
    EXPECT_EQ(again->type, one.type);
    EXPECT_EQ(again->sample.time_ms, kWritten);
    EXPECT_EQ(again->sample.value, value) << to_json(one);
  }
  const MetricRecord ended{{{kMetricName, "m"}}, {1, std::bit_cast<double>(kStaleBits)}, ""};
  EXPECT_TRUE(is_stale(parse_metric_record(to_json(ended), 0)->sample.value));
  const MetricRecord nan{{{kMetricName, "m"}}, {1, std::nan("")}, ""};
  EXPECT_FALSE(is_stale(parse_metric_record(to_json(nan), 0)->sample.value));
  EXPECT_TRUE(std::isnan(parse_metric_record(to_json(nan), 0)->sample.value));
}

}  // namespace
}  // namespace weir::processor
