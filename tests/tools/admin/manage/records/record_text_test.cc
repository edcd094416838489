#include "tools/admin/manage/records/record_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "base/text/printable.h"
#include "tests/tools/admin/manage/made_record.h"

namespace weir::manage {
namespace {

TEST(RecordText, JsonHasNullsAndTheExactBytes) {
  const MadeRecord record({std::nullopt, "\xff\"", 1234, {{"h", "1"}, {"n", std::nullopt}}});
  EXPECT_EQ(record_json("t", 3, record.view()),
            "{\"topic\":\"t\",\"partition\":3,\"offset\":17,\"timestamp\":1234,\"key\":null,\"value\":"
            "\"\xef\xbf\xbd\\\"\",\"headers\":[[\"h\",\"1\"],[\"n\",null]],\"value_base64\":\"/yI=\"}");
}

TEST(RecordText, APreviewKeepsWholeCharactersAndCannotBeWritten) {
  const MadeRecord record({"\xff\xff\xff\xff\xff", "温度", 1, {{"trace", "long"}, {"h", "1"}, {"i", "2"}}});
  const std::string json = record_json("t", 3, record.view(), 4);
  EXPECT_THAT(json, testing::EndsWith(R"("value":"温","headers":[["h","1"]],"key_base64":"/////w==",)"
                                      R"("cut":{"value_bytes":6,"headers":3}})"));
  EXPECT_THAT(parse_record_json(json, 0).error().detail, testing::HasSubstr("without `preview`"));
  EXPECT_EQ(record_json("t", 3, record.view(), 16), record_json("t", 3, record.view()));
}

TEST(RecordText, AnyRecordComesBackExactlyAndIsSafeToPrint) {
  std::mt19937 random(1);
  const std::vector<std::string> pieces = {"a",        "\"",   "\\",       "\n",           std::string(1, '\0'),
                                           "\x1b",     "\xff", "\xc2\x9b", "\xe2\x80\x8f", "\xef\xbf\xbd",
                                           "\xd8\x9c", "温"};
  const auto text = [&] {
    std::string out;
    for (auto n = random() % 4; n > 0; --n) out += pieces[random() % pieces.size()];
    return out;
  };
  const auto nullable = [&] { return random() % 5 ? std::optional(text()) : std::nullopt; };
  for (int round = 0; round < 500; ++round) {
    client::OutRecord in{nullable(), nullable(), round - 1, {}};
    for (auto n = random() % 3; n > 0; --n) in.headers.emplace_back(text(), nullable());
    const std::string json = record_json("t", 3, MadeRecord(in).view());
    ASSERT_EQ(printable(json), json);
    ASSERT_TRUE(is_exported_record(json)) << json;
    const IncomingRecord out = *parse_record_json(json, 0);
    ASSERT_EQ(std::tie(out.record.key, out.record.value, out.record.timestamp, out.record.headers),
              std::tie(in.key, in.value, in.timestamp, in.headers));
    ASSERT_EQ(out.partition, 3);
  }
}

TEST(RecordText, OrdinaryJsonIsNoExport) {
  for (const char* line : {"", "x", "[]", R"({"key":"a","value":"b"})",
                           R"({"partition":0,"offset":1,"timestamp":2,"key":"a","value":7,"headers":[]})",
                           R"({"partition":0,"offset":1,"timestamp":2,"key":"a","value":"b","headers":[],"mine":1})"})
    EXPECT_FALSE(is_exported_record(line)) << line;
}

TEST(RecordText, HeadersHaveThreeForms) {
  const decltype(client::OutRecord::headers) expected = {{"a", "1"}, {"b", std::nullopt}};
  for (const std::string headers : {R"([["a","1"],["b",null]])", R"({"a":"1","b":null})",
                                    R"([{"key":"a","value":"1"},{"key":"b","value":null}])"}) {
    const IncomingRecord read = *parse_record_json(R"({"value":null,"headers":)" + headers + "}", 5);
    EXPECT_EQ(read.record.headers, expected);
    EXPECT_EQ(read.record.timestamp, 5);
  }
}

TEST(RecordText, MistakesAreNamed) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {R"({"key":"a"})", "records[1]: `value` is missing"},
      {R"({"value":{"a":1}})", "`value` takes strings"},
      {R"({"value":"a","kye":"b"})", "no field `kye`"},
      {R"({"value":"edited","value_base64":"/w=="})", "differ"},
      {R"({"value_base64":"!"})", "not base64"},
      {R"({"value":"","headers":[["a"]]})", "[NAME, VALUE]"},
      {R"({"value":"","headers":[[null,"a"]]})", "[NAME, VALUE]"},
      {R"({"value":"","partition":-1})", "`partition` must"},
      {R"({"value":"","timestamp":"now"})", "`timestamp` must"},
      {"7", "a JSON object"},
      {"]", "the body must be"}};
  for (const auto& [json, message] : cases) {
    const auto list = parse_record_list(R"({"records":[{"value":""},)" + json + "]}", 0);
    ASSERT_FALSE(list) << json;
    EXPECT_THAT(list.error().detail, testing::HasSubstr(message));
  }
}

TEST(RecordText, CsvKeepsFormulasAndEscapesAsText) {
  const auto row = [](const client::OutRecord& record) { return record_csv(3, MadeRecord(record).view()); };
  EXPECT_EQ(row({"=1+1", " @a\"b\x1b", 1000, {{"h", "1"}}}),
            "3,17,1000,1970-01-01 00:00:01.000,\"'=1+1\",\"' @a\"\"b\\x1b\",\"[[\"\"h\"\",\"\"1\"\"]]\"\r\n");
  EXPECT_EQ(row({"-1.5", "-1+cmd", -1, {}}), "3,17,-1,,\"-1.5\",\"'-1+cmd\",\r\n");
  EXPECT_EQ(row({std::nullopt, "", -1, {}}), "3,17,-1,,,\"\",\r\n");
}

}  // namespace
}  // namespace weir::manage
