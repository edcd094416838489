#include "processor/sql/binders/change_plan.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <set>

#include "processor/job/core/job_core.h"
#include "processor/job/row_partition.h"
#include "processor/job/savepoints/state_match.h"
#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace {

using ChangeTexts = std::vector<std::string>;
constexpr const char* kUpserts = "'connector'='upsert-kafka','key.format'='json','value.format'='json'";
constexpr const char* kDebezium = "'connector'='kafka','format'='debezium-json'";
constexpr const char* kCanal = "'connector'='kafka','format'='canal-json'";
constexpr const char* kShortTtl = "SET 'table.exec.state.ttl' = '10 s';";

std::string changing_table(const std::string& name, const std::string& options, const std::string& key = "k") {
  return fmt::format("CREATE TABLE {0} (k INT, v INT NOT NULL{1}) WITH ('topic'='{0}',{2});", name,
                     key.empty() ? "" : ", PRIMARY KEY (" + key + ") NOT ENFORCED", options);
}

std::string changing_script(const std::string& from, const std::string& to, const std::string& query) {
  return changing_table("a", from) + changing_table("b", from) + changing_table("o", to) + "INSERT INTO o " + query;
}

/// A job over tables with the columns k and v. It restarts from a checkpoint after every step.
class ChangingJob {
 public:
  struct Values {
    int k = 0;
    std::optional<int> v{};
  };
  struct Change {
    std::optional<Values> before{}, after{};
  };

  explicit ChangingJob(const std::string& script, Dialect dialect = kNewestDialect)
      : job_(std::make_shared<const CompiledJob>(compile(script, dialect).value())),
        core_(std::make_unique<JobCore>(job_)) {
    for (size_t i = 0; i < job_->inputs.size(); ++i) core_->set_partitions(static_cast<int>(i), {{}});
  }

