#include "processor/plan/explain.h"

#include <gtest/gtest.h>

#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace {

const std::string kTables =
    "CREATE TABLE ev (ts BIGINT, service STRING, status INT, who ROW<id BIGINT, city STRING>, ms DOUBLE,\n"
    "et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et - INTERVAL '5' SECOND)\n"
    "WITH ('connector'='kafka','topic'='in','format'='json');\n"
    "CREATE TABLE o (k STRING, n BIGINT) WITH ('connector'='kafka','topic'='out','format'='json');\n"
    "CREATE TABLE o2 (k STRING, n BIGINT) WITH ('connector'='kafka','topic'='out2','format'='csv');\n";

std::string plan_of(const std::string& script) {
  auto job = compile_any(kTables + script);
  return job.ok() ? plan_text(explain(*job)) : job.error().detail;
}

std::string error_of(const std::string& script) {
  auto job = compile(kTables + script);
  return job.ok() ? "no error" : job.error().detail;
}

TEST(Explain, TellsWhatIsReadComputedAndKept) {
  EXPECT_EQ(plan_of("INSERT INTO o SELECT service, COUNT(*) FILTER (WHERE ms > 1.5) "
                    "FROM TABLE(HOP(TABLE ev, DESCRIPTOR(et), INTERVAL '1' MINUTE, INTERVAL '1' HOUR)) "
                    "WHERE (status < 500 OR service <> 'a') AND who.id IS NOT NULL "
                    "GROUP BY window_start, window_end, service HAVING COUNT(*) > 1;"),
            "INSERT INTO o (topic out, json)\n"
            "└─ SELECT service, COUNT(*) FILTER (WHERE ms > 1.5) WHERE COUNT(*) > 1\n"
            "   └─ GROUP BY HOP(et, 1 min, 1 h), service: COUNT(*) FILTER (WHERE ms > 1.5), COUNT(*)"
            "  [keeps the groups of open windows]\n"
            "      └─ WHERE (status < 500 OR service <> 'a') AND who.id IS NOT NULL\n"
            "         └─ FROM ev (topic in, json) reads ts, service, status, ms, who.id, skips who.city\n");
}

TEST(Explain, NumbersStepsThatAreReadTwice) {
  EXPECT_EQ(plan_of("CREATE VIEW per_minute AS SELECT window_start, window_end, service, PERCENTILE(ms, 0.5) AS total "
                    "FROM TABLE(TUMBLE(TABLE ev, DESCRIPTOR(et), INTERVAL '90' SECOND)) "
                    "GROUP BY window_start, window_end, service;\n"
                    "EXECUTE STATEMENT SET BEGIN\n"
                    "INSERT INTO o SELECT service, 1 FROM per_minute;\n"
                    "INSERT INTO o2 SELECT service, 2 FROM per_minute; END;"),
            "INSERT INTO o (topic out, json)\n"
            "└─ SELECT service, 1\n"
            "   └─ (1) GROUP BY TUMBLE(et, 90 s), service: PERCENTILE(ms, 0.5)  [keeps the groups of open windows]\n"
            "      └─ FROM ev (topic in, json) reads ts, service, ms, skips status, who.id, who.city\n"
            "INSERT INTO o2 (topic out2, csv)\n"
            "└─ SELECT service, 2\n"
            "   └─ the rows of (1)\n");
}

TEST(Explain, TellsWhatJoinsAndFirstRowsCompare) {
  EXPECT_EQ(
      plan_of("SELECT service FROM ev AS a WHERE EXISTS (SELECT 1 FROM o WHERE k = a.service AND n > a.ts) LIMIT 9"),
      "RESULT\n"
      "└─ SELECT service\n"
      "   └─ LIMIT 9\n"
      "      └─ SEMI JOIN service = k AND n > ts  [keeps the rows of both sides, for ever]\n"
      "         ├─ SELECT ts, service, service\n"
      "         │  └─ FROM ev (topic in, json) reads ts, service, skips status, who.id, who.city, ms\n"
      "         └─ SELECT k, n\n"
      "            └─ FROM o (topic out, json) reads k, n\n");
}

TEST(Explain, StatementRunsNothing) {
  const std::string insert = "INSERT INTO o SELECT service, ts FROM ev";
  auto job = compile_any(kTables + "EXPLAIN " + insert + ";");
  ASSERT_TRUE(job.ok()) << job.error().detail;
  EXPECT_EQ(job->purpose, ScriptPurpose::plan);
  EXPECT_EQ(error_of("EXPLAIN " + insert), "6:1: EXPLAIN has no job to run");
  EXPECT_EQ(plan_of("EXPLAIN PLAN FOR " + insert + "; INSERT INTO o2 SELECT service, ts FROM ev;"),
            "6:72: a script either runs its INSERTs or has them explained");
  EXPECT_EQ(compile_any(kTables + "EXPLAIN STATEMENT SET BEGIN " + insert + "; END;")->outputs.size(), 1u);
}

