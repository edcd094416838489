#include <gtest/gtest.h>

#include "tests/processor/functions/constant.h"

namespace weir::processor {
namespace {

const std::string kJson =
    R"('{"type":"account","age":42,"big":9999999999,"balance":13.37,"zeros":1.50,"none":null,"a b":"right",)"
    R"("on":true,"tags":["x","y"],"items":[{"id":1},{"id":2,"n":"\u00fc\ud83d\ude00"}],"type2":"a","type2":"b"}')";

TEST(Json, Values) {
  auto value = [](const std::string& rest) { return constant("JSON_VALUE(" + kJson + ", " + rest + ")"); };
  for (const ConstantCase& c : std::initializer_list<ConstantCase>{
           {"'$.type'", "account"},
           {"'$.balance'", "13.37"},
           {"'$.zeros'", "1.50"},
           {"'type'", "account"},
           {"'strict $.[''a b'']'", "right"},
           {"'$[\"a b\"]'", "right"},
           {"'$.items[1].n'", "ü😀"},
           {"'$.tags[-1]'", "y"},
           {"'$.type2'", "b"},
           {"'$.on' RETURNING BOOLEAN", "TRUE"},
           {"'$.age' RETURNING INT", "42"},
           {"'$.balance' RETURNING INT", "13"},
           {"'$.balance' RETURNING DOUBLE", "13.37"},
           {"'$.big' RETURNING BIGINT", "9999999999"},
           {"'$.big' RETURNING INT", "NULL"},
           {"'$.type' RETURNING INT DEFAULT 42 ON ERROR", "42"},
           {"'$.tags'", "NULL"},
           {"'$.tags' DEFAULT 'x' ON ERROR", "x"},
           {"'lax $.tags' DEFAULT 'x' ON EMPTY", "x"},
           {"'lax $.none' DEFAULT 'x' ON EMPTY", "x"},
           {"'lax $.invalid' RETURNING INTEGER DEFAULT 42 ON EMPTY ERROR ON ERROR", "42"},
           {"'lax $.invalid' DEFAULT FALSE ON EMPTY", "false"},
           {"'$.invalid' DEFAULT 'x' ON EMPTY", "NULL"},
           {"'strict $.invalid' ERROR ON EMPTY NULL ON ERROR", "NULL"},
           {"'$.invalid' ERROR ON ERROR", "error: JSON_VALUE found no STRING at $.invalid"}})
    EXPECT_EQ(value(c.expression), c.value) << c.expression;
  EXPECT_EQ(constant("JSON_VALUE('{\"a\":', '$.a' DEFAULT 'x' ON ERROR)"), "x");
  EXPECT_EQ(constant("JSON_VALUE('1e3', '$')"), "1E+3");
  EXPECT_EQ(constant("JSON_VALUE('-0.00', '$')"), "0.00");
  EXPECT_EQ(constant("JSON_VALUE('0.00000012', '$')"), "1.2E-7");
  EXPECT_EQ(constant("JSON_VALUE('x', '$..a')").substr(0, 34), "error: 1:43: '$..a' is not a suppo");
  EXPECT_EQ(constant("JSON_VALUE('x')"), "error: 1:27: JSON_VALUE takes a text and a path such as '$.a'");
}

TEST(Json, QueriesAndTests) {
  auto query = [](const std::string& rest) { return constant("JSON_QUERY(" + kJson + ", " + rest + ")"); };
  EXPECT_EQ(query("'$.tags'"), R"(["x","y"])");
  EXPECT_EQ(query("'$.items[*].id'"), "[1,2]");
  EXPECT_EQ(query("'$.type'"), "NULL");
  EXPECT_EQ(query("'$.type' WITH WRAPPER"), R"(["account"])");
  EXPECT_EQ(query("'$.tags' WITH UNCONDITIONAL ARRAY WRAPPER"), R"([["x","y"]])");
  EXPECT_EQ(query("'$.tags' WITH CONDITIONAL WRAPPER"), R"(["x","y"])");
  EXPECT_EQ(query("'$.no' EMPTY OBJECT ON ERROR"), "{}");
  EXPECT_EQ(query("'lax $.no' EMPTY ARRAY ON EMPTY NULL ON ERROR"), "[]");
  EXPECT_EQ(constant(R"(JSON_QUERY('{ "b" : 1, "a" : [ ], "b" : {} }', '$'))"), R"({"a":[],"b":{}})");
  auto exists = [](const std::string& rest) { return constant("JSON_EXISTS(" + kJson + ", " + rest + ")"); };
  EXPECT_EQ(exists("'lax $'"), "TRUE");
  EXPECT_EQ(exists("'$.items[0].id'"), "TRUE");
  EXPECT_EQ(exists("'lax $.items[5]'"), "FALSE");
  EXPECT_EQ(exists("'$.none'"), "FALSE");
  EXPECT_EQ(exists("'$.tags[*]'"), "TRUE");
  EXPECT_EQ(exists("'$.no[*]'"), "FALSE");
  EXPECT_EQ(exists("'strict $.no' TRUE ON ERROR"), "TRUE");
  EXPECT_EQ(exists("'strict $.no' UNKNOWN ON ERROR"), "NULL");
  EXPECT_EQ(exists("'strict $.no' ERROR ON ERROR"), "error: JSON_EXISTS found nothing at strict $.no");
}

TEST(Json, IsJson) {
  for (const char* good : {"1", "-0.5e+3", "\"abc\"", " [1, {\"a\": null}] ", "{}", "true", "{} x", "\"\\u00e9\\n\""})
    EXPECT_EQ(constant(std::string("'") + good + "' IS JSON"), "TRUE") << good;
  for (const char* bad : {"", "abc", "01", "1.", ".5", "+1", "[1,]", "{a:1}", "{\"a\"}", "\"a", "\"\\x\"", "1,2", "nul",
                          "truex", "[1 2]", "NaN"})
    EXPECT_EQ(constant(std::string("'") + bad + "' IS JSON"), "FALSE") << bad;
  EXPECT_EQ(constant("'" + std::string(100'000, '[') + "' IS JSON"), "FALSE");
  EXPECT_EQ(constant("'1' IS JSON SCALAR"), "TRUE");
  EXPECT_EQ(constant("'{}' IS JSON SCALAR"), "FALSE");
  EXPECT_EQ(constant("'{}' IS JSON OBJECT"), "TRUE");
  EXPECT_EQ(constant("'{}' IS NOT JSON ARRAY"), "TRUE");
  EXPECT_EQ(constant("CAST(NULL AS STRING) IS JSON"), "FALSE");
  EXPECT_EQ(constant("JSON_STRING(1)"), "1");
  EXPECT_EQ(constant("JSON_STRING(CAST(NULL AS INT))"), "NULL");
  EXPECT_EQ(constant("JSON_STRING(1.5)"), "1.5");
}

TEST(Json, ObjectsAndArraysOfValues) {
  const ConstantCase kCases[] = {
      {"JSON_OBJECT(KEY 'a' VALUE CAST(NULL AS INT))", R"({"a":null})"},
      {"JSON_OBJECT('a' VALUE CAST(NULL AS INT), 'b' VALUE 1.5 ABSENT ON NULL)", R"({"b":1.5})"},
      {"JSON_ARRAY(CAST(NULL AS INT), 'x\"', JSON_OBJECT('k' VALUE '{}'))", R"(["x\"",{"k":"{}"}])"},
      {"JSON_ARRAY(CAST(NULL AS INT) NULL ON NULL)", "[null]"},
  };
  for (const ConstantCase& c : kCases) EXPECT_EQ(constant(c.expression), c.value) << c.expression;
}

}  // namespace
}  // namespace weir::processor
