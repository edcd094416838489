#include "replication/partition/follower_watch.h"

#include <gtest/gtest.h>

namespace weir::replication {
namespace {

using Ids = std::vector<BrokerId>;
MonoTime at(int64_t ms) { return MonoTime{ms * 1'000'000}; }

/// Node 2 fetches every 10 ms, each fetch is answered after `answer_ms`.
void fetches(FollowerWatch& w, int64_t from, int64_t until, int64_t answer_ms = 8) {
  for (int64_t ms = from; ms < until; ms += 10) {
    w.asked(2, at(ms));
    w.answered(2, at(ms + answer_ms));
  }
}

}  // namespace

TEST(FollowerWatch, SilenceCountsFromTheLastAnswer) {
  FollowerWatch w(10s);
  fetches(w, 0, 1000);
  w.asked(2, at(1000));
  EXPECT_EQ(w.next_look(), MonoTime::max()) << "a long poll is open";
  EXPECT_TRUE(w.fell_silent(at(60'000)).empty());
  w.answered(2, at(60'000));
  EXPECT_EQ(w.next_look(), at(60'700));
  EXPECT_TRUE(w.fell_silent(at(60'699)).empty());
  EXPECT_EQ(w.fell_silent(at(60'700)), (Ids{2}));
  EXPECT_TRUE(w.fell_silent(at(60'800)).empty()) << "told once";
  EXPECT_EQ(w.silent(), (std::set<BrokerId>{2}));
  EXPECT_TRUE(w.asked(2, at(61'000)));
  EXPECT_FALSE(w.asked(2, at(61'001)));
  EXPECT_TRUE(w.silent().empty());
}

TEST(FollowerWatch, WhereNodesStallTheLimitIsLonger) {
  FollowerWatch w(10s);
  fetches(w, 0, 1000);
  fetches(w, 1400, 2000);  // a pause of 402 ms
  EXPECT_EQ(w.next_look(), at(1998 + 3 * 402));
}

TEST(FollowerWatch, TheLimitDoesNotGrowBeyondASecondAndAHalf) {
  FollowerWatch w(5s);
  int64_t ms = 0;
  std::vector<int64_t> limits;
  for (int round = 0; round < 4; round++) {
    fetches(w, ms, ms + 200);
    ms += 198;
    limits.push_back((w.next_look() - at(ms)).count() / 1'000'000);
    ms += limits.back();
    EXPECT_EQ(w.fell_silent(at(ms)), (Ids{2}));
  }
  EXPECT_EQ(limits, (std::vector<int64_t>{700, 1500, 1500, 1500}));
  fetches(w, ms, ms + 200'000);
  EXPECT_EQ(w.next_look(), at(ms + 199'998 + 700)) << "forgotten after a while";
}

TEST(FollowerWatch, AFollowerThatNeverFetchesIsMissedToo) {
  FollowerWatch w(10s);
  w.expect(3, at(100));
  EXPECT_EQ(w.fell_silent(at(1600)), (Ids{3}));
  io::Leeway leeway;
  FollowerWatch stalled(10s, leeway);
  stalled.expect(3, at(100));
  leeway.on_turn(at(100), at(100));
  leeway.on_turn(at(1600), at(200));
  EXPECT_TRUE(stalled.fell_silent(at(1600)).empty());
}

TEST(FollowerWatch, ANodeIsNotSilentWhileAnyOfItsFetchesIsOpen) {
  FollowerWatch w(10s);
  w.asked(2, at(0));
  w.asked(2, at(1));
  w.answered(2, at(2));
  EXPECT_EQ(w.next_look(), MonoTime::max());
  w.answered(2, at(10));
  EXPECT_EQ(w.next_look(), at(10 + 1500)) << "the limit before it has learned";
}

TEST(FollowerWatch, RecordsFromANodeStandInForItsLateFetchButNotForEver) {
  FollowerWatch w(10s);
  w.asked(2, at(0));
  w.answered(2, at(0));
  for (int64_t ms = 100; ms < 3500; ms += 100) {
    w.on_traffic(2, at(ms));
    EXPECT_TRUE(w.fell_silent(at(ms)).empty()) << ms;
  }
  EXPECT_EQ(w.fell_silent(at(3500)), std::vector<BrokerId>{2});
}

TEST(FollowerWatch, AnAnswerToAnUnknownFetchIsIgnored) {
  FollowerWatch w(10s);
  w.answered(7, at(1));
  EXPECT_EQ(w.next_look(), MonoTime::max());
}

}  // namespace weir::replication
