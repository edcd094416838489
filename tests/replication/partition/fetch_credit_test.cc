#include "replication/partition/fetch_credit.h"

#include <gtest/gtest.h>

namespace weir::replication {
namespace {

constexpr size_t kCreditMiB = 1 << 20;
constexpr FetchCredit::Limits kCreditLimits{.share = 16 * kCreditMiB,
                                            .request_bytes = 10 * kCreditMiB,
                                            .link_bytes = 64 * kCreditMiB,
                                            .disk_bytes = 64 * kCreditMiB};

constexpr MonoTime kCreditNow{1};

bool is_unused(const FetchCredit& credit, const FetchCredit::Limits& limits) {
  return credit.unused_from(limits, kCreditNow) == kCreditNow;
}

TEST(FetchCredit, OpenRequestsAndUnwrittenRecordsNeverExceedTheShare) {
  FetchCredit credit;
  size_t held = 0;
  for (FetchCredit::Bytes asked; (asked = credit.available(kCreditLimits, kCreditNow)).all > 0; held += asked.all) {
    credit.asked(asked, kCreditLimits, kCreditNow);
    if (held % 3 != 0) continue;
    credit.answered(asked, 0);
    credit.received({asked.all, 0});
  }
  EXPECT_EQ(held, kCreditLimits.share);
  EXPECT_FALSE(is_unused(credit, kCreditLimits));
  credit.written({kCreditMiB, 0});
  EXPECT_EQ(credit.available(kCreditLimits, kCreditNow).all, kCreditMiB / 2);
}

TEST(FetchCredit, ABacklogLeavesHalfOfTheShare) {
  FetchCredit credit;
  EXPECT_EQ(credit.available(kCreditLimits, kCreditNow).backlog, kCreditLimits.share / 4);
  credit.received({8 * kCreditMiB, 8 * kCreditMiB});
  EXPECT_EQ(credit.available(kCreditLimits, kCreditNow).backlog, 0U);
  EXPECT_EQ(credit.available(kCreditLimits, kCreditNow).all, 4 * kCreditMiB);
  credit.written({8 * kCreditMiB, 8 * kCreditMiB});
}

constexpr FetchCredit::Limits kThinLink{.share = 16 * kCreditMiB,
                                        .request_bytes = 10 * kCreditMiB,
                                        .link_bytes = 300'000,
                                        .disk_bytes = kCreditMiB,
                                        .parts = 2};

TEST(FetchCredit, EachOpenRequestCountsForABatch) {
  FetchCredit credit;
  credit.expect_batch(200'000);
  int requests = 0;
  for (FetchCredit::Bytes asked; (asked = credit.available(kThinLink, kCreditNow)).all > 0; ++requests)
    credit.asked(asked, kCreditLimits, kCreditNow);
  EXPECT_EQ(requests, 2);
}

TEST(FetchCredit, AllOpenRequestsTogetherAskForTheWindowOfTheLink) {
  FetchCredit credit;
  size_t open = 0;
  for (int i = 0; i < 100; ++i) {
    const FetchCredit::Bytes asked = credit.available(kThinLink, kCreditNow);
    credit.asked(asked, kCreditLimits, kCreditNow);
    open += asked.all;
  }
  EXPECT_EQ(open, kThinLink.link_bytes);
}

TEST(FetchCredit, NoLeaderHasMoreUnwrittenThanItsMomentOfTheDisk) {
  FetchCredit credit;
  credit.received({kThinLink.disk_bytes - 1, 0});
  EXPECT_EQ(credit.available(kThinLink, kCreditNow).all, 1U);
  credit.received({1, 0});
  EXPECT_EQ(credit.available(kThinLink, kCreditNow).all, 0U);
  credit.received({1, 1});
  EXPECT_GT(credit.available(kThinLink, kCreditNow).backlog, 0U) << "a backlog has no such limit";
}

TEST(FetchCredit, ALinkThatIsTheLimitIsAskedForALittleLessThanItsRate) {
  FetchCredit::Limits paced = kThinLink;
  paced.link_rate = 1'000'000;
  for (const size_t percent_used : {60U, 100U, 300U}) {
    FetchCredit credit;
    size_t received = 0;
    for (MonoTime now = kCreditNow; now < kCreditNow + 100s; now = credit.unused_from(paced, now)) {
      EXPECT_EQ(credit.available(paced, now - 1ms).all, 0U);
      const FetchCredit::Bytes asked = credit.available(paced, now);
      credit.asked(asked, paced, now);
      credit.answered(asked, asked.all * percent_used / 100);
      received += asked.all * percent_used / 100;
    }
    EXPECT_NEAR(static_cast<double>(received), 90e6, 1e6) << percent_used;
  }
}

TEST(FetchCredit, APacedFollowerDoesNotPollALeaderThatHasLittle) {
  FetchCredit::Limits paced = kThinLink;
  paced.link_rate = 1'000'000;
  for (const bool has_more : {false, true}) {
    FetchCredit credit;
    const FetchCredit::Bytes asked = credit.available(paced, kCreditNow);
    for (int i = 0; i < 2; ++i) credit.asked(asked, paced, kCreditNow);
    credit.answered(asked, has_more ? asked.all : 100);
    EXPECT_EQ(credit.unused_from(paced, kCreditNow) != MonoTime::max(), has_more);
  }
}

TEST(FetchCredit, TwoRequestsAtATimeGetABacklog) {
  FetchCredit credit;
  const FetchCredit::Bytes first = credit.available(kThinLink, kCreditNow);
  EXPECT_EQ(first.backlog, 150'000U);
  credit.asked(first, kCreditLimits, kCreditNow);
  credit.asked(first, kCreditLimits, kCreditNow);
  const FetchCredit::Bytes third = credit.available(kThinLink, kCreditNow);
  EXPECT_EQ(third.backlog, 0U);
  credit.asked(third, kCreditLimits, kCreditNow);
  credit.answered(first, 0);
  EXPECT_FALSE(is_unused(credit, kThinLink));
  credit.answered(first, 0);
  EXPECT_TRUE(is_unused(credit, kThinLink)) << "the open request would wait although there is a backlog";
}

}  // namespace
}  // namespace weir::replication
