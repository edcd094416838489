#include "tools/cli/sql/rows/result_table.h"

#include <gtest/gtest.h>

#include "processor/sql/binders/binder.h"

namespace weir::cli {
namespace {

processor::OutputPlan output(bool updating) {
  processor::OutputPlan out;
  out.updating = updating;
  out.table.columns = {{"name", processor::kString}, {"n", processor::kBigint}};
  out.table.key_columns = {"name"};
  return out;
}
std::vector<processor::OutputRow> rows(const std::vector<std::string>& values) {
  std::vector<processor::OutputRow> out;
  for (const std::string& v : values) out.push_back({.value = v, .key = v.substr(0, v.find(','))});
  return out;
}

TEST(ResultTable, NamesAndValuesCannotSteerATerminal) {
  processor::OutputPlan plan = output(false);
  plan.table.columns[0].name = "a\u009b";
  const std::string row = "{\"name\":\"\\u001b[2J\u009b\x7fé\",\"n\":1}";
  EXPECT_EQ(ResultTable(plan, {}).add(rows({row})), "a\\xc2\\x9b          n\n [2J\\xc2\\x9b\\x7fé  1\n");
  EXPECT_EQ(ResultTable(plan, {.json = true}).add(rows({row})), R"({"name":"\u001b[2J\u009b\u007fé","n":1})"
                                                                "\n");
}

TEST(ResultTable, WritesNumbersWithoutExponentsIfAsked) {
  processor::OutputPlan plan = output(false);
  plan.table.columns[1].type = processor::kDouble;
  const auto given = rows({R"({"name":"1E3","n":5.0E-4})", R"({"name":"b","n":1.25E7})"});
  EXPECT_EQ(ResultTable(plan, {.avoids_exponents = true}).add(given),
            "name         n\n1E3     0.0005\nb     12500000\n");
  EXPECT_EQ(ResultTable(plan, {}).add(given), "name       n\n1E3   5.0E-4\nb     1.25E7\n");
}

TEST(ResultTable, ColumnsGrowWithTheRows) {
  const processor::OutputPlan plan = output(false);
  ResultTable table(plan, {});
  EXPECT_EQ(table.add({}), "");
  EXPECT_EQ(table.add(rows({R"({"name":"Zoë\n1","n":12})", R"({"name":null,"n":3})"})),
            "name    n\nZoë 1  12\nNULL    3\n");
  EXPECT_EQ(table.add(rows({R"({"name":"a longer one","n":4})"})), "a longer one   4\n");
  EXPECT_EQ(table.size(), 3u);
}

TEST(ResultTable, ValuesCannotControlTheTerminal) {
  const processor::OutputPlan plan = output(false);
  EXPECT_EQ(ResultTable(plan, {}).add(rows({R"({"name":"a\u001b\u009b","n":1})"})), "name        n\na \\xc2\\x9b  1\n");
}

TEST(ResultTable, RowsThatReplaceOthersAreDrawnAnewOnATerminal) {
  const processor::OutputPlan plan = output(true);
  ResultTable table(plan, {.screen_lines = 6, .screen_columns = 80});
  EXPECT_EQ(table.add(rows({R"({"name":"a","n":1})", R"({"name":"b","n":1})"})), "name  n\na     1\nb     1\n");
  EXPECT_EQ(table.add(rows({R"({"name":"a","n":2})", R"({"name":"c","n":1})"})),
            "\x1b[3A\x1b[Jname  n\na     2\nb     1\n… and 1 more rows\n");
  EXPECT_EQ(table.size(), 3u);
}

TEST(ResultTable, ARowThatIsTakenBackDisappears) {
  const processor::OutputPlan plan = output(true);
  ResultTable table(plan, {.screen_lines = 9, .screen_columns = 80});
  table.add(rows({R"({"name":"a","n":1})", R"({"name":"b","n":2})", R"({"name":"c","n":3})"}));
  EXPECT_EQ(table.add({{.key = "{\"name\":\"b\"", .deletes = true}}), "\x1b[4A\x1b[Jname  n\na     1\nc     3\n");
  ResultTable file(plan, {});
  EXPECT_EQ(file.add({{.key = R"({"name":"b"})", .deletes = true}}), "{\"deleted\":{\"name\":\"b\"}}\n");
}

TEST(ResultTable, ChangesKeepTheirOrder) {
  const processor::OutputPlan plan = output(true);
  ResultTable table(plan, {});
  const std::string key = R"({"name":"a"})";
  EXPECT_EQ(table.add({{.value = R"({"name":"a","n":1})", .key = key}, {.key = key, .deletes = true}}),
            "name  n\na     1\n{\"deleted\":" + key + "}\n");
  EXPECT_EQ(table.size(), 0u);
}

TEST(ResultTable, EqualRowsCanBeCounted) {
  const processor::OutputPlan plan = output(true);
  ResultTable table(plan, {.json = true, .numbers_equal_rows = true});
  const std::string row = R"({"name":"a","n":1})";
  EXPECT_EQ(table.add({{.value = row, .key = row}, {.key = row + "#2", .deletes = true}}), row + "\n");
  EXPECT_EQ(table.add({{.value = row, .key = row}}), "");
  EXPECT_EQ(table.add({{.key = row, .deletes = true}}), "{\"deleted\":" + row + "}\n");
}

TEST(ResultTable, ATerminalShowsTheOrderOfTheQuery) {
  for (const std::string value : {"n", "2", "COUNT(*)"}) {
    const auto query = processor::compile_any(
        "SELECT name, COUNT(*) AS n FROM (VALUES ('a')) AS t (name) GROUP BY name ORDER BY " + value + " DESC LIMIT 5");
    ASSERT_TRUE(query) << query.error().detail;
    ResultTable table(query->outputs[0],
                      {.screen_lines = 9, .screen_columns = 80, .order = processor::host::ResultOrder(*query)});
    EXPECT_EQ(table.add(rows({R"({"name":"a","n":9})", R"({"name":"b","n":10})"})), "name   n\nb     10\na      9\n");
  }
}

TEST(ResultTable, JsonIsPrintedAsItIs) {
  const processor::OutputPlan plan = output(true);
  ResultTable table(plan, {.json = true, .screen_lines = 6});
  EXPECT_EQ(table.add(rows({R"({"name":"a","n":1})"})), "{\"name\":\"a\",\"n\":1}\n");
}

}  // namespace
}  // namespace weir::cli
