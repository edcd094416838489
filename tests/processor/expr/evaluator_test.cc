#include "processor/expr/evaluator.h"

#include <gtest/gtest.h>

#include <cmath>

#include "processor/expr/text.h"
#include "processor/functions/like.h"
#include "processor/job/core/job_core.h"
#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace {

/// The value of a grouping key `expr` for one record, as JSON; "error: …" when the job fails.
std::string value_of(const std::string& type, const std::string& expr, const std::string& record = "{}",
                     const std::string& options = "") {
  auto compiled = compile(
      "CREATE TABLE t (i INT, j INT, b BIGINT, ti TINYINT, d DOUBLE, f FLOAT, s STRING, u STRING, o BOOLEAN, t3 "
      "TIMESTAMP(3), l3 TIMESTAMP_LTZ(3), "
      "et AS TO_TIMESTAMP_LTZ(COALESCE(b, 0) * 0, 3), WATERMARK FOR et AS et) WITH "
      "('connector'='kafka','topic'='in','format'='json'" +
      options +
      ");"
      "CREATE TABLE r (v " +
      type +
      ") WITH ('connector'='kafka','topic'='out','format'='json');"
      "INSERT INTO r SELECT " +
      expr + " FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '1' MINUTE)) GROUP BY window_start, window_end, " +
      expr);
  if (!compiled) return "error: " + compiled.error().detail;
  JobCore core(std::make_shared<const CompiledJob>(std::move(*compiled)));
  core.set_partitions(0, {PartitionProgress{}});
  Status s = core.add_records(0, 0, {{0, record}});
  if (s) s = core.end_partition(0, 0);
  if (!s) return "error: " + s.error().detail;
  auto rows = core.take_output();
  if (rows.empty()) return "nothing";
  return rows[0].value.substr(5, rows[0].value.size() - 6);
}

TEST(Arithmetic, IsJavas) {
  const std::string r = R"({"i":7,"j":-7,"b":9223372036854775807,"d":0.5})";
  EXPECT_EQ(value_of("INT", "i / 2", r), "3");
  EXPECT_EQ(value_of("INT", "j / 2", r), "-3");
  EXPECT_EQ(value_of("INT", "MOD(j, 2)", r), "-1");
  EXPECT_EQ(value_of("INT", "j % 4", r), "-3");
  EXPECT_EQ(value_of("BIGINT", "b + 1", r), "-9223372036854775808");
  EXPECT_EQ(value_of("INT", "i * 2000000000", r), "1115098112");
  EXPECT_EQ(value_of("DOUBLE", "i / 2.0", r), "3.5");
  EXPECT_EQ(value_of("DOUBLE", "d / 0", r), "\"Infinity\"");
  EXPECT_EQ(value_of("INT", "ABS(j) - -i", r), "14");
  EXPECT_EQ(value_of("BIGINT", "i + b * 0", r), "7");
  EXPECT_EQ(value_of("INT", "i + CAST(NULL AS INT)", r), "null");
  EXPECT_EQ(value_of("INT", "i / (j + 7)", r), "error: in/0/0: division by zero");
}

TEST(Arithmetic, DivisionGuardedByCaseDoesNotFail) {
  const std::string r = R"({"i":7,"j":0,"o":false})";
  EXPECT_EQ(value_of("INT", "CASE WHEN j = 0 THEN -1 ELSE i / j END", r), "-1");
  EXPECT_EQ(value_of("BOOLEAN", "j <> 0 AND i / j > 1", r), "false");
  EXPECT_EQ(value_of("BOOLEAN", "j = 0 OR i / j > 1", r), "true");
  EXPECT_EQ(value_of("INT", "COALESCE(i, i / j)", r), "7");
  EXPECT_EQ(value_of("INT", "IF(o, i / j, 3)", r), "3");
}

