// When a JobRunner takes checkpoints and savepoints, and how it continues from them.
#include <gtest/gtest.h>

#include "processor/job/job_runner.h"
#include "processor/state/checkpoint_version.h"
#include "tests/processor/job/job_world.h"

namespace weir::processor {
namespace {

TEST(JobRunner, CheckpointsOnlyWhenSomethingHappened) {
  World w({{record(1000)}});
  w.start();
  EXPECT_EQ(w.checkpoint_writes, 1);  // before the first record
  w.runtime.advance(10s);
  EXPECT_EQ(w.checkpoint_writes, 2);
  for (int i = 0; i < 5; ++i) w.runtime.advance(10s);
  EXPECT_EQ(w.checkpoint_writes, 2);
  EXPECT_GT(w.info().last_checkpoint_bytes, 0);
}

TEST(JobRunner, CheckpointOfANewerReleaseFailsTheJobAndIsKept) {
  World w({{record(1000)}});
  w.start();
  const std::string newer = "\x7F of any layout";
  w.checkpoints.begin()->second = Buffer::copy_of(as_bytes(newer));
  w.start();
  EXPECT_EQ(w.info().state, JobState::failed);
  EXPECT_TRUE(is_unknown_checkpoint_version(w.info().failure)) << w.info().failure;
  EXPECT_EQ(as_string(w.checkpoints.begin()->second), newer);
}

/// Otherwise the next host would begin behind a row that is nowhere.
TEST(JobRunner, CheckpointWaitsForTheLastRowBeforeIt) {
  World w({{record(1000)}});
  w.start();
  ASSERT_EQ(w.checkpoint_writes, 1);
  w.host->sink.lose_from_now_on();
  w.arrive({record(30'000)});
  ASSERT_EQ(w.info().outputs[0].rows, 1);
  w.host->runner->savepoint([](Status) {});
  w.runtime.settle();
  EXPECT_EQ(w.checkpoint_writes, 1);
  w.start();
  EXPECT_EQ(w.sequences(), count_to(1));
}

TEST(JobRunner, CheckpointWaitsForTheRowsOfEveryOutput) {
  for (const char* lost : {"out", "out2"}) {
    World w({{record(1000)}});
    w.inputs["other"] = {{record(1000)}};
    w.compiled = compile_job(counting("in", "out") + counting("other", "out2"));
    w.start();
    ASSERT_EQ(w.checkpoint_writes, 1);
    w.host->sink.lose_from_now_on(0, lost);
    w.inputs[lost == std::string("out") ? "in" : "other"][0].push_back(record(30'000));
    w.wake();
    w.host->runner->savepoint([](Status) {});
    w.runtime.settle();
    EXPECT_EQ(w.checkpoint_writes, 1) << lost;
    w.start();
    size_t rows = 0;
    for (const auto& p : w.outputs[lost]) rows += p.size();
    EXPECT_EQ(rows, 1u) << lost;
  }
}

TEST(JobRunner, RowInFlightDelaysACheckpointOnlyUntilItIsAcknowledged) {
  World w({{record(1000)}});
  JobRunner& runner = w.start();
  w.inputs["in"][0].push_back(record(30'000));
  w.host->source.wake();
  w.runtime.turn();  // the core takes what has arrived in the last one
  ASSERT_EQ(w.appends, 1);
  bool saved = false;
  runner.savepoint([&](Status s) { saved = s.ok(); });
  w.runtime.settle();
  EXPECT_TRUE(saved);
}

/// Byte by byte, as state/format.md has it.
TEST(JobRunner, OlderAndDamagedCheckpoints) {
  World w({{record(1000)}});
  w.start();
  w.runtime.advance(10s);
  w.crash();
  const Buffer now = w.checkpoints["job-1"];
  const std::vector<uint8_t> version_4(now.data(), now.data() + now.size());
  auto start_from = [&](const std::vector<uint8_t>& checkpoint) {
    w.checkpoints["job-1"] = Buffer::copy_of({checkpoint.data(), checkpoint.size()});
    return w.start().state();
  };
  ASSERT_EQ(version_4[0], 4);
  ASSERT_EQ(version_4[1] + version_4[2], 0) << "neither parts nor files";
  std::vector<uint8_t> bytes = version_4;
  bytes.erase(bytes.begin() + 1, bytes.begin() + 3);
  bytes[0] = 3;
  const size_t partitions = 1 + 1 + 16, positions = partitions + 1 + 1 + 16, closed = positions + 1 + 3 * 8;
  std::vector<uint8_t> version_2 = bytes;
  version_2[0] = 2;
  ASSERT_EQ(bytes[closed], 0);
  version_2.erase(version_2.begin() + closed);
  EXPECT_EQ(start_from(version_2), JobState::running);
  EXPECT_EQ(w.rows_in(), 1);
  auto damaged = [&](size_t at, uint8_t value) {
    std::vector<uint8_t> out = bytes;
    out[at] = value;
    return out;
  };
  EXPECT_EQ(start_from(damaged(0, 5)), JobState::failed);
  EXPECT_EQ(start_from(damaged(1, 2)), JobState::failed);
  EXPECT_EQ(start_from(damaged(partitions, 2)), JobState::failed);
  EXPECT_EQ(start_from(damaged(closed, 2)), JobState::failed);
  EXPECT_EQ(start_from(bytes), JobState::running);
  EXPECT_EQ(start_from(version_4), JobState::running);
}

TEST(JobRunner, ReadsNoFurtherWhileRowsAreNotAcknowledged) {
  World w({{record(0)}});
  w.batch_rows = 1;
  for (int i = 1; i < 50; ++i) w.inputs["in"][0].push_back(record(i * 20'000));  // each closes a window
  JobRunnerOptions options;
  options.unacknowledged_rows_max = 2;
  w.host = std::make_unique<Process>(w, options);
  w.host->sink.lose_from_now_on();
  w.runtime.settle();
  EXPECT_GE(w.info().outputs[0].rows, 3);
  EXPECT_LE(w.rows_in(), 6);
}

TEST(JobRunner, ReadsOnWhenRowsAreAcknowledged) {
  World w({{record(0)}});
  w.batch_rows = 1;
  for (int i = 1; i < 50; ++i) w.inputs["in"][0].push_back(record(i * 20'000));
  JobRunnerOptions options;
  options.unacknowledged_rows_max = 0;
  w.start(options);
  EXPECT_EQ(w.rows_in(), 50);
}

TEST(JobRunner, CatchesUpAtItsStartAndAfterAPause) {
  World w({{}}, "");
  w.batch_rows = 1;
  auto add = [&] {
    for (int i = 0; i < 9; ++i) w.inputs["in"][0].push_back(record(1000));
  };
  auto read_one = [&] {
    for (int64_t before = w.rows_in(); w.rows_in() == before;) ASSERT_TRUE(w.runtime.turn());
    ASSERT_GT(w.info().inputs[0].partitions[0].lag, 0);
  };
  add();
  w.host = std::make_unique<Process>(w);
  read_one();
  EXPECT_TRUE(w.info().catching_up);
  w.runtime.settle();
  EXPECT_FALSE(w.info().catching_up);
  EXPECT_EQ(w.info().inputs[0].partitions[0].read_timestamp, 80);
  add();
  w.host->source.wake();
  ASSERT_GT(w.info().inputs[0].partitions[0].lag, 0);
  EXPECT_FALSE(w.info().catching_up) << "it is not behind by more than what has just come";
  w.runtime.settle();
  w.host->runner->pause();
  w.runtime.settle();
  add();
  w.host->source.wake();
  w.host->runner->resume();
  read_one();
  EXPECT_TRUE(w.info().catching_up);
}

TEST(JobRunner, CountsContinueAfterARestart) {
  World w({{record(1000), "{\"ts\":oops}", record(30'000)}});
  JobRunnerOptions options;
  options.core.skip = {{0, 0, 1, 2}};
  for (int life = 0; life < 2; ++life) {
    w.start(options);
    const JobInfo info = w.info();
    EXPECT_EQ(info.stats.rows_in, 2);
    EXPECT_EQ(info.stats.rows_skipped, 1);
    EXPECT_EQ(info.outputs[0].rows, 1);
    EXPECT_EQ(info.outputs[0].acknowledged, 1);
    w.runtime.advance(10s);
  }
}

TEST(JobRunner, EverySavepointIsAnswered) {
  World w({{record(1000)}});
  w.start();
  w.runtime.advance(10s);
  int saved = 0;
  auto save = [&] { w.host->runner->savepoint([&](Status s) { saved += s.ok(); }); };
  save();  // nothing has happened since the last checkpoint
  save();  // and one is being written
  w.runtime.settle();
  EXPECT_EQ(saved, 2);
  w.next_checkpoint_error = ErrorCode::request_timed_out;
  save();
  w.runtime.settle();
  EXPECT_EQ(saved, 2);
  w.runtime.advance(1s);
  EXPECT_EQ(saved, 3) << "written again";
}

TEST(JobRunner, SavepointsEndWithTheJob) {
  for (ErrorCode why : {ErrorCode::topic_authorization_failed, ErrorCode::invalid_producer_epoch}) {
    World w({{record(1000)}});
    w.start();
    w.host->sink.lose_from_now_on();
    w.arrive({record(30'000)});
    int failed = 0;
    for (int i = 0; i < 2; ++i) {
      w.host->runner->savepoint([&](Status s) { failed += !s.ok(); });
      w.runtime.settle();  // the first waits for the row, the second for the first
    }
    EXPECT_EQ(failed, 0);
    w.append_error = why;
    w.arrive({record(60'000)});
    EXPECT_EQ(failed, 2) << error_name(why);
  }
}

}  // namespace
}  // namespace weir::processor