  /// Returns what is written, as "+k,v", or as "-k,v" or "-k" for a deletion.
  ChangeTexts apply(const std::vector<Change>& changes, int input = 0) {
    ChangeTexts keys, values, out;
    for (const Change& c : changes) {
      keys.push_back(json_of(Values{c.after ? c.after->k : c.before->k}));
      values.push_back(record_of(job_->inputs[static_cast<size_t>(input)].table.envelope(), c));
    }
    std::vector<JobCore::Record> records(changes.size());
    for (size_t r = 0; r < records.size(); ++r) records[r] = {next_[input]++, values[r], values[r] == "null", keys[r]};
    if (const Status added = core_->add_records(input, 0, records); !added) return {added.error().message()};
    for (const OutputRow& row : core_->take_output()) {
      std::string text = row.deletes ? *row.key : row.value;
      const bool deletes = row.deletes || text.ends_with(R"("d"})") || text.ends_with(R"("DELETE"})");
      text.erase(0, text.rfind('{'));
      text.erase(text.find('}'));
      std::erase_if(text, [](char c) { return std::string_view(R"({":kv)").find(c) != std::string_view::npos; });
      partitions[std::stoi(text)].insert(partition_of_row(job_->outputs[0], row, 64));
      out.push_back((deletes ? "-" : "+") + text);
    }
    continue_in(job_->dialect);
    return out;
  }
  ChangeTexts insert(Values row, int input = 0) { return apply({{{}, row}}, input); }
  ChangeTexts update(Values before, Values after) { return apply({{before, after}}); }
  ChangeTexts erase(Values row, int input = 0) { return apply({{row, {}}}, input); }
  void wait(int64_t ms) { core_->follow_ttl(now_ms_ += ms); }
  void continue_in(Dialect dialect) {
    const Buffer state = core_->checkpoint();
    const auto writer = std::exchange(job_, std::make_shared<const CompiledJob>(compile(job_->sql, dialect).value()));
    EXPECT_EQ(state_mismatch(*writer, *job_), "");
    core_ = std::make_unique<JobCore>(job_);
    core_->set_state_time(now_ms_);
    EXPECT_TRUE(core_->restore(state.bytes(), nullptr, writer.get()).ok());
  }
  int64_t state_bytes() const { return core_->stats().state_bytes; }

  std::map<int, std::set<size_t>> partitions;  // by k

 private:
  static std::string json_of(const std::optional<Values>& row) {
    return row ? fmt::format(R"({{"k":{},"v":{}}})", row->k, row->v ? std::to_string(*row->v) : "null") : "null";
  }
  static std::string record_of(Envelope envelope, const Change& c) {
    const std::string before = json_of(c.before), after = json_of(c.after);
    if (envelope == Envelope::none) return after;
    if (envelope == Envelope::debezium)
      return fmt::format(R"({{"op":"{}","before":{},"after":{}}})",
                         !c.before ? "c"
                         : c.after ? "u"
                                   : "d",
                         before, after);
    return fmt::format(R"({{"type":"{}","old":[{}],"data":[{}]}})",
                       !c.before ? "INSERT"
                       : c.after ? "UPDATE"
                                 : "DELETE",
                       before, c.after ? after : before);
  }

  std::shared_ptr<const CompiledJob> job_;
  std::unique_ptr<JobCore> core_;
  std::map<int, Offset> next_;  // by input
  int64_t now_ms_ = 0;
};

TEST(ChangePlan, ACopyKeepsNoRowsAndDeletesThoseThatItNeverSaw) {
  for (const char* from : {kDebezium, kCanal, kUpserts}) {
    ChangingJob job("SET 'weir.job.state.bytes.max' = '1';" +
                    changing_script(from, kUpserts, "SELECT k, 6 / v FROM a"));
    EXPECT_EQ(job.insert({1, 1}), ChangeTexts{"+1,6"}) << from;
    EXPECT_EQ(job.update({2, 1}, {2, 2}), ChangeTexts{"+2,3"});
    EXPECT_EQ(job.erase({3}), ChangeTexts{"-3"});
    EXPECT_EQ(job.erase({4, 0}), ChangeTexts{"-4"}) << "a database may send 0 for a value that it does not log";
    const ChangingJob::Values before{1, 1}, after{1, 2};
    EXPECT_EQ(job.apply({{before, after}, {after, {}}}), ChangeTexts{"-1"});
    EXPECT_EQ(job.state_bytes(), 0);
  }
}

TEST(ChangePlan, ChangeEventsAreCopiedWithTheirOldRows) {
  for (const char* key : {"k", ""}) {
    ChangingJob job(changing_table("a", kCanal, key) + changing_table("o", kDebezium, key) +
                    "INSERT INTO o SELECT * FROM a");
    EXPECT_EQ(job.update({1, 1}, {1, 2}), (ChangeTexts{"-1,1", "+1,2"})) << key;
    EXPECT_EQ(job.erase({2, 5}), ChangeTexts{"-2,5"});
    EXPECT_EQ(job.state_bytes(), 0);
  }
  EXPECT_EQ(ChangingJob(changing_script(kUpserts, kDebezium, "SELECT * FROM a")).erase({1}), ChangeTexts{"-1,null"});
}

TEST(ChangePlan, AFilterJudgesAnUnseenRowByWhatIsKnownOfIt) {
  const std::string query = "SELECT * FROM a WHERE v > 5 AND k < 9";
  ChangingJob events(kShortTtl + changing_script(kDebezium, kUpserts, query));
  events.insert({1, 6});
  events.wait(10'000);
  EXPECT_EQ(events.state_bytes(), 0);
  EXPECT_EQ(events.update({1, 6}, {1, 5}), ChangeTexts{"-1"});
  EXPECT_EQ(events.update({2, 6}, {2, 7}), ChangeTexts{"+2,7"});
  EXPECT_EQ(events.erase({3, 5}), ChangeTexts{});
  for (const char* from : {kDebezium, kUpserts}) {
    ChangingJob job(changing_script(from, kUpserts, query));
    EXPECT_EQ(job.erase({8}), ChangeTexts{"-8"});
    EXPECT_EQ(job.erase({9}), ChangeTexts{});
  }
}

TEST(ChangePlan, AnUpsertThatFailsAFilterDeletesAForgottenRow) {
  const std::string script = changing_script(kUpserts, kUpserts, "SELECT * FROM a WHERE v > 5 AND k < 9");
  EXPECT_TRUE(compile(kShortTtl + script)->warnings.empty());
  ChangingJob job(kShortTtl + script);
  EXPECT_EQ(job.insert({1, 10}), ChangeTexts{"+1,10"});
  job.wait(10'000);
  EXPECT_EQ(job.state_bytes(), 0);
  EXPECT_EQ(job.insert({1, 1}), ChangeTexts{"-1"});
  EXPECT_EQ(job.insert({1, 2}), ChangeTexts{});
  EXPECT_EQ(job.insert({9, 1}), ChangeTexts{});
  EXPECT_EQ(ChangingJob(script).insert({1, 1}), ChangeTexts{}) << "without a TTL, the key is known to be new";
}

TEST(ChangePlan, WarnsIfAnUpsertCannotDeleteAForgottenRow) {
  for (const std::string& script : {changing_script(kUpserts, kUpserts, "SELECT v, k FROM a WHERE v > 5"),
                                    changing_script(kUpserts, kUpserts, "SELECT k / 2, v FROM a WHERE v > 5"),
                                    changing_script(kUpserts, kDebezium, "SELECT * FROM a WHERE v > 5")}) {
    const ChangeTexts warnings = compile(kShortTtl + script)->warnings;
    EXPECT_EQ(warnings.size(), compile(script)->warnings.size() + 1) << script;
    EXPECT_EQ(ChangingJob(kShortTtl + script).insert({1, 1}), ChangeTexts{}) << script;
  }
}

TEST(ChangePlan, AnUnseenRowDeletesNoOtherRow) {
  const std::string query = "SELECT COALESCE(v, 0), k FROM a";
  EXPECT_EQ(ChangingJob(changing_script(kUpserts, kUpserts, query)).erase({1}), ChangeTexts{});
  for (const char* to : {kUpserts, kDebezium}) {
    ChangingJob job(changing_script(kDebezium, to, query));
    job.insert({1, 7});
    EXPECT_EQ(job.erase({2, 7}), ChangeTexts{});
    EXPECT_EQ(job.erase({3, 8}).at(0).substr(0, 2), "-8");
  }
}

TEST(ChangePlan, AnUnseenRowPassesUnnest) {
  ChangingJob job(
      changing_script(kDebezium, kUpserts, "SELECT e, k FROM a CROSS JOIN UNNEST(ARRAY[v, v + 1]) AS t (e)"));
  EXPECT_EQ(job.erase({1, 7}), (ChangeTexts{"-7", "-8"}));
}

TEST(ChangePlan, AggregatesTakeBackOldRowsButNoUnseenOnes) {
  for (const char* from : {kDebezium, kCanal}) {
    for (const char* key : {"k", ""}) {
      ChangingJob job(kShortTtl + changing_table("a", from, key) + changing_table("o", kUpserts) +
                      changing_table("p", kUpserts) +
                      "INSERT INTO o SELECT 0, SUM(v) FROM a; INSERT INTO p SELECT * FROM a");
      job.insert({1, 1});
      job.insert({2, 10});
      job.wait(6000);
      job.insert({3, 100});
      job.wait(6000);
      EXPECT_EQ(job.update({1, 1}, {1, 2}), (ChangeTexts{"+0,112", "+1,2"})) << from << key;
      EXPECT_EQ(job.erase({2, 10}), (ChangeTexts{"+0,102", "-2"}));
      EXPECT_EQ(job.erase({4, 50}), ChangeTexts{"-4"});
    }
  }
}

TEST(ChangePlan, RowsThatOutliveTheTtlAreNamedAndCanBeMadeToExpire) {
  const std::string script = kShortTtl + changing_script(kDebezium, kUpserts, "SELECT v, MAX(k) FROM a GROUP BY v");
  EXPECT_TRUE(compile(script)->warnings.at(0).starts_with("The job keeps the rows of `a`"));
  ChangingJob job("SET 'table.exec.source.cdc-events-duplicate' = 'true';" + script);
  job.insert({1, 1});
  job.wait(10'000);
  EXPECT_EQ(job.state_bytes(), 0);
}

TEST(ChangePlan, AKeyThatIsGonePassesAJoin) {
  for (const char* from : {kDebezium, kUpserts}) {
    ChangingJob job(kShortTtl + changing_script(from, kUpserts, "SELECT a.k, b.v FROM a JOIN b ON a.v = b.k"));
    job.insert({1, 2});
    EXPECT_EQ(job.insert({2, 3}, 1), ChangeTexts{"+1,3"});
    EXPECT_EQ(job.erase({1, 3}, 1), ChangeTexts{});
    EXPECT_EQ(job.update({5, 6}, {5, 7}), ChangeTexts{});
    EXPECT_EQ(job.erase({4, 2}), ChangeTexts{"-4"});
    job.wait(10'000);
    EXPECT_EQ(job.erase({1, 2}), ChangeTexts{"-1"});
  }
}

TEST(ChangePlan, ADeletionThatMayRepeatIsLoggedOnce) {
  const std::string rest = changing_table("o", kCanal, "") +
                           "SET 'table.exec.source.cdc-events-duplicate' = 'true'; INSERT INTO o SELECT * FROM a";
  ChangingJob job(changing_table("a", kDebezium) + rest);
  job.insert({1, 1});
  EXPECT_EQ(job.erase({1, 1}), ChangeTexts{"-1,1"});
  EXPECT_EQ(job.erase({1, 1}), ChangeTexts{});
  EXPECT_EQ(compile(changing_table("a", kDebezium, "") + rest)->warnings.size(), 1U);
}

TEST(ChangePlan, AnUpdateOfOneColumnOfTheKeyTakesTheOldRowBack) {
  for (const char* from : {kDebezium, kCanal}) {
    ChangingJob job(changing_table("a", from, "k, v") + changing_table("o", kUpserts) +
                    "INSERT INTO o SELECT 0, SUM(k + v) FROM a");
    job.insert({1, 10});
    EXPECT_EQ(job.update({1, 10}, {2, 10}), ChangeTexts{"+0,12"});
    EXPECT_EQ(job.update({2, 10}, {2, 20}), ChangeTexts{"+0,22"});
  }
}

TEST(ChangePlan, TheEventsOfAPrimaryKeyStayInOnePartitionAndInOrder) {
  for (const char* query :
       {"SELECT a.k, a.v FROM a LEFT JOIN b ON a.v = b.k", "SELECT k, v FROM a GROUP BY v, k",
        "SELECT k, v FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY v ORDER BY k) AS n FROM a) WHERE n <= 2",
        "SELECT * FROM a WHERE v < 5 UNION ALL SELECT * FROM a WHERE v >= 5"}) {
    for (const char* to : {kDebezium, kCanal}) {
      ChangingJob job(changing_script(kUpserts, to, query));
      job.insert({1, 9});
      job.insert({2, 8});
      EXPECT_EQ(job.update({1, 9}, {1, 3}), (ChangeTexts{"-1,9", "+1,3"})) << query;
      EXPECT_EQ(job.erase({1}), ChangeTexts{"-1,3"});
      EXPECT_EQ(job.partitions[1].size(), 1U) << query;
      EXPECT_NE(job.partitions[1], job.partitions[2]);
    }
  }
  const std::string by_value = std::string(kDebezium) + ",'key.format'='json','key.fields'='v'";
  EXPECT_EQ(compile(changing_script(kUpserts, by_value, "SELECT * FROM a"))->warnings.size(), 1U);
}

TEST(ChangePlan, OfSeveralRowsWithOneKeyTheLastOneLeftIsLogged) {
  ChangingJob job(changing_script(kUpserts, kDebezium, "SELECT v, k FROM a"));
  job.insert({1, 7});
  EXPECT_EQ(job.insert({2, 7}), (ChangeTexts{"-7,1", "+7,2"}));
  EXPECT_EQ(job.erase({2}), (ChangeTexts{"-7,2", "+7,1"}));
}

TEST(ChangePlan, ASavepointOfTheSecondDialectGetsTheNewRules) {
  ChangingJob job(kShortTtl + changing_script(kDebezium, kUpserts, "SELECT * FROM a"), Dialect::v0_2);
  job.insert({1, 1});
  EXPECT_GT(job.state_bytes(), 0);
  EXPECT_EQ(job.erase({2, 1}), ChangeTexts{});
  job.continue_in(Dialect::v0_3);
  EXPECT_EQ(job.erase({1, 1}), ChangeTexts{"-1"});
  EXPECT_EQ(job.erase({2, 1}), ChangeTexts{"-2"});
  EXPECT_EQ(job.state_bytes(), 0);
}

TEST(ChangePlan, ASavepointOfTheSecondDialectKeepsItsPartitions) {
  const std::string script = changing_script(kUpserts, kDebezium, "SELECT a.k, b.v FROM a JOIN b ON a.v = b.k");
  const auto older = as_released_job(*compile(script, Dialect::v0_2), *compile(script));
  ASSERT_TRUE(older);
  EXPECT_EQ(older->dialect, Dialect::v0_2);
  EXPECT_FALSE(older->nodes.back().as<SinkNode>()->by_primary_key);
}

}  // namespace
}  // namespace weir::processor
