#include <set>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "processor/plan/journaled_steps.h"
#include "processor/sql/stored_script.h"
#include "processor/table/refused_rows.h"
#include "tests/processor/job/fake_database.h"
#include "tests/processor/job/job_world.h"
#include "tests/processor/job/seed_count.h"

/// Stamps and lookups: their values, and that these stay the same after a restart.
namespace weir::processor::journal_test {

using Texts = std::vector<std::string>;

std::string tables(const std::string& of_database = "", const std::string& of_topic = "") {
  return "CREATE TABLE t (ts BIGINT, k STRING, v BIGINT, pt AS PROCTIME(), et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK "
         "FOR et AS et) "
         "WITH ('connector'='kafka','topic'='in','format'='json'" +
         of_topic +
         ");CREATE TABLE d (id INT, n INT, name STRING, label AS COALESCE(name, '?')) WITH ('connector'='jdbc',"
         "'url'='jdbc:postgresql://127.0.0.1/x','table-name'='d'" +
         of_database + ");";
}
const std::string kLookUp = " JOIN d FOR SYSTEM_TIME AS OF t.pt ";

/// A SELECT. The database has `id` rows for each id below 3,000.
struct Selected {
  explicit Selected(const std::string& sql, const std::string& of_database = "") {
    auto job = compile_any(tables(of_database) + sql);
    if (!job) {
      error = job.error().detail;
      return;
    }
    const auto rows_of = [this](const std::string& key) {
      asked.push_back(key);
      const int id = std::stoi(key.substr(6));
      Texts rows;
      for (int n = 0; n < id && id < 3000; ++n)
        rows.push_back(fmt::format(R"({{"id":{},"n":{},"name":"{}"}})", id, n, name));
      return rows;
    };
    core.emplace(std::make_shared<CompiledJob>(std::move(*job)),
                 JobCoreOptions{.around = {[this] { return now; }, 0, FakeDatabase::with(rows_of)}});
    core->set_partitions(0, {{}});
  }
  /// The rows that records with these values of `v` give.
  Texts add(const std::vector<int64_t>& values) {
    if (!core) return {error};
    wire::RecordBatchBuilder batch({.base_offset = core->partitions(0)[0].next_offset});
    for (const int64_t v : values) batch.append(0, std::nullopt, as_bytes(record(++ts, 1, v)));
    if (const Status added = core->add_batches(0, 0, batch.build()); !added) return {added.error().detail};
    Texts rows;
    for (const OutputRow& row : core->take_output()) {
      rows.push_back(row.deletes ? "-" + *row.key : row.value);
      std::erase_if(rows.back(), [](char c) { return c == '"' || c == '{' || c == '}'; });
    }
    return rows;
  }
  std::optional<JobCore> core;
  std::string error, name = "a";
  Texts asked;
  int64_t now = 1'700'000'000'123, ts = 0;
};

TEST(Stamps, TellTheTime) {
  EXPECT_EQ(
      Selected(
          "SET 'table.local-time-zone' = 'Asia/Shanghai'; SELECT NOW() a, LOCALTIMESTAMP b, current_date c, "
          "LOCALTIME d, UNIX_TIMESTAMP() e, pt = CURRENT_TIMESTAMP AND PROCTIME() = CURRENT_ROW_TIMESTAMP() f FROM t")
          .add({1}),
      Texts{"a:2023-11-14 22:13:20.123Z,b:2023-11-15 06:13:20.123,c:2023-11-15,d:06:13:20,e:1700000000,f:true"});
  EXPECT_EQ(Selected("SELECT CURRENT_DATE d, MAX(pt) = NOW() m, COUNT(*) n FROM t GROUP BY CURRENT_DATE").add({1, 2}),
            Texts{"d:2023-11-14,m:true,n:2"});
  EXPECT_EQ(
      Selected(
          "SELECT a.v, b.pt FROM t a LEFT JOIN t b ON a.v = b.v AND b.et > NOW() AND a.et < NOW() AND a.ts <= b.ts")
          .add({1}),
      Texts{"v:1,pt:null"});
}

TEST(Stamps, SeedsGiveTheNumbersOfJava) {
  EXPECT_EQ(Selected("SELECT RAND(42) a, RAND_INTEGER(42, 10) b, RAND(v) c FROM t").add({42, 42}),
            (Texts{"a:0.7275636800328681,b:0,c:0.7275636800328681", "a:0.6832234717598454,b:3,c:0.7275636800328681"}));
}

TEST(Stamps, DifferBetweenRowsCallsAndJobs) {
  std::set<std::string> seen;
  for (int job = 0; job < 2; ++job) {
    Selected query("SELECT UUID() a, UUID() b FROM t UNION ALL SELECT UUID(), UUID() FROM t");
    for (int round = 0; round < 2; ++round)
      for (const std::string& row : query.add({1, 1, 1})) seen.insert({row.substr(2, 36), row.substr(41)});
  }
  EXPECT_EQ(seen.size(), 48U);
}

TEST(Stamps, ANamedValueIsDrawnOnce) {
  const std::vector<int64_t> many(500, 1);
  for (const char* sql :
       {"SELECT MAX(r) < 0.5 ok FROM (SELECT RAND() r FROM t) WHERE r < 0.5",
        ("CREATE TABLE c (a AS RAND(), b AS RAND()) LIKE t; SELECT MAX(a) < 0.5 AND MAX(b) > 0.5 ok FROM c WHERE a < "
         "0.5"),
        "CREATE VIEW w AS SELECT UUID() u FROM t; SELECT COUNT(*) = 500 ok FROM w a JOIN w b ON a.u = b.u",
        "SELECT COUNT(DISTINCT r) = 9 ok FROM (SELECT RAND_INTEGER(9) r, COUNT(*) FROM t GROUP BY RAND_INTEGER(9))",
        "SELECT MAX(r) < 0.2 ok FROM (SELECT RAND() r FROM t ORDER BY r LIMIT 9)",
        "SELECT COUNT(u) = 2 ok FROM (SELECT UUID() u, ROW_NUMBER() OVER (ORDER BY RAND()) n FROM t) WHERE n <= 2",
        "SELECT COUNT(*) > 180 ok FROM t a JOIN t b ON a.ts = b.ts WHERE RAND() * a.v < 0.5"})
    EXPECT_EQ(Selected(sql).add(many).back(), "ok:true") << sql;
}

TEST(Stamps, RefusalsNameTheWay) {
  for (const auto& [sql, words] : std::map<std::string, std::string>{
           {"CREATE TABLE c (a AS NOW(), WATERMARK FOR a AS a) LIKE t; SELECT v FROM c", "METADATA FROM 'timestamp'"},
           {"SELECT 1 FROM t a LEFT JOIN t b ON a.v * RAND() < b.v", "a subquery of one side"},
           {"SELECT SUM(v) OVER (ORDER BY pt) FROM t", "event time"},
           {"SELECT RAND_INTEGER(0) FROM t", "must be positive"},
           {"SELECT 1 FROM t" + kLookUp + "ON id > v", "needs a key"},
           {"SELECT 1 FROM t JOIN d FOR SYSTEM_TIME AS OF t.et ON id = v", "PROCTIME()"},
           {"SELECT 1 FROM t JOIN t FOR SYSTEM_TIME AS OF t.pt b ON t.v = b.v", "'jdbc'"},
           {"SELECT /*+ LOOKUP('table'='x') */ 1 FROM t" + kLookUp + "ON id = v", "name or alias"},
           {"SELECT /*+ LOOKUP('table'='d', 'max-attempts'='1') */ 1 FROM t" + kLookUp + "ON id = v", "need all of"}}) {
    const std::string error = Selected(sql).add({1}).at(0);
    EXPECT_NE(error.find(words), std::string::npos) << error;
  }
  EXPECT_FALSE(compile_any("SELECT NOW()", Dialect::v0_2));
}

TEST(Lookups, Join) {
  Selected inner("SELECT v, n FROM t" + kLookUp + "ON id = NULLIF(v, 7)");
  EXPECT_EQ(inner.add({0, 2, 7, 1, 1, (int64_t{1} << 32) + 1}), (Texts{"v:2,n:0", "v:2,n:1", "v:1,n:0", "v:1,n:0"}));
  EXPECT_EQ(inner.asked.size(), 3U);
  EXPECT_EQ(inner.add({2999, 2999}).size(), 5998U);
  EXPECT_EQ(Selected("SELECT v, n, label FROM t LEFT" + kLookUp + "ON v = id AND n > 0 AND et < NOW()").add({0, 1, 3}),
            (Texts{"v:0,n:null,label:null", "v:1,n:null,label:null", "v:3,n:1,label:a", "v:3,n:2,label:a"}));
  Selected chain("SELECT b.n FROM t" + kLookUp +
                 "a ON a.id = v AND a.name = 'a', d FOR SYSTEM_TIME AS OF t.pt b WHERE b.id = a.n + 2");
  EXPECT_EQ(chain.add({1}), (Texts{"n:0", "n:1"}));
  EXPECT_EQ(chain.asked, (Texts{R"({"id":1,"name":"a"})", R"({"id":2})"}));
}

TEST(Lookups, TakeBackWhatTheyGave) {
  Selected query("SELECT name, COUNT(*) c FROM (SELECT *, PROCTIME() pt FROM (SELECT SUM(v) v FROM t GROUP BY k)) t" +
                 kLookUp + "ON id = v GROUP BY name");
  EXPECT_EQ(query.add({2}), Texts{"name:a,c:2"});
  query.name = "b";
  EXPECT_EQ(query.add({1}), (Texts{"-name:a", "name:b,c:3"}));
}

TEST(Lookups, CacheAndRetry) {
  const auto asked = [](const std::string& option, const std::vector<int64_t>& keys) {
    Selected query("SELECT n FROM t" + kLookUp + "ON id = v",
                   ",'lookup.cache'='PARTIAL','lookup.partial-cache." + option);
    for (const int64_t key : keys) {
      query.add({key});
      query.now += 1000;
    }
    return query.asked.size();
  };
  EXPECT_EQ(asked("max-rows'='2'", {0, 1, 0, 2, 0, 1}), 4U);
  EXPECT_EQ(asked("max-rows'='2','lookup.partial-cache.cache-missing-key'='false'", {0, 0, 1, 1}), 3U);
  EXPECT_EQ(asked("expire-after-write'='2 s'", {1, 1, 1, 1}), 2U);
  EXPECT_EQ(asked("expire-after-access'='2 s'", {1, 1, 1, 2, 1}), 3U);
  Selected retries(
      "SELECT /*+ LOOKUP('table'='d', 'async'='true', 'retry-predicate'='lookup_miss', 'retry-strategy'='fixed_delay', "
      "'fixed-delay'='0 s', 'max-attempts'='3') */ n FROM t" +
      kLookUp + "ON id = v");
  EXPECT_EQ(retries.add({0, 1}), Texts{"n:0"});
  EXPECT_EQ(retries.asked.size(), 5U);
}

/// Writes the rows of a query, which are (a, b), to `out` and to `copy`.
std::shared_ptr<const CompiledJob> twice(const std::string& query, bool upsert, const std::string& of_topic = "") {
  std::string sql = tables("", of_topic) + "CREATE VIEW w (a, b) AS " + query + ";";
  for (const char* topic : {"out", "copy"})
    sql += fmt::format(
        "CREATE TABLE t_{0} (a STRING, b BIGINT{1}='json','topic'='{0}'); INSERT INTO t_{0} SELECT * FROM w;", topic,
        upsert ? ", PRIMARY KEY (a) NOT ENFORCED) WITH ('connector'='upsert-kafka','key.format'='json','value.format'"
               : ") WITH ('connector'='kafka','format'");
  return compile_job(sql);
}

/// 300 records with v = 1, and a crash after every few. The database has two rows for each key, which always change.
void run_with_crashes(World& w, bool ignore_errors = false) {
  JobRunnerOptions options;
  options.core.ignore_errors = ignore_errors;
  options.core.around.databases = FakeDatabase::with([&w](const std::string&) {
    return Texts(2, fmt::format(R"({{"id":1,"n":{},"name":"{}"}})", w.random.below(4), w.random.below(1000)));
  });
  w.inputs["in"].resize(2);
  w.runtime.ms_per_call = 1;
  w.start(options);
  bool loses = false;  // then this host's sink never recovers
  for (int ts = 0; ts < 300; ++ts) {
    w.inputs["in"][w.random.below(2)].push_back(record(ts * 100, ts % 7));
    if (w.random.chance(1, 4)) w.wake();
    if (w.random.chance(1, 15) && !std::exchange(loses, true))
      w.host->sink.lose_from_now_on(w.random.below(3), ts % 2 ? "out" : "copy");
    if (w.random.chance(1, 60)) w.parts_until_crash = w.random.below(3);
    if (w.random.chance(1, 50)) w.runtime.advance(10s);
    if (!w.random.chance(1, 25)) continue;
    loses = false;
    w.crash();
    w.parts_until_crash = SIZE_MAX;
    w.host = std::make_unique<Process>(w, options);
    while (w.host->runner->state() == JobState::starting && w.runtime.turn()) {
    }
    for (uint64_t turns = w.random.below(8); turns > 0; --turns) w.runtime.turn();
    if (w.random.chance(1, 2)) w.host->runner->savepoint([](const Status&) {});  // while it repeats the journal
    for (uint64_t turns = w.random.below(8); turns > 0; --turns) w.runtime.turn();
    w.start(options);
  }
  w.crash();
  w.parts_until_crash = SIZE_MAX;
  w.start(options);
  ASSERT_EQ(w.info().failure, "");
}

std::multiset<std::string> final_rows(World& w, const std::string& topic) {
  std::multiset<std::string> rows;
  std::map<std::string, std::string> last;
  for (const auto& partition : w.outputs[topic])
    for (const World::Written& row : partition) {
      if (row.key)
        last[*row.key] = row.value;
      else
        rows.insert(row.value);
    }
  for (const auto& [key, value] : last)
    if (!value.empty()) rows.insert(value);
  return rows;
}

TEST(Journal, NoRowIsLostOrDoubled) {
  struct Case {
    std::string query;
    int64_t sum;  // Column b adds up to this; 0 accepts any sum.
    bool upsert = false;
  };
  const std::string counts = "(SELECT *, PROCTIME() pt FROM (SELECT k, COUNT(*) c FROM t GROUP BY k)) t";
  for (const Case& c : std::vector<Case>{
           {"SELECT UUID() || CAST(pt AS STRING), v FROM t", 300},
           {"SELECT CAST(NOW() AS STRING), ts FROM t WHERE RAND() < 0.5", 0},
           {"SELECT UUID(), v FROM (SELECT v FROM t WHERE k < 'k3' UNION ALL SELECT v FROM t WHERE k >= 'k3')", 300},
           {"SELECT k, ts FROM t UNION ALL SELECT * FROM (SELECT k, 1 - ts FROM t UNION ALL SELECT k, v FROM t)", 600},
           {"WITH u AS (SELECT k, ts, et FROM t UNION ALL SELECT k, 1 - ts, et FROM t) SELECT k, ts FROM u UNION ALL "
            "SELECT k, 0 FROM u GROUP BY k, TUMBLE(et, INTERVAL '1' SECOND)",
            300},
           {"SELECT UUID() || a.k, b.v FROM t a JOIN t b ON a.ts = b.ts", 300},
           {"SELECT UUID(), COUNT(*) FROM t WHERE ts < 20000 GROUP BY TUMBLE(et, INTERVAL '1' SECOND), RAND_INTEGER(5)",
            200},
           {"SELECT name || UUID(), v FROM t" + kLookUp + "ON id = v", 600},
           {"SELECT name, ts FROM t LEFT" + kLookUp + "ON id = v AND n > 1", 0},
           {"SELECT name, COUNT(*) FROM t" + kLookUp + "ON id = v GROUP BY name", 600, true},
           {"SELECT UUID(), c FROM " + counts, 300, true},
           {"SELECT name, SUM(c) FROM " + counts + kLookUp + "ON id = 1 GROUP BY name", 600, true}}) {
    const auto compiled = twice(c.query, c.upsert);
    for (uint64_t seed = 0; seed < seed_count(8); ++seed) {
      SCOPED_TRACE(c.query + ", seed " + std::to_string(seed));
      World w;
      w.random = SplitMix64(seed);
      w.compiled = compiled;
      run_with_crashes(w);
      const auto rows = final_rows(w, "out");
      int64_t sum = 0;
      for (const std::string& row : rows) sum += std::stoll(row.substr(row.rfind(':') + 1));
      EXPECT_TRUE(c.sum == 0 ? sum > 0 : sum == c.sum) << sum;
      EXPECT_TRUE(rows == final_rows(w, "copy"));
    }
  }
}

TEST(Journal, RowsThatHaveFailedFailAgain) {
  for (uint64_t seed = 0; seed < 8; ++seed) {
    World w;
    const bool aside = seed % 2 == 0;
    w.random = SplitMix64(seed);
    w.compiled = twice("SELECT UUID(), ts + 0 / RAND_INTEGER(4) FROM t", false,
                       aside ? fmt::format(",'{}'='bad'", kErrorTopic) : "");
    run_with_crashes(w, !aside);
    const auto rows = final_rows(w, "out");
    EXPECT_TRUE(rows == final_rows(w, "copy")) << seed;
    EXPECT_EQ(std::ssize(rows) + (aside ? std::ssize(final_rows(w, "bad")) : w.info().stats.rows_skipped), 300) << seed;
    EXPECT_NEAR(static_cast<double>(rows.size()), 225, 40) << seed;
  }
}

TEST(Journal, RowsWaitForItButNotForACheckpoint) {
  World w({{record(1)}});
  w.compiled = twice("SELECT name, v FROM t" + kLookUp + "ON id = 1", false);
  JobRunnerOptions options;
  char letter = 'a';
  options.core.around.databases = FakeDatabase::with(
      [&](const std::string&) { return Texts{R"({"name":")" + std::string(600'000, letter++) + "\"}"}; });
  w.parts_until_crash = 1;  // half of an entry
  w.start(options);
  EXPECT_EQ(w.rows().size(), 0U);
  w.parts_until_crash = SIZE_MAX;
  w.start(options);
  EXPECT_EQ(w.rows().size(), 1U);
  w.start(options);
  EXPECT_EQ(letter, 'c');
  EXPECT_EQ(w.checkpoint_writes, 1);
  w.runtime.advance(10s);
  EXPECT_TRUE(w.parts.empty());
}

TEST(Journal, IsOnlyKeptWhereItIsNeeded) {
  EXPECT_FALSE(has_journal(*twice("SELECT k, v FROM (SELECT *, UUID() FROM t)", false)));
  EXPECT_FALSE(has_journal(*twice("SELECT k, COUNT(*) + UNIX_TIMESTAMP() FROM t GROUP BY k", true)));
}

TEST(Journal, ScriptsMayGainAndLoseItAtASavepoint) {
  World w({{record(1)}});
  size_t rows = 0;
  for (const std::string value : {"k", "UUID()", "UUID() || k", "k"}) {
    const std::string from = rows > 0 ? "SET 'execution.state-recovery.path' = 's';" : "";
    const std::string stored = script_to_store(from + twice("SELECT " + value + ", v FROM t", false)->sql);
    w.compiled = std::make_shared<CompiledJob>(*compile_stored(stored));
    w.start().savepoint([](const Status&) {});
    w.runtime.settle();
    ASSERT_EQ(w.rows().size(), ++rows) << w.info().failure;
    w.savepoints["s"] = {"job-1", stored, w.checkpoints.extract("job-1").mapped()};
    w.inputs["in"][0].push_back(record(2));
  }
}

}  // namespace weir::processor::journal_test
