#include "log/upkeep/early_expiry.h"

#include "tests/log/ticking_logs.h"

namespace weir::log {
namespace {

class RecordsOfThePast : public TickingLogs {
 protected:
  void SetUp() override {
    TickingLogs::SetUp();
    s_.config.retention_ms = 20'000;
    open();
  }
  void wait_until_all_are_deleted() {
    for (int second = 0; second < 600 && s_.log().log_start_offset() == 0; ++second) pass(1s);
    ASSERT_GT(s_.log().log_start_offset(), 0);
  }
};

TEST_F(RecordsOfThePast, AreCountedWhenRetentionDeletesThemAndForgottenLater) {
  const WallMillis seconds = now() / 1000;
  append({.timestamp = seconds});
  EXPECT_TRUE(s_.set->early_expiries().empty());
  wait_until_all_are_deleted();
  ASSERT_EQ(s_.set->early_expiries().size(), 1U);
  const EarlyExpiry early = s_.set->early_expiries().begin()->second;
  EXPECT_EQ(early.records, s_.log().log_start_offset());
  EXPECT_EQ(early.timestamp, seconds);
  pass(910s);
  EXPECT_TRUE(s_.set->early_expiries().empty());
}

TEST_F(RecordsOfThePast, AreCountedWhenTheRetentionOfATierDeletesThem) {
  append({.timestamp = now() / 1000});
  s_.set->note_expiry(s_.log().topic_partition(), 0);
  EXPECT_TRUE(s_.set->early_expiries().empty());
  s_.set->note_expiry(s_.log().topic_partition(), s_.log().log_end_offset());
  ASSERT_EQ(s_.set->early_expiries().size(), 1U);
  EXPECT_EQ(s_.set->early_expiries().begin()->second.records, s_.log().log_end_offset());
}

TEST_F(RecordsOfThePast, DoNotCountIfTheyWereOnlyDelayed) {
  append({.timestamp = now() - 60'000});
  wait_until_all_are_deleted();
  EXPECT_TRUE(s_.set->early_expiries().empty());
}

TEST_F(RecordsOfThePast, DoNotCountIfTheirSegmentHasRecordsOfThePresent) {
  append({.timestamp = now()});
  append({.timestamp = now() / 1000});
  wait_until_all_are_deleted();
  EXPECT_TRUE(s_.set->early_expiries().empty());
}

}  // namespace
}  // namespace weir::log