TEST(Logic, HasThreeValues) {
  EXPECT_EQ(value_of("BOOLEAN", "o AND FALSE"), "false");
  EXPECT_EQ(value_of("BOOLEAN", "o AND TRUE"), "null");
  EXPECT_EQ(value_of("BOOLEAN", "o OR TRUE"), "true");
  EXPECT_EQ(value_of("BOOLEAN", "FALSE OR o"), "null");
  EXPECT_EQ(value_of("BOOLEAN", "NOT o"), "null");
  EXPECT_EQ(value_of("BOOLEAN", "o IS NULL AND i IS NULL"), "true");
  EXPECT_EQ(value_of("BOOLEAN", "o IS NOT TRUE"), "true");
  EXPECT_EQ(value_of("BOOLEAN", "i IN (1, 2, NULL)", R"({"i":3})"), "null");
  EXPECT_EQ(value_of("BOOLEAN", "i IN (1, 3, NULL)", R"({"i":3})"), "true");
  EXPECT_EQ(value_of("BOOLEAN", "i NOT IN (1, 2)", R"({"i":3})"), "true");
  EXPECT_EQ(value_of("BOOLEAN", "i BETWEEN 3 AND 5", R"({"i":3})"), "true");
  EXPECT_EQ(value_of("BOOLEAN", "i NOT BETWEEN 3 AND 5", R"({"i":3})"), "false");
  EXPECT_EQ(value_of("BOOLEAN", "d > 2", R"({"d":2.5})"), "true");
  EXPECT_EQ(value_of("STRING", "CASE i WHEN 1 THEN 'one' WHEN 3 THEN 'three' END", R"({"i":3})"), "\"three\"");
  EXPECT_EQ(value_of("STRING", "CASE WHEN i > 5 THEN 'big' END", R"({"i":3})"), "null");
}

TEST(Strings, FunctionsAndLike) {
  const std::string r = R"({"s":"Grüße an /api","u":"a_b%c"})";
  EXPECT_EQ(value_of("STRING", "UPPER(u) || '!' || LOWER('ABC')", r), "\"A_B%C!abc\"");
  EXPECT_EQ(value_of("STRING", "SUBSTRING(s, 3, 3)", r), "\"üße\"");
  EXPECT_EQ(value_of("STRING", "SUBSTRING(s FROM -4)", r), "\"/api\"");
  EXPECT_EQ(value_of("STRING", "SUBSTRING(s FROM 1 FOR 2)", r), "\"Gr\"");
  EXPECT_EQ(value_of("STRING", "SUBSTRING(s, 0, 2)", r), "\"Gr\"");
  EXPECT_EQ(value_of("STRING", "SUBSTRING(s, 14)", r), "\"\"");
  EXPECT_EQ(value_of("STRING", "SUBSTRING(s, -14, 2)", r), "\"\"");
  EXPECT_EQ(value_of("STRING", "SUBSTRING(s, -13, 2)", r), "\"Gr\"");
  EXPECT_EQ(value_of("STRING", "SUBSTRING(s, 2, 0)", r), "\"\"");
  EXPECT_EQ(value_of("STRING", "SUBSTRING(s, 2, -1)", r), "null");
  EXPECT_EQ(value_of("STRING", "SUBSTRING(s, 12, 2000000000)", r), "\"pi\"");
  EXPECT_EQ(value_of("INT", "CHAR_LENGTH(s)", r), "13");
  EXPECT_EQ(value_of("STRING", "CONCAT('a', CAST(NULL AS STRING))", r), "null");
  EXPECT_EQ(value_of("STRING", "REPLACE(u, 'b', 'BB')", r), "\"a_BB%c\"");
  EXPECT_EQ(value_of("STRING", "COALESCE(NULLIF(u, 'a_b%c'), TRIM('  x '))", r), "\"x\"");
  EXPECT_EQ(value_of("BOOLEAN", "s LIKE 'Gr__e%'", r), "true");
  EXPECT_EQ(value_of("BOOLEAN", "u LIKE 'a!_b!%_' ESCAPE '!'", r), "true");
  EXPECT_EQ(value_of("BOOLEAN", "u NOT LIKE '%x%'", r), "true");
  EXPECT_TRUE(like_matches("aaab", "%a%b", '\0'));
  EXPECT_FALSE(like_matches("aaab", "a_b", '\0'));
  EXPECT_TRUE(like_matches("", "%", '\0'));
}

