#include "processor/ops/joins/table_join.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

#include "base/util/rng.h"
#include "tests/processor/query_run.h"

namespace weir::processor {
namespace table_join_test {

using Rows = std::vector<std::string>;
using Records = std::vector<QueryRun::Record>;

std::string upsert_table(const std::string& name, const std::string& columns, const std::string& key) {
  return "CREATE TABLE " + name + " (" + columns + ", PRIMARY KEY (" + key +
         ") NOT ENFORCED) WITH ('connector'='upsert-kafka','topic'='" + name +
         "','key.format'='json','value.format'='json');\n";
}

const std::string kTables = upsert_table("orders", "id BIGINT, who BIGINT", "id") +
                            upsert_table("people", "pid BIGINT, name STRING", "pid") +
                            upsert_table("o", "id BIGINT, pid BIGINT, name STRING", "id");

std::string join(const std::string& kind) {
  return kTables + "INSERT INTO o SELECT id, pid, name FROM orders " + kind + " JOIN people ON who = pid;";
}

QueryRun::Record order(int64_t id, int64_t who) {
  std::string key = "{\"id\":" + std::to_string(id);
  return {"orders", 0, key + ",\"who\":" + std::to_string(who) + "}", key + "}"};
}
QueryRun::Record person(int64_t id, const std::string& name) {
  std::string key = "{\"pid\":" + std::to_string(id);
  return {"people", 0, key + ",\"name\":\"" + name + "\"}", key + "}"};
}
QueryRun::Record deletion(QueryRun::Record r) {
  r.value.clear();
  r.deletes = true;
  return r;
}

TEST(TableJoin, FollowsTheChangesOfBothSides) {
  QueryRun run(join("LEFT"));
  const Records records = {order(1, 7),     person(7, "Ann"),          order(2, 7),
                           person(7, "Bo"), deletion(person(7, "Bo")), deletion(order(1, 7))};
  const Rows want = {R"({"id":1,"pid":null,"name":null})", R"({"id":1,"pid":7,"name":"Ann"})",
                     R"({"id":2,"pid":7,"name":"Ann"})",   R"({"id":1,"pid":7,"name":"Bo"})",
                     R"({"id":2,"pid":7,"name":"Bo"})",    R"({"id":1,"pid":null,"name":null})",
                     R"({"id":2,"pid":null,"name":null})", R"(-{"id":1})"};
  for (size_t every : {0, 1}) EXPECT_EQ(run.rows(records, every), want) << "restart after " << every;
  EXPECT_EQ(
      QueryRun(join("INNER")).rows(records),
      (Rows{R"({"id":1,"pid":7,"name":"Ann"})", R"({"id":2,"pid":7,"name":"Ann"})", R"({"id":1,"pid":7,"name":"Bo"})",
            R"({"id":2,"pid":7,"name":"Bo"})", R"(-{"id":1})", R"(-{"id":2})"}));
}

/// Random changes in any order leave what a join of the last rows gives.
TEST(TableJoin, LeavesTheJoinOfTheLastRows) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    SplitMix64 random(seed);
    std::map<int64_t, int64_t> orders;
    std::map<int64_t, std::string> people;
    Records records;
    for (int i = 0; i < 60; ++i) {
      const auto id = static_cast<int64_t>(random.below(6)), who = static_cast<int64_t>(random.below(4));
      const std::string name(1, static_cast<char>('a' + random.below(3)));
      const bool deletes = random.chance(1, 4), first = random.chance(1, 2);
      records.push_back(first ? order(id, who) : person(who, name));
      if (deletes) records.back() = deletion(records.back());
      if (first && deletes)
        orders.erase(id);
      else if (first)
        orders[id] = who;
      else if (deletes)
        people.erase(who);
      else
        people[who] = name;
    }
    Rows inner, left;
    for (auto [id, who] : orders) {
      const std::string begin = "{\"id\":" + std::to_string(id) + ",\"pid\":";
      auto match = people.find(who);
      if (match == people.end()) {
        left.push_back(begin + "null,\"name\":null}");
        continue;
      }
      left.push_back(begin + std::to_string(who) + ",\"name\":\"" + match->second + "\"}");
      inner.push_back(left.back());
    }
    for (size_t every : {0, 9}) {
      ASSERT_EQ(QueryRun(join("INNER")).table(records, every), inner) << "seed " << seed;
      ASSERT_EQ(QueryRun(join("LEFT")).table(records, every), left) << "seed " << seed;
    }
  }
}

