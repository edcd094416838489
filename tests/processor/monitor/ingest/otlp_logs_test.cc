#include "processor/monitor/ingest/otlp_logs.h"

#include <gmock/gmock.h>
#include <simdjson.h>

#include <cmath>

#include "base/text/json_text.h"
#include "processor/monitor/ingest/otlp_json.h"
#include "tests/processor/monitor/ingest/sent_logs.h"

namespace weir::processor {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

/// A refusal stands in the place of its record.
Result<std::vector<std::string>> log_records_of(std::string_view request, size_t bytes_max = 1 << 20) {
  std::vector<std::string> out;
  TRY(read_otlp_logs(request, 1'000, bytes_max, [&](const Result<std::string>& record) {
    out.push_back(record ? *record : "refused: " + record.error().detail);
    return Status();
  }));
  return out;
}

Result<std::vector<std::string>> log_records_of_json(std::string_view request) {
  TRY_ASSIGN(const TranslatedOtlp translated, otlp_logs_from_json(request, 1000));
  TRY_ASSIGN(auto records, log_records_of(translated.protobuf));
  records.insert(records.end(), translated.refused, "refused: " + translated.why);
  return records;
}

/// The second record of the result, or else its refusal. It is sent between two good ones.
std::string odd_log_in_json(const std::string& record) {
  const auto read = *log_records_of_json(R"({"resourceLogs":[{"scopeLogs":[{"logRecords":[{"eventName":"a"},)" +
                                         record + R"(,{"eventName":"z"}]}]}]})");
  const bool is_refused = read.at(2).starts_with("refused: ");
  EXPECT_EQ(read.size(), 3U);
  EXPECT_THAT(read[0] + read[is_refused ? 1 : 2], testing::ContainsRegex(R"("event":"a".*"event":"z")"));
  return read[is_refused ? 2 : 1];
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

TEST(OtlpLogs, AnOddFieldInJsonIsMendedOrKeptAsText) {
  for (const auto& [sent, stored] : std::vector<std::pair<std::string, std::string>>{
           {R"({"body":{"stringValue":"cut \ud83d"}})", "\"message\":\"cut \uFFFD\""},
           {"{\"body\":{\"stringValue\":\"caf\xE9\"}}", "\"message\":\"caf\uFFFD\""},
           {R"({"body":{"bytesValue":"-_8="}})", R"("message":"+/8=")"},
           {R"({"body":{"bytesValue":"-_8"}})", R"("message":"+/8=")"},
           {R"({"body":{"bytesValue":"?"}})", R"("message":"?")"},
           {R"({"body":"plain"})", R"("message":"plain")"},
           {R"({"spanId":"7uGbfsPBsXQ=","eventName":"e"})", R"("event":"e","spanId":"7uGbfsPBsXQ=")"},
           {R"({"traceId":7})", R"("traceId":"7")"},
           {R"({"timeUnixNano":"yesterday"})", R"(00:00:01Z","timeUnixNano":"yesterday")"},
           {R"({"attributes":[{"key":"n","value":{"intValue":"1.5"}},{"key":"m","value":{"intValue":2}}]})",
            R"("n":"1.5","m":2)"}})
    EXPECT_THAT(odd_log_in_json(sent), HasSubstr(stored));
}

TEST(OtlpLogs, ARecordInJsonThatCannotBeReadCostsOnlyItself) {
  for (const std::string& record :
       {std::string("7"), std::string(R"({"body":{"doubleValue":NaN}})"), std::string("{\"eventName\":\"\\x\"}"),
        R"({"body":)" + std::string(100, '[') + std::string(100, ']') + "}",
        R"({"eventName":")" + std::string(1000, 'x') + "\"}"})
    EXPECT_THAT(odd_log_in_json(record), testing::StartsWith("refused: ")) << record;
}

TEST(OtlpLogs, ABadResourceCostsOnlyItsRecords) {
  const auto read = log_records_of_json(R"({"resourceLogs":[{"scopeLogs":[{"logRecords":[{},{}]}],"resource":7},)"
                                        R"({"scopeLogs":[{"logRecords":[{"eventName":"a"}]}]}]})");
  EXPECT_THAT(*read, ElementsAre(HasSubstr("event"), HasSubstr("`resource`"), HasSubstr("`resource`")));
  const Proto large = Proto().message(1, log_attribute("a", text_value(std::string(2000, 'x'))));
  EXPECT_THAT(*log_records_of(logs_request({Proto(), Proto()}, large) + logs_request({log_saying("hi")}), 1000),
              ElementsAre(HasSubstr("max.message.bytes"), HasSubstr("max.message.bytes"), HasSubstr("hi")));
}

TEST(OtlpLogs, ADamagedOrLargeRecordInProtobufCostsOnlyItself) {
  const std::string large(2000, '\0');
  const std::vector<Proto> records = {Proto().bytes(5, "\x0a\x7f"), log_saying(large), Proto().bytes(12, large),
                                      Proto().message(6, log_attribute(large, Proto())), log_saying("hi")};
  const auto too_large = HasSubstr("max.message.bytes");
  EXPECT_THAT(
      *log_records_of(logs_request(records), 1000),
      ElementsAre(HasSubstr("a record is not valid protobuf"), too_large, too_large, too_large, HasSubstr("hi")));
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
  const std::string protobuf = otlp_logs_from_json(kLogsInJson)->protobuf;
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
  EXPECT_GT(refused, 200);
  EXPECT_GT(taken, 400);
}

}  // namespace
}  // namespace weir::processor
