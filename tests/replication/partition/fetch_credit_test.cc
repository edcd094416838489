#include "replication/partition/fetch_credit.h"

#include <gtest/gtest.h>

namespace weir::replication {
namespace {

constexpr size_t kCreditMiB = 1 << 20;
constexpr FetchCredit::Limits kCreditLimits{.share = 16 * kCreditMiB, .request_bytes = 10 * kCreditMiB};

TEST(FetchCredit, OpenRequestsAndUnwrittenRecordsNeverExceedTheShare) {
  FetchCredit credit;
  size_t held = 0;
  for (FetchCredit::Bytes asked; (asked = credit.available(kCreditLimits)).all > 0; held += asked.all) {
    credit.asked(asked);
    if (held % 3 != 0) continue;
    credit.answered(asked);
    credit.received({asked.all, 0});
  }
  EXPECT_EQ(held, kCreditLimits.share);
  EXPECT_FALSE(credit.is_unused(kCreditLimits));
  credit.written({kCreditMiB, 0}, 1ms, kCreditLimits);
  EXPECT_EQ(credit.available(kCreditLimits).all, kCreditMiB / 2);
}

TEST(FetchCredit, ABacklogFollowsTheDiskAndLeavesHalfOfTheShare) {
  FetchCredit credit;
  const auto copy = [&](Duration took) {
    for (int i = 0; i < 30; ++i) {
      const size_t bytes = credit.available(kCreditLimits).backlog;
      credit.received({bytes, bytes});
      credit.written({bytes, bytes}, took, kCreditLimits);
    }
    return credit.available(kCreditLimits).backlog;
  };
  EXPECT_EQ(copy(10ms), kCreditLimits.share / 4);
  credit.received({8 * kCreditMiB, 8 * kCreditMiB});
  EXPECT_EQ(credit.available(kCreditLimits).backlog, 0U);
  EXPECT_EQ(credit.available(kCreditLimits).all, 4 * kCreditMiB);
  credit.written({8 * kCreditMiB, 8 * kCreditMiB}, 10ms, kCreditLimits);
  EXPECT_EQ(copy(1s), FetchCredit::kBacklogBytesMin / 2);
}

TEST(FetchCredit, ManyOpenRequestsAskAThinLinkForNoMoreThanFourFullOnes) {
  FetchCredit credit;
  const FetchCredit::Limits thin{.share = 16 * kCreditMiB, .request_bytes = 300'000, .parts = 4};
  size_t open = 0;
  for (int i = 0; i < 100; ++i) {
    const FetchCredit::Bytes asked = credit.available(thin);
    credit.asked(asked);
    open += asked.all;
  }
  EXPECT_EQ(open, 4 * thin.request_bytes);
}

TEST(FetchCredit, TwoRequestsAtATimeGetABacklog) {
  FetchCredit credit;
  const FetchCredit::Limits thin{.share = 16 * kCreditMiB, .request_bytes = 300'000};
  const FetchCredit::Bytes first = credit.available(thin);
  EXPECT_EQ(first.backlog, 150'000U);
  credit.asked(first);
  credit.asked(first);
  const FetchCredit::Bytes third = credit.available(thin);
  EXPECT_EQ(third.backlog, 0U);
  credit.asked(third);
  credit.answered(first);
  EXPECT_FALSE(credit.is_unused(thin));
  credit.answered(first);
  EXPECT_TRUE(credit.is_unused(thin)) << "the open request would wait although there is a backlog";
}

}  // namespace
}  // namespace weir::replication
