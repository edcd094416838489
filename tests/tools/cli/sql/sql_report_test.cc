#include "tools/cli/sql/sql_report.h"

#include <gtest/gtest.h>

#include "processor/sql/binders/binder.h"

namespace weir::cli {
namespace {

Error at(std::string detail) { return Error(ErrorCode::invalid_argument, "sql", std::move(detail)); }

TEST(SqlReport, ShowsTheLineAndACaret) {
  EXPECT_EQ(sql_report(at("2:8: unknown column `x`"), "-- one\nSELECT x FROM t\n", "job.sql"),
            "job.sql:2:8: unknown column `x`\n"
            "  2 | SELECT x FROM t\n"
            "    |        ^");
}

TEST(SqlReport, ColumnsCountBytesTheCaretCharacters) {
  EXPECT_EQ(sql_report(at("1:6: no"), "'ö'\tx", ""),
            "1:6: no\n"
            "  1 | 'ö'\tx\n"
            "    |    \t^");
}

TEST(SqlReport, ShowsTheCaretsPartOfALongLine) {
  std::string script = "SELECT " + std::string(300, 'a') + " ö, wrong, " + std::string(300, 'b');
  size_t place = script.find("wrong");
  EXPECT_EQ(sql_report(at("1:" + std::to_string(place + 1) + ": no"), script, ""),
            "1:" + std::to_string(place + 1) + ": no\n  1 | …" + std::string(45, 'a') + " ö, wrong, " +
                std::string(53, 'b') + "…\n    | " + std::string(50, ' ') + "^");
  // Near the start and at the end nothing is cut on that side.
  std::string first = sql_report(at("1:1: no"), script, "");
  EXPECT_NE(first.find("  1 | SELECT aaa"), std::string::npos);
  EXPECT_NE(first.find("a…\n    | ^"), std::string::npos);
  std::string last = sql_report(at("1:" + std::to_string(script.size() + 1) + ": no"), script, "");
  EXPECT_NE(last.find("  1 | …bbb"), std::string::npos);
  EXPECT_NE(last.find("b\n    | " + std::string(111, ' ') + "^"), std::string::npos);
}

TEST(SqlReport, APlaceBehindTheScriptIsNoTrouble) {
  EXPECT_EQ(sql_report(at("9:1: end"), "one", ""), "9:1: end");
  EXPECT_EQ(sql_report(at("1:99: end"), "one", ""), "1:99: end\n  1 | one\n    |    ^");
  EXPECT_EQ(sql_report(at("no place"), "one", ""), "no place");
}

TEST(SqlReport, ReadsWhatTheCompilerWrites) {
  std::string script =
      "CREATE TABLE t (x INT) WITH ('connector' = 'kafka', 'topic' = 't', 'format' = 'json');\nINSERT INTO u SELECT 1 "
      "FROM t;";
  auto job = processor::compile(script);
  ASSERT_FALSE(job);
  std::string report = sql_report(job.error(), script, "");
  EXPECT_NE(report.find("\n  2 | INSERT INTO u SELECT 1 FROM t;\n    | "), std::string::npos) << report;
}

}  // namespace
}  // namespace weir::cli
