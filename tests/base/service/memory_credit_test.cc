#include "base/service/memory_credit.h"

#include <gmock/gmock.h>

#include <atomic>
#include <new>
#include <tuple>

#include "base/util/clock.h"

namespace weir::service {
namespace {

class MemoryCreditTest : public testing::Test {
 protected:
  static constexpr int64_t kMiB = 1 << 20;

  static MemoryBudget budget() {
    PartBytes caps;
    caps[MemoryPart::requests] = MemoryBudget::kUnlimited;
    return {256 * kMiB, caps};
  }
  /// Does what the program's allocator does.
  static void allocate(int64_t mib) {
    await_memory(static_cast<size_t>(mib * kMiB));
    count_memory(mib * kMiB);
  }
  std::unique_ptr<MemoryCredit> credit(const char* user = "alice") {
    return std::make_unique<MemoryCredit>(memory, user);
  }

  std::atomic<int64_t> resident = 50 * kMiB;
  const std::shared_ptr<NodeMemory> memory = std::make_shared<NodeMemory>(budget(), 1,
                                                                          [this] { return resident.load(); });
};

TEST_F(MemoryCreditTest, BodiesShareTheirPartAndKeepNoOtherUserOut) {
  auto first = credit();
  const auto second = credit();
  ASSERT_TRUE(first->take_body(30 * kMiB));
  EXPECT_EQ(second->take_body(4 * kMiB).code(), ErrorCode::broker_not_available);
  EXPECT_TRUE(credit("bob")->take_body(4 * kMiB));
  first.reset();
  EXPECT_TRUE(second->take_body(64 * kMiB));
  EXPECT_TRUE(credit()->take_body(MemoryCredit::kTinyBodyBytes));
}

TEST_F(MemoryCreditTest, WhatNeverFitsIsRefusedWithARemedyThatWorks) {
  EXPECT_EQ(credit()->take_body(65 * kMiB).code(), ErrorCode::message_too_large);
  const Status refused = credit()->spend([] { allocate(129); });
  ASSERT_EQ(refused.code(), ErrorCode::message_too_large);
  EXPECT_THAT(refused.error().detail, testing::HasSubstr("send less at a time, or raise weir.memory.bytes"));
  EXPECT_TRUE(credit()->spend([] { allocate(127); }));
  memory->set_figure(512 * kMiB);
  EXPECT_TRUE(credit()->spend([] { allocate(129); }));
}

TEST_F(MemoryCreditTest, OnlyWhatTheWorkKeepsStaysCounted) {
  const auto one = credit();
  ASSERT_TRUE(one->take_body(kMiB));
  ASSERT_TRUE(one->spend([] {
    allocate(100);
    count_memory(-90 * kMiB);
  }));
  EXPECT_EQ(one->bytes(), 11 * kMiB);
  EXPECT_EQ(t_memory_account, nullptr);
  EXPECT_EQ(credit()->spend([] { allocate(120); }).code(), ErrorCode::broker_not_available);
}

TEST_F(MemoryCreditTest, AFullNodeTakesSmallRequestsAndItsCachesGiveWayToLargeOnes) {
  resident = 235 * kMiB;
  EXPECT_TRUE(credit()->take_body(2 * kMiB));
  EXPECT_EQ(memory->look(mono_clock()), resident);
  const MonoTime before = mono_clock();
  EXPECT_EQ(credit()->take_body(20 * kMiB).code(), ErrorCode::broker_not_available);
  EXPECT_EQ(memory->look(before), resident + 20 * kMiB);
  EXPECT_EQ(memory->look(before + std::chrono::hours(1)), resident);
}

TEST_F(MemoryCreditTest, PatientWorkStartsAgainWhenThereIsRoom) {
  auto other = credit();
  ASSERT_TRUE(other->spend([] { allocate(100); }));
  int attempts = 0;
  const auto work = [&] {
    ++attempts;
    try {
      allocate(50);
    } catch (const std::bad_alloc&) {  // as a library may
      other.reset();
    }
  };
  EXPECT_TRUE(credit()->spend(work, std::chrono::minutes(1)));
  EXPECT_EQ(attempts, 2);
}

TEST_F(MemoryCreditTest, AnotherLackOfMemoryIsNotItsRefusal) {
  EXPECT_THROW(std::ignore = credit()->spend([] { throw std::bad_alloc(); }), std::bad_alloc);
  EXPECT_EQ(t_memory_account, nullptr);
}

}  // namespace
}  // namespace weir::service