TEST(Strings, TrimTakesCharactersOfASetOffEitherEnd) {
  const std::string r = R"({"s":"  xay ","u":"ééaé"})";
  EXPECT_EQ(value_of("STRING", "TRIM(s)", r), "\"xay\"");
  EXPECT_EQ(value_of("STRING", "TRIM(BOTH FROM s)", r), "\"xay\"");
  EXPECT_EQ(value_of("STRING", "TRIM(LEADING FROM s)", r), "\"xay \"");
  EXPECT_EQ(value_of("STRING", "TRIM(TRAILING FROM s)", r), "\"  xay\"");
  EXPECT_EQ(value_of("STRING", "TRIM(BOTH 'x y' FROM s)", r), "\"a\"");
  EXPECT_EQ(value_of("STRING", "TRIM(' x' FROM s)", r), "\"ay\"");
  EXPECT_EQ(value_of("STRING", "TRIM(LEADING 'é' FROM u)", r), "\"aé\"");
  EXPECT_EQ(value_of("STRING", "RTRIM(u, 'é') || '|' || LTRIM(s) || '|' || BTRIM(u, 'éa')", r), "\"ééa|xay |\"");
  EXPECT_EQ(value_of("STRING", "TRIM(CAST(NULL AS STRING) FROM s)", r), "null");
}

TEST(Logic, BetweenSymmetricTakesTheBoundsInAnyOrder) {
  for (const char* i : {"2", "3", "4", "5", "6", "null"}) {
    std::string r = std::string("{\"i\":") + i + "}",
                inside = std::string("345").find(i) != std::string::npos ? "true" : "false";
    if (i[0] == 'n') inside = "null";
    EXPECT_EQ(value_of("BOOLEAN", "i BETWEEN SYMMETRIC 5 AND 3", r), inside) << i;
    EXPECT_EQ(value_of("BOOLEAN", "i BETWEEN SYMMETRIC 3 AND 5", r), inside) << i;
    EXPECT_EQ(value_of("BOOLEAN", "i BETWEEN ASYMMETRIC 3 AND 5", r), inside) << i;
    EXPECT_EQ(value_of("BOOLEAN", "i BETWEEN 5 AND 3", r), i[0] == 'n' ? "null" : "false") << i;
  }
}

TEST(Times, IntervalsOfSeveralUnits) {
  const std::string r = R"({"t3":"2024-01-01 00:00:00"})";
  auto plus = [&](const std::string& interval) { return value_of("TIMESTAMP(3)", "t3 + INTERVAL " + interval, r); };
  EXPECT_EQ(plus("'1 12' DAY TO HOUR"), "\"2024-01-02 12:00:00\"");
  EXPECT_EQ(plus("'1 12:30' DAY TO MINUTE"), "\"2024-01-02 12:30:00\"");
  EXPECT_EQ(plus("'1 12:30:05.25' DAY TO SECOND(3)"), "\"2024-01-02 12:30:05.25\"");
  EXPECT_EQ(plus("'30:05' MINUTE TO SECOND"), "\"2024-01-01 00:30:05\"");
  EXPECT_EQ(plus("'-1:30' HOUR TO MINUTE"), "\"2023-12-31 22:30:00\"");
  EXPECT_EQ(plus("'1:60' HOUR TO MINUTE").substr(0, 7), "error: ");
  EXPECT_EQ(plus("'1.5:10' HOUR TO MINUTE").substr(0, 7), "error: ");
  EXPECT_EQ(plus("'1' MINUTE TO SECOND").substr(0, 7), "error: ");
  EXPECT_NE(plus("'1:30' MINUTE TO HOUR").find("expected a smaller unit than MINUTE after TO"), std::string::npos);
}

