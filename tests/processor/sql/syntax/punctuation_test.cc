#include "processor/sql/syntax/punctuation.h"

#include <gtest/gtest.h>

#include "tests/processor/query_run.h"

namespace weir::processor {
namespace {

std::string error_behind_table(const std::string& statements) {
  const auto job = compile_any(source_table("t", "k STRING, v INT") + statements);
  return job ? "" : job.error().detail;
}

TEST(Punctuation, ASignBehindANumberIsShownWhole) {
  EXPECT_EQ(error_behind_table("SELECT 1，2 FROM t"), "2:9: `，` is not ASCII; write `,` instead");
  EXPECT_EQ(error_behind_table("SELECT 1个 FROM t"), "2:8: `1个` is neither a number nor a name");
}

TEST(Punctuation, AnErrorNamesTheSignInItsStatement) {
  const std::pair<std::string, std::string> mistakes[] = {
      {"SELECT k，v FROM t", "; in `k，v`, `，` is not ASCII; write `,` instead"},
      {"SELECT COUNT(*)， SUM(v) FROM t", "; `，` is not ASCII; write `,` instead"},
      {"SELECT k FROM t；", "`；` is not ASCII; write `;` instead"},
      {"SELECT SUM（v) FROM t", "`（` is not ASCII; write `(` instead"},
      {"SELECT k FROM t WHERE v ≥ 1", "`≥` is not ASCII; write `>=` instead"}};
  for (const auto& [select, advice] : mistakes)
    EXPECT_TRUE(error_behind_table(select).ends_with(advice)) << error_behind_table(select);
}

TEST(Punctuation, NamesAndTextsMayHaveSuchSigns) {
  EXPECT_EQ(error_behind_table("SELECT v AS 数量（个） FROM t"), "");
  const std::string error = error_behind_table(
      "CREATE VIEW w AS SELECT v AS 数量（个） FROM t; SELECT '，', x AS `，` FROM t -- ，");
  EXPECT_NE(error.find("unknown column `x`"), std::string::npos) << error;
  EXPECT_EQ(error.find("ASCII"), std::string::npos) << error;
}

}  // namespace
}  // namespace weir::processor