/// The table's key does not identify the rows of the query: the last of those that are left counts.
TEST(TableJoin, SeveralRowsMayHaveOneKeyOfTheTable) {
  QueryRun run(upsert_table("orders", "id BIGINT, who BIGINT", "id") +
               upsert_table("o", "who BIGINT, id BIGINT", "who") + "INSERT INTO o SELECT who, id FROM orders;");
  const Records records = {order(1, 7),           order(2, 7),           order(3, 7),
                           deletion(order(2, 7)), deletion(order(3, 7)), order(1, 8)};
  for (size_t every : {0, 1})
    EXPECT_EQ(run.table(records, every), Rows{R"({"who":8,"id":1})"}) << "restart after " << every;
  EXPECT_EQ(run.table({order(1, 7), order(2, 7), deletion(order(2, 7))}), Rows{R"({"who":7,"id":1})"});
}

/// The same for joins with further conditions, and for subqueries that become joins.
TEST(TableJoin, ConditionsDecideWhatIsAMatch) {
  struct Case {
    const char* rest;  // of the query, behind its columns
    std::function<bool(int64_t id, int64_t who, int64_t pid, const std::string& name)> matches;
    bool with, without;  // whether orders with a match, or without one, are rows
  };
  const Case kCases[] = {
      {"pid FROM orders LEFT JOIN people ON who = pid AND id + pid > 3 AND name <> 'a'",
       [](int64_t id, int64_t who, int64_t pid, auto& name) { return who == pid && id + pid > 3 && name != "a"; }, true,
       true},
      {"pid FROM orders LEFT JOIN people ON who = pid AND id < 3",
       [](int64_t id, int64_t who, int64_t pid, auto&) { return who == pid && id < 3; }, true, true},
      {"who FROM orders WHERE EXISTS (SELECT 1 FROM people WHERE pid = who AND pid < id)",
       [](int64_t id, int64_t who, int64_t pid, auto&) { return who == pid && pid < id; }, true, false},
      {"who FROM orders WHERE who IN (SELECT pid FROM people WHERE name = 'b')",
       [](int64_t, int64_t who, int64_t pid, auto& name) { return who == pid && name == "b"; }, true, false},
      {"who FROM orders WHERE NOT EXISTS (SELECT 1 FROM people WHERE pid < who)",
       [](int64_t, int64_t who, int64_t pid, auto&) { return pid < who; }, false, true},
      {"who FROM orders WHERE who NOT IN (SELECT pid FROM people)",
       [](int64_t, int64_t who, int64_t pid, auto&) { return who == pid; }, false, true}};
  for (const Case& c : kCases) {
    const QueryRun run(kTables + "INSERT INTO o (id, pid) SELECT id, " + c.rest + ";");
    const bool shows_partner = c.with && c.without;
    for (uint64_t seed = 1; seed <= 20; ++seed) {
      SplitMix64 random(seed);
      std::map<int64_t, int64_t> orders;
      std::map<int64_t, std::string> people;
      Records records;
      for (int i = 0; i < 50; ++i) {
        const auto id = static_cast<int64_t>(random.below(6)), who = static_cast<int64_t>(random.below(4));
        const std::string name(1, static_cast<char>('a' + random.below(3)));
        const bool deletes = random.chance(1, 3), first = random.chance(1, 2);
        records.push_back(first ? order(id, who) : person(who, name));
        if (deletes) records.back() = deletion(records.back());
        if (first && deletes)
          orders.erase(id);
        else if (first)
          orders[id] = who;
        else if (deletes)
          people.erase(who);
        else
          people[who] = name;
      }
      Rows want;
      for (auto [id, who] : orders) {
        const int64_t order_id = id, its_who = who;
        const bool match = std::any_of(people.begin(), people.end(),
                                       [&](const auto& p) { return c.matches(order_id, its_who, p.first, p.second); });
        if (match ? !c.with : !c.without) continue;
        const std::string shown = shows_partner && !match ? "null" : std::to_string(who);
        want.push_back("{\"id\":" + std::to_string(id) + ",\"pid\":" + shown + ",\"name\":null}");
      }
      for (size_t every : {0, 7}) ASSERT_EQ(run.table(records, every), want) << c.rest << ", seed " << seed;
    }
  }
}

