#include "log/disk_queue.h"

#include <gtest/gtest.h>

#include <deque>

#include "base/util/rng.h"

namespace weir::log {
namespace {

/// Some classes always have work for a disk that serves it in order.
class BusyDisk {
 public:
  BusyDisk(uint64_t rate, const std::vector<ServiceClass>& busy, Duration latency = 1ms)
      : rate_(rate), latency_(latency) {
    queue.model().told(latency);
    for (const ServiceClass service : busy) queue.wait(service);
  }
  void run(Duration time, Random& random) {
    served = {};
    for (const MonoTime end = now_ + time; now_ < end;) {
      while (const auto grant = queue.next(now_)) {
        const uint64_t bytes = std::min(grant->bytes_max, flow::kOperationBytes * (1 + random.below(16)));
        free_at_ = std::max(free_at_, now_) + Duration(bytes * 1'000'000'000 / rate_);
        operations_.push_back({grant->service, bytes, now_, free_at_ + latency_});
        queue.began(DiskQueue::Work::operation, grant->service, bytes, now_);
        queue.wait(grant->service);
      }
      ASSERT_EQ(queue.check_invariants(), "");
      const Operation operation = operations_.front();
      operations_.pop_front();
      now_ = operation.ends;
      took = now_ - operation.began;
      served[static_cast<size_t>(operation.service)] += operation.bytes;
      queue.ended(DiskQueue::Work::operation, operation.service, operation.bytes, now_);
    }
  }

  MonoTime now() const { return now_; }

  DiskQueue queue;
  std::array<uint64_t, kServiceClasses> served{};
  Duration took{0};

 private:
  struct Operation {
    ServiceClass service;
    uint64_t bytes;
    MonoTime began, ends;
  };
  uint64_t rate_;
  Duration latency_;
  std::deque<Operation> operations_;
  MonoTime now_{0}, free_at_{0};
};

TEST(DiskQueue, KeepsTheDiskBusyAndItsQueueShortAndNoClassStarves) {
  for (uint64_t seed = 0; seed < 100; ++seed) {
    SplitMix64 random(seed);
    const uint64_t rate = 25'000'000 << random.below(5);
    std::vector<ServiceClass> busy;
    for (size_t rank = 2; rank < kServiceClasses; ++rank) {
      if (random.chance(2, 3) || (busy.empty() && rank + 1 == kServiceClasses))
        busy.push_back(static_cast<ServiceClass>(rank));
    }
    BusyDisk disk(rate, busy);
    disk.run(2s, random);
    disk.run(20s, random);
    uint64_t all = 0;
    for (const uint64_t bytes : disk.served) all += bytes;
    EXPECT_GE(all, rate * 20 / 100 * 95) << seed;
    EXPECT_LE(disk.took, 2 * (flow::kDisk.queue_time + disk.queue.model().pipe_time())) << seed;
    const auto served = [&](ServiceClass service) { return disk.served[static_cast<size_t>(service)]; };
    uint64_t weights = 0;
    for (const ServiceClass service : busy) weights += flow::weight_of(service);
    for (const ServiceClass service : busy)
      EXPECT_GE(served(service), all * flow::weight_of(service) / weights / 2) << seed;
    EXPECT_TRUE(disk.queue.has_room(ServiceClass::light, disk.now())) << seed;
  }
}

TEST(DiskQueue, BesideProducersCatchingUpFillsThePipeOfAnyDiskButNotItsQueue) {
  constexpr uint64_t kRate = 125'000'000;
  for (const Duration latency : {Duration(200us), Duration(1ms), Duration(20ms)}) {
    SplitMix64 random(1);
    BusyDisk disk(kRate, {ServiceClass::catching_up}, latency);
    uint64_t served = 0;
    for (int i = 0; i < 50; ++i) {
      disk.queue.began(DiskQueue::Work::entry, ServiceClass::bulk, 100, disk.now());
      disk.queue.ended(DiskQueue::Work::entry, ServiceClass::bulk, 100, disk.now());
      disk.run(100ms, random);
      served += i >= 40 ? disk.served[static_cast<size_t>(ServiceClass::catching_up)] : 0;
    }
    EXPECT_GE(served, kRate * 9 / 10) << latency / 1us;
    EXPECT_LE(disk.took, 10 * latency + 2ms) << latency / 1us;
    disk.run(2 * flow::kProducersLast, random);
    EXPECT_GE(disk.took, flow::kDisk.queue_time) << "a disk without new records is free for it";
  }
}

TEST(DiskQueue, WhileItDrainsOnlyLightWorkBegins) {
  const MonoTime now{0};
  DiskQueue queue;
  queue.began(DiskQueue::Work::entry, ServiceClass::bulk, 100, now);
  queue.set_draining(true);
  EXPECT_TRUE(queue.has_room(ServiceClass::light, now));
  EXPECT_FALSE(queue.has_room(ServiceClass::in_sync, now));
  queue.began(DiskQueue::Work::entry, ServiceClass::light, 100, now);
  EXPECT_FALSE(queue.is_drained());
  queue.ended(DiskQueue::Work::entry, ServiceClass::bulk, 100, now);
  EXPECT_TRUE(queue.is_drained());
}

TEST(DiskQueue, CatchingUpKeepsAFiftiethOfADiskOfWhichTheJournalTakesAQuarter) {
  SplitMix64 random(1);
  BusyDisk disk(6'000'000, {ServiceClass::in_sync, ServiceClass::flushing, ServiceClass::bulk,
                            ServiceClass::catching_up, ServiceClass::upkeep});
  disk.run(2s, random);
  disk.run(100s, random);
  EXPECT_GE(disk.served[static_cast<size_t>(ServiceClass::catching_up)] * 3 / 4, 600'000'000u / 50);
}

}  // namespace
}  // namespace weir::log
