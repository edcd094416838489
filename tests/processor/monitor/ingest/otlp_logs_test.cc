#include "processor/monitor/ingest/otlp_logs.h"

#include <gmock/gmock.h>
#include <simdjson.h>

#include <cmath>

#include "base/text/json_text.h"
#include "tests/processor/monitor/ingest/sent_logs.h"

namespace weir::processor {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

/// A refusal stands in the place of its record.
Result<std::vector<std::string>> log_records_of(std::string_view request) {
  std::vector<std::string> out;
  TRY(read_otlp_logs(request, 1'000, [&](const Result<std::string>& record) {
    out.push_back(record ? *record : "refused: " + record.error().detail);
    return Status();
  }));
  return out;
}

Result<std::vector<std::string>> log_records_of_json(std::string_view request) {
  TRY_ASSIGN(const std::string translated, otlp_logs_from_json(request));
  return log_records_of(translated);
}

std::string flat_log(const Proto& record) { return log_records_of(logs_request({record}))->at(0); }

constexpr const char* kLogsInJson = R"({"future":1,"resourceLogs":[{
  "resource":{"attributes":[{"key":"service.name","value":{"stringValue":"shop"}},{"key":"host.name","value":{"stringValue":"a"}}]},
  "scopeLogs":[{"scope":{"name":"cart","attributes":[{"key":"team","value":{"stringValue":"b"}}]},"logRecords":[{
    "timeUnixNano":"1700000000123456789","observedTimeUnixNano":"1800000000000000000","severityNumber":18,"severityText":"Severe",
    "traceId":"5B8EFFF798038103D269B633813FC60C","spanId":"eee19b7ec3c1b174","eventName":"paid","body":{"stringValue":"no \"card\""},
    "attributes":[{"key":"http.status","value":{"intValue":"502"}},{"key":"took","value":{"doubleValue":0.25}},
      {"key":"tags","value":{"arrayValue":{"values":[{"boolValue":true},{"bytesValue":"AP8="},{}]}}},
      {"key":"user","value":{"kvlistValue":{"values":[{"key":"id","value":{"intValue":-7}}]}}}]}]}]}]})";

TEST(OtlpLogs, ALogRecordBecomesOneFlatObject) {
  EXPECT_THAT(*log_records_of_json(kLogsInJson),
              ElementsAre(R"({"time":"2023-11-14T22:13:20.123Z","level":"error","service":"shop",)"
                          R"("message":"no \"card\"","severity_text":"Severe","event":"paid",)"
                          R"("trace_id":"5b8efff798038103d269b633813fc60c","span_id":"eee19b7ec3c1b174",)"
                          R"("scope":"cart","http.status":502,"took":0.25,"tags":[true,"AP8=",null],)"
                          R"("user":{"id":-7},"team":"b","host.name":"a"})"));
}