TEST(Times, ToTimestampTakesTextPatternsAndNumbers) {
  const std::string r = R"({"s":"1999-9-10 5:20:10","u":"10/09/1999 05:20","b":-1,"d":1.5,"i":7})";
  EXPECT_EQ(value_of("TIMESTAMP(3)", "TO_TIMESTAMP(s)", r), "\"1999-09-10 05:20:10\"");
  EXPECT_EQ(value_of("TIMESTAMP(3)", "TO_TIMESTAMP(u)", r), "null");
  EXPECT_EQ(value_of("TIMESTAMP(3)", "TO_TIMESTAMP(u, 'dd/MM/yyyy HH:mm')", r), "\"1999-09-10 05:20:00\"");
  EXPECT_EQ(value_of("TIMESTAMP(3)", "TO_TIMESTAMP(s, 'dd/MM/yyyy HH:mm')", r), "\"1999-09-10 05:20:10\"");
  EXPECT_EQ(value_of("TIMESTAMP_LTZ(3)", "TO_TIMESTAMP_LTZ(s)", r), "\"1999-09-10 05:20:10Z\"");
  EXPECT_NE(value_of("TIMESTAMP(3)", "TO_TIMESTAMP(u, 'EEE')", r).find("has `EEE`"), std::string::npos);
  EXPECT_EQ(value_of("TIMESTAMP_LTZ(3)", "TO_TIMESTAMP_LTZ(b, 3)", r), "\"1969-12-31 23:59:59.999Z\"");
  EXPECT_EQ(value_of("TIMESTAMP_LTZ(3)", "TO_TIMESTAMP_LTZ(b, 0)", r), "\"1969-12-31 23:59:59Z\"");
  EXPECT_EQ(value_of("TIMESTAMP_LTZ(3)", "TO_TIMESTAMP_LTZ(d, 0)", r), "\"1970-01-01 00:00:01.5Z\"");
  EXPECT_EQ(value_of("TIMESTAMP_LTZ(3)", "TO_TIMESTAMP_LTZ(-62167219200000)", r), "\"0000-01-01 00:00:00Z\"");
  EXPECT_EQ(value_of("TIMESTAMP_LTZ(3)", "TO_TIMESTAMP_LTZ(-62167219200001)", r), "null");
  EXPECT_EQ(value_of("TIMESTAMP_LTZ(3)", "TO_TIMESTAMP_LTZ(253402300799999)", r), "\"9999-12-31 23:59:59.999Z\"");
  EXPECT_EQ(value_of("TIMESTAMP_LTZ(3)", "TO_TIMESTAMP_LTZ(253402300800, 0)", r), "null");
  EXPECT_EQ(value_of("TIMESTAMP_LTZ(3)", "TO_TIMESTAMP_LTZ(9223372036854775807, 0)", r), "null");
}

TEST(Arithmetic, Rounding) {
  const std::string r = R"({"i":1250,"j":-1250,"d":-2.5,"ti":127})";
  EXPECT_EQ(value_of("INT", "ROUND(i, -2)", r), "1300");
  EXPECT_EQ(value_of("INT", "ROUND(j, -2)", r), "-1300");
  EXPECT_EQ(value_of("INT", "ROUND(i, -3)", r), "1000");
  EXPECT_EQ(value_of("INT", "ROUND(i, 2)", r), "1250");
  EXPECT_EQ(value_of("INT", "ROUND(i, -30)", r), "0");
  EXPECT_EQ(value_of("DOUBLE", "ROUND(d)", r), "-3.0");
  EXPECT_EQ(value_of("DOUBLE", "FLOOR(d)", r), "-3.0");
  EXPECT_EQ(value_of("DOUBLE", "CEIL(d)", r), "-2.0");
  EXPECT_EQ(value_of("DOUBLE", "ABS(d)", r), "2.5");
  EXPECT_EQ(value_of("INT", "ABS(i) + ABS(j)", r), "2500");
  EXPECT_EQ(value_of("DOUBLE", "SQRT(POWER(d, 2))", r), "2.5");
  EXPECT_EQ(value_of("TINYINT", "ti + CAST(1 AS TINYINT)", r), "-128");
  EXPECT_EQ(value_of("INT", "GREATEST(i, j, 7) - LEAST(i, j, 7)", r), "2500");
  EXPECT_EQ(value_of("INT", "GREATEST(i, CAST(NULL AS INT))", r), "null");
  EXPECT_EQ(value_of("INT", "-j", r), "1250");
}

TEST(Comparison, EachOperatorOnEachSide) {
  const std::string r = R"({"i":2,"j":3,"s":"B","u":"a","o":true,"t3":"2024-01-01 00:00:00"})";
  struct Case {
    const char *op, *less, *equal, *greater;
  };
  for (const Case& c : {Case{"=", "false", "true", "false"}, Case{"<>", "true", "false", "true"},
                        Case{"<", "true", "false", "false"}, Case{"<=", "true", "true", "false"},
                        Case{">", "false", "false", "true"}, Case{">=", "false", "true", "true"}}) {
    std::string op = std::string(" ") + c.op + " ";
    EXPECT_EQ(value_of("BOOLEAN", "i" + op + "j", r), c.less) << op;
    EXPECT_EQ(value_of("BOOLEAN", "i" + op + "i", r), c.equal) << op;
    EXPECT_EQ(value_of("BOOLEAN", "j" + op + "i", r), c.greater) << op;
    EXPECT_EQ(value_of("BOOLEAN", "s" + op + "u", r), c.less) << op;  // by bytes
    EXPECT_EQ(value_of("BOOLEAN", "j" + op + "2.5", r), c.greater) << op;
    EXPECT_EQ(value_of("BOOLEAN", "t3" + op + "'2024-01-01'", r), c.equal) << op;
    EXPECT_EQ(value_of("BOOLEAN", "i" + op + "CAST(NULL AS INT)", r), "null") << op;
  }
  EXPECT_EQ(value_of("BOOLEAN", "o IS TRUE AND o IS NOT FALSE AND (i > 9) IS FALSE AND o IS NOT UNKNOWN", r), "true");
}