/// A row without a match must not take the place of one that WHERE removes.
TEST(TableJoin, WhereComesAfterALaterOuterJoin) {
  QueryRun run(kTables +
               "INSERT INTO o (id) SELECT p.pid FROM orders a JOIN orders b ON a.id = b.id "
               "RIGHT JOIN people p ON a.who = p.pid WHERE COALESCE(a.id, 0) <> 1;");
  EXPECT_EQ(run.table({order(1, 7), person(7, "x"), person(8, "y")}), Rows{R"({"id":8,"pid":null,"name":null})"});
}

/// COUNT of no rows is 0, but with GROUP BY there is no row that could say so.
TEST(TableJoin, ACountOfEachGroupMayBeMissing) {
  auto count = [](const std::string& rest) {
    QueryRun run(kTables + "INSERT INTO o (id, pid) SELECT id, (SELECT COUNT(*) FROM people WHERE pid = who" + rest +
                 ") FROM orders;");
    return run.table({order(1, 7), order(2, 8), person(7, "x")});
  };
  const std::string one = R"({"id":1,"pid":1,"name":null})";
  EXPECT_EQ(count(""), (Rows{one, R"({"id":2,"pid":0,"name":null})"}));
  EXPECT_EQ(count(" GROUP BY pid"), (Rows{one, R"({"id":2,"pid":null,"name":null})"}));
}

/// A restarted job knows such rows by their hashes.
TEST(TableJoin, RowsWithEqualValuesDifferByTheirKeys) {
  QueryRun run(source_table("a", "k BIGINT, v BIGINT") + source_table("b", "v BIGINT") +
               "CREATE TABLE o (k BIGINT, v BIGINT) WITH ('connector'='kafka','topic'='o','key.format'='json',"
               "'key.fields'='k','value.format'='json','value.fields-include'='EXCEPT_KEY');"
               "INSERT INTO o SELECT a.k, a.v FROM a JOIN b ON a.v = b.v;");
  const auto rows = run.output(
      {{"b", 0, R"({"ts":1,"v":5})"}, {"a", 0, R"({"ts":1,"k":1,"v":5})"}, {"a", 0, R"({"ts":1,"k":2,"v":5})"}}, 0);
  ASSERT_EQ(rows.size(), 2u);
  EXPECT_EQ(rows[0].value, rows[1].value);
  EXPECT_NE(rows[0].key_hash, rows[1].key_hash);
}

/// A SELECT by itself may give equal rows, of which each comes and goes by itself.
TEST(TableJoin, EqualRowsOfAResultAreToldApart) {
  auto job = compile_any(kTables + "SELECT COUNT(*) AS n FROM orders GROUP BY who;");
  ASSERT_TRUE(job.ok()) << job.error().detail;
  JobCore core(std::make_shared<const CompiledJob>(std::move(*job)));
  core.set_partitions(0, std::vector<PartitionProgress>(1));
  std::map<std::string, std::string> table;
  Offset next = 0;
  for (const QueryRun::Record& r : {order(1, 7), order(2, 8), order(3, 9), order(4, 9), deletion(order(1, 7))}) {
    ASSERT_TRUE(core.add_records(0, 0, {{next++, r.value, r.deletes, *r.key}}).ok());
    for (const OutputRow& row : core.take_output())
      if (row.deletes)
        table.erase(*row.key);
      else
        table[*row.key] = row.value;
  }
  Rows rows;
  for (const auto& [key, value] : table) rows.push_back(value);
  EXPECT_EQ(rows, (Rows{R"({"n":1})", R"({"n":2})"}));
}

}  // namespace table_join_test
}  // namespace weir::processor
