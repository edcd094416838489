#include "processor/sql/obstacles.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"
#include "processor/expr/diagnostic.h"
#include "processor/sql/binders/binder.h"
#include "processor/sql/syntax/script_parts.h"

namespace weir::processor {
namespace {

/// Statements, each with a part of each of its obstacles.
using MarkedScript = std::vector<std::pair<std::string, std::vector<std::string>>>;

std::string lines_of(const MarkedScript& script) {
  std::string out;
  for (const auto& [statement, obstacles] : script) out += statement + "\n";
  return out;
}

void expect_obstacles(const MarkedScript& script) {
  std::vector<std::vector<std::string>> found(script.size());
  for (const Error& e : find_obstacles(lines_of(script)))
    found.at(static_cast<size_t>(position_of(e)->line - 1)).push_back(e.detail);
  for (size_t line = 0; line < script.size(); ++line) {
    const auto& [statement, expected] = script[line];
    ASSERT_EQ(found[line].size(), expected.size()) << statement << testing::PrintToString(found[line]);
    for (size_t i = 0; i < expected.size(); ++i)
      EXPECT_NE(found[line][i].find(expected[i]), std::string::npos) << found[line][i];
  }
}

MarkedScript script_from_elsewhere() {
  return {
      {"SET 'table.exec.state.tll' = '1 h';", {"did you mean"}},
      {"CREATE FUNCTION shout AS 'org.example.Shout' USING JAR 'a.jar';", {"write it in Python"}},
      {"CREATE FUNCTION unused AS 'org.example.Unused';", {}},
      {"CREATE TABLE a (n INT) WITH ('connector'='kafka', 'topic'='a', 'x'='1', 'format'='json', "
       "'scan.startup.mode'='first', 'y'='2');",
       {"'x'", "'first'", "'y'"}},
      {"CREATE TABLE b (n INT, m STRING METADATA FROM 'op') WITH ('host'='h', 'connector'='mysql-cdc');", {"Debezium"}},
      {"CREATE TABLE c (n INT) WITH ('connector'='kafka', 'topic'='c', 'ogg-json.x'='1', 'format'='ogg-json');",
       {"'ogg-json'"}},
      {"CREATE TABLE d (n INT) WITH ('connector'='kafka', 'topik'='d', 'format'='json');", {"did you mean 'topic'"}},
      {"CREATE TABLE e (n TEXT) WITH ('connector'='hbase-2.2');", {"STRING", "Kafka Connect"}},
      {"CREATE TABLE o (n BIGINT) WITH ('connector'='elasticsearch-7', 'index'='o');", {"on Flink"}},
      {"CREATE VIEW v AS SELECT n n n FROM a;", {"expected"}},
      {"CREATE VIEW w AS SELECT * FROM v;", {}},
      {"EXECUTE STATEMENT SET BEGIN INSERT INTO o SELECT COUNT(*) FROM b;", {}},
      {"INSERT INTO o SELECT shout(n) FROM a;", {}},
      {"INSERT INTO o WITH q AS (SELECT * FROM c) SELECT z FROM q;", {"unknown column `z`"}},
      {"INSERT INTO o WITH q AS (SELECT * FROM d) SELECT n FROM q;", {}},
      {"INSERT INTO o SELECT n FROM w UNION ALL SELECT n FROM e;", {}},
      {"INSERT INTO o SELECT n FROM a, LATERAL TABLE(parts(n));", {"UNNEST"}},
      {"INSERT INTO o SELECT n FROM nowhere; END;", {"unknown table"}}};
}

TEST(Obstacles, AreAllListedWithoutTheirConsequences) { expect_obstacles(script_from_elsewhere()); }

TEST(Obstacles, ACatalogStandsForItsTables) {
  expect_obstacles({{"CREATE CATALOG lake WITH ('type'='iceberg');", {"no catalogs"}},
                    {"CREATE DATABASE IF NOT EXISTS lake.db;", {}},
                    {"CREATE TABLE lake.db.t (n INT) PARTITIONED BY (n) WITH ('format-version'='2');", {}},
                    {"INSERT INTO lake.db.t SELECT 1;", {}},
                    {"INSERT INTO lake.db.older SELECT 1;", {}}});
}

TEST(Obstacles, ForeignSpellingsHideNoOthers) {
  expect_obstacles({{"CREATE TABLE a (n INT) WITH ('connector'=\"it's;\", 'x'=';');", {"single quotes"}},
                    {"CREATE TABLE b (n INT) WITH ('connector'='kafka', 'topic'='a,b', 'format'='json');", {"`;`"}},
                    {"SELECT n FROM a;", {}},
                    {"SELECT n FROM b WHERE n == 1;", {"`==`"}},
                    {"SELECT n FROM b LIMIT ${N};", {"--var"}},
                    {"SELECT z FROM b;", {"unknown column"}}});
}

TEST(Obstacles, AreLimited) {
  EXPECT_EQ(find_obstacles(lines_of(MarkedScript(300, {"SET 'x' = '1';", {}}))).size(), kObstaclesMax);
}

TEST(Obstacles, OfDamagedScriptsHavePositions) {
  SplitMix64 random(1);
  for (int round = 0; round < 200; ++round) {
    std::string script = lines_of(script_from_elsewhere());
    for (int cut = 0; cut < 3; ++cut)
      script.replace(random.below(script.size()), random.below(20), random.chance(1, 2) ? ";" : "");
    for (const std::string& part : script_parts(script))
      for (const Error& e : find_obstacles(part)) ASSERT_TRUE(position_of(e)) << e.message() << part;
  }
}

TEST(ScriptParts, TheJobComesFirstAndStatementsKeepTheirPlaces) {
  const std::string table = "CREATE TABLE o (n INT) WITH ('connector'='print');";
  const auto parts = script_parts(table + "\nSELECT ';'; BEGIN STATEMENT SET;\nINSERT INTO o SELECT 1; END; SELECT z");
  ASSERT_EQ(parts.size(), 3u);
  EXPECT_TRUE(compile(parts[0]).ok());
  EXPECT_EQ(parts[1], table + "\nSELECT ';';");
  EXPECT_EQ(position_of(compile_any(parts[2]).error()), (Position{3, 37}));
  for (const std::string& whole : {table + "SELECT 1; SET a = b", table + "INSERT INTO o SELECT 1;", std::string("'")})
    EXPECT_EQ(script_parts(whole), std::vector{whole});
}

}  // namespace
}  // namespace weir::processor
