#include "log/disk_queue.h"

#include <gtest/gtest.h>

#include <deque>

#include "base/util/rng.h"

namespace weir::log {
namespace {

/// Some classes always have work for a disk that serves it in order.
class BusyDisk {
 public:
  BusyDisk(uint64_t rate, const std::vector<ServiceClass>& busy) : rate_(rate) {
    for (const ServiceClass service : busy) queue.wait(service);
  }
  void run(Duration time, Random& random) {
    served = {};
    for (const MonoTime end = now_ + time; now_ < end;) {
      while (const auto grant = queue.next()) {
        const uint64_t bytes = std::min(grant->bytes_max, DiskQueue::kOperationBytes * (1 + random.below(16)));
        free_at_ = std::max(free_at_, now_) + Duration(bytes * 1'000'000'000 / rate_);
        operations_.push_back({grant->service, bytes, now_, free_at_ + 1ms});
        queue.began(DiskQueue::Work::operation, grant->service, bytes, now_);
        queue.wait(grant->service);
      }
      ASSERT_EQ(queue.check_invariants(), "");
      const Operation operation = operations_.front();
      operations_.pop_front();
      now_ = operation.ends;
      took = now_ - operation.began;
      served[static_cast<size_t>(operation.service)] += operation.bytes;
      queue.ended(DiskQueue::Work::operation, operation.service, operation.bytes, operation.began, now_);
    }
  }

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
    EXPECT_LE(disk.took, 2 * DiskQueue::kQueueTime) << seed;
    const auto served = [&](ServiceClass service) { return disk.served[static_cast<size_t>(service)]; };
    for (const ServiceClass service : busy) EXPECT_GE(served(service), all / 410) << seed;  // half of the least weight
    EXPECT_GE(served(busy.front()) * 10, served(busy.back()) * 9) << seed;
    EXPECT_TRUE(disk.queue.has_room(ServiceClass::light)) << seed;
  }
}

/// Counts the reads that begin beside 80 writes of a producer that never waits, if each write takes that long.
int reads_beside_writes(Duration write_time) {
  constexpr uint64_t kBytes = 100'000;
  MonoTime now{0};
  DiskQueue queue;
  int reads = 0;
  queue.wait(ServiceClass::catching_up);
  for (int write = 0; write < 80; ++write, now = now + write_time) {
    queue.began(DiskQueue::Work::entry, ServiceClass::bulk, kBytes, now);
    if (queue.next()) {
      ++reads;
      queue.began(DiskQueue::Work::operation, ServiceClass::catching_up, kBytes, now);
      queue.ended(DiskQueue::Work::operation, ServiceClass::catching_up, kBytes, now, now);
      queue.wait(ServiceClass::catching_up);
    }
    queue.ended(DiskQueue::Work::entry, ServiceClass::bulk, kBytes, now, now + write_time);
  }
  EXPECT_TRUE(queue.next()) << "a disk without new records is free for it";
  return reads;
}

TEST(DiskQueue, CatchingUpAlternatesWithProducersOnlyWhileTheirWritesAreQuick) {
  EXPECT_EQ(reads_beside_writes(1ms), 80);
  EXPECT_EQ(reads_beside_writes(15ms), 5);
}

TEST(DiskQueue, CatchingUpDoesNotFillTheWindowBetweenTwoWrites) {
  for (const ServiceClass producer : {ServiceClass::light, ServiceClass::in_sync, ServiceClass::bulk}) {
    const MonoTime now{0};
    DiskQueue queue;
    queue.began(DiskQueue::Work::operation, ServiceClass::catching_up, 100'000, now);
    EXPECT_TRUE(queue.has_room(ServiceClass::catching_up));
    queue.began(DiskQueue::Work::entry, producer, 100'000, now);
    queue.ended(DiskQueue::Work::entry, producer, 100'000, now, now + 1ms);
    EXPECT_FALSE(queue.has_room(ServiceClass::catching_up));
  }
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
