#include "processor/sql/newer_sql.h"

#include <gtest/gtest.h>

#include "processor/sql/binder.h"

namespace weir::processor {
namespace {

TEST(NewerSql, CountingLateRecordsNeedsLevel6) {
  for (const char* script : {"CREATE TABLE t (a INT) WITH ('scan.watermark.late-records.max-age' = '1 h')",
                             "CREATE TABLE t (a INT) WITH ('scan.watermark.hold-backlog' = 'true')"}) {
    EXPECT_EQ(check_level_of_script(script, kLevel0_5).code(), ErrorCode::unsupported_version) << script;
    EXPECT_TRUE(check_level_of_script(script, kLevel0_6).ok()) << script;
  }
}

TEST(NewerSql, RepairingJsonNeedsLevel6) {
  const char* script = "CREATE TABLE t (a INT) WITH ('value.json.repair' = 'true')";
  EXPECT_EQ(check_level_of_script(script, kLevel0_5).code(), ErrorCode::unsupported_version);
  EXPECT_TRUE(check_level_of_script(script, kLevel0_6).ok());
}

TEST(NewerSql, NeedsLevel5) {
  for (const char* script : {"SELECT log_time(t, 'UTC') FROM a", "CREATE TABLE a (n AS `LOG_NUMBER` (s))",
                             "SELECT * FROM a /*+ OPTIONS('scan.watermark.max-wait' = '0 s') */"}) {
    EXPECT_EQ(check_level_of_script(script, kLevel0_4).code(), ErrorCode::unsupported_version) << script;
    EXPECT_TRUE(check_level_of_script(script, kLevel0_5).ok()) << script;
  }
}

TEST(NewerSql, TheCompilerTellsFormsThatHaveNoWordOfTheirOwn) {
  const auto fits_level_4 = [](const std::string& query) {
    const std::string script = R"(CREATE TABLE t (a INT, et TIMESTAMP(3), WATERMARK FOR et AS et)
      WITH ('connector' = 'kafka', 'topic' = 't', 'format' = 'json');)" +
                               query;
    EXPECT_TRUE(compile_any(script).ok()) << query;
    EXPECT_TRUE(check_level_of_script(script, kLevel0_5).ok()) << query;
    return check_level_of_script(script, kLevel0_4).ok();
  };
  const std::string rest = ", DESCRIPTOR(et), INTERVAL '1' MINUTE)) ", from = " FROM TABLE(TUMBLE(TABLE t" + rest;
  const std::string group = " GROUP BY window_start, window_end";
  EXPECT_TRUE(fits_level_4("SELECT window_start, COUNT(*)" + from + group + " HAVING HOUR(window_start) > 8"));
  EXPECT_TRUE(fits_level_4("SELECT a" + from + "WHERE HOUR(window_start) > 8"));
  EXPECT_FALSE(fits_level_4("SELECT COUNT(*)" + from + "WHERE HOUR(window_start) > 8" + group));
  EXPECT_FALSE(fits_level_4("SELECT MAX(window_end)" + from + group));
  EXPECT_FALSE(fits_level_4("SELECT COUNT(*) FROM TABLE(TUMBLE((SELECT * FROM t)" + rest + group));
  EXPECT_FALSE(fits_level_4("SELECT CASE WHEN a > 0 THEN ROW(a, a) END FROM t"));
}

TEST(NewerSql, TheHighestLevelIsNamed) {
  const Status fits = check_level_of_script("SELECT LOG_NUMBER(s), LOG_DATE(s, 'dmy') FROM a", kLevel0_4);
  ASSERT_FALSE(fits.ok());
  EXPECT_TRUE(fits.error().detail.starts_with("LOG_DATE needs weir.version 6")) << fits.error().detail;
}

TEST(NewerSql, IsNotInNamesTextsAndComments) {
  for (const char* script :
       {"SELECT log_time, 'LOG_TIME(' FROM a -- LOG_NUMBER(s)", "CREATE TABLE IF NOT EXISTS log_time (n INT)",
        "INSERT INTO log_number (n) SELECT 'scan.watermark.max-wait'",
        "CREATE FUNCTION log_time(s STRING) RETURNS INT; SELECT log_time(s) FROM a"})
    EXPECT_TRUE(check_level_of_script(script, kLevel0_4).ok()) << script;
}

}  // namespace
}  // namespace weir::processor
