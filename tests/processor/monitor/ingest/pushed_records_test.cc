#include "processor/monitor/ingest/pushed_records.h"

#include <gmock/gmock.h>

#include "tests/base/text/damaged.h"

namespace weir::processor {
namespace {

constexpr WallMillis kPushedAt = 1'700'000'000'000;

std::string record_named(const std::string& name) { return R"({"name":")" + name + R"(","value":1})"; }

/// The names of the records that are taken, and how many are refused.
std::string pushed_names(const std::string& body) {
  const PushedMetrics metrics = *parse_pushed_records(body, kPushedAt);
  std::string out;
  for (const MetricRecord& record : metrics.records()) out.append(metric_name(record.labels)).append(" ");
  return out + std::to_string(metrics.refused());
}

TEST(PushedRecords, CanBeASingleOneAnArrayOrLines) {
  const std::string a = record_named("a"), b = "{\n  \"name\": \"b\",\n  \"value\": 2\n}";
  for (const std::string& body : {a + b, a + "\n" + b + "\n", "[" + a + "," + b + "]", " " + a + "\r\n\r\n[" + b + "]"})
    EXPECT_EQ(pushed_names(body), "a b 0") << body;
  EXPECT_EQ(pushed_names(a), "a 0");
  EXPECT_EQ(pushed_names("[]"), "0");
}

TEST(PushedRecords, ABadRecordCostsOnlyItself) {
  const std::string a = record_named("a"), b = record_named("b");
  for (const std::string bad :
       {R"({"name":"c"})", R"({"name":"c","value":NaN})", R"({"name":"c","value":1e999})", "7"}) {
    EXPECT_EQ(pushed_names("[" + a + "," + bad + "," + b + "]"), "a b 1") << bad;
    EXPECT_EQ(pushed_names(a + "\n" + bad + "\n" + b), "a b 1") << bad;
  }
  for (const std::string cut : {"{", R"({"name":"c)", R"({"name":"c","labels":{)", "hello, you", "}"})
    EXPECT_EQ(pushed_names(a + "\n" + cut + "\n" + b + "\n"), "a b 1") << cut;
  EXPECT_EQ(pushed_names("[" + a), "a 1");
  EXPECT_EQ(parse_pushed_records("[" + a + R"(,{"name":"c"}])", kPushedAt)->why(),
            "record 2: the field \"value\" is missing");
}

TEST(PushedRecords, InvalidUnicodeIsMended) {
  const auto label = [](const std::string& text) {
    const auto metrics = parse_pushed_records(R"({"name":"a","value":1,"l":")" + text + "\"}", kPushedAt);
    return std::string(label_value(metrics->records().at(0).labels, "l"));
  };
  EXPECT_EQ(label(R"(\ud83d\ude00 \\ud83d \ud83d \ude00\ud83d)"), "😀 \\ud83d \uFFFD \uFFFD\uFFFD");
  EXPECT_EQ(label("é\xE9"), "é\uFFFD");
}

TEST(PushedRecords, ADamagedLineKeepsNoOtherOut) {
  for (uint64_t seed = 0; seed < 2'000; ++seed) {
    SplitMix64 rng(seed);
    const std::string line = damaged(R"({"name":"x","labels":{"k":"v\""},"value":[1]})", rng);
    const std::string names = pushed_names(record_named("a") + "\n" + line + "\n" + record_named("z") + "\n");
    EXPECT_THAT(names, testing::MatchesRegex("a .*z [0-9]+")) << "seed " << seed << ": " << line;
  }
}

TEST(PushedRecords, TheNumberOfMalformedOnesIsLimited) {
  EXPECT_EQ(parse_pushed_records(copies_of("{\n", PushedMetrics::kMalformedMax + 1), kPushedAt).code(),
            ErrorCode::message_too_large);
}

}  // namespace
}  // namespace weir::processor