TEST(Arithmetic, OfRealsIntervalsAndMixedWidths) {
  const std::string r = R"({"i":7,"b":3000000000,"d":-7.5,"f":0.25,"ti":5,"t3":"2024-01-01 00:00:00"})";
  EXPECT_EQ(value_of("DOUBLE", "d % 2", r), "-1.5");
  EXPECT_EQ(value_of("DOUBLE", "MOD(d, 4)", r), "-3.5");
  EXPECT_EQ(value_of("DOUBLE", "-d - 0.5", r), "7.0");
  EXPECT_EQ(value_of("FLOAT", "f * f", r), "0.0625");
  EXPECT_EQ(value_of("DOUBLE", "f + i", r), "7.25");
  EXPECT_EQ(value_of("BIGINT", "b - ti * i", r), "2999999965");
  EXPECT_EQ(value_of("INT", "i / -1", r), "-7");
  EXPECT_EQ(value_of("INT", "i % -1", r), "0");
  EXPECT_EQ(value_of("INT", "CAST(-2147483648 AS INT) / -1", r), "-2147483648");
  EXPECT_EQ(value_of("INT", "2 + 3 * 4 - (2 + 3) * 4 / 2", r), "4");
  EXPECT_EQ(value_of("TIMESTAMP(3)", "INTERVAL '1' HOUR + t3", r), "\"2024-01-01 01:00:00\"");
  EXPECT_EQ(value_of("TIMESTAMP(3)", "t3 - INTERVAL '1' MINUTE * 3", r), "\"2023-12-31 23:57:00\"");
  EXPECT_EQ(value_of("TIMESTAMP(3)", "t3 + (INTERVAL '1' DAY - INTERVAL '1' SECOND)", r), "\"2024-01-01 23:59:59\"");
  EXPECT_EQ(value_of("TIMESTAMP(3)", "t3 + -INTERVAL '1' SECOND", r), "\"2023-12-31 23:59:59\"");
  EXPECT_EQ(value_of("INT", "i % (i - 7)", r), "error: in/0/0: division by zero");
}

TEST(Logic, TruthTables) {
  const char* values[] = {"TRUE", "FALSE", "CAST(NULL AS BOOLEAN)"};
  const char* both[3][3] = {{"true", "false", "null"}, {"false", "false", "false"}, {"null", "false", "null"}};
  const char* either[3][3] = {{"true", "true", "true"}, {"true", "false", "null"}, {"true", "null", "null"}};
  for (int a = 0; a < 3; ++a)
    for (int b = 0; b < 3; ++b) {
      std::string x = values[a], y = values[b];
      EXPECT_EQ(value_of("BOOLEAN", x + " AND " + y), both[a][b]) << x << y;
      EXPECT_EQ(value_of("BOOLEAN", x + " OR " + y), either[a][b]) << x << y;
    }
  EXPECT_EQ(value_of("BOOLEAN", "NOT TRUE"), "false");
  EXPECT_EQ(value_of("BOOLEAN", "TRUE OR TRUE AND FALSE"), "true");
  EXPECT_EQ(value_of("BOOLEAN", "NOT FALSE AND FALSE"), "false");
}

