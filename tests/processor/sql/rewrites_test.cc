// What tests/sql cannot show: refusals, the steps of a plan, and the plans of jobs that a release has stored.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "processor/sql/stored_script.h"
#include "tests/processor/query_run.h"

namespace weir::processor {
namespace {

std::string over_two_tables(const std::string& query) {
  return source_table("a", "id INT, d DECIMAL(5, 1), f FLOAT") + source_table("b", "id BIGINT, e DECIMAL(12, 4)") +
         "CREATE TABLE o (v STRING, PRIMARY KEY (v) NOT ENFORCED) WITH ('connector' = 'upsert-kafka', 'topic' = 'o', "
         "'key.format' = 'json', 'value.format' = 'json');\n"
         "INSERT INTO o SELECT DISTINCT CAST(v AS STRING) FROM (" +
         query + ") AS q (v);";
}

std::string refusal_of_query(const std::string& query) {
  const auto job = compile(over_two_tables(query));
  return job ? "accepted" : std::string(job.error().message());
}

template <class Step>
std::vector<const PlanNode*> steps_of_kind(const CompiledJob& job) {
  std::vector<const PlanNode*> out;
  for (const PlanNode& node : job.nodes)
    if (node.as<Step>() != nullptr) out.push_back(&node);
  return out;
}

/// The same query as a release has stored it, and as a new job.
struct BothPlans {
  explicit BothPlans(const std::string& query)
      : released(compile_stored(over_two_tables(query)).value()),
        current(compile_stored(script_to_store(over_two_tables(query))).value()) {}
  CompiledJob released;
  CompiledJob current;
};

TEST(Rewrites, OtherShapesAreRefusedWithTheWayAround) {
  const std::vector<std::pair<std::string, std::string>> shapes = {
      {"SELECT d FROM a LEFT JOIN LATERAL (SELECT id FROM b) AS t USING (id)", "ON TRUE"},
      {"SELECT d FROM a NATURAL LEFT JOIN UNNEST(ARRAY[1]) AS t (id)", "ON TRUE"},
      {"SELECT (SELECT e + d FROM b WHERE b.id = a.id) FROM a", "only in its WHERE"},
      {"SELECT (SELECT MAX(e) FROM b WHERE b.id = a.id) FROM a GROUP BY id", "in a query around the groups"},
      {"SELECT (SELECT COUNT(*) + (SELECT MAX(e) FROM b) FROM b WHERE b.id = a.id) FROM a", "its aggregate alone"},
      {"SELECT NOT (id, d) IN (SELECT id, e FROM b) FROM a", "NOT EXISTS"},
      {"SELECT d FROM a WHERE EXISTS (SELECT 1 FROM b AS x, b AS y WHERE id = 1)", "ambiguous"},
      {"SELECT TIME '10:00:00' FROM a UNION ALL SELECT TIMESTAMP '2024-01-01 10:00:00' FROM b", "use CAST"},
      {"SELECT d FROM a LEFT JOIN b ON a.et = b.et AND d < e", "may stand in an inner join"},
      {"SELECT CAST(id AS STRING) = 3 FROM a", "use CAST"}};
  for (const auto& [query, hint] : shapes)
    EXPECT_NE(refusal_of_query(query).find(hint), std::string::npos) << query << ": " << refusal_of_query(query);
}

TEST(Rewrites, AllPartsOfAUnionMeetInOneStep) {
  std::string query = "SELECT id FROM a";
  for (int part = 1; part < 200; ++part) query += " UNION ALL SELECT id + " + std::to_string(part) + " FROM a";
  const QueryRun run(over_two_tables(query));
  ASSERT_EQ(steps_of_kind<UnionNode>(run.job()).size(), 1U);
  EXPECT_EQ(run.table({{"a", 0, R"({"ts":1,"id":0})"}}).size(), 200U);
}

TEST(Rewrites, ACastIntoATimeZoneIsNoBoundOfAnIntervalJoin) {
  const QueryRun run("SET 'table.local-time-zone' = '+02:00';" +
                     over_two_tables("SELECT a.id FROM a JOIN (SELECT window_end FROM TABLE(TUMBLE(TABLE b, "
                                     "DESCRIPTOR(et), INTERVAL '1' SECOND))) AS w ON a.et BETWEEN "
                                     "w.window_end - INTERVAL '1' SECOND AND w.window_end"));
  EXPECT_EQ(run.table({{"a", 0, R"({"ts":500,"id":1})"}, {"b", 0, R"({"ts":600})"}}),
            std::vector<std::string>{R"({"v":"1"})"});
}

TEST(Rewrites, BoundsFromTwoEventTimesAreNoInterval) {
  const QueryRun run(
      over_two_tables("SELECT m.id FROM a JOIN b ON a.id = b.id AND b.et BETWEEN a.et AND a.et + INTERVAL '9' SECOND "
                      "JOIN a AS m ON m.et >= a.et AND m.et <= b.et"));
  EXPECT_EQ(run.table({{"a", 0, R"({"ts":1000,"id":1})"},
                       {"a", 0, R"({"ts":2000,"id":2})"},
                       {"a", 0, R"({"ts":4000,"id":3})"},
                       {"b", 0, R"({"ts":3000,"id":1})"}}),
            (std::vector<std::string>{R"({"v":"1"})", R"({"v":"2"})"}));
}

TEST(Rewrites, AReleasedJobKeepsTheTypesInItsState) {
  auto sum = [](const CompiledJob& job) { return type_name(steps_of_kind<WindowAggregateNode>(job)[0]->types.back()); };
  const std::vector<std::vector<std::string>> sums = {
      {"SELECT SUM(id * 0.5) FROM a", "DOUBLE", "DECIMAL(38, 1)"},
      {"SELECT SUM(d * 0.5) FROM a", "DECIMAL(38, 2)", "DECIMAL(38, 2)"},
      {"SELECT SUM(f * id) FROM a", "DOUBLE", "FLOAT"},
      {"SELECT SUM(NULLIF(id, 1e0)) FROM a", "DOUBLE", "INT"},
      {"SELECT MAX(d) FROM (SELECT d FROM a UNION ALL SELECT e FROM b)", "DECIMAL(5, 1)", "DECIMAL(12, 4)"}};
  for (const auto& line : sums) {
    const BothPlans plans(line[0]);
    EXPECT_EQ(sum(plans.released), line[1]) << line[0];
    EXPECT_EQ(sum(plans.current), line[2]) << line[0];
  }
}

TEST(Rewrites, AReleasedJobKeepsItsJoins) {
  auto joins = [](const CompiledJob& job) { return steps_of_kind<TableJoinNode>(job).size(); };
  auto kept = [](const CompiledJob& job) {
    return std::ranges::count(steps_of_kind<TableJoinNode>(job)[0]->needed, true);
  };
  const BothPlans in("SELECT id IN (SELECT id FROM b) FROM a");
  EXPECT_EQ(joins(in.released), 1U);
  EXPECT_EQ(joins(in.current), 2U);
  const BothPlans exists("SELECT id FROM a WHERE EXISTS (SELECT MAX(e) FROM b WHERE b.id = a.id)");
  EXPECT_EQ(joins(exists.released), 1U);
  EXPECT_EQ(joins(exists.current), 0U);
  const BothPlans count("SELECT (SELECT COUNT(*) + 1 FROM b WHERE b.id = a.id) FROM a");
  EXPECT_EQ(kept(count.released), 1);
  EXPECT_EQ(kept(count.current), 2);
  const BothPlans full("SELECT a.id FROM a FULL JOIN b USING (id)");
  EXPECT_EQ(kept(full.released), 2);
  EXPECT_EQ(kept(full.current), 1);
  const BothPlans interval("SELECT d FROM a JOIN b ON a.et = b.et");
  EXPECT_FALSE(steps_of_kind<IntervalJoinNode>(interval.released)[0]->as<IntervalJoinNode>()->takes_late);
  EXPECT_TRUE(steps_of_kind<IntervalJoinNode>(interval.current)[0]->as<IntervalJoinNode>()->takes_late);
}

}  // namespace
}  // namespace weir::processor
