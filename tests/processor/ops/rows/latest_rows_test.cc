#include "processor/ops/rows/latest_rows.h"

#include <gtest/gtest.h>

#include "tests/processor/query_run.h"

namespace weir::processor {
namespace latest_rows_test {

using Rows = std::vector<std::string>;
using Records = std::vector<QueryRun::Record>;

const std::string kPeople =
    "CREATE TABLE people (id BIGINT, city STRING, age BIGINT, PRIMARY KEY (id) NOT ENFORCED) WITH "
    "('connector'='upsert-kafka','topic'='people','key.format'='json','value.format'='json');\n";

std::string upsert_table(const std::string& columns, const std::string& key) {
  return "CREATE TABLE o (" + columns + ", PRIMARY KEY (" + key +
         ") NOT ENFORCED) WITH ('connector'='upsert-kafka','topic'='o','key.format'='json','value.format'='json');\n";
}

QueryRun::Record is(int64_t id, const std::string& city, int64_t age) {
  return {"people", static_cast<PartitionId>(id % 2),
          "{\"id\":" + std::to_string(id) + ",\"city\":\"" + city + "\",\"age\":" + std::to_string(age) + "}",
          "{\"id\":" + std::to_string(id) + "}"};
}
QueryRun::Record gone(int64_t id) {
  return {"people", static_cast<PartitionId>(id % 2), "", "{\"id\":" + std::to_string(id) + "}", true};
}

const Records kRecords = {is(1, "Rome", 30), is(2, "Oslo", 40), is(3, "Rome", 50), is(1, "Oslo", 31), gone(3), gone(4),
                          is(2, "Oslo", 40), is(5, "Rome", 60), gone(5),           is(3, "Bern", 51)};

TEST(LatestRows, TheLastValueOfAKeyCountsAndANullValueDeletesIt) {
  QueryRun run(kPeople + upsert_table("id BIGINT, city STRING", "id") + "INSERT INTO o SELECT id, city FROM people;");
  EXPECT_EQ(run.rows(kRecords),
            (Rows{R"({"id":1,"city":"Rome"})", R"({"id":2,"city":"Oslo"})", R"({"id":3,"city":"Rome"})",
                  R"({"id":1,"city":"Oslo"})", R"(-{"id":3})", R"(-{"id":4})", R"({"id":2,"city":"Oslo"})",
                  R"({"id":5,"city":"Rome"})", R"(-{"id":5})", R"({"id":3,"city":"Bern"})"}));
}

TEST(LatestRows, ARowThatNoLongerPassesIsDeleted) {
  QueryRun run(kPeople + upsert_table("id BIGINT, age BIGINT", "id") +
               "INSERT INTO o SELECT id, age FROM people WHERE city = 'Rome';");
  for (size_t every : {0, 1})
    EXPECT_EQ(run.rows(kRecords, every),
              (Rows{R"({"id":1,"age":30})", R"({"id":3,"age":50})", R"(-{"id":1})", R"(-{"id":3})", R"(-{"id":4})",
                    R"({"id":5,"age":60})", R"(-{"id":5})"}));
}

TEST(LatestRows, GroupsFollowTheChanges) {
  QueryRun run(
      kPeople + upsert_table("city STRING, n BIGINT, s BIGINT, a BIGINT, lo BIGINT, hi BIGINT", "city") +
      "INSERT INTO o SELECT city, COUNT(*), SUM(age), AVG(age), MIN(age), MAX(age) FROM people GROUP BY city;");
  const Rows want = {R"({"city":"Bern","n":1,"s":51,"a":51,"lo":51,"hi":51})",
                     R"({"city":"Oslo","n":2,"s":71,"a":35,"lo":31,"hi":40})"};
  for (size_t every : {0, 1, 3}) EXPECT_EQ(run.table(kRecords, every), want) << "restart after " << every;
  Records other;  // the same order in each partition
  for (PartitionId p : {1, 0})
    for (const auto& r : kRecords)
      if (r.partition == p) other.push_back(r);
  EXPECT_EQ(run.table(other), want);
}

TEST(LatestRows, KeysMayHaveBytesThatAreNoColumnsOfTheValue) {
  QueryRun run(
      "CREATE TABLE t (k STRING, v BIGINT, PRIMARY KEY (k) NOT ENFORCED) WITH ('connector'='upsert-kafka','topic'='t',"
      "'key.format'='raw','value.format'='json','value.fields-include'='EXCEPT_KEY');" +
      upsert_table("k STRING, v BIGINT", "k") + "INSERT INTO o SELECT k, v FROM t WHERE k IS NOT NULL;");
  EXPECT_EQ(run.rows({{"t", 0, "{\"v\":1}", "a"}, {"t", 0, "", "a", true}, {"t", 0, "{\"v\":2}", std::nullopt}}),
            (Rows{R"({"k":"a","v":1})", R"(-{"k":"a"})"}));
}

}  // namespace latest_rows_test
}  // namespace weir::processor