TEST(Conditionals, TakeTheFirstThatHolds) {
  const std::string r = R"({"i":2,"b":9,"s":"x","d":0.5})";
  const std::string
      by_value = "CASE i WHEN 1 THEN 'one' WHEN CAST(2 AS BIGINT) THEN 'two' WHEN 2 THEN 'again' ELSE 'more' END";
  EXPECT_EQ(value_of("STRING", by_value, r), "\"two\"");
  EXPECT_EQ(value_of("STRING", by_value, R"({"i":5})"), "\"more\"");
  EXPECT_EQ(value_of("STRING", by_value, "{}"), "\"more\"");
  EXPECT_EQ(value_of("DOUBLE", "CASE WHEN i > 5 THEN d WHEN i > 1 THEN i ELSE b END", r), "2.0");
  EXPECT_EQ(value_of("BIGINT", "COALESCE(j, b, i)", r), "9");
  EXPECT_EQ(value_of("BIGINT", "IFNULL(j, b)", r), "9");
  EXPECT_EQ(value_of("INT", "COALESCE(j, CAST(NULL AS INT))", r), "null");
  EXPECT_EQ(value_of("INT", "NULLIF(i, 2)", r), "null");
  EXPECT_EQ(value_of("INT", "NULLIF(i, 3)", r), "2");
  EXPECT_EQ(value_of("INT", "NULLIF(i, j)", r), "2");
  EXPECT_EQ(value_of("INT", "IF(o, 1, 2)", r), "2");
  EXPECT_EQ(value_of("STRING", "GREATEST(s, 'a', 'y') || LEAST(s, 'a', 'y')", r), "\"ya\"");
  EXPECT_EQ(value_of("BOOLEAN", "i IN (1, 2.0)", r), "true");
  EXPECT_EQ(value_of("BOOLEAN", "i NOT IN (1, CAST(NULL AS INT))", r), "null");
  EXPECT_EQ(value_of("BOOLEAN", "j IN (1, 2)", r), "null");
}

TEST(Strings, LikeMatchesCharacters) {
  EXPECT_TRUE(like_matches("Grüße", "Gr_ße", '\0'));
  EXPECT_FALSE(like_matches("Grüße", "Gr__ße", '\0'));
  EXPECT_TRUE(like_matches("50%", "50!%", '!'));
  EXPECT_FALSE(like_matches("505", "50!%", '!'));
  EXPECT_TRUE(like_matches("abcabd", "%abd", '\0'));
  EXPECT_TRUE(like_matches("abcabd", "%c%b%", '\0'));
  EXPECT_FALSE(like_matches("abc", "abcd", '\0'));
  EXPECT_FALSE(like_matches("abcd", "abc", '\0'));
  EXPECT_TRUE(like_matches("", "", '\0'));
  EXPECT_FALSE(like_matches("a", "", '\0'));
  EXPECT_FALSE(like_matches("", "_", '\0'));
}

TEST(Casts, TextToNumbersAndTruth) {
  auto cast = [](const std::string& text, const std::string& type) {
    std::string v = value_of(type, "CAST(s AS " + type + ")", "{\"s\":\"" + text + "\"}");
    EXPECT_EQ(value_of(type, "TRY_CAST(s AS " + type + ")", "{\"s\":\"" + text + "\"}"),
              v.substr(0, 6) == "error:" ? "null" : v);
    return v.substr(0, 6) == "error:" ? "error" : v;
  };
  EXPECT_EQ(cast("5.9", "BIGINT"), "5");
  EXPECT_EQ(cast("-.5", "INT"), "0");
  EXPECT_EQ(cast("5.", "INT"), "5");
  EXPECT_EQ(cast("+7", "INT"), "7");
  for (const char* bad : {"5.9e3", "5.x", "", "-", "1 2", "2147483648"}) EXPECT_EQ(cast(bad, "INT"), "error") << bad;
  EXPECT_EQ(cast("128", "TINYINT"), "error");
  EXPECT_EQ(cast("32767", "SMALLINT"), "32767");
  EXPECT_EQ(cast(" 1e3 ", "DOUBLE"), "1000.0");
  for (const char* yes : {"t", "True", "Y", "yes", "1"}) EXPECT_EQ(cast(yes, "BOOLEAN"), "true") << yes;
  for (const char* no : {"f", "FALSE", "n", "No", "0"}) EXPECT_EQ(cast(no, "BOOLEAN"), "false") << no;
  EXPECT_EQ(cast("on", "BOOLEAN"), "error");
  EXPECT_EQ(cast("2024-5-6", "TIMESTAMP(3)"), "\"2024-05-06 00:00:00\"");
  EXPECT_EQ(cast("2024-5-6 ", "TIMESTAMP(3)"), "error");
}

