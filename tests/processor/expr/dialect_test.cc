#include "processor/expr/dialect.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/wire/record_batch.h"
#include "processor/job/core/job_core.h"
#include "processor/sql/binders/binder.h"
#include "tests/processor/functions/constant.h"

namespace weir::processor {
namespace {

TEST(Dialects, GiveTheSameResults) {
  const struct {
    const char *expression, *result;
  } cases[] = {{"TO_DATE('2024-03-05 10:11:12')", "2024-03-05"},
               {"TRY_CAST('2024-03-05 10:11' AS DATE)", "2024-03-05"},
               {"TRY_CAST('10:11' AS TIME)", "10:11:00"},
               {"CAST(ARRAY['10:11:12.1239'] AS ARRAY<TIME(3)>)[1]", "10:11:12.124"},
               {"CAST(CAST(1.005e0 AS FLOAT) AS DECIMAL(3, 2))", "1.00"},
               {"ROUND(-0.4e0)", "0.0"},
               {"TRUNCATE(1e-30, 20)", "0.0"},
               {"GREATEST(1e0, SQRT(-1))", "NaN"},
               {"ARRAY_SORT(ARRAY[SQRT(-1), 1e0])[1]", "1.0"},
               {"HOUR(TO_TIMESTAMP('0 PM', 'h a'))", "12"},
               {"TO_TIMESTAMP_LTZ(CAST(0.5 AS FLOAT), 0)", "1970-01-01 00:00:00.500"},
               {"DATE_FORMAT(TIMESTAMP '2024-03-05 00:00:00', 'MMMMM')", "M"},
               {"REPLACE('ab', '', '-')", "-a-b-"},
               {"LOWER('ΣΑΣ')", "σας"},
               {"PARSE_URL('http://h/a/../b', 'PATH')", "/a/../b"},
               {"CARDINALITY(SPLIT('', ','))", "0"},
               {"CARDINALITY(STR_TO_MAP(','))", "0"},
               {"CARDINALITY(MAP['a', 1, 'a', 2])", "1"},
               {"CARDINALITY(ARRAY_SLICE(ARRAY[1], 1, -2))", "1"},
               {"CAST(NULL AS STRING) IS JSON", "FALSE"},
               {"JSON_QUERY('{}', 'lax $.a[*]')", "[]"},
               {"JSON_EXISTS('[null]', '$[0]' TRUE ON ERROR)", "TRUE"},
               {"JSON_VALUE('1.5', '$' RETURNING INT ERROR ON ERROR)", "error: JSON_VALUE found no INT at $: 1.5"}};
  for (const auto& c : cases) {
    EXPECT_EQ(constant(c.expression, "UTC", Dialect::v0_2), c.result) << c.expression;
    EXPECT_EQ(constant(c.expression), c.result) << c.expression;
  }
}

TEST(Dialects, RefusePatternsThatWouldNeverMatch) {
  for (const char* call : {"REGEXP_EXTRACT_ALL('an', '(a)(?=n)')[1]", "STR_TO_MAP('a', ',', '(?<=a)')['a']",
                           "REGEXP_SUBSTR('a', '[a-c&&[^b]]')"}) {
    EXPECT_EQ(constant(call, "UTC", Dialect::v0_2), "NULL");
    EXPECT_THAT(constant(call), testing::HasSubstr("regular expression"));
  }
}

TEST(Dialects, ReadAndConvertAlike) {
  const auto row = [](Dialect dialect) {
    JobCore core(std::make_shared<const CompiledJob>(*compile(
        "CREATE TABLE t (d DATE, f FLOAT) WITH ('connector' = 'kafka', 'topic' = 't', 'format' = 'csv', "
        "'csv.ignore-parse-errors' = 'true');"
        "CREATE TABLE o (d DATE, f DECIMAL(3, 2)) WITH ('connector' = 'kafka', 'topic' = 'o', 'format' = 'json');"
        "INSERT INTO o SELECT * FROM t",
        dialect)));
    core.set_partitions(0, {{.end_offset = 1}});
    wire::RecordBatchBuilder batch;
    batch.append(0, std::nullopt, as_bytes("2024-3-5,1.005"));
    EXPECT_TRUE(core.add_batches(0, 0, batch.build()).ok());
    return core.take_output().at(0).value;
  };
  EXPECT_EQ(row(Dialect::v0_2), R"({"d":"2024-03-05","f":1})");
  EXPECT_EQ(row(Dialect::v0_3), R"({"d":"2024-03-05","f":1})");
}

TEST(Dialects, DifferInThePlansOfTwoFunctions) {
  EXPECT_EQ(constant("CAST('abc' AS VARBINARY(2))", "UTC", Dialect::v0_2), "abc");
  EXPECT_EQ(constant("CAST('abc' AS VARBINARY(2))"), "ab");
  EXPECT_EQ(constant("TRANSLATE('ab', 'a', NULL)", "UTC", Dialect::v0_2), "NULL");
  EXPECT_EQ(constant("TRANSLATE('ab', 'a', NULL)"), "b");
}

}  // namespace
}  // namespace weir::processor
