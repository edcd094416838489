#include "processor/sql/newer_sql.h"

#include <gtest/gtest.h>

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

TEST(NewerSql, IsNotInNamesTextsAndComments) {
  for (const char* script :
       {"SELECT log_time, 'LOG_TIME(' FROM a -- LOG_NUMBER(s)", "CREATE TABLE IF NOT EXISTS log_time (n INT)",
        "INSERT INTO log_number (n) SELECT 'scan.watermark.max-wait'",
        "CREATE FUNCTION log_time(s STRING) RETURNS INT; SELECT log_time(s) FROM a"})
    EXPECT_TRUE(check_level_of_script(script, kLevel0_4).ok()) << script;
}

}  // namespace
}  // namespace weir::processor
