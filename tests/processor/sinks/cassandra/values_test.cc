#include "processor/sinks/cassandra/values.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "tests/processor/sinks/cassandra/test_table.h"

namespace weir::processor::cassandra {
namespace {

/// The bytes in hexadecimal; "never" if the types do not match, and "refused" if the value does not fit.
std::string converted(const std::string& type, const std::string& json, const CqlType& to) {
  const Table table = test_table("c " + type, "'hosts' = 'db'").value();
  if (!converts(table.columns[0], to)) return "never";
  TypedRow row(table.value_fields());
  const std::string bytes = "{\"c\":" + json + "}";
  EXPECT_TRUE(row.read(bytes).ok()) << json;
  std::string out;
  if (!put_value(out, row.values()[0], table.columns[0], to, TimeZone::compile("+01:00").get())) return "refused";
  return fmt::format("{:02x}", fmt::join(as_bytes(out).subspan(4), ""));
}

TEST(CassandraValues, AreExactOrRefused) {
  using enum CqlKind;
  struct Case {
    const char *type, *json;
    CqlType to;
    const char* expected;
  };
  const CqlType byte{tinyint}, pair{udt, {byte, byte}, {"a", "b"}}, vector{custom, {CqlType{float_}}, {}, 1};
  const char* id = R"("00112233-4455-4677-8899-AABBCCDDEEFF")";
  const std::vector<Case> cases = {
      {"BIGINT", "-128", byte, "80"},
      {"BIGINT", "128", byte, "refused"},
      {"INT", "-2", {bigint}, "fffffffffffffffe"},
      {"INT", "128", {varint}, "0080"},
      {"INT", "1", {counter}, "never"},
      {"STRING", R"("1")", {int_}, "never"},
      {"DECIMAL(9, 2)", "100", byte, "64"},
      {"DECIMAL(9, 2)", "0", byte, "00"},
      {"DECIMAL(9, 2)", "1.5", byte, "refused"},
      {"DECIMAL(9, 2)", "-1.5", {decimal}, "00000002ff6a"},
      {"DECIMAL(9, 2)", "0.1", {float_}, "3dcccccd"},
      {"DOUBLE", "-1.2e10", {decimal}, "fffffff7f4"},
      {"DOUBLE", R"("NaN")", {decimal}, "refused"},
      {"DOUBLE", "0.1", {float_}, "3dcccccd"},
      {"DOUBLE", "0.123456789012", {float_}, "refused"},
      {"DOUBLE", "1e300", {float_}, "refused"},
      {"BIGINT", "9007199254740993", {double_}, "refused"},
      {"DATE", R"("1969-12-31")", {date}, "7fffffff"},
      {"TIME", R"("00:00:01")", {time}, "000000003b9aca00"},
      {"TIMESTAMP(6)", R"("1970-01-01 01:00:00.001")", {timestamp}, "0000000000000001"},
      {"TIMESTAMP(6)", R"("1970-01-01 01:00:00.0001")", {timestamp}, "refused"},
      {"TIMESTAMP_LTZ(3)", R"("1970-01-01 00:00:00.002Z")", {timestamp}, "0000000000000002"},
      {"STRING", id, {uuid}, "00112233445546778899aabbccddeeff"},
      {"STRING", id, {timeuuid}, "refused"},
      {"STRING", R"("sixteen letters.")", {uuid}, "refused"},
      {"STRING", R"("10.0.0.1")", {inet}, "0a000001"},
      {"STRING", R"("db")", {inet}, "refused"},
      {"STRING", R"("ä")", {ascii}, "refused"},
      {"ARRAY<INT>", "[1,-1,1]", {set, {byte}}, "0000000200000001ff0000000101"},
      {"ARRAY<INT>", "[null]", {list, {byte}}, "refused"},
      {"ARRAY<FLOAT>", "[0.1]", vector, "3dcccccd"},
      {"ARRAY<FLOAT>", "[]", vector, "refused"},
      {"MAP<STRING, INT>", R"({"7":8})", {map, {byte, byte}}, "0000000100000001070000000108"},
      {"MAP<STRING, INT>", R"({"7":8,"07":9})", {map, {byte, byte}}, "refused"},
      {"ARRAY<ROW<B INT>>", R"([{"B":5}])", {list, {pair}}, "0000000100000009ffffffff0000000105"},
      {"ROW<x INT>", "null", pair, "never"},
      {"ROW<a INT>", "null", {tuple, {byte, byte}}, "never"},
  };
  for (const Case& c : cases) EXPECT_EQ(converted(c.type, c.json, c.to), c.expected) << c.type << " " << c.json;
}

TEST(CassandraValues, NamesMatchExactlyThenInAnotherCase) {
  const std::vector<std::string> names = {"Id", "id", "userName", "Ab", "aB"};
  EXPECT_EQ(find_name(names, "Id"), 0U);
  EXPECT_EQ(find_name(names, "ID"), 1U);
  EXPECT_EQ(find_name(names, "username"), 2U);
  EXPECT_EQ(find_name(names, "ab"), std::nullopt);
}

}  // namespace
}  // namespace weir::processor::cassandra
