#include "processor/job/job_runner.h"

#include <gtest/gtest.h>

#include <set>

#include "tests/processor/job/job_world.h"

namespace weir::processor {
namespace {

constexpr const char* kBounded = ",'scan.bounded.mode'='latest-offset'";

void fill(World& w, size_t rows, uint64_t seed) {
  SplitMix64 random(seed);
  auto& topic = w.inputs["in"];
  topic.resize(2);
  for (size_t p = 0; p < 2; ++p)
    for (size_t i = 0; i < rows; ++i)
      topic[p].push_back(record(static_cast<int64_t>(i * 100 + random.below(1500)),
                                static_cast<int64_t>(random.below(5)), static_cast<int64_t>(random.below(100))));
}

void expect_ascending(const World& w, uint64_t seed = 0) {
  for (const auto& part : w.outputs.at("out"))
    for (size_t i = 1; i < part.size(); ++i) ASSERT_LT(part[i - 1].sequence, part[i].sequence) << "seed " << seed;
}

TEST(JobRunner, BoundedJobFinishesWithEveryRowWritten) {
  World w({}, kBounded);
  fill(w, 300, 7);
  w.start();
  using enum JobState;
  EXPECT_EQ(w.host->states, (std::vector{starting, running, running, finished})) << "the first records are reported";
  JobInfo info = w.info();
  EXPECT_EQ(info.state, JobState::finished);
  EXPECT_EQ(info.stats.rows_in, 600);
  EXPECT_GT(info.outputs[0].rows, 10);
  EXPECT_EQ(info.outputs[0].acknowledged, info.outputs[0].rows);
  EXPECT_EQ(info.inputs[0].partitions[0].lag, 0);
  EXPECT_EQ(w.rows().size(), static_cast<size_t>(info.outputs[0].rows));
  expect_ascending(w);
  EXPECT_EQ(w.outputs["out"][0][0].header, "job-1/0");
}

TEST(JobRunner, WritesTheRowsOfValuesOnce) {
  World w;
  w.compiled = compile_job(
      "CREATE TABLE o (id INT) WITH ('connector'='kafka','topic'='out','format'='json');INSERT INTO o VALUES 1, 2;");
  for (int host = 0; host < 3; ++host) {
    w.start();
    EXPECT_EQ(w.info().state, JobState::finished);
    EXPECT_EQ(w.rows(), (std::vector<std::string>{R"({"id":1})", R"({"id":2})"}));
    w.crash();
  }
}

TEST(JobRunner, ReadsRecordsItselfWhenLeadersGiveSenselessRows) {
  World w({}, kBounded);
  fill(w, 300, 7);
  w.senseless_scans = true;
  w.start();
  EXPECT_EQ(w.host->source.scans, 2) << "one for each partition";
  EXPECT_EQ(w.info().state, JobState::finished);
  EXPECT_EQ(w.info().stats.rows_in, 600);
}

TEST(JobRunner, RestartsWhenRecordsCannotBeReadFromTheirFile) {
  World w({}, kBounded);
  fill(w, 300, 7);
  w.start();
  const std::vector<std::string> rows = w.rows();
  w.crash();
  w.outputs.clear(), w.checkpoints.clear(), w.parts.clear();
  w.in_files = true;
  w.failing_reads = 1;
  w.start();
  ASSERT_EQ(w.host->restarts.size(), 1u);
  EXPECT_FALSE(w.host->restarts[0].skip);
  w.start();
  EXPECT_EQ(w.info().state, JobState::finished);
  EXPECT_EQ(w.info().stats.rows_in, 600);
  EXPECT_GE(w.info().inputs[0].partitions[0].read_timestamp, 0);
  EXPECT_EQ(w.rows(), rows);
}

/// Runs a bounded job to its end on hosts that die at random moments.
void finish_through_crashes(World& w, uint64_t seed) {
  w.random = SplitMix64(seed);
  SplitMix64 chaos(seed * 77);
  bool finished = false;
  for (int life = 0; life < 50 && !finished; ++life) {
    w.host = std::make_unique<Process>(w);
    JobRunner& runner = *w.host->runner;
    size_t turns = life == 49 ? SIZE_MAX : 3 + chaos.below(60);
    for (size_t t = 0; t < turns && w.runtime.turn(); ++t) {
      if (chaos.chance(1, 4)) runner.savepoint([](Status) {});
      if (turns - t < 4 && chaos.chance(1, 2)) w.host->sink.lose_from_now_on();
    }
    finished = runner.state() == JobState::finished;
    ASSERT_NE(runner.state(), JobState::failed) << runner.info().failure;
    w.crash();
  }
  ASSERT_TRUE(finished) << "seed " << seed;
}

TEST(JobRunner, CrashesAnywhereLeaveEachRowOnceAndInOrder) {
  World reference({}, kBounded);
  fill(reference, 200, 3);
  reference.start();
  for (uint64_t seed = 1; seed <= 150; ++seed) {
    World w({}, kBounded);
    fill(w, 200, 3);
    finish_through_crashes(w, seed);
    ASSERT_EQ(w.rows(), reference.rows()) << "seed " << seed;
    expect_ascending(w, seed);
  }
}

/// Without a window, nothing brings the records of several partitions into one order: each keeps its own.
TEST(JobRunner, CrashesLeaveTheRowsOfAQueryWithoutAWindowOnceAndInTheOrderOfTheirPartition) {
  auto filter = compile_job(
      "CREATE TABLE i (ts BIGINT, k STRING) WITH ('connector'='kafka','topic'='in','format'='json',"
      "'scan.bounded.mode'='latest-offset'); CREATE TABLE o (t BIGINT, k STRING) WITH "
      "('connector'='kafka','topic'='out','format'='json');"
      "INSERT INTO o SELECT ts, k FROM i WHERE MOD(ts, 3) > 0;");
  for (uint64_t seed = 1; seed <= 150; ++seed) {
    World w;
    w.compiled = filter;
    std::vector<std::string> want;
    for (int64_t p = 0; p < 5; ++p) {
      auto& part = w.inputs["in"].emplace_back();
      for (int64_t n = 0; n < 40; ++n) {
        part.push_back(record(n, p));
        if (n % 3 > 0) want.push_back("{\"t\":" + std::to_string(n) + ",\"k\":\"k" + std::to_string(p) + "\"}");
      }
    }
    std::sort(want.begin(), want.end());
    finish_through_crashes(w, seed);
    ASSERT_EQ(w.rows(), want) << "seed " << seed;
    for (const auto& part : w.outputs["out"]) {
      std::map<int64_t, int64_t> last;
      for (const auto& row : part) ASSERT_EQ(row.sequence, ++last[row.lane]) << "seed " << seed;
    }
  }
}

const std::string kTwoTables =
    "CREATE TABLE l (ts BIGINT, k STRING) WITH ('connector'='kafka','topic'='in','format'='json',"
    "'scan.bounded.mode'='latest-offset'); CREATE TABLE r (ts BIGINT, k STRING) WITH ('connector'='kafka',"
    "'topic'='other','format'='json','scan.bounded.mode'='latest-offset');";
constexpr const char* kPairs =
    "CREATE TABLE o (a BIGINT, b BIGINT) WITH ('connector'='kafka','topic'='out','format'='json');"
    "INSERT INTO o SELECT l.ts, r.ts FROM l JOIN r ON l.k = r.k;";

/// The order of these rows depends on which table's records come first.
TEST(JobRunner, CrashesLeaveTheRowsOfAJoinOfTablesOnce) {
  auto join = compile_job(kTwoTables + kPairs);
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    World w;
    w.compiled = join;
    std::vector<std::string> want;
    for (int64_t p = 0; p < 2; ++p) {
      auto &left = w.inputs["in"].emplace_back(), &right = w.inputs["other"].emplace_back();
      // Some records are there twice, and so are their pairs.
      for (int64_t n = 0; n < 30; ++n) left.push_back(record(n % 20, n % 5)), right.push_back(record(n, n % 7));
    }
    for (int64_t a = 0; a < 30; ++a)
      for (int64_t b = 0; b < 30; ++b)
        if (a % 5 == b % 7)
          want.insert(want.end(), 4, "{\"a\":" + std::to_string(a % 20) + ",\"b\":" + std::to_string(b) + "}");
    std::sort(want.begin(), want.end());
    finish_through_crashes(w, seed);
    ASSERT_EQ(w.rows(), want) << "seed " << seed;
  }
}

/// A restarted host knows such a row by its hash.
TEST(JobRunner, RowsOfAJoinThatDifferOnlyInTheirKeysAreToldApart) {
  World w;
  w.compiled = compile_job(
      kTwoTables +
      "CREATE TABLE o (a BIGINT, b BIGINT, k STRING) WITH ('connector'='kafka','topic'='out','key.format'='json',"
      "'key.fields'='a;b','value.format'='json','value.fields-include'='EXCEPT_KEY');"
      "INSERT INTO o SELECT l.ts, r.ts, l.k FROM l JOIN r ON l.k = r.k;");
  for (int64_t n = 0; n < 10; ++n) w.inputs["in"].resize(1), w.inputs["in"][0].push_back(record(n));
  w.inputs["other"] = w.inputs["in"];
  w.start();
  std::set<uint64_t> hashes;
  for (const auto& part : w.outputs["out"])
    for (const auto& row : part) hashes.insert(row.key_hash);
  EXPECT_EQ(w.rows(), std::vector<std::string>(100, R"({"k":"k1"})"));
  EXPECT_EQ(hashes.size(), 100u);
}

/// The host then takes a checkpoint before it reads, when none of the rows was produced again.
TEST(JobRunner, RecreatedOutputDoesNotDoubleTheRowsOfAJoinInAnother) {
  World w;
  w.compiled = compile_job(kTwoTables + kPairs +
                           "CREATE TABLE p (a BIGINT) WITH ('connector'='kafka','topic'='p','format'='json');"
                           "INSERT INTO p SELECT ts FROM l;");
  std::vector<std::string> want;
  w.inputs["in"].resize(1);
  for (int64_t a = 0; a < 10; ++a) {
    w.inputs["in"][0].push_back(record(a));
    for (int64_t b = 0; b < 10; ++b)
      want.push_back("{\"a\":" + std::to_string(a) + ",\"b\":" + std::to_string(b) + "}");
  }
  w.inputs["other"] = w.inputs["in"];
  auto written = [&] { return w.outputs["out"].empty() ? 0 : w.rows().size(); };
  w.host = std::make_unique<Process>(w);
  while (written() == 0 && w.runtime.turn()) {
  }
  w.crash();
  ASSERT_GT(written(), 0u);
  ++w.ids["p"];
  w.outputs.erase("p");
  const int64_t checkpoints = w.checkpoint_writes;
  w.host = std::make_unique<Process>(w);
  while (w.checkpoint_writes == checkpoints && w.runtime.turn()) {
  }
  w.crash();
  EXPECT_EQ(w.start().state(), JobState::finished);
  EXPECT_EQ(w.rows(), want);
}

TEST(JobRunner, CrashesLeaveTheLastRowOfEachGroupRight) {
  auto counts = compile_job(
      "CREATE TABLE i (ts BIGINT, k STRING) WITH ('connector'='kafka','topic'='in','format'='json',"
      "'scan.bounded.mode'='latest-offset'); CREATE TABLE o (k STRING, n BIGINT, PRIMARY KEY (k) NOT ENFORCED) WITH "
      "('connector'='upsert-kafka','topic'='out','key.format'='json','value.format'='json');"
      "INSERT INTO o SELECT k, COUNT(*) FROM i GROUP BY k;");
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    World w;
    w.compiled = counts;
    for (int64_t p = 0; p < 3; ++p) {
      auto& part = w.inputs["in"].emplace_back();
      for (int64_t n = 0; n < 60; ++n) part.push_back(record(n, n % 4));
    }
    finish_through_crashes(w, seed);
    std::map<std::string, std::string> last;
    for (const auto& part : w.outputs["out"])
      for (const auto& row : part) last[row.value.substr(0, row.value.find(",\"n\""))] = row.value;
    ASSERT_EQ(last.size(), 4u) << "seed " << seed;
    for (const auto& [k, row] : last) ASSERT_NE(row.find("\"n\":45"), std::string::npos) << row << " seed " << seed;
  }
}

