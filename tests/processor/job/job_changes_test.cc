#include <gtest/gtest.h>

#include "tests/processor/job/job_world.h"

/// Changes that depend on time: silent partitions, inputs that grow, are recreated or have lost records.
namespace weir::processor {
namespace {

JobRunnerOptions skip_lost() {
  JobRunnerOptions options;
  options.skip_lost = true;
  return options;
}

void expect_each_once(const World& w) {
  std::vector<std::string> results = w.results();
  EXPECT_EQ(std::adjacent_find(results.begin(), results.end()), results.end()) << "a result was written twice";
  std::vector<int64_t> sequences = w.sequences();
  EXPECT_EQ(std::adjacent_find(sequences.begin(), sequences.end()), sequences.end()) << "a sequence was used twice";
}

// --- silence

TEST(JobChanges, SilentPartitionIsSetAsideAfterItsTimeout) {
  World w({{record(1000), record(60'000)}, {}}, ",'scan.watermark.idle-timeout'='2 s'");
  w.start();
  w.runtime.advance(1s);
  EXPECT_EQ(w.appends, 0);
  EXPECT_EQ(w.checkpoint_writes, 1) << "nothing has changed yet";
  for (int i = 0; i < 8; ++i) w.runtime.advance(500ms);
  EXPECT_EQ(w.appends, 1);
  EXPECT_EQ(w.info().inputs[0].partitions[1].progress.status, PartitionStatus::idle);
  w.arrive({record(70'000)}, 1);
  EXPECT_EQ(w.info().inputs[0].partitions[1].progress.status, PartitionStatus::active);
  EXPECT_EQ(w.rows_in(), 3) << "its next record is read at once";
}

/// A partition that receives a record while the change still waits for an earlier checkpoint is not silent.
TEST(JobChanges, PartitionIsNotSetAsideOnceItHasARecord) {
  World w({{record(1000), record(60'000)}, {}}, ",'scan.watermark.idle-timeout'='2 s'");
  JobRunner& runner = w.start();
  for (int i = 0; i < 19; ++i) {
    w.runtime.advance(100ms);
    if (i == 9) w.arrive({record(61'000)}, 0);
  }
  w.next_checkpoint_error = ErrorCode::request_timed_out;  // it is written again after 200 ms
  runner.savepoint([](Status) {});
  w.runtime.settle();
  w.runtime.advance(100ms);
  w.arrive({record(700)}, 1);
  w.runtime.advance(100ms);
  EXPECT_EQ(w.checkpoint_writes, 2);
  EXPECT_EQ(w.info().inputs[0].partitions[1].progress.status, PartitionStatus::active);
  EXPECT_EQ(w.appends, 0);
}

/// Otherwise the watermark would pass them, and they would be late.
TEST(JobChanges, PartitionIsNotSetAsideWhileItsRecordsAreOnTheirWay) {
  World w({{record(1000)}, {record(2000)}}, ",'scan.watermark.idle-timeout'='2 s'");
  w.host = std::make_unique<Process>(w);
  w.host->source.hold_back();
  w.runtime.settle();
  auto status = [&] { return w.info().inputs[0].partitions[1].progress.status; };
  for (int i = 0; i < 200; ++i) w.runtime.advance(500ms);
  EXPECT_EQ(status(), PartitionStatus::active);
  w.host->source.deliver();
  w.runtime.settle();
  EXPECT_EQ(w.rows_in(), 2);
}

/// Otherwise a crash would leave rows that the next host does not produce again.
TEST(JobChanges, NothingHappensUntilTheChangeIsDurable) {
  World w({{record(1000)}, {}}, ",'scan.watermark.idle-timeout'='2 s'");
  w.start();
  for (int i = 0; i < 19; ++i) {
    w.runtime.advance(100ms);
    if (i == 9) w.arrive({record(2000)}, 0);  // the other partition is silent
  }
  w.next_checkpoint_error = ErrorCode::request_timed_out;
  w.runtime.advance(100ms);
  w.arrive({record(60'000)});
  EXPECT_EQ(w.rows_in(), 2);
  w.host->sink.lose_from_now_on();
  w.runtime.advance(200ms);
  EXPECT_EQ(w.rows_in(), 3);
  EXPECT_EQ(w.info().outputs[0].rows, 1);
  w.runtime.advance(10s);
  w.start();
  EXPECT_EQ(w.sequences(), count_to(1));
}

TEST(JobChanges, RowsOfADurableChangeAreWrittenByTheNextHost) {
  World w({{record(1000), record(60'000)}, {}}, ",'scan.watermark.idle-timeout'='2 s'");
  w.start();
  w.host->sink.lose_from_now_on();
  for (int i = 0; i < 5; ++i) w.runtime.advance(500ms);
  ASSERT_EQ(w.appends, 1);
  w.start();  // nothing more is read
  EXPECT_EQ(w.sequences(), count_to(1));
}

TEST(JobChanges, PauseOfTheJobIsNoSilenceOfItsInputs) {
  World w({{record(1000), record(60'000)}, {}}, ",'scan.watermark.idle-timeout'='2 s'");
  JobRunner& runner = w.start();
  runner.pause();
  w.runtime.advance(60s);
  runner.resume();
  w.runtime.settle();
  w.runtime.advance(1s);
  EXPECT_EQ(w.appends, 0);
  for (int i = 0; i < 4; ++i) w.runtime.advance(500ms);
  EXPECT_EQ(w.appends, 1);
}

/// Partitions fall silent and become active again, hosts die at any time. The rows depend on when that happens, but
/// each number is there once, and so is each result.
TEST(JobChanges, IdlePartitionsAndCrashesLeaveEachRowOnce) {
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    World w({{record(0, 0)}, {record(0, 0)}},
            ",'scan.watermark.idle-timeout'='2 s','scan.topic-partition-discovery.interval'='3 s'");
    w.random = SplitMix64(seed);
    SplitMix64 chaos(seed * 31);
    w.host = std::make_unique<Process>(w);
    std::vector<int64_t> time(3, 0);
    for (int step = 0; step < 150; ++step) {
      if (step == 70) w.inputs["in"].emplace_back();
      // Each partition has long silences.
      for (size_t i = 0; i < w.inputs["in"].size(); ++i) {
        if ((step / 12 + static_cast<int>(i)) % 3 == 0) continue;
        time[i] = std::max<int64_t>(time[i], step * 1000 - 8000) + static_cast<int64_t>(chaos.below(3000));
        w.inputs["in"][i].push_back(record(time[i], static_cast<int64_t>(chaos.below(4))));
      }
      w.host->source.wake();
      for (uint64_t turns = chaos.below(12); turns > 0; --turns) w.runtime.turn();
      if (chaos.chance(1, 12)) {
        w.crash();
        w.host = std::make_unique<Process>(w);
      }
      w.runtime.advance(Duration(std::chrono::milliseconds(chaos.below(900))));
      ASSERT_NE(w.info().state, JobState::failed) << w.info().failure;
    }
    // Closes every window; then each record was counted in one row, or was late.
    for (auto& partition : w.inputs["in"]) partition.push_back(record(1'000'000, 0));
    w.host->source.wake();
    for (int i = 0; i < 20; ++i) w.runtime.advance(1s);
    int64_t counted = 0;
    for (const std::string& row : w.rows()) counted += std::stoll(row.substr(row.find("\"n\":") + 4));
    JobStats stats = w.info().stats;
    ASSERT_EQ(counted + stats.rows_late, stats.rows_in - 3) << "seed " << seed;
    ASSERT_GT(w.rows().size(), 30u);
    ASSERT_EQ(w.sequences(), count_to(w.rows().size())) << "seed " << seed;
    expect_each_once(w);
  }
}

// --- inputs that grow or are recreated

TEST(JobChanges, PartitionsThatTheInputGainsAreRead) {
  World w({{record(1000), record(11'000)}}, ",'scan.topic-partition-discovery.interval'='1 s'");
  w.start();
  ASSERT_EQ(w.sequences(), count_to(1));
  w.inputs["in"].push_back({record(12'000, 2), record(13'000, 2)});
  w.runtime.advance(1s);
  EXPECT_EQ(w.rows_in(), 4);
  EXPECT_EQ(w.checkpoint_writes, 2);  // the partition is in the checkpoint before a row counts it
  w.arrive({record(60'000)}, 0);
  EXPECT_EQ(w.sequences(), count_to(1));  // the new partition holds the window open
  w.arrive({record(60'000, 2)}, 1);
  EXPECT_EQ(w.sequences(), count_to(3));
}

TEST(JobChanges, PartitionDiscoveryCanBeOff) {
  World w({{record(1000)}}, ",'scan.topic-partition-discovery.interval'='0'");
  w.start();
  w.inputs["in"].push_back({record(12'000, 2)});
  for (int i = 0; i < 10; ++i) w.runtime.advance(60s);
  EXPECT_EQ(w.rows_in(), 1);
}

TEST(JobChanges, RecreatedTopicIsReadFromItsBeginning) {
  World w({{record(1000), record(2000), record(3000)}, {record(1000)}});
  auto recreate = [&] {
    ++w.ids["in"];
    w.inputs["in"] = {{record(4000, 2), record(5000, 2), record(6000, 2), record(7000, 2)}};
  };
  w.start();
  EXPECT_EQ(w.rows_in(), 4);
  w.inputs.erase("in");
  w.wake();
  EXPECT_EQ(text_of(w.info().wait), "topic `in`, which does not exist");
  recreate();
  for (int i = 0; i < 5; ++i) w.runtime.advance(200ms);
  EXPECT_EQ(w.rows_in(), 8);
  EXPECT_EQ(w.info().inputs[0].partitions.size(), 1u);
  EXPECT_EQ(text_of(w.info().wait), "");
  w.crash();
  // While no host runs it; what the checkpoint has of the first topic stays.
  recreate();
  w.start();
  EXPECT_EQ(w.info().state, JobState::running) << w.info().failure;
  EXPECT_EQ(w.rows_in(), 8);
  w.arrive({record(60'000)});
  EXPECT_EQ(w.sequences(), count_to(2)) << "the partition that the new topic lacks holds no window open";
  ++w.ids["in"];
  w.inputs["in"] = {{record(3000)}};
  w.wake();
  EXPECT_EQ(w.info().stats.rows_late, 1);
  EXPECT_EQ(w.info().inputs[0].event_time_watermark_ms, 59'000) << "event time does not go back";
}

TEST(JobChanges, RecreatedTopicIsInACheckpointBeforeItIsRead) {
  for (const char* topic : {"in", "out"}) {
    World w({{record(1000)}});
    w.start();
    w.crash();
    ++w.ids[topic];
    w.next_checkpoint_error = ErrorCode::request_timed_out;
    w.start();
    EXPECT_EQ(w.info().state, JobState::starting) << topic;
    w.runtime.advance(1s);
    EXPECT_EQ(w.info().state, JobState::running) << topic;
    EXPECT_EQ(w.rows_in(), 1) << topic;
  }
}

TEST(JobChanges, LateRecordsOfTheOldTopicAreDropped) {
  World w({{record(500)}}, ",'scan.topic-partition-discovery.interval'='1 s'");
  w.start();
  w.host->source.hold_back();
  w.arrive({record(1000), record(2000), record(3000), record(4000)});
  ++w.ids["in"];
  w.inputs["in"] = {{record(5000)}};
  w.host->source.pass_on();
  w.runtime.advance(1s);
  ASSERT_EQ(w.rows_in(), 2) << "the new topic is read";
  w.host->source.deliver();
  w.runtime.settle();
  EXPECT_EQ(w.rows_in(), 2);
  w.arrive({record(6000)});
  EXPECT_EQ(w.rows_in(), 3);
}

TEST(JobChanges, BoundedInputThatIsRecreatedFailsTheJob) {
  for (bool running : {true, false}) {
    World w({{record(1000)}},
            ",'scan.bounded.mode'='specific-offsets','scan.bounded.specific-offsets'='partition:0,offset:9'");
    w.start();
    ASSERT_EQ(w.info().state, JobState::running);
    if (!running) w.crash();
    ++w.ids["in"];
    running ? w.wake() : void(w.start());
    EXPECT_EQ(w.info().state, JobState::failed);
    EXPECT_NE(w.info().failure.find("while the job was reading it up to an end"), std::string::npos)
        << w.info().failure;
  }
}

TEST(JobChanges, TopicRecreatedBehindWrittenRowsFailsUnlessLossIsAccepted) {
  World w({{record(1000)}});
  w.start();
  w.arrive({record(60'000)});  // a row behind the first checkpoint
  ASSERT_EQ(w.sequences(), count_to(1));
  w.crash();
  ++w.ids["in"];
  w.inputs["in"] = {{record(70'000), record(99'000)}};
  w.start();
  ASSERT_EQ(w.info().state, JobState::failed);
  EXPECT_NE(w.info().failure.find("topic `in` was deleted and created again"), std::string::npos);
  ASSERT_TRUE(w.info().broken_record);
  EXPECT_TRUE(w.info().broken_record->gone);
  w.start(skip_lost());
  EXPECT_EQ(w.info().state, JobState::running);
  EXPECT_EQ(w.sequences(), count_to(2));
}

// --- lost records

TEST(JobChanges, LostRecordsFailTheJobOrAreSkipped) {
  World w({{record(1000)}});
  w.start();
  w.crash();
  for (int i = 2; i < 9; ++i) w.inputs["in"][0].push_back(record(i * 10'000));
  w.log_start = 5;
  w.start();
  ASSERT_EQ(w.info().state, JobState::failed);
  EXPECT_NE(w.info().failure.find("in/0/0: the offset is no longer in the log"), std::string::npos) << w.info().failure;
  EXPECT_EQ(w.info().broken_record->end_offset, 5);
  w.start(skip_lost());
  EXPECT_EQ(w.info().state, JobState::running);
  EXPECT_EQ(w.rows_in(), 3);
}

TEST(JobChanges, InputThatLostItsEndIsReadFromThereOn) {
  World w({{record(1000), record(2000), record(3000)}});
  w.start();
  w.runtime.advance(10s);
  w.crash();
  w.inputs["in"][0].resize(1);
  w.start();
  ASSERT_EQ(w.info().state, JobState::failed);
  EXPECT_EQ(w.info().broken_record->offset, 3);
  EXPECT_EQ(w.info().broken_record->end_offset, 1);
  w.start(skip_lost());
  w.arrive({record(4000)});
  EXPECT_EQ(w.rows_in(), 4) << "the first record is not read a second time";
}

/// What is left is read from the end of the log, which may have grown past the lost offset by the time the job can
/// continue.
TEST(JobChanges, NothingIsReadBetweenALossAndItsCheckpoint) {
  World w({{record(1000), record(2000), record(3000)}, {record(1000)}});
  JobRunner& runner = w.start(skip_lost());
  w.next_checkpoint_error = ErrorCode::request_timed_out;
  runner.savepoint([](Status) {});
  w.runtime.settle();  // this checkpoint is written later
  w.inputs["in"][0].resize(1);
  w.wake();
  w.arrive({record(14'000), record(15'000), record(16'000)}, 0);
  w.arrive({record(14'000)}, 1);
  runner.pause();
  runner.resume();  // fetches from every partition again
  w.runtime.settle();
  EXPECT_EQ(w.rows_in(), 5);
  w.runtime.advance(1s);
  EXPECT_EQ(w.rows_in(), 8) << "each new record is read once";
}

TEST(JobChanges, EveryPartitionContinuesThatHasLostRecords) {
  World w({{record(1000)}, {record(1000)}});
  w.inputs["other"] = w.inputs["in"];
  w.compiled = compile_job(counting("in", "out") + counting("other", "out2"));
  JobRunner& runner = w.start(skip_lost());
  w.next_checkpoint_error = ErrorCode::request_timed_out;
  runner.savepoint([](Status) {});
  w.runtime.settle();  // the changes wait for this checkpoint
  for (const char* topic : {"in", "other"})
    for (auto& partition : w.inputs[topic]) partition.resize(4, record(2000));
  w.log_start = 3;
  w.wake();
  EXPECT_EQ(w.rows_in(), 4);
  w.runtime.advance(1s);
  EXPECT_EQ(w.rows_in(), 8);
}

/// A leader that has just taken over may refuse an offset and have it a moment later.
TEST(JobChanges, OffsetThatIsInTheLogAfterAllIsReadAgain) {
  for (int stale : {0, 1}) {
    World w({{record(1000)}});
    w.start();
    w.next_fetch_error = ErrorCode::offset_out_of_range;
    w.stale_describes = stale;
    w.arrive({record(2000)});
    w.runtime.advance(1s);
    EXPECT_EQ(w.info().state, JobState::running) << w.info().failure;
    EXPECT_EQ(w.rows_in(), 2);
  }
}

TEST(JobChanges, TopicThatWasUnknownForAMomentIsNotMissing) {
  World w({{record(1000)}});
  w.start();
  w.next_fetch_error = ErrorCode::unknown_topic_or_partition;
  w.arrive({record(2000)});
  EXPECT_EQ(text_of(w.info().wait), "topic `in`, which does not exist");
  w.runtime.advance(1s);
  EXPECT_EQ(text_of(w.info().wait), "");
}

TEST(JobChanges, RowsBeforeLostRecordsAreNeitherMissingNorDoubled) {
  World w({{record(1000)}});
  w.start();
  w.arrive({record(11'500)});  // closes the first window after the checkpoint
  ASSERT_EQ(w.sequences(), count_to(1));
  for (int ts : {12'000, 13'000, 14'000, 35'000, 99'000}) w.inputs["in"][0].push_back(record(ts));
  w.log_start = 5;
  w.wake();
  ASSERT_EQ(w.info().state, JobState::failed);
  EXPECT_EQ(w.info().broken_record->offset, 2);
  w.start(skip_lost());
  EXPECT_EQ(w.info().state, JobState::running);
  EXPECT_EQ(w.sequences(), count_to(3));
  const std::vector<std::string> rows = w.rows();
  ASSERT_EQ(rows.size(), 3u);
  for (size_t i = 0; i < 3; ++i)
    EXPECT_NE(rows[i].find("00:00:" + std::to_string(i == 2 ? 40 : 10 * (i + 1))), std::string::npos) << rows[i];
}

/// The row cannot be computed again, so the next one is numbered after it.
TEST(JobChanges, LostRecordsBehindWrittenRowsAreSkippedToo) {
  World w({{record(1000)}});
  w.start();
  w.arrive({record(60'000)});  // a row behind the first checkpoint
  ASSERT_EQ(w.sequences(), count_to(1));
  w.crash();
  w.inputs["in"][0].push_back(record(70'000));
  w.inputs["in"][0].push_back(record(99'000));
  w.log_start = 2;
  w.start(skip_lost());
  EXPECT_EQ(w.sequences(), count_to(2));
}

/// The host dies after it has written some rows of a window, and the records behind its last checkpoint are deleted.
/// The state of the checkpoint still has the window, which closes a second time.
TEST(JobChanges, WindowsWrittenBeforeALossAreCompletedButNotRepeated) {
  for (size_t written : {1, 2, 12}) {  // in each partition
    World w;
    w.inputs["in"] = {{}};
    for (int key = 0; key < 12; ++key) w.inputs["in"][0].push_back(record(1000, key));
    w.start();
    w.runtime.advance(10s);
    ASSERT_EQ(w.checkpoint_writes, 2);
    w.host->sink.lose_from_now_on(written);
    w.arrive({record(12'000)});
    ASSERT_GE(w.rows().size(), written);
    ASSERT_EQ(w.rows().size() == 12, written == 12);
    w.crash();
    w.log_start = 13;
    for (int ts : {13'000, 14'000}) w.inputs["in"][0].push_back(record(ts));
    w.start(skip_lost());
    ASSERT_EQ(w.info().state, JobState::running) << w.info().failure;
    EXPECT_EQ(w.rows().size(), 12u);
    w.start(skip_lost());  // from the checkpoint that skipped the records
    w.arrive({record(25'000)});
    EXPECT_EQ(w.rows().size(), 13u);
    w.start(skip_lost());
    w.arrive({record(45'000)});
    EXPECT_EQ(w.rows().size(), 14u);
    expect_each_once(w);
  }
}

TEST(JobChanges, RecreatedOutputGetsTheWindowsOfTheOldOne) {
  World w({{record(1000)}});
  w.start();
  w.runtime.advance(10s);
  w.arrive({record(12'000)});
  ASSERT_EQ(w.sequences().size(), 1u);
  w.crash();
  w.log_start = 2;
  w.start(skip_lost());
  w.crash();
  ++w.ids["out"];
  w.outputs.erase("out");
  w.start(skip_lost());
  w.arrive({record(13'000)});
  EXPECT_EQ(w.sequences().size(), 1u);
}

/// Records whose rows are written are gone from the end of the log: the new ones have other windows under the numbers
/// of those rows.
TEST(JobChanges, RowsAfterALostEndAreWritten) {
  World w({{record(1000)}});
  w.start();
  w.runtime.advance(10s);
  w.arrive({record(12'000), record(23'000)});
  ASSERT_EQ(w.sequences(), count_to(2));
  w.crash();
  w.inputs["in"][0].resize(1);
  w.start();
  w.arrive({record(33'000), record(45'000)});
  EXPECT_EQ(w.sequences().size(), 3u);
  EXPECT_NE(w.rows().back().find("00:00:40"), std::string::npos) << w.rows().back();
  expect_each_once(w);
}

}  // namespace
}  // namespace weir::processor
