#include <fmt/format.h>
#include <gtest/gtest.h>

#include "processor/plan/journaled_steps.h"
#include "processor/sql/stored_script.h"
#include "tests/processor/job/job_world.h"
#include "tests/processor/job/seed_count.h"

/// After any failures, an upsert table holds what a job without failures gives for the same input.
namespace weir::processor::stale_test {

using Rows = std::map<std::string, std::string>;

constexpr const char* kTopic = "'connector'='upsert-kafka','key.format'='json','value.format'='json','topic'='out'";
constexpr const char* kDatabase = "'connector'='jdbc','url'='jdbc:postgresql://127.0.0.1/x','table-name'='o'";
constexpr const char* kOnlyOnce = "SELECT k, COUNT(*) FROM t GROUP BY k HAVING COUNT(*) = 1";

/// The query reads the records `t` or the changing table `c`, and gives a key and a value.
std::shared_ptr<const CompiledJob> upserts(const std::string& query, const char* sink = kTopic,
                                           Dialect dialect = kNewestDialect) {
  const std::string script = fmt::format(
      "CREATE TABLE t (ts BIGINT, k STRING, v BIGINT) WITH ('connector'='kafka','topic'='in','format'='json');"
      "CREATE TABLE c (k STRING, v BIGINT, PRIMARY KEY (k) NOT ENFORCED) "
      "WITH ('connector'='kafka','topic'='changes','format'='debezium-json');"
      "CREATE TABLE o (a STRING, b BIGINT, PRIMARY KEY (a) NOT ENFORCED) WITH ({}); INSERT INTO o {};",
      sink, query);
  auto job = compile_stored(script_to_store(script, dialect));
  CHECK(job.ok(), job.ok() ? "" : job.error().message().c_str());
  return std::make_shared<const CompiledJob>(std::move(*job));
}

Rows table_of(const World& w) {
  Rows rows;
  for (const auto& partition : w.outputs.begin()->second)
    for (const World::Written& row : partition) {
      if (row.value.empty())
        rows.erase(*row.key);
      else
        rows[*row.key] = row.value;
    }
  return rows;
}

Rows without_failures(const World& w) {
  JobCore core(w.compiled);
  for (int i = 0; const InputPlan& input : w.compiled->inputs) {
    core.set_partitions(i, {{}});
    std::vector<JobCore::Record> records;
    for (const auto& partition : w.inputs.at(input.table.topic))
      for (const std::string& value : partition) records.push_back({std::ssize(records), value, false, {}});
    EXPECT_TRUE(core.add_records(i++, 0, records));
  }
  Rows rows;
  for (const OutputRow& row : core.take_output()) {
    if (row.deletes)
      rows.erase(*row.key);
    else
      rows[*row.key] = row.value;
  }
  return rows;
}

/// The next host reads these records together with those since the checkpoint.
void restart_with(World& w, const std::vector<std::string>& records) {
  w.crash();
  std::ranges::copy(records, std::back_inserter(w.inputs["in"][0]));
  w.batch_rows = 1'000'000;
  w.start();
}

TEST(StaleRows, ARowThatCameAndWentIsDeleted) {
  World w({{record(1, 1), record(2, 2)}});
  w.compiled = upserts(kOnlyOnce);
  w.start();
  restart_with(w, {record(3, 1)});
  EXPECT_EQ(table_of(w), (Rows{{R"({"a":"k2"})", R"({"a":"k2","b":1})"}}));
  EXPECT_EQ(std::ranges::count(w.rows(), ""), 1) << "the other row was never missing";
}

TEST(StaleRows, JobsOfOlderDialectsHaveNotes) {
  World w({{record(1, 1, 5)}});
  w.compiled = upserts("SELECT k, SUM(v) FROM t GROUP BY k HAVING SUM(v) > 0", kTopic, Dialect::v0_2);
  w.start();
  const Rows before = table_of(w);
  w.arrive({record(2, 1, -5)});
  EXPECT_EQ(table_of(w), Rows{});
  restart_with(w, {record(3, 1, 5)});
  EXPECT_EQ(table_of(w), before);
}

TEST(StaleRows, AKeyIsNotedOnceForEachCheckpoint) {
  World w({{record(1)}});
  w.compiled = upserts("SELECT k, SUM(v) FROM t GROUP BY k HAVING SUM(v) > 0");
  w.start();
  w.arrive({record(2)});
  restart_with(w, {record(3)});
  EXPECT_EQ(w.parts.size(), 1U);
}

/// Few keys and values, so that rows often return to what they were.
void add_records(World& w, int64_t ts, std::map<int64_t, std::string>& present) {
  const auto below = [&](uint64_t n) { return static_cast<int64_t>(w.random.below(n)); };
  const int64_t key = ts / 16 + below(3), value = below(3) - 1;
  w.inputs["in"][w.random.below(2)].push_back(record(ts, key, value));
  std::string& row = present.try_emplace(key, "null").first->second;
  const char op = row == "null" ? 'c' : "ud"[below(2)];
  const std::string before = std::exchange(row, op == 'd' ? "null" : record(0, key, below(2)));
  w.inputs["changes"][static_cast<size_t>(key % 2)].push_back(
      fmt::format(R"({{"before":{},"after":{},"op":"{}"}})", before, row, op));
}

/// A host that dies while it reads again, perhaps after a checkpoint or with writes on their way.
void fail_again(World& w) {
  w.host = std::make_unique<Process>(w);
  while (w.host->runner->state() == JobState::starting && w.runtime.turn()) {
  }
  if (w.random.chance(1, 4)) w.host->sink.lose_from_now_on(w.random.below(2));
  for (uint64_t turns = w.random.below(12); turns > 0; --turns) {
    if (w.random.chance(1, 8)) w.host->runner->savepoint([](const Status&) {});
    w.runtime.turn();
  }
  w.crash();
}

void check_with_failures(World& w) {
  std::map<int64_t, std::string> present;
  w.inputs["in"].resize(2);
  w.inputs["changes"].resize(2);
  w.start();
  for (int64_t ts = 0; ts < 100;) {
    const uint64_t records = 2 + w.random.below(12), written = w.random.below(records);
    for (uint64_t r = 0; r < records; ++r) {
      if (r == written) {
        if (w.random.chance(1, 2))
          w.host->sink.lose_from_now_on(w.random.below(2));
        else
          w.parts_until_crash = 0;
      }
      add_records(w, ts++, present);
      w.wake();
      if (w.random.chance(1, 6)) w.runtime.advance(10s);
    }
    w.crash();
    w.parts_until_crash = SIZE_MAX;
    w.batch_rows = w.random.chance(1, 2) ? 4 : 1000;
    while (w.random.chance(1, 2)) fail_again(w);
    w.start();
    ASSERT_EQ(w.info().failure, "");
    ASSERT_EQ(table_of(w), without_failures(w)) << "after " << ts << " records";
  }
}

TEST(StaleRows, NoneIsLeftAfterRepeatedFailures) {
  const std::string sums = "(SELECT k, SUM(v) v FROM t GROUP BY k)";
  const auto top = [](const char* columns, const char* over, const std::string& from, int limit) {
    return fmt::format("SELECT {} FROM (SELECT *, ROW_NUMBER() OVER ({}) n FROM {}) WHERE n <= {}", columns, over, from,
                       limit);
  };
  for (const auto& [query, has_notes] : std::vector<std::pair<std::string, bool>>{
           {"SELECT * FROM " + sums, false},
           {"SELECT * FROM c", false},
           {top("k, v", "PARTITION BY k ORDER BY ts DESC", "t", 1), false},
           {"SELECT k, MAX(v) FILTER (WHERE v < 1) FROM t GROUP BY k", false},
           {top("k, v", "PARTITION BY k ORDER BY v DESC", "t", 1), false},
           {"SELECT k, CAST(1 AS BIGINT) FROM (SELECT DISTINCT k FROM c WHERE v = 1)", true},
           {"SELECT * FROM " + sums + " UNION ALL SELECT 'c' || k, v FROM c", true},
           {"SELECT * FROM " + sums + " WHERE k IN (SELECT k FROM c WHERE v = 1)", true},
           {"SELECT * FROM " + sums + " ORDER BY v, k LIMIT 2", true},
           {kOnlyOnce, true},
           {"SELECT * FROM " + sums + " WHERE v >= 0", true},
           {"SELECT CAST(v AS STRING), COUNT(*) FROM " + sums + " GROUP BY CAST(v AS STRING)", true},
           {"SELECT k || CAST(v AS STRING), v FROM " + sums, true},
           {top("CAST(ts AS STRING), v", "PARTITION BY k ORDER BY ts DESC", "t", 2), true},
           {top("k, n", "ORDER BY v DESC, k DESC", sums, 3), true},
           {"SELECT * FROM c WHERE v = 1", true},
           {"SELECT k, MAX(v) FROM c GROUP BY k", true},
           {"SELECT c.k, s.v FROM c JOIN " + sums + " s ON c.k = s.k", true},
           {"SELECT s.k, c.v FROM " + sums + " s LEFT JOIN c ON c.k = s.k", true},
           {"SELECT CAST(ts AS STRING), v FROM t WHERE NOT EXISTS (SELECT * FROM c WHERE c.k = t.k)", true}}) {
    const std::array jobs{upserts(query), upserts(query, kDatabase), upserts(query, kTopic, Dialect::v0_2)};
    EXPECT_EQ(std::ranges::count(undo_steps(*jobs[0]), true) > 0, has_notes) << query;
    for (uint64_t seed = 0; seed < seed_count(6); ++seed) {
      SCOPED_TRACE(query + ", seed " + std::to_string(seed));
      World w;
      w.random = SplitMix64(seed + 6 * static_cast<uint64_t>(GTEST_FLAG_GET(random_seed)));
      w.compiled = jobs[seed % jobs.size()];
      check_with_failures(w);
    }
  }
}

}  // namespace weir::processor::stale_test