TEST(JobRunner, RowLeavesWithTheRecordThatClosesItsWindow) {
  World w({{record(1000), record(2000)}});
  w.start();
  EXPECT_EQ(w.info().state, JobState::running);
  EXPECT_EQ(w.appends, 0);
  w.arrive({record(10'999, 2)});  // et - 1 s = the window's last millisecond; no time passes
  EXPECT_EQ(w.appends, 1);
  EXPECT_EQ(w.info().outputs[0].acknowledged, 1);
}

TEST(JobRunner, BeginsWhereItsInputIsToBeRead) {
  auto rows_in = [](const std::string& options, Offset timestamp_offset = -1) {
    World w({{record(1000), record(2000), record(3000)}}, options);
    w.timestamp_offset = timestamp_offset;
    w.start();
    w.arrive({record(4000)});
    return w.rows_in();
  };
  EXPECT_EQ(rows_in(""), 4);
  EXPECT_EQ(rows_in(",'scan.startup.mode'='latest-offset'"), 1);
  EXPECT_EQ(rows_in(",'scan.startup.mode'='specific-offsets','scan.startup.specific-offsets'='partition:0,offset:2'"),
            2);
  const std::string by_time = ",'scan.startup.mode'='timestamp','scan.startup.timestamp-millis'='5'";
  EXPECT_EQ(rows_in(by_time, 0), 4) << "the first record is late enough";
  EXPECT_EQ(rows_in(by_time, 2), 2);
  EXPECT_EQ(rows_in(by_time, -1), 1) << "none is";
  EXPECT_EQ(rows_in(",'scan.bounded.mode'='specific-offsets','scan.bounded.specific-offsets'='partition:0,offset:2'"),
            2);
}

TEST(JobRunner, MissingTopicIsWaitedFor) {
  World w;
  w.start();
  EXPECT_EQ(w.info().state, JobState::starting);
  w.inputs["in"] = {{}};
  w.runtime.advance(1s);
  EXPECT_EQ(w.info().state, JobState::running);
}

TEST(JobRunner, RefusedWriteFailsTheJobWithItsTopic) {
  World w({{record(1), record(60'000)}});
  w.append_error = ErrorCode::topic_authorization_failed;
  w.start();
  EXPECT_EQ(w.info().state, JobState::failed);
  EXPECT_NE(w.info().failure.find("cannot write to topic `out`"), std::string::npos);
}

TEST(JobRunner, FetchIsRetriedWhenLeadershipMoves) {
  World w({{record(1), record(60'000)}});
  w.next_fetch_error = ErrorCode::not_leader_or_follower;
  w.start();
  EXPECT_EQ(w.appends, 0);
  w.runtime.advance(1s);
  EXPECT_EQ(w.appends, 1);
}

TEST(JobRunner, DeposedHostWritesNothingAndHasNotFailed) {
  World w({{record(1000)}});
  Process old(w);
  w.runtime.settle();
  ASSERT_EQ(old.runner->state(), JobState::running);
  w.start();
  // Both read the record that closes the window; the old one first.
  w.inputs["in"][0].push_back(record(30'000));
  old.source.wake();
  w.runtime.settle();
  EXPECT_EQ(w.appends, 1);
  EXPECT_EQ(w.sequences(), count_to(0));
  ASSERT_EQ(old.restarts.size(), 1u);
  EXPECT_FALSE(old.restarts[0].skip);
  EXPECT_NE(old.runner->state(), JobState::failed);
  w.wake();
  EXPECT_EQ(w.sequences(), count_to(1));
  EXPECT_TRUE(w.host->restarts.empty());
}

/// Two hosts may take the outputs over at the same time. The later one keeps them.
TEST(JobRunner, HostThatIsDeposedWhileItStartsHasNotFailed) {
  struct Contended : FakeSink {
    Contended(World& w, ErrorCode e) : FakeSink(w), world(w), error(e) {}
    void take_over(const std::string&, std::vector<Output>, TakenOver done) override {
      world.runtime.post([this, done] { done(error); });
    }
    World& world;
    const ErrorCode error;
  };
  for (ErrorCode error : {ErrorCode::invalid_producer_epoch, ErrorCode::topic_authorization_failed}) {
    World w({{record(1000)}});
    FakeSource source(w);
    Contended sink(w, error);
    FakeStore store(w);
    int restarts = 0;
    JobRunner::Observer observer;
    observer.on_restart = [&](const JobRunner::Restart&) { ++restarts; };
    JobRunner runner(w.runtime, "job-1", w.compiled, source, sink, store, {}, observer);
    runner.start();
    w.runtime.settle();
    const bool deposed = error == ErrorCode::invalid_producer_epoch;
    EXPECT_EQ(restarts, deposed ? 1 : 0);
    EXPECT_EQ(runner.state(), deposed ? JobState::starting : JobState::failed);
  }
}

TEST(JobRunner, SinkThatMayRecoverIsAskedLessAndLessOftenAndIsNamed) {
  struct Unavailable : FakeSink {
    Unavailable(World& w, bool to_open) : FakeSink(w), world(w), fails_to_open(to_open) {}
    void open(const std::string& topic, Opened done) override {
      down&& fails_to_open ? refuse(done) : FakeSink::open(topic, done);
    }
    void take_over(const std::string& id, std::vector<Output> outputs, TakenOver done) override {
      down ? refuse(done) : FakeSink::take_over(id, outputs, done);
    }
    void refuse(const std::function<void(Error)>& done) {
      ++tries;
      world.runtime.post([done] { done(Error(ErrorCode::not_enough_replicas, "sink", "it is busy")); });
    }
    std::optional<service::JobWait> wait() const override { return problem; }
    World& world;
    bool fails_to_open, down = true;
    int tries = 0;
    std::optional<service::JobWait> problem;
  };
  for (const bool to_open : {true, false}) {
    World w({{record(1000)}, {}});
    FakeSource source(w);
    Unavailable sink(w, to_open);
    FakeStore store(w);
    JobRunner runner(w.runtime, "job-1", w.compiled, source, sink, store);
    runner.start();
    for (int step = 0; step < 600; ++step) {
      w.runtime.advance(100ms);
      ASSERT_NE(text_of(runner.info().wait).find("it is busy"), std::string::npos) << step;
      ASSERT_EQ(runner.info().wait->summary().find("it is busy"), std::string::npos) << step;
    }
    EXPECT_GT(sink.tries, 10);
    EXPECT_LT(sink.tries, 20);
    sink.down = false;
    w.runtime.advance(10s);
    EXPECT_EQ(runner.state(), JobState::running);
    EXPECT_EQ(runner.info().wait, std::nullopt);
    sink.problem = {service::WaitKind::sink, "t", "a server that responds with 503"};
    EXPECT_EQ(runner.info().wait, sink.problem);
    runner.pause();
    EXPECT_EQ(runner.info().wait, sink.problem);
    w.runtime.settle();
  }
}

TEST(JobRunner, OutputThatIsRecreatedGetsTheRowsSinceTheCheckpoint) {
  World w({{record(1000)}});
  w.start();
  w.arrive({record(60'000)});
  w.crash();
  ++w.ids["out"];
  w.outputs["out"] = std::vector<std::vector<World::Written>>(5);
  w.start();
  EXPECT_EQ(w.info().state, JobState::running);
  EXPECT_EQ(w.sequences(), count_to(1));
}

/// The new host's metadata may be older than the last host's.
TEST(JobRunner, PartitionsOfTheCheckpointThatAreNotKnownYetAreWaitedFor) {
  for (bool input : {true, false}) {
    World w({{record(1000)}, {record(1000)}});
    w.start();
    w.runtime.advance(10s);
    w.crash();
    auto all_in = w.inputs["in"];
    auto all_out = w.outputs["out"];
    input ? w.inputs["in"].pop_back() : w.outputs["out"].pop_back();
    w.start();
    w.runtime.advance(5s);
    EXPECT_EQ(w.info().state, JobState::starting);
    w.inputs["in"] = all_in;
    w.outputs["out"] = all_out;
    w.runtime.advance(1s);
    EXPECT_EQ(w.info().state, JobState::running);
    w.arrive({record(30'000)}, 0);
    EXPECT_EQ(w.appends, 0);
    w.arrive({record(30'000)}, 1);
    EXPECT_EQ(w.appends, 1);
  }
}

// --- broken records

TEST(JobRunner, BrokenRecordFailsTheJobWithItsPlace) {
  World w({{record(1000), "{\"ts\":\"oops\"}"}});
  w.start();
  EXPECT_EQ(w.info().state, JobState::failed);
  EXPECT_NE(w.info().failure.find("in/0/1: field `ts` is not a valid BIGINT"), std::string::npos) << w.info().failure;
}

TEST(JobRunner, BrokenRecordsAreSkippedOneByOneOrAll) {
  World w({{record(1000), "{\"ts\":oops}", record(2000), "{\"k\":\"no time\"}", record(30'000)}});
  w.start();
  ASSERT_TRUE(w.info().broken_record);
  EXPECT_EQ(w.info().broken_record->topic, "in");
  EXPECT_EQ(w.info().broken_record->offset, 1);
  EXPECT_EQ(w.info().broken_record->end_offset, 2);
  JobRunnerOptions one;
  one.core.skip = {{0, 0, 1, 2}};
  w.start(one);
  EXPECT_EQ(w.info().state, JobState::failed);
  EXPECT_EQ(w.info().broken_record->offset, 3);
  JobRunnerOptions all;
  all.core.ignore_errors = true;
  w.start(all);
  EXPECT_EQ(w.info().state, JobState::running);
  EXPECT_EQ(w.rows_in(), 3);
  EXPECT_EQ(w.info().stats.rows_skipped, 2);
  EXPECT_EQ(w.sequences(), count_to(1));
}

TEST(JobRunner, RecordIsSkippedInItsPartitionOnly) {
  World w({{record(1000), "{\"ts\":oops}"}, {record(1000), "{\"ts\":oops}"}});
  JobRunnerOptions options;
  options.core.skip = {{0, 0, 1, 2}};
  w.start(options);
  ASSERT_EQ(w.info().state, JobState::failed);
  EXPECT_EQ(w.info().broken_record->partition, 1);
}

TEST(JobRunner, RecordIsSkippedInItsInputOnly) {
  for (int32_t skipped : {0, 1}) {
    World w({{record(1000), "{\"ts\":oops}"}});
    w.inputs["other"] = w.inputs["in"];
    w.compiled = compile_job(counting("in", "out") + counting("other", "out2"));
    JobRunnerOptions options;
    options.core.skip = {{skipped, 0, 1, 2}};
    w.start(options);
    ASSERT_EQ(w.info().state, JobState::failed);
    EXPECT_EQ(w.info().broken_record->topic, skipped == 0 ? "other" : "in");
  }
}

// --- commands and ends

TEST(JobRunner, PauseHoldsRecordsBackUntilResume) {
  World w({{record(1000)}});
  JobRunner& runner = w.start();
  runner.pause();
  w.arrive({record(30'000)});
  EXPECT_EQ(runner.state(), JobState::paused);
  EXPECT_EQ(w.appends, 0);
  runner.resume();
  w.runtime.settle();
  EXPECT_EQ(w.appends, 1);
  bool saved = false;
  runner.savepoint([&](Status s) { saved = s.ok(); });
  w.runtime.settle();
  EXPECT_TRUE(saved);
}

TEST(JobRunner, PauseCheckpointsWhatWasRead) {
  World w({{record(1000)}});
  JobRunner& runner = w.start();
  ASSERT_EQ(w.checkpoint_writes, 1);
  runner.pause();
  w.runtime.settle();
  EXPECT_EQ(w.checkpoint_writes, 2);
}

TEST(JobRunner, PauseThatIsTakenBackWhileTheJobStarts) {
  World w({{record(1000)}});
  w.host = std::make_unique<Process>(w);
  w.host->runner->pause();
  w.host->runner->resume();
  w.runtime.settle();
  EXPECT_EQ(w.info().state, JobState::running);
}

TEST(JobRunner, PausedJobStaysPausedOverARestart) {
  World w({{record(1000)}});
  w.host = std::make_unique<Process>(w);
  JobRunner& runner = *w.host->runner;
  runner.pause();  // while it starts
  w.runtime.settle();
  EXPECT_EQ(runner.state(), JobState::paused);
  EXPECT_EQ(w.rows_in(), 0);
  w.arrive({record(2000)});
  w.runtime.advance(5s);
  EXPECT_EQ(w.info().inputs[0].partitions[0].lag, 2);  // known though nothing is read
  runner.resume();
  w.runtime.settle();
  EXPECT_EQ(w.rows_in(), 2);
  EXPECT_EQ(w.checkpoint_writes, 1);
  w.runtime.advance(10s);
  EXPECT_EQ(w.checkpoint_writes, 2);
}

TEST(JobRunner, PausedJobShowsTheLagOfItsOwnTopic) {
  World w({{record(1000)}});
  JobRunner& runner = w.start();
  runner.pause();
  w.runtime.settle();
  ++w.ids["in"];
  w.inputs["in"] = {{record(1000), record(2000), record(3000)}};
  w.runtime.advance(5s);
  EXPECT_EQ(w.info().inputs[0].partitions[0].lag, 0);
}

TEST(JobRunner, DropForgetsTheCheckpoint) {
  World w({{record(1000)}});
  JobRunner& runner = w.start();
  EXPECT_EQ(w.checkpoints.size(), 1u);
  bool done = false;
  runner.drop([&] { done = true; });
  w.runtime.settle();
  EXPECT_TRUE(done);
  EXPECT_TRUE(w.checkpoints.empty());
  EXPECT_EQ(runner.state(), JobState::dropped);
}

TEST(JobRunner, TheEndOfItsInputsClosesEveryWindow) {
  World w({{record(1000), record(2000)}, {record(12'000)}, {}}, kBounded);
  EXPECT_EQ(w.start().state(), JobState::finished);
  EXPECT_EQ(w.sequences(), count_to(2));
}

TEST(JobRunner, TheLagOfABoundedInputEndsWithIt) {
  World w({{record(1000), record(2000), record(3000)}},
          ",'scan.bounded.mode'='specific-offsets','scan.bounded.specific-offsets'='partition:0,offset:2'");
  w.host = std::make_unique<Process>(w);
  w.host->runner->pause();
  w.runtime.settle();
  EXPECT_EQ(w.info().inputs[0].partitions[0].lag, 2);
}

/// A log gives whole batches, also to a reader that begins inside of one.
TEST(JobCore, RecordsBeforeItsNextOffsetAreNotCountedAgain) {
  JobCore core(job());
  core.set_partitions(0, {{.next_offset = 2}});
  wire::RecordBatchBuilder b({.base_offset = 0});
  const std::string value = record(1000);
  for (int i = 0; i < 5; ++i) b.append(0, std::nullopt, as_bytes(value));
  ASSERT_TRUE(core.add_batches(0, 0, b.build()).ok());
  EXPECT_EQ(core.stats().rows_in, 3);
}

}  // namespace
}  // namespace weir::processor
