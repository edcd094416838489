#include "tools/admin/manage/records/record_filter.h"

#include <gtest/gtest.h>

#include <random>

#include "tests/tools/admin/manage/made_record.h"

namespace weir::manage {
namespace {

bool passes(const RecordConditions& conditions, const client::OutRecord& record) {
  return RecordFilter::compile(conditions)->matches(MadeRecord(record).view());
}

const std::string kFilteredJson =
    R"({"skip":{"a":["}",{"b":"\"]"}]},"big":123456789012345678901234567890,"n":NaN,"id":9007199254740993,)"
    R"( "user" : {"name":"Zo\u00eb","ok":true,"none":null},"a.b":-5,"code":"500","e":[],"o":{},)"
    R"("items":[{"price":1.50},{"price":20}],"day":"2026-03-01","latin":"K)"
    "\xf6"
    R"(ln"})";

TEST(RecordFilter, FieldsAreComparedExactly) {
  for (const char* field : {"big=123456789012345678901234567890", "id=9007199254740993", "id>9007199254740992",
                            "$.user.name=Zoë", ".user.ok == true", "user.none=null", "user.none", "user", "$['a.b']<-4",
                            "code=500", "code=\"500\"", "code>=60", "items[0].price=1.5", "items[*].price>19",
                            "items.1.price!=1", "*.name='Zoë'", "day>2026-02-28", "latin", "e"})
    EXPECT_TRUE(passes({.fields = {field}}, {{}, kFilteredJson, 0, {}})) << field;
  for (const char* field :
       {"big=123456789012345678901234567891", "id=9007199254740992", "id=\"9007199254740993\"", "name", "missing!=1",
        "items[2]", "items[*].price>20", "b", "e[*]", "o.*", "n>=0", "user>1"})
    EXPECT_FALSE(passes({.fields = {field}}, {{}, kFilteredJson, 0, {}})) << field;
  EXPECT_FALSE(passes({.fields = {"a"}}, {}));
}

TEST(RecordFilter, FindsTheFieldsOfALineOfText) {
  const auto has = [](const char* line, const char* field) { return passes({.fields = {field}}, {{}, line, 0, {}}); };
  const char* web = R"(10.0.0.1 - - [06/May/2024:15:08:09 +0800] "GET /200 HTTP/1.1" 502 200)";
  EXPECT_TRUE(has(web, "status>=500"));
  EXPECT_FALSE(has(web, "status=200"));
  EXPECT_TRUE(has("May  6 07:08:09 web sshd[12]: a", "program=sshd"));
  EXPECT_TRUE(has("at=a ms=12", "ms>9"));
  EXPECT_TRUE(has("2024-05-06T07:08:09Z SEVERE main: a", "level=error"));
  EXPECT_FALSE(has(R"(["ERROR"])", "level=error"));
}

TEST(RecordFilter, DamagedJsonIsHarmless) {
  std::mt19937 random(2);
  for (int round = 0; round < 500; ++round) {
    std::string json = kFilteredJson.substr(0, random() % kFilteredJson.size() + 1);
    for (int i = 0; i < 3; ++i) json[random() % json.size()] = "{}[]\",:\\"[random() % 8];
    ASSERT_FALSE(passes({.fields = {"*.*.*=absent"}}, {{}, json, 0, {}})) << json;
  }
  EXPECT_FALSE(passes({.fields = {"*.a"}}, {{}, std::string(100'000, '['), 0, {}}));
}

TEST(RecordFilter, KeysHeadersAndPatterns) {
  const client::OutRecord record{"", "\xff a+B", 0, {{"h", "1"}, {"h", "x=2"}, {"n", std::nullopt}}};
  EXPECT_TRUE(passes({.key = "", .headers = {"h=1", "h=x=2", "n"}, .contains = "A+b", .pattern = "^x=\\d$"}, record));
  EXPECT_FALSE(passes({.key = ""}, {}));
  EXPECT_FALSE(passes({.headers = {"h=1", "n="}}, record));
  EXPECT_FALSE(passes({.pattern = "a\\+b"}, record));
}

TEST(RecordFilter, BadConditionsAreRefused) {
  for (const char* field : {"", "$", "=1", "a..b", "a[", "a[x]", "a['b]", "a=~b", "a b", "a={}"})
    EXPECT_EQ(RecordFilter::compile({.fields = {field}}).code(), ErrorCode::invalid_argument) << field;
  EXPECT_EQ(RecordFilter::compile({.pattern = "("}).code(), ErrorCode::invalid_argument);
}

}  // namespace
}  // namespace weir::manage
