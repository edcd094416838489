#include "log/segment/write_rounds.h"

#include "base/text/diag.h"
#include "tests/log/log_test_util.h"
#include "tests/sim/sim_fs.h"

namespace weir::log {
namespace {

TEST(WriteRounds, AllAreSyncedWhenTheLastHasWrittenOrTheTimeIsUp) {
  const auto world = sim::SimWorld::single();
  DiskScheduler scheduler(world->runtime(), {[] { return false; }, [] {}});
  WriteRounds rounds(world->runtime(), scheduler);
  WriteRounds::Place slow;
  int writes = 0, syncs = 0;
  const auto write_at_once = [&](const WriteRounds::Place&) {
    ++writes;
    rounds.ask_for_sync([&](const DiskScheduler::Turn&) { ++syncs; });
  };
  for (const bool ever_writes : {true, false}) {
    writes = syncs = 0;
    rounds.join([&](WriteRounds::Place place) { slow = std::move(place); });
    rounds.join(write_at_once);
    world->run_for(20ms);
    rounds.join(write_at_once);
    world->run_for(20ms);
    EXPECT_EQ(std::pair(writes, syncs), std::pair(2, 0));
    if (ever_writes) slow = nullptr;
    world->run_for(ever_writes ? 20ms : flow::kLane.queue_time);
    EXPECT_EQ(std::pair(writes, syncs), std::pair(2, 2));
  }
}

TEST(WriteRounds, ALogThatKeepsItsSyncsTurnDelaysTheNextRoundOnlyForAWhile) {
  const auto world = sim::SimWorld::single();
  DiskScheduler scheduler(world->runtime(), {[] { return false; }, [] {}});
  WriteRounds rounds(world->runtime(), scheduler);
  DiskScheduler::Turn kept;
  int writes = 0;
  rounds.ask_for_sync([&](DiskScheduler::Turn turn) { kept = std::move(turn); });
  world->run_for(20ms);
  rounds.join([&](const WriteRounds::Place&) { ++writes; });
  world->run_for(20ms);
  EXPECT_EQ(writes, 0);
  world->run_for(flow::kLane.queue_time);
  EXPECT_EQ(writes, 1);
  kept = nullptr;
  world->run_for(20ms);
}

/// Each log has a producer with five batches under way, on a disk whose bytes limit them.
class Gathering : public ::testing::Test {
 protected:
  static constexpr int kLogs = 6;
  static constexpr uint64_t kRate = 25'000'000, kBatchBytes = 16'000;

  void SetUp() override {
    diag::set_level(diag::Level::off);
    s_.options.direct_segments = true;
    ASSERT_TRUE(s_.open().ok());
    for (int p = 0; p <= kLogs; ++p) s_.make("t", p);
    s_.run();
    device().rate = {kRate, 3000};
  }
  void TearDown() override { diag::set_level(diag::Level::info); }

  sim::Bottleneck& device() { return s_.world->node(0).fs().device; }
  void append(int p, size_t bytes) {
    ASSERT_TRUE(s_.log("t", p).append_as_leader(make_batch({.value_size = bytes}), 1).ok());
  }
  uint64_t durable_bytes() {
    uint64_t batches = 0;
    for (int p = 0; p < kLogs; ++p) batches += static_cast<uint64_t>(s_.log("t", p).durable_offset());
    return batches * kBatchBytes;
  }
  /// Returns the bytes that have become durable.
  uint64_t produce_for(Duration time) {
    const uint64_t before = durable_bytes();
    for (const MonoTime end = s_.world->now() + time; s_.world->now() < end; s_.run(500us)) {
      for (int p = 0; p < kLogs; ++p) {
        while (s_.log("t", p).log_end_offset() < s_.log("t", p).durable_offset() + 5) append(p, kBatchBytes);
      }
    }
    return durable_bytes() - before;
  }

  SimLogs s_{"/data/log", 3};
};

TEST_F(Gathering, AtTheLimitEachByteIsWrittenOnceAndSurvives) {
  produce_for(1s);
  const uint64_t before = device().carried_bytes(), produced = produce_for(1s);
  EXPECT_LT(device().carried_bytes() - before, produced * 115 / 100);
  EXPECT_GT(produced, kRate * 55 / 100) << "the journal would allow half";
  const uint64_t acknowledged = durable_bytes();
  ASSERT_TRUE(s_.crash(true).ok());
  EXPECT_GE(durable_bytes(), acknowledged);
}

TEST_F(Gathering, ASmallAppendWaitsForNoRound) {
  produce_for(1s);
  for (Offset appended = 1; appended <= 20; ++appended) {
    append(0, kBatchBytes);
    append(kLogs, 500);
    const Offset gathered = s_.log("t", 0).log_end_offset();
    while (s_.log("t", kLogs).durable_offset() < appended) produce_for(500us);
    EXPECT_LT(s_.log("t", 0).durable_offset(), gathered) << "although that one came first";
    while (s_.log("t", 0).durable_offset() < gathered) produce_for(500us);
  }
}

TEST_F(Gathering, TheJournalTakesOverAgainWhenTheLoadHasEnded) {
  produce_for(1s);
  for (Duration since{0}; since < flow::kKeptFor + 1s; since += 200ms) {
    s_.run(200ms);
    append(0, kBatchBytes);
  }
  s_.run(200ms);
  const uint64_t before = s_.set->journal_bytes_written();
  append(0, kBatchBytes);
  s_.run();
  EXPECT_GT(s_.set->journal_bytes_written() - before, kBatchBytes);
}

}  // namespace
}  // namespace weir::log