TEST(Casts, TheSinksColumnTakesWhatFitsIntoIt) {
  const std::string r = R"({"i":7,"b":8,"f":0.5,"t3":"2024-01-01 00:00:00.789","l3":"2024-01-01 00:00:00.789Z"})";
  EXPECT_EQ(value_of("BIGINT", "i", r), "7");
  EXPECT_EQ(value_of("DOUBLE", "i", r), "7.0");
  EXPECT_EQ(value_of("DOUBLE", "f", r), "0.5");
  EXPECT_EQ(value_of("TIMESTAMP(3)", "l3", r), "\"2024-01-01 00:00:00.789\"");
  EXPECT_EQ(value_of("TIMESTAMP(0)", "t3", r), "\"2024-01-01 00:00:00\"");
  EXPECT_EQ(value_of("TIMESTAMP(1)", "CAST(t3 AS TIMESTAMP(1))", r), "\"2024-01-01 00:00:00.7\"");
  EXPECT_NE(value_of("INT", "b", r).find("column `v` is INT, the query gives BIGINT; use CAST"), std::string::npos);
  EXPECT_NE(value_of("STRING", "i", r).find("use CAST(… AS STRING)"), std::string::npos);
}

TEST(Casts, BetweenNumbers) {
  const std::string r = R"({"i":-1,"b":4294967297,"d":3e10,"f":0.1,"o":true})";
  EXPECT_EQ(value_of("INT", "CAST(b AS INT)", r), "1");
  EXPECT_EQ(value_of("INT", "CAST(d AS INT)", r), "2147483647");
  EXPECT_EQ(value_of("SMALLINT", "CAST(d AS SMALLINT)", r), "-1");
  EXPECT_EQ(value_of("BIGINT", "CAST(d AS BIGINT)", r), "30000000000");
  EXPECT_EQ(value_of("DOUBLE", "CAST(f AS DOUBLE)", r), "0.10000000149011612");
  EXPECT_EQ(value_of("FLOAT", "CAST(d AS FLOAT)", r), "3.0E10");
  EXPECT_EQ(value_of("BOOLEAN", "CAST(i AS BOOLEAN)", r), "true");
  EXPECT_EQ(value_of("BOOLEAN", "CAST(i + 1 AS BOOLEAN)", r), "false");
  EXPECT_EQ(value_of("BOOLEAN", "CAST(d AS BOOLEAN)", r), "true");
  EXPECT_EQ(value_of("INT", "CAST(o AS INT)", r), "1");
  EXPECT_EQ(value_of("DOUBLE", "CAST(o AS DOUBLE)", r), "1.0");
  EXPECT_EQ(value_of("STRING", "CAST(o AS STRING) || CAST(i AS STRING) || CAST(f AS STRING)", r), "\"TRUE-10.1\"");
}

TEST(Casts, AreFlinks) {
  const std::string r = R"({"i":300,"d":-5.9,"s":" 42 ","u":"abc","b":1700000000123,"t3":"2023-11-14 22:14:19.9"})";
  EXPECT_EQ(value_of("TINYINT", "CAST(i AS TINYINT)", r), "44");
  EXPECT_EQ(value_of("INT", "CAST(d AS INT)", r), "-5");
  EXPECT_EQ(value_of("BIGINT", "CAST(s AS BIGINT)", r), "42");
  EXPECT_EQ(value_of("BIGINT", "TRY_CAST(u AS BIGINT)", r), "null");
  EXPECT_EQ(value_of("BIGINT", "CAST(u AS BIGINT)", r).substr(0, 47),
            "error: in/0/0: cannot cast 'abc' to BIGINT (TRY");
  EXPECT_EQ(value_of("STRING", "CAST(d AS STRING)", r), "\"-5.9\"");
  EXPECT_EQ(value_of("STRING", "CAST(t3 AS STRING)", r), "\"2023-11-14 22:14:19.900\"");
  EXPECT_EQ(value_of("STRING", "CAST(TO_TIMESTAMP_LTZ(b, 3) AS STRING)", r), "\"2023-11-14 22:13:20.123\"");
  EXPECT_EQ(value_of("TIMESTAMP(3)", "TO_TIMESTAMP('2024-02-29 00:00:01')", r), "\"2024-02-29 00:00:01\"");
  EXPECT_EQ(value_of("TIMESTAMP(3)", "t3 + INTERVAL '1' DAY", r), "\"2023-11-15 22:14:19.9\"");
  EXPECT_EQ(value_of("BOOLEAN", "t3 > TIMESTAMP '2023-01-01 00:00:00'", r), "true");
  EXPECT_EQ(value_of("DOUBLE", "ROUND(CAST(1.005 AS DOUBLE), 2)", r), "1.01");
  EXPECT_EQ(value_of("DOUBLE", "FLOOR(d) + CEIL(d)", r), "-11.0");
}

