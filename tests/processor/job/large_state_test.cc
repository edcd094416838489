#include <gtest/gtest.h>

#include "tests/processor/job/job_world.h"

namespace weir::processor {
namespace {

constexpr int64_t kKeys = 40'000;  // more than two parts of groups

/// One record for each key, all in one window.
std::vector<std::string> one_for_each_key() {
  std::vector<std::string> out;
  for (int64_t k = 0; k < kKeys; ++k) out.push_back(record(1000, k, k));
  return out;
}

/// A world whose job has taken all records, up to a checkpoint.
struct LargeState : World {
  explicit LargeState(const std::vector<std::string>& records, bool disk = false) : World({records}) {
    batch_rows = 5000;
    if (disk)
      compiled = compile_job("SET 'state.backend.type' = 'rocksdb'; SET 'weir.job.state.bytes.max' = '1 mb';" +
                             counting("in", "out"));
    restart();
    save();
  }
  void restart() { start({.state_dir = ::testing::TempDir() + "weir_large_state_" + std::to_string(::getpid())}); }
  bool save() {
    bool saved = false;
    host->runner->savepoint([&](const Status& s) { saved = s.ok(); });
    runtime.settle();
    return saved;
  }
  /// Closes the window.
  std::vector<std::string> finish() {
    arrive({record(20'000)});
    return rows();
  }
};

TEST(LargeState, IsStoredInPartsAndRestored) {
  const std::vector<std::string> records = one_for_each_key();
  LargeState w(records);
  EXPECT_GE(w.parts.size(), 3u);
  EXPECT_LT(w.checkpoints.at("job-1").size(), 150'000u);
  w.start();
  EXPECT_EQ(w.rows_in(), kKeys);
  EXPECT_EQ(w.info().stats.groups, kKeys);
  std::vector<std::string> rows = w.finish();
  EXPECT_EQ(rows.size(), static_cast<size_t>(kKeys));
  LargeState reference(records);
  EXPECT_EQ(rows, reference.finish());
}

TEST(LargeState, OnlyWhatHasChangedIsStoredAgain) {
  LargeState w(one_for_each_key());
  int64_t all = w.info().last_checkpoint_bytes;
  std::map<uint64_t, Buffer> before = w.parts;
  w.arrive({record(1000, 5)});
  ASSERT_TRUE(w.save());
  size_t kept = 0;
  for (const auto& [id, bytes] : w.parts) kept += before.contains(id);
  EXPECT_EQ(kept, before.size() - 2) << "the changed groups, and how far the job has read";
  EXPECT_LT(w.info().last_checkpoint_bytes, all);
  // The next host knows what is stored.
  before = w.parts;
  w.start();
  w.arrive({record(1000, 5)});
  ASSERT_TRUE(w.save());
  kept = 0;
  for (const auto& [id, bytes] : w.parts) kept += before.contains(id);
  EXPECT_EQ(kept, before.size() - 2) << "the changed groups, and how far the job has read";
}

TEST(LargeState, ASlowJobThatLagsPausesForItsCheckpoint) {
  const std::vector<std::string> records = one_for_each_key();
  LargeState w(records);
  w.runtime.ms_per_call = 100;
  w.batch_rows = 100;
  std::vector<std::string>& input = w.inputs["in"][0];
  input.insert(input.end(), records.begin(), records.begin() + 5000);
  w.host->source.wake();
  while (w.rows_in() == kKeys) ASSERT_TRUE(w.runtime.turn());
  ASSERT_TRUE(w.save());
  const int64_t saved = w.rows_in();
  w.runtime.fire_timers();
  ASSERT_GT(w.rows_in(), saved) << "the pause ends with the checkpoint";
  const int64_t before = w.rows_in();
  w.parts_until_crash = 0;  // so the checkpoint takes forever
  EXPECT_FALSE(w.save());
  EXPECT_EQ(w.rows_in(), before);
  w.runtime.advance(std::chrono::seconds(1));
  EXPECT_GT(w.rows_in(), before) << "the pause is limited";
  EXPECT_LE(w.rows_in(), before + 100);
}

TEST(LargeState, SurvivesACrashBeforeAnyPart) {
  const std::vector<std::string> records = one_for_each_key();
  LargeState reference(records);
  reference.arrive({record(1000, 1), record(1000, kKeys - 1)});
  const std::vector<std::string> want = reference.finish();
  for (size_t parts = 0; parts < 3; ++parts) {
    LargeState w(records);
    w.arrive({record(1000, 1), record(1000, kKeys - 1)});
    w.parts_until_crash = parts;
    ASSERT_FALSE(w.save()) << parts;
    w.parts_until_crash = SIZE_MAX;
    w.start();
    EXPECT_TRUE(w.save());
    EXPECT_EQ(w.parts.size(), named_parts(w.checkpoints.at("job-1")).size());
    EXPECT_EQ(w.finish(), want) << parts;
  }
}

TEST(LargeState, OnDiskGivesTheSameRows) {
  const std::vector<std::string> records = one_for_each_key();
  LargeState reference(records);
  reference.arrive({record(1000, 5)});
  const std::vector<std::string> want = reference.finish();
  LargeState w(records, true);
  EXPECT_LT(w.info().stats.state_bytes, 1 << 20);
  const int64_t all = w.info().last_checkpoint_bytes;
  w.arrive({record(1000, 5)});
  ASSERT_TRUE(w.save());
  EXPECT_LT(w.info().last_checkpoint_bytes, all / 10) << "only the changed group";
  w.restart();
  EXPECT_EQ(w.info().stats.groups, kKeys);
  EXPECT_EQ(w.finish(), want);
  EXPECT_EQ(w.sequences(), count_to(static_cast<size_t>(kKeys)));
  EXPECT_EQ(w.info().stats.groups, 1);
}

/// The rows of such a window come in steps.
TEST(LargeState, OnDiskIsNotCheckpointedWhileAWindowCloses) {
  LargeState w(one_for_each_key(), true);
  w.inputs["in"][0].push_back(record(20'000));
  w.inputs["in"][0].push_back(record(20'001));
  w.host->source.wake();
  while (w.appends == 0 && w.runtime.turn()) {
  }
  bool saved = false;
  w.host->runner->savepoint([&](const Status& s) { saved = s.ok(); });
  w.host->sink.lose_from_now_on(100);
  for (int i = 0; i < 3; ++i) w.runtime.turn();
  EXPECT_FALSE(saved);
  w.restart();
  EXPECT_EQ(w.sequences(), count_to(static_cast<size_t>(kKeys)));
  EXPECT_TRUE(w.save());
  EXPECT_EQ(w.rows_in(), kKeys + 2);
}

TEST(LargeState, OperatorsThatCannotUseTheDiskKeepTheirMemory) {
  std::vector<std::string> records;
  for (int i = 0; i < 400; ++i) records.push_back(R"({"k":")" + std::to_string(i) + std::string(100'000, 'x') + "\"}");
  World w({records});
  w.compiled = compile_job(R"(SET 'state.backend.type' = 'rocksdb';
    CREATE TABLE i (k STRING) WITH ('connector' = 'kafka', 'topic' = 'in', 'format' = 'json');
    CREATE TABLE o (k STRING, PRIMARY KEY (k) NOT ENFORCED) WITH ('connector' = 'blackhole');
    INSERT INTO o SELECT DISTINCT k FROM i;)");
  w.start({.state_dir = ::testing::TempDir() + "weir_large_state_" + std::to_string(::getpid())});
  EXPECT_EQ(w.info().stats.groups, 400) << "40 MB";
}

TEST(LargeState, OnDiskNeedsADisk) {
  World w(std::vector<std::vector<std::string>>(1));
  w.compiled = compile_job("SET 'state.backend.type' = 'rocksdb';" + counting("in", "out"));
  w.start();
  EXPECT_EQ(w.info().state, JobState::failed);
  EXPECT_NE(w.info().failure.find("needs a node with a disk"), std::string::npos);
}

TEST(LargeState, FailsTheJobIfAPartIsGone) {
  LargeState w(one_for_each_key());
  w.parts.erase(std::prev(w.parts.end()));
  w.start();
  EXPECT_EQ(w.info().state, JobState::failed);
  EXPECT_EQ(w.info().failure.find("the job's last checkpoint is incomplete: "), 0u) << w.info().failure;
  EXPECT_TRUE(w.info().state_lost);
}

}  // namespace
}  // namespace weir::processor
