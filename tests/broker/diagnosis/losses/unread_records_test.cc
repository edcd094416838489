#include "broker/diagnosis/losses/unread_records.h"

#include <gtest/gtest.h>

#include <fmt/format.h>

namespace weir::broker {
namespace {

struct Unread : testing::Test {
  Unread() {
    group.at.log_end = 1000;
    group.at.lag_ms = 1;
    commit(10);
  }
  void commit(Offset offset) {
    group.at.committed = offset;
    group.committed_ms = group.time_ms;
  }
  /// What is found after some seconds, when the log starts at `start`.
  std::string after(int64_t seconds, Offset start) {
    group.time_ms += seconds * 1000;
    group.at.log_start = (on_request ? removed.deleted : removed.expired).end = start;
    reader.look(group);
    std::vector<service::Loss> losses;
    if (reader.suspect()) reader.judge(removed, acknowledged_ms, losses);
    std::string out;
    for (const service::Loss& loss : losses)
      out += fmt::format("{} {}", service::severity_name(loss.severity), loss.count);
    return out;
  }
  UnreadRecords reader;
  UnreadRecords::Look group{.group = "g", .time_ms = 1'000'000};
  RemovedOffsets removed;
  WallMillis acknowledged_ms = 0;
  bool on_request = false;
};

TEST_F(Unread, AGroupThatIsAwayIsNamedOnceAndAgainWhenItReturns) {
  EXPECT_EQ(after(10, 0), "");
  EXPECT_EQ(after(2, 50), "warning 40");
  acknowledged_ms = group.time_ms;
  EXPECT_EQ(after(2, 90), "");
  removed.missed = {{10, 90}};
  commit(1000);
  EXPECT_EQ(after(2, 90), "warning 80");
  EXPECT_FALSE(reader.suspect());
}

TEST_F(Unread, AConsumerThatIsAheadOfItsCommitsLosesOnlyWhatItWasRefused) {
  group.at.member_id = "m";
  removed.missed = {{3, 50}};  // by somebody else
  for (Offset at = 100; at <= 300; at += 100) {
    EXPECT_EQ(after(30, at - 20), "");
    commit(at);
  }
  EXPECT_EQ(after(2, 280), "");
  removed.missed = {{320, 400}};
  commit(450);
  EXPECT_EQ(after(2, 400), "warning 80");
  EXPECT_EQ(after(35, 500), "warning 50") << "it is stuck";
}

TEST_F(Unread, ARefusedReadCountsOnlyForTheGroupsThatLag) {
  group.alone = false;
  removed.missed = {{10, 50}};
  EXPECT_EQ(after(3, 50), "");
  commit(100);
  group.at.lag_ms = 5000;
  EXPECT_EQ(after(1, 50), "warning 40");
}

TEST_F(Unread, AGroupThatCommitsRarelyGetsMoreTime) {
  after(60, 0);
  commit(100);
  EXPECT_EQ(after(65, 150), "");
  EXPECT_EQ(after(30, 150), "warning 50");
}

TEST_F(Unread, AGroupThatHasEndedIsInfo) {
  group.has_ended = true;
  after(1, 0);
  EXPECT_EQ(after(10, 50), "info 40");
}

TEST_F(Unread, ALossDoesNotBecomeHarmlessWithAge) {
  after(1, 0);
  EXPECT_EQ(after(7200, 50), "warning 40");
}

TEST_F(Unread, WhatWasFetchedButNotCommittedIsNotLost) {
  group.at.fetched = 1000;
  after(1, 0);
  EXPECT_EQ(after(300, 50), "");
  EXPECT_EQ(after(400, 50), "warning 40") << "the fetch may be that of another reader with the same client id";
}

TEST_F(Unread, ADeletionOnRequestIsInfo) {
  on_request = true;
  EXPECT_EQ(after(10, 100), "info 90");
}

TEST_F(Unread, MarkersAndAbortedRecordsDoNotCount) {
  group.at.lag_ms = 0;
  EXPECT_EQ(after(10, 11), "");
  reader = {};
  after(1, 0);
  EXPECT_EQ(after(60, 1000), "");
}

TEST_F(Unread, AGroupThatIsMovedBelowTheLogStartLosesNothing) {
  after(1, 8);
  commit(0);
  EXPECT_EQ(after(60, 8), "");
}

}  // namespace
}  // namespace weir::broker