TEST(Json, CoercesAsFlink) {
  EXPECT_EQ(value_of("BIGINT", "b", R"({"b":"12"})"), "12");
  EXPECT_EQ(value_of("BIGINT", "b", R"({"b":5.9})"), "5");
  EXPECT_EQ(value_of("BIGINT", "b", R"({"b":1e3})"), "1000");
  EXPECT_EQ(value_of("STRING", "s", R"({"s":7})"), "\"7\"");
  EXPECT_EQ(value_of("STRING", "s", R"({"s":true})"), "\"true\"");
  EXPECT_EQ(value_of("STRING", "s", R"({"s":{"a": [1, 2]}})"), R"("{\"a\":[1,2]}")");
  EXPECT_EQ(value_of("STRING", "s", R"({"s":"a\"\u00e9\n"})"), R"("a\"é\n")");
  EXPECT_EQ(value_of("STRING", "s", R"({"s":"x","s":"y"})"), "\"y\"");
  EXPECT_EQ(value_of("STRING", "s", R"({"\u0073":"esc"})"), "\"esc\"");
  EXPECT_EQ(value_of("STRING", "s", R"({"S":"x"})"), "null");
  EXPECT_EQ(value_of("STRING", "s", R"({"other":{"s":"no"},"more":[{"s":1}]})"), "null");
  EXPECT_EQ(value_of("BOOLEAN", "o", R"({"o":"TRUE"})"), "true");
  EXPECT_EQ(value_of("BOOLEAN", "o", R"({"o":"yes"})"), "false");
  EXPECT_EQ(value_of("TIMESTAMP(3)", "t3", R"({"t3":"2023-11-14 22:14:00.123456789"})"), "\"2023-11-14 22:14:00.123\"");
  EXPECT_EQ(value_of("TIMESTAMP_LTZ(3)", "l3", R"({"l3":"2023-11-14 22:14:00.5Z"})"), "\"2023-11-14 22:14:00.5Z\"");
  EXPECT_EQ(value_of("DOUBLE", "d", R"({"d":"1.5"})"), "1.5");
  EXPECT_EQ(value_of("FLOAT", "f", R"({"f":0.1})"), "0.1");
}

TEST(Text, DoublesAreWrittenAsJavaDoes) {
  auto text = [](double v) {
    std::string s;
    append_double(s, v);
    return s;
  };
  EXPECT_EQ(text(100), "100.0");
  EXPECT_EQ(text(10.0 / 3), "3.3333333333333335");
  EXPECT_EQ(text(4611686018427387904.0), "4.611686018427388E18");
  EXPECT_EQ(text(0.001), "0.001");
  EXPECT_EQ(text(0.00099), "9.9E-4");
  EXPECT_EQ(text(9999999), "9999999.0");
  EXPECT_EQ(text(1e7), "1.0E7");
  EXPECT_EQ(text(12345678.9), "1.23456789E7");
  EXPECT_EQ(text(-0.0), "-0.0");
  EXPECT_EQ(text(std::nan("")), "NaN");
  EXPECT_EQ(text(-HUGE_VAL), "-Infinity");
  EXPECT_EQ(text(123.456), "123.456");
  EXPECT_EQ(text(1e-5), "1.0E-5");
}

TEST(Text, TimestampsAreWrittenWithoutTrailingZeros) {
  auto text = [](int64_t ms) {
    std::string s;
    append_timestamp(s, ms);
    return s;
  };
  EXPECT_EQ(text(1700000059999), "2023-11-14 22:14:19.999");
  EXPECT_EQ(text(1700000075900), "2023-11-14 22:14:35.9");
  EXPECT_EQ(text(1700000040000), "2023-11-14 22:14:00");
  EXPECT_EQ(text(-1), "1969-12-31 23:59:59.999");
  EXPECT_EQ(text(951782400000), "2000-02-29 00:00:00");
  EXPECT_EQ(text(-62'167'219'200'000), "0000-01-01 00:00:00");
  EXPECT_EQ(text(-62'167'219'200'001), "-0001-12-31 23:59:59.999");
  EXPECT_EQ(text(253'402'300'800'000), "+10000-01-01 00:00:00");
}

}  // namespace
}  // namespace weir::processor