TEST(OtlpLogs, WhatIsMissingIsReplacedOrLeftOut) {
  EXPECT_EQ(flat_log(Proto().bytes(9, std::string(16, '\0'))), R"({"time":"1970-01-01T00:00:01Z"})");
  EXPECT_EQ(flat_log(Proto().fixed(11, 2'000'000'000).number(2, 25).bytes(3, "NOTICE")),
            R"({"time":"1970-01-01T00:00:02Z","level":"notice"})");
}

TEST(OtlpLogs, FourSeveritiesShareALevel) {
  for (const auto& [number, level] :
       {std::pair(1, "trace"), {8, "debug"}, {9, "info"}, {16, "warn"}, {17, "error"}, {20, "error"}, {24, "fatal"}})
    EXPECT_THAT(flat_log(Proto().number(2, static_cast<uint64_t>(number))), HasSubstr(level));
  const char*
      named = R"({"resourceLogs":[{"scopeLogs":[{"logRecords":[{"severityNumber":"SEVERITY_NUMBER_WARN2"}]}]}]})";
  EXPECT_THAT(*log_records_of_json(named), ElementsAre(HasSubstr(R"("level":"warn")")));
}

TEST(OtlpLogs, TheMessageIsAlwaysATextAndAMapGivesFields) {
  EXPECT_THAT(flat_log(Proto().message(5, Proto().number(3, 7))), HasSubstr(R"("message":"7"})"));
  EXPECT_THAT(flat_log(Proto().message(5, Proto().real(4, NAN))), HasSubstr(R"("message":"NaN"})"));
  const Proto map = Proto().message(1, log_attribute("n", Proto().number(3, 7)));
  EXPECT_THAT(flat_log(Proto().message(5, Proto().message(6, map))), HasSubstr(R"(Z","n":7})"));
}

TEST(OtlpLogs, ANameThatIsTakenGetsItsPlaceInFront) {
  const Proto record = log_saying("hi")
                           .message(6, log_attribute("message", text_value("a")))
                           .message(6, log_attribute("zone", text_value("b")));
  const std::string request = logs_request({record}, Proto().message(1, log_attribute("zone", text_value("d"))),
                                           Proto().message(3, log_attribute("zone", text_value("c"))));
  EXPECT_THAT(log_records_of(request)->at(0),
              HasSubstr(R"("message":"hi","attributes.message":"a","zone":"b","scope.zone":"c","resource.zone":"d"})"));
}

TEST(OtlpLogs, ARecordBeyondALimitKeepsNoOtherOut) {
  Proto deep = text_value("x"), wide;
  for (int i = 0; i < kLogValueDepthMax; ++i) deep = Proto().message(5, Proto().message(1, deep));
  const Proto deeper = Proto().message(5, Proto().message(1, deep));
  for (int i = 0; i <= 10'000; ++i) wide.message(6, Proto());
  EXPECT_THAT(
      *log_records_of(logs_request({Proto().message(5, deeper), wide, Proto().message(5, deep)})),
      ElementsAre(HasSubstr("refused: a value is in more than 16"), HasSubstr("10000 attributes"), HasSubstr("[[[[")));
}

TEST(OtlpLogs, IdsInJsonMustBeHexadecimal) {
  const auto read = log_records_of_json(
      R"({"resourceLogs":[{"scopeLogs":[{"logRecords":[{"spanId":"7uGbfsPBsXQ="}]}]}]})");
  ASSERT_EQ(read.code(), ErrorCode::malformed);
  EXPECT_THAT(read.error().detail, HasSubstr("`spanId`"));
}

TEST(OtlpLogs, EachRecordKeepsItsTextItsPlaceAndItsOwnResource) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    SplitMix64 rng(seed);
    const auto random_text = [&] {
      constexpr const char* kPieces[] = {"a", "\"", "\\", "\n", "é", "级", "\x01", "{", " "};
      std::string text;
      for (uint64_t n = rng.below(8); n > 0; --n) text += kPieces[rng.below(std::size(kPieces))];
      return text;
    };
    std::string request;
    std::vector<std::string> wanted;
    for (uint64_t resources = rng.below(4); resources > 0; --resources) {
      const std::string service = random_text();
      const bool is_named = rng.chance(1, 2);
      std::vector<Proto> records;
      for (uint64_t n = rng.below(5); n > 0; --n) {
        const std::string message = random_text();
        records.push_back(log_saying(message));
        wanted.push_back(R"({"time":"1970-01-01T00:00:01Z",)" +
                         (is_named ? R"("service":)" + json_text(service) + "," : "") + R"("message":)" +
                         json_text(message) + "}");
      }
      const Proto resource = Proto().message(1, log_attribute("service.name", text_value(service)));
      request += logs_request(records, is_named ? resource : Proto());
    }
    EXPECT_EQ(*log_records_of(request), wanted) << "seed " << seed;
  }
}

TEST(OtlpLogs, ADamagedRequestIsRefusedOrGivesValidJson) {
  const std::string protobuf = *otlp_logs_from_json(kLogsInJson);
  simdjson::dom::parser parser;
  int refused = 0, taken = 0;
  for (uint64_t seed = 0; seed < 4'000; ++seed) {
    SplitMix64 rng(seed);
    const auto records = seed % 2 == 0 ? log_records_of(damaged_or_swollen(protobuf, rng))
                                       : log_records_of_json(damaged_or_swollen(kLogsInJson, rng));
    if (!records) {
      EXPECT_EQ(records.code(), ErrorCode::malformed) << "seed " << seed;
      ++refused;
      continue;
    }
    for (const std::string& record : *records) {
      if (record.starts_with("refused: ")) continue;
      EXPECT_TRUE(parser.parse(record)["time"].is_string()) << "seed " << seed << ": " << record.substr(0, 500);
      ++taken;
    }
  }
  EXPECT_GT(refused, 400);
  EXPECT_GT(taken, 400);
}

}  // namespace
}  // namespace weir::processor
