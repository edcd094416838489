#include "processor/ops/rows/unnest.h"

#include <gtest/gtest.h>

#include "tests/processor/query_run.h"

namespace weir::processor {
namespace unnest_test {

using Rows = std::vector<std::string>;

const std::string kSource = source_table(
    "t",
    "k STRING, tags ARRAY<STRING>, m MAP<STRING, INT>, items ARRAY<ROW<id INT, at TIMESTAMP(3), "
    "parts ARRAY<INT>>>, days ARRAY<DATE>, nested MAP<STRING, ROW<a DECIMAL(4, 1)>>");
const std::vector<QueryRun::Record> kRecords = {
    {"t", 0, R"({"ts":1,"k":"a","tags":["p","q"],"m":{"u":1},"items":[{"id":1,"at":"2024-05-06 07:08:09","more":0}]})"},
    {"t", 0, R"({"ts":2,"k":"b","tags":[],"m":{},"items":[]})"},
    {"t", 0, R"({"ts":3,"k":"c"})"},
    {"t", 0,
     R"({"ts":4,"k":"d","tags":["r",null],"m":{"w":2,"z":3},"items":[null,{"id":"3","parts":[1,2]}],"days":["2024-02-29"],)"
     R"("nested":{"x":{"a":1.25},"y":null}})"},
};

Rows rows_of(const std::string& columns, const std::string& query) {
  QueryRun run(kSource + sink_table(columns) + "INSERT INTO o SELECT " + query);
  Rows rows = run.rows(kRecords);
  EXPECT_EQ(run.rows(kRecords, 1), rows) << "restarted after each record";
  return rows;
}

TEST(Unnest, GivesARowForEachElement) {
  const Rows want = {R"({"k":"a","tag":"p"})", R"({"k":"a","tag":"q"})", R"({"k":"d","tag":"r"})",
                     R"({"k":"d","tag":null})"};
  EXPECT_EQ(rows_of("k STRING, tag STRING", "k, tag FROM t CROSS JOIN UNNEST(tags) AS tag"), want);
  EXPECT_EQ(rows_of("k STRING, tag STRING", "k, x.tag FROM t, UNNEST(t.tags) AS x(tag)"), want);
  EXPECT_EQ(rows_of("tag STRING, n INT", "tag, n FROM t CROSS JOIN UNNEST(tags) WITH ORDINALITY AS x(tag, n)"),
            (Rows{R"({"tag":"p","n":1})", R"({"tag":"q","n":2})", R"({"tag":"r","n":1})", R"({"tag":null,"n":2})"}));
}

TEST(Unnest, LeftJoinKeepsRowsWithoutElements) {
  EXPECT_EQ(rows_of("k STRING, a STRING, b INT", "k, a, b FROM t LEFT JOIN UNNEST(m) AS x(a, b) ON TRUE"),
            (Rows{R"({"k":"a","a":"u","b":1})", R"({"k":"b","a":null,"b":null})", R"({"k":"c","a":null,"b":null})",
                  R"({"k":"d","a":"w","b":2})", R"({"k":"d","a":"z","b":3})"}));
}

TEST(Unnest, FieldsOfRowsAreColumnsAndNullRowsAreLeftOut) {
  EXPECT_EQ(rows_of("id INT, at TIMESTAMP(3), part INT", "i.id, at, parts[2] FROM t CROSS JOIN UNNEST(items) AS i"),
            (Rows{R"({"id":1,"at":"2024-05-06 07:08:09","part":null})", R"({"id":3,"at":null,"part":2})"}));
  EXPECT_EQ(rows_of("id INT, part INT", "id, part FROM t, UNNEST(items) AS i(id, at, ps), UNNEST(ps) AS part"),
            (Rows{R"({"id":3,"part":1})", R"({"id":3,"part":2})"}));
}

TEST(Unnest, ElementsHaveTheirTypes) {
  EXPECT_EQ(rows_of("later DATE", "d FROM t, UNNEST(days) AS x(d) WHERE d > DATE '2024-02-01'"),
            (Rows{R"({"later":"2024-02-29"})"}));
  EXPECT_EQ(rows_of("k STRING, a DECIMAL(4, 1)", "k2, v.a FROM t, UNNEST(nested) AS x(k2, v)"),
            (Rows{R"({"k":"x","a":1.3})", R"({"k":"y","a":null})"}));
  EXPECT_EQ(rows_of("a DECIMAL(4, 1), items ARRAY<ROW<id INT, at TIMESTAMP(3), parts ARRAY<INT>>>",
                    "nested['x'].a, items FROM t WHERE k = 'd'"),
            (Rows{R"({"a":1.3,"items":[null,{"id":3,"at":null,"parts":[1,2]}]})"}));
}

TEST(Unnest, Errors) {
  auto error = [](const std::string& query) {
    auto job = compile(kSource + sink_table("v STRING") + "INSERT INTO o SELECT " + query);
    return job ? "" : job.error().detail.substr(job.error().detail.find(": ") + 2);
  };
  EXPECT_EQ(error("x FROM t, UNNEST(k) AS x"), "UNNEST needs an ARRAY or a MAP, found STRING");
  EXPECT_EQ(error("x FROM UNNEST(tags) AS x"),
            "UNNEST stands behind the table that it reads: FROM t CROSS JOIN UNNEST(t.a) AS x(v)");
  EXPECT_EQ(error("a FROM t, UNNEST(tags) AS x(a, b)"), "`x` has 1 columns, not 2");
  EXPECT_EQ(error("x FROM t LEFT JOIN UNNEST(tags) AS x ON k = x"),
            "a LEFT JOIN of UNNEST is ON TRUE; filter with WHERE");
}

}  // namespace unnest_test
}  // namespace weir::processor
