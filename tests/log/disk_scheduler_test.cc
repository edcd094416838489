#include "log/disk_scheduler.h"

#include <gtest/gtest.h>

#include <deque>

#include "tests/sim/sim_runtime.h"
#include "tests/sim/sim_world.h"

namespace weir::log {
namespace {

using Kind = DiskScheduler::Kind;
constexpr uint64_t kMiB = 1 << 20;

class DiskTurns : public ::testing::Test {
 protected:
  /// The disk is fast, so the queue's window is soon at its widest.
  DiskTurns() {
    scheduler_.journal_wrote(200us);
    for (int i = 0; i < 10; ++i) {
      turns_.clear();
      ask(Kind::read, 16 * kMiB, 2);
      pass(1ms);
    }
    turns_.clear();
  }
  void ask(Kind kind, uint64_t bytes, int times = 1) {
    const ServiceClass service = kind == Kind::through ? ServiceClass::bulk
                                 : kind == Kind::read  ? ServiceClass::catching_up
                                                       : ServiceClass::flushing;
    for (int i = 0; i < times; ++i) {
      scheduler_.ask(kind, service, bytes, [this](DiskScheduler::Turn turn) {
        turn->use(turn->bytes());
        turns_.push_back(std::move(turn));
      });
    }
    world_->run_for(10us);
  }
  /// The size of a step that takes 2 ms, during which the journal sees `latency`.
  uint64_t step(Duration latency) {
    ask(Kind::background, DiskScheduler::kWindowMax);
    EXPECT_TRUE(world_->run_until([&] { return !turns_.empty(); }));
    const uint64_t bytes = turns_.front()->bytes();
    pass(2ms);
    scheduler_.journal_wrote(latency);
    turns_.clear();
    return bytes;
  }
  void pass(Duration time) {
    world_->run_for(time);
    world_->runtime().post([] {});  // a turn updates the runtime's clock
    world_->run_for(10us);
  }

  std::unique_ptr<sim::SimWorld> world_ = sim::SimWorld::single();
  bool hurried_ = false;
  DiskScheduler scheduler_{world_->runtime(), [this] { return hurried_; }};
  std::deque<DiskScheduler::Turn> turns_;
};

TEST_F(DiskTurns, StepsGrowWhileTheJournalIsFastAndShrinkWhenItIsNot) {
  EXPECT_EQ(step(250us), DiskScheduler::kWindowFirst);
  for (int i = 0; i < 20; ++i) step(250us);
  EXPECT_EQ(step(2ms), DiskScheduler::kWindowMax);
  EXPECT_EQ(step(2ms), DiskScheduler::kWindowMax / 2);
  for (int i = 0; i < 10; ++i) step(2ms);
  EXPECT_EQ(step(2ms), DiskScheduler::kWindowMin);
  ask(Kind::background, kMiB);
  EXPECT_TRUE(turns_.empty()) << "a pause follows";
  pass(3ms);
  EXPECT_EQ(turns_.size(), 1u);
}

TEST_F(DiskTurns, ABurstAfterAQuietTimeBeginsWithSmallSteps) {
  for (int i = 0; i < 20; ++i) step(250us);
  pass(1s);
  ask(Kind::background, kMiB, 5);
  ASSERT_EQ(turns_.size(), 1u);
  EXPECT_EQ(turns_[0]->bytes(), DiskScheduler::kWindowFirst);
}

TEST_F(DiskTurns, NothingIsHeldBackWhenClientsWouldWaitForIt) {
  for (int i = 0; i < 5; ++i) step(2ms);
  hurried_ = true;
  ask(Kind::background, kMiB, 10);
  EXPECT_EQ(turns_.size(), 8u);
}

TEST_F(DiskTurns, WriteBehindHurriesWhenItFallsBehind) {
  ask(Kind::behind, kMiB, 4);
  EXPECT_EQ(turns_.size(), 1u);
  ask(Kind::behind, kMiB, 4);
  EXPECT_EQ(turns_.size(), 4u);
}

TEST_F(DiskTurns, WriteThroughHasALimitOfItsOwn) {
  ask(Kind::background, kMiB);
  EXPECT_FALSE(scheduler_.write_pending_since());
  scheduler_.small_append();
  ask(Kind::through, kMiB, 3);
  ASSERT_EQ(turns_.size(), 3u);
  EXPECT_TRUE(scheduler_.write_pending_since());
  turns_.pop_back();
  pass(10us);
  EXPECT_EQ(turns_.size(), 3u);
  turns_.clear();
  EXPECT_FALSE(scheduler_.write_pending_since());
}

TEST_F(DiskTurns, MoreIsWrittenThroughAtOnceWhenSmallAppendsHaveEnded) {
  scheduler_.small_append();
  pass(200ms);
  ask(Kind::through, kMiB, 20);
  EXPECT_EQ(turns_.size(), 8u);
}

TEST_F(DiskTurns, ReadsAreLimitedAndResumeAfterAStop) {
  scheduler_.stop();
  ask(Kind::background, kMiB);
  ask(Kind::read, 8 * kMiB, 3);
  EXPECT_EQ(turns_.size(), 2u);
  turns_.clear();
  pass(10us);
  EXPECT_EQ(turns_.size(), 1u);
}

TEST_F(DiskTurns, AWriteBehindOthersIsNotLateWhileTheyEnd) {
  ask(Kind::read, kMiB, 5);
  ask(Kind::through, kMiB);
  for (int i = 0; i < 5; ++i) {
    pass(900ms);
    turns_.pop_front();
    EXPECT_EQ(scheduler_.write_pending_since(), world_->runtime().now());
  }
  const MonoTime since = world_->runtime().now();
  ask(Kind::read, kMiB);
  pass(900ms);
  turns_.pop_back();
  EXPECT_EQ(scheduler_.write_pending_since(), since) << "later operations explain nothing";
}

TEST_F(DiskTurns, EntriesThatCannotBeWrittenHoldUpNeitherReadsNorTheCheckpoint) {
  scheduler_.entry_added(ServiceClass::bulk, 32 * kMiB);
  ask(Kind::through, kMiB);
  ask(Kind::read, kMiB);
  EXPECT_TRUE(turns_.empty()) << "the journal may only be between two writes";
  pass(DiskQueue::kQueueTime);
  EXPECT_EQ(turns_.size(), 1u);
  turns_.clear();
  for (const Kind kind : {Kind::read, Kind::behind}) {
    ask(kind, kMiB);
    EXPECT_EQ(turns_.size(), 1u);
    turns_.clear();
  }
}

}  // namespace
}  // namespace weir::log