TEST(Select, ByItselfHasAnOutputOfItsColumns) {
  const std::string select = "SELECT service, who.id, status + 1, who.id, ts AS t FROM ev WHERE status > 1";
  auto job = compile_any(kTables + select + ";");
  ASSERT_TRUE(job.ok()) << job.error().detail;
  EXPECT_EQ(job->purpose, ScriptPurpose::rows);
  std::vector<std::string> names;
  for (const TableColumn& c : job->outputs[0].table.columns) names.push_back(c.name + " " + type_name(c.type));
  EXPECT_EQ(names, (std::vector<std::string>{"service STRING", "id BIGINT", "EXPR$2 INT", "id0 BIGINT", "t BIGINT"}));
  EXPECT_EQ(error_of(select), "6:1: a SELECT by itself has no place for its rows; write INSERT INTO table SELECT …");
  EXPECT_EQ(plan_of(select + "; " + select),
            "6:79: a SELECT by itself has to be the only query here; `weir sql` runs several, unless the script has "
            "CREATE TABLE … AS");
}

TEST(Select, MayBeginWithNamedQueries) {
  auto job = compile_any(kTables + "WITH e AS (SELECT ts FROM ev) SELECT ts FROM e;");
  ASSERT_TRUE(job.ok()) << job.error().detail;
  EXPECT_EQ(job->purpose, ScriptPurpose::rows);
}

TEST(Select, EndsAfterItsLimitIfItsRowsStay) {
  auto rows_max = [](const std::string& select) { return compile_any(kTables + select)->rows_max; };
  EXPECT_EQ(rows_max("SELECT ts FROM ev LIMIT 3"), 3);
  EXPECT_EQ(rows_max("SELECT ts FROM ev ORDER BY ts LIMIT 3"), std::nullopt);
  EXPECT_EQ(rows_max("SELECT ts FROM ev"), std::nullopt);
}

TEST(Select, OfAGroupByWithoutAWindowIsKnownByItsKeysOrAllColumns) {
  auto job = compile_any(kTables + "SELECT COUNT(*) AS n, service FROM ev GROUP BY service;");
  ASSERT_TRUE(job.ok()) << job.error().detail;
  EXPECT_EQ(job->outputs[0].table.key_columns, std::vector<std::string>{"service"});
  job = compile_any(kTables + "SELECT COUNT(*) AS n, 1 AS one FROM ev GROUP BY service;");
  ASSERT_TRUE(job.ok()) << job.error().detail;
  EXPECT_EQ(job->outputs[0].table.key_columns, (std::vector<std::string>{"n", "one"}));
  // Each group comes twice.
  job = compile_any(kTables +
                    "SELECT service, x FROM (SELECT service, COUNT(*) AS n FROM ev GROUP BY service) AS g "
                    "CROSS JOIN (VALUES 1, 2) AS v (x);");
  ASSERT_TRUE(job.ok()) << job.error().detail;
  EXPECT_EQ(job->outputs[0].table.key_columns, (std::vector<std::string>{"service", "x"}));
}

TEST(Explain, NamesTheColumnsOfSubqueriesBehindGroupsOfChangingRows) {
  auto select = [](const std::string& query) {
    return plan_of(
        "CREATE TABLE stock (id INT, k INT, v INT, PRIMARY KEY (id) NOT ENFORCED) "
        "WITH ('connector'='upsert-kafka','topic'='stock','key.format'='json','value.format'='json');" +
        query);
  };
  const std::pair<const char*, const char*> cases[] = {
      {"SELECT k FROM stock GROUP BY k HAVING SUM(v) > (SELECT MAX(v) FROM stock)", "SUM(v) > MAX(v)"},
      {"SELECT k, SUM(v), (SELECT MIN(id) FROM stock) FROM stock GROUP BY k", "SELECT k, SUM(v), MIN(id)"},
      {"SELECT k FROM stock GROUP BY k HAVING SUM(v) > (SELECT MAX(v) FROM stock) - (SELECT MIN(id) FROM stock)",
       "SUM(v) > MAX(v) - MIN(id)"}};
  for (const auto& [query, expected] : cases)
    EXPECT_NE(select(query).find(expected), std::string::npos) << select(query);
}

}  // namespace
}  // namespace weir::processor
