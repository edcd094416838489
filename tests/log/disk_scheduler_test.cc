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
  /// The disk is fast, so its window is soon at its widest.
  DiskTurns() {
    write_journal(200us);
    for (int i = 0; i < 70; ++i) {
      turns_.clear();
      ask(Kind::read, 16 * kMiB, 2);
      pass(1ms);
    }
    turns_.clear();
    pass(10us);
    EXPECT_EQ(scheduler_.model().window(), flow::kDisk.most_bytes);
  }
  void write_journal(Duration takes) {
    const DiskScheduler::Turn group = scheduler_.begin_group(4096);
    pass(takes);
  }
  void append(ServiceClass service) {
    scheduler_.entry_added(service, 100);
    scheduler_.entry_ended(service, 100);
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
  void pass(Duration time) {
    world_->run_for(time);
    world_->runtime().post([] {});  // a turn updates the runtime's clock
    world_->run_for(10us);
  }

  std::unique_ptr<sim::SimWorld> world_ = sim::SimWorld::single();
  bool hurried_ = false;
  DiskScheduler scheduler_{world_->runtime(),
                           {[this] { return hurried_; }, [this] { probe_ = scheduler_.begin_group(4096); }}};
  DiskScheduler::Turn probe_;
  std::deque<DiskScheduler::Turn> turns_;
};

TEST_F(DiskTurns, BesideProducersBackgroundWorkOnlyKeepsTheDiskBusy) {
  append(ServiceClass::bulk);
  scheduler_.ask(Kind::background, 32 * kMiB, [this](DiskScheduler::Turn turn) { turns_.push_back(std::move(turn)); });
  pass(10us);
  ASSERT_EQ(turns_.size(), 1u);
  EXPECT_EQ(turns_[0]->bytes(), scheduler_.model().pipe_bytes() / 2);
}

/// The disk has been idle, so it has its first window, and a pipe of two steps.
class IdleDiskTurns : public DiskTurns {
 protected:
  IdleDiskTurns() {
    pass(2 * flow::kKeptFor);
    write_journal(200us);
    append(ServiceClass::bulk);
  }
};

TEST_F(IdleDiskTurns, ABurstAfterAQuietTimeBeginsWithSmallSteps) {
  ask(Kind::background, kMiB, 3);
  ASSERT_EQ(turns_.size(), 2u);
  EXPECT_EQ(turns_[0]->bytes(), flow::kStepBytesMin);
  EXPECT_EQ(scheduler_.counts().backed_up, Duration{0}) << "the disk has room";
}

TEST_F(IdleDiskTurns, NothingIsHeldBackWhenClientsWouldWaitForIt) {
  hurried_ = true;
  ask(Kind::background, kMiB / 4, 10);
  EXPECT_EQ(turns_.size(), 8u);
}

TEST_F(IdleDiskTurns, WriteBehindHurriesWhenItFallsBehind) {
  ask(Kind::behind, kMiB / 4, 10);
  EXPECT_EQ(turns_.size(), 2u);
  ask(Kind::behind, kMiB / 4, 20);
  EXPECT_EQ(turns_.size(), 9u);
}

TEST_F(IdleDiskTurns, WriteBehindStopsHurryingWhenNothingWaits) {
  ask(Kind::behind, 2 * flow::kBehindBytesMax);
  ASSERT_EQ(turns_.size(), 1u);
  ASSERT_LT(turns_[0]->bytes(), flow::kBehindBytesMax) << "a turn is smaller than its request";
  turns_.clear();
  ask(Kind::behind, kMiB / 4, 10);
  EXPECT_EQ(turns_.size(), 2u);
}

TEST_F(DiskTurns, BesideLightAppendsWriteThroughHasALimitOfItsOwn) {
  ask(Kind::background, kMiB);
  EXPECT_FALSE(scheduler_.write_pending_since());
  while (scheduler_.model().pipe_bytes() > flow::kDisk.first_bytes) write_journal(0us);
  append(ServiceClass::light);
  ask(Kind::through, kMiB, 10);
  ASSERT_EQ(turns_.size(), 3u);
  EXPECT_TRUE(scheduler_.write_pending_since());
  pass(flow::kLightLasts);
  turns_.pop_back();
  pass(10us);
  EXPECT_EQ(turns_.size(), 10u) << "the light appends have ended";
  turns_.clear();
  EXPECT_FALSE(scheduler_.write_pending_since());
}

TEST_F(IdleDiskTurns, ABusyDiskDrainsForAProbeWhenItsLatencyHasExpired) {
  for (int probes = 0; probes < 2;) {
    ask(Kind::through, kMiB);
    ask(Kind::through, kMiB);
    pass(30ms);
    if (probe_) ++probes;
    probe_ = nullptr;
    turns_.pop_front();
    pass(10us);
    ASSERT_TRUE(!probe_ || !turns_.empty()) << "other work follows the probe at once";
    ASSERT_LT(world_->now(), MonoTime{0} + 5 * flow::kKeptFor);
  }
  EXPECT_NEAR(scheduler_.model().latency() / 1ms, 30, 1);
}

TEST_F(IdleDiskTurns, AnOperationThatDoesNotEndKeepsADiskDrainingOnlyForAWhile) {
  ask(Kind::read, kMiB);
  pass(flow::kKeptFor);
  ask(Kind::through, kMiB / 8, 20);
  turns_.resize(1);
  pass(flow::kLatencyMax / 2);
  EXPECT_EQ(turns_.size(), 1u);
  pass(flow::kLatencyMax);
  EXPECT_FALSE(probe_) << "it would not be alone";
  EXPECT_GT(turns_.size(), 1u);
}

TEST_F(DiskTurns, ReadsAreLimitedAndResumeAfterAStop) {
  scheduler_.stop();
  ask(Kind::background, kMiB);
  ask(Kind::read, 16 * kMiB, 3);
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
  pass(flow::kDisk.queue_time);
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
