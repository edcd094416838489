// Scripts as people save, paste and generate them.
#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "processor/plan/explain.h"
#include "processor/sql/binders/binder.h"
#include "processor/sql/syntax/passwords.h"
#include "processor/sql/syntax/script_limits.h"
#include "processor/sql/syntax/variables.h"

namespace weir::processor {
namespace {

std::string with_ticks_table(const std::string& statements) {
  return "CREATE TABLE t (k STRING, v INT, et TIMESTAMP(3), WATERMARK FOR et AS et) WITH "
         "('connector' = 'kafka', 'topic' = 't', 'format' = 'json');\n" +
         statements;
}

/// The plan in words, or the error.
std::string outcome_of(const std::string& statements) {
  const auto job = compile_any(with_ticks_table(statements));
  return job ? plan_text(explain(*job)) : job.error().detail;
}

TEST(ScriptText, OtherSpacesAndLineEndsSeparateWords) {
  const std::string clean = outcome_of("SELECT k FROM t WHERE v > 1 AND k = 'a'");
  EXPECT_EQ(outcome_of("\uFEFFSELECT\u00A0k\u3000FROM t -- all\r\u00A0WHERE v > 1\u202FAND k = 'a'\u200B"), clean);
  EXPECT_THAT(outcome_of("SELECT k FROM t WHERE k = 'a\u00A0b'"), testing::HasSubstr("'a\u00A0b'"));
  EXPECT_THAT(outcome_of("SELECT k FROM t WHERE k = 'K\xF6ln'"), testing::HasSubstr("line 2 is not UTF-8"));
}

TEST(ScriptText, VariablesInCommentsStayAsTheyAre) {
  EXPECT_EQ(*substitute_variables("-- it's ${X}\r'--${A}' /* ${X} */ /*+ ${A} */ `/*`${A}", {{"A", "1"}}),
            "-- it's ${X}\r'--1' /* ${X} */ /*+ 1 */ `/*`1");
}

TEST(ScriptText, SettingsNeedNoQuotes) {
  const auto job = compile_any(
      with_ticks_table("SET pipeline.name=a-b;\nset execution.checkpointing.interval = 10 s -- often\n;"
                       "SET 'table.local-time-zone' = Asia/Shanghai ; SET parallelism.default = '2'; SELECT k FROM t"));
  ASSERT_TRUE(job) << job.error().detail;
  EXPECT_EQ(job->name, "a-b");
  EXPECT_EQ(job->checkpoint_interval_ms, 10'000);
  EXPECT_EQ(job->settings.at("table.local-time-zone"), "Asia/Shanghai");
  EXPECT_THAT(outcome_of("SET pipeline.name = a\nSELECT k FROM t"), testing::StartsWith("3:1: expected `;`"));
  EXPECT_EQ(outcome_of("SET pipeline.name = \"a\";"),
            "2:21: a setting is written SET 'key' = 'value', or without any quotes");
  EXPECT_EQ(hide_passwords("SET a.password=x;"), "SET a.password='***';");
}

TEST(ScriptText, AScriptBeyondItsLimitsIsRefused) {
  std::string parts = "SELECT v FROM t";
  for (int i = 2; i < kScriptPartsMax; ++i) parts += " UNION ALL SELECT v FROM t";
  EXPECT_TRUE(compile_any(with_ticks_table(parts)));
  EXPECT_THAT(outcome_of(parts + " UNION ALL SELECT v FROM t"), testing::HasSubstr("more than 2000 parts"));
  const auto times = [](size_t n, const std::string& text) {
    std::string out;
    while (n-- > 0) out += text;
    return out;
  };
  EXPECT_THAT(outcome_of("SELECT v" + times(kListItemsMax, ", v") + " FROM t"),
              testing::HasSubstr("at most 10000 items"));
  EXPECT_THAT(outcome_of("SELECT 1 FROM t" + times(kJoinsMax + 1, ", t")), testing::HasSubstr("at most 250 joins"));
  EXPECT_THAT(outcome_of(times(20, "SELECT *, * FROM (") + "SELECT * FROM t" + times(20, ")")),
              testing::HasSubstr("at most 10000 columns"));
  EXPECT_THAT(outcome_of("SELECT v FROM t --" + std::string(kScriptBytesMax, '-')),
              testing::HasSubstr("the script has 1025 KiB, and the limit is 1024"));
}

std::string match_outcome(const std::string& rest) {
  return outcome_of("SELECT * FROM t MATCH_RECOGNIZE (PARTITION BY k ORDER BY et " + rest + ")");
}

TEST(ScriptText, APatternIsExplained) {
  EXPECT_THAT(match_outcome("MEASURES SUM(B.v) AS s PATTERN (A B{2,} C+?) WITHIN INTERVAL '1' MINUTE "
                            "DEFINE B AS B.v > LAST(B.v, 1)"),
              testing::HasSubstr("MATCH_RECOGNIZE (A B{2,} C+?) WITHIN 1 min PARTITION BY k ORDER BY et DEFINE B AS "
                                 "B.v > LAST(B.v, 1)  [keeps the rows of open matches]"));
}

TEST(ScriptText, PatternsThatFlinkRefusesAreRefusedWithTheNextStep) {
  for (const auto& [rest, said] : std::vector<std::pair<std::string, std::string>>{
           {"PATTERN (A B+) DEFINE A AS v > 0", "cannot end with a greedy quantifier"},
           {"PATTERN (A*? B?) DEFINE A AS v > 0", "could match no rows"},
           {"PATTERN (A+ B? C) DEFINE A AS v > 0", "has to be reluctant"},
           {"PATTERN (A B A) DEFINE A AS v > 0", "in the pattern twice"},
           {"PATTERN (A | B) DEFINE A AS v > 0", "without groups or alternatives"},
           {"PATTERN ((A B)+ C) DEFINE A AS v > 0", "without groups or alternatives"},
           {"PATTERN (A{3,2} B) DEFINE A AS v > 0", "not fewer than the least"},
           {"ALL ROWS PER MATCH PATTERN (A) DEFINE A AS v > 0", "ONE ROW PER MATCH is"},
           {"AFTER MATCH SKIP TO X PATTERN (A B) DEFINE A AS v > 0", "`X` is not a variable"},
           {"PATTERN (A B) DEFINE B AS B.v > PREV(B.v)", "LAST(A.price, 1)"},
           {"PATTERN (A B) DEFINE B AS SUM(A.v + B.v) > 0", "belong to one variable"},
           {"PATTERN (A B) DEFINE B AS LAST(SUM(A.v)) > 0", "cannot stand inside"},
           {"MEASURES A.v AS k PATTERN (A) DEFINE A AS v > 0", "gives a column `k` already"}})
    EXPECT_THAT(match_outcome(rest), testing::HasSubstr(said)) << rest;
}

TEST(ScriptText, AnyMixOfWordsInAPatternGivesAPlanOrAPosition) {
  const std::vector<std::string> right = {"MEASURES", "FIRST(", "A.v",  ",1",        ")", "AS f", "AFTER MATCH SKIP",
                                          "TO",       "LAST",   "B",    "PATTERN (", "A", "{",    "1",
                                          ",",        "2",      "}",    "?",         "B", "*",    "C",
                                          ")",        "DEFINE", "B AS", "COUNT(",    "*", ")",    "> v"};
  for (uint32_t seed = 0; seed < 1000; ++seed) {
    std::mt19937 random(seed);
    std::string rest;
    for (const std::string& word : right) {
      if (random() % 25 != 0) rest += word + " ";
      if (random() % 25 == 0) rest += right[random() % right.size()] + " ";
    }
    EXPECT_THAT(match_outcome(rest), testing::AnyOf(testing::StartsWith("RESULT"), testing::StartsWith("2:"))) << rest;
  }
}

}  // namespace
}  // namespace weir::processor
