#include "base/cluster/resource_model.h"

#include <gtest/gtest.h>

#include <deque>

#include "base/util/rng.h"

namespace weir {
namespace {

/// A user who always has work for a disk that serves it in order, and who probes when the model says so.
class ModelledDisk {
 public:
  /// Returns the bytes per second.
  uint64_t run(Duration time) {
    uint64_t delivered = 0;
    for (const MonoTime end = now + time; now < end;) {
      if (work_.empty() && model.needs_probe(now)) {
        model.probe_began(now);
        work_.push_back({0, now, now + latency});
      }
      while (under_way_ < model.window() && !model.needs_probe(now)) begin(model.window() / 8);
      const Work work = work_.front();
      work_.pop_front();
      now = std::max(now, work.ends);
      under_way_ -= work.bytes;
      delivered += work.bytes;
      if (work.bytes == 0) model.measured(now - work.began, now);
      if (work.bytes > 0) model.progress(work.bytes, under_way_, now);
      took = std::max(took, now - work.began);
    }
    return delivered * 1000 / static_cast<uint64_t>(time / 1ms);
  }

  ResourceModel model{flow::kDisk};
  uint64_t rate = 0;
  Duration latency{0};
  MonoTime now{0};
  Duration took{0};  // the longest

 private:
  struct Work {
    uint64_t bytes;
    MonoTime began, ends;
  };
  void begin(uint64_t bytes) {
    free_at_ = std::max(free_at_, now) + Duration(bytes * 1'000'000'000 / rate);
    work_.push_back({bytes, now, free_at_ + flow::kWritesInARow * latency});
    under_way_ += bytes;
    model.progress(0, under_way_, now);
  }

  std::deque<Work> work_;
  uint64_t under_way_ = 0;
  MonoTime free_at_{0};
};

TEST(ResourceModel, FollowsAnyJumpOfTheRateOrTheLatencyUnderLoad) {
  for (uint64_t seed = 0; seed < 100; ++seed) {
    SplitMix64 random(seed);
    ModelledDisk disk;
    for (int jump = 0; jump < 4; ++jump) {
      if (jump == 0 || random.chance(1, 2)) disk.rate = 12'000'000 << random.below(4);
      disk.latency = 50us * (1 << random.below(11));
      disk.run(12s);
      disk.took = {};
      EXPECT_GE(disk.run(10s), disk.rate * 9 / 10) << seed << " " << jump;
      EXPECT_LE(disk.took, 2 * (flow::kDisk.trips * disk.latency + flow::kDisk.queue_time)) << seed << " " << jump;
      EXPECT_EQ(disk.model.latency(), disk.latency) << seed << " " << jump;
      EXPECT_LE(disk.model.figures().bytes_per_second, disk.rate * 3 / 2) << seed << " " << jump;
    }
  }
}

TEST(ResourceModel, MeasuresTheLatencyAgainAsSoonAsTheRateHalves) {
  ModelledDisk disk;
  disk.rate = 125'000'000;
  disk.latency = 10ms;
  disk.run(100ms);
  disk.latency = 50ms;
  disk.run(flow::kKeptFor - 200ms);
  EXPECT_EQ(disk.model.latency(), 50ms);
}

TEST(ResourceModel, ForgetsItsRateAfterAPause) {
  ModelledDisk disk;
  disk.rate = 500'000'000;
  disk.latency = 1ms;
  disk.run(1s);
  EXPECT_GT(disk.model.window(), 4 * flow::kDisk.first_bytes);
  disk.model.progress(1, 0, disk.now);
  disk.model.progress(0, 1, disk.now + 2 * flow::kKeptFor);
  EXPECT_EQ(disk.model.window(), flow::kDisk.first_bytes);
}

TEST(ResourceModel, ItsRateOutlastsALullButExpiresUnderALightLoad) {
  ModelledDisk disk;
  disk.rate = 500'000'000;
  disk.latency = 1ms;
  disk.run(1s);
  const auto trickle = [&](Duration time) {
    for (const MonoTime end = disk.now + time; disk.now < end; disk.now = disk.now + 10ms) {
      disk.model.progress(0, 10'000, disk.now);
      disk.model.progress(10'000, 0, disk.now + 1ms);
    }
  };
  trickle(flow::kKeptFor / 2);
  EXPECT_GT(disk.model.window(), 4 * flow::kDisk.first_bytes);
  trickle(flow::kKeptFor);
  EXPECT_EQ(disk.model.window(), flow::kDisk.first_bytes) << "the disk may have become slower meanwhile";
}

TEST(ResourceModel, AQuickMomentIsNoProofOfARate) {
  ResourceModel model(flow::kLink);
  for (MonoTime now{0}; now < MonoTime{0} + 1s; now = now + 10ms) {
    model.progress(0, 1, now);
    model.progress(10'000, 0, now + 1us);
  }
  EXPECT_NEAR(static_cast<double>(model.figures().bytes_per_second), flow::kLink.headroom * 1e6, 3e5);
}

TEST(ResourceModel, OneOddMeasurementChangesNothingButIsRepeated) {
  ResourceModel model(flow::kDisk);
  MonoTime now{0};
  for (const Duration odd : {Duration(50ms), Duration(10us)}) {
    for (int i = 0; i < 3; ++i) model.measured(10ms, now = now + 1s);
    EXPECT_FALSE(model.needs_probe(now + 500ms));
    model.measured(odd, now = now + 1s);
    EXPECT_EQ(model.latency(), 10ms);
    EXPECT_TRUE(model.needs_probe(now + 500ms));
  }
}

TEST(ResourceModel, OfTheMeasurementsOfOneIntervalTheLeastCounts) {
  ResourceModel model(flow::kLink);
  for (int i = 0; i < 100; ++i) model.measured(i % 10 == 1 ? 1ms : 20ms, MonoTime{0} + i * 10ms);
  EXPECT_EQ(model.latency(), 1ms);
}

}  // namespace
}  // namespace weir
