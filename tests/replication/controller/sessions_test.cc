#include <gtest/gtest.h>

#include "replication/controller/broker_sessions.h"

namespace weir::replication {
namespace {

using Ids = std::vector<BrokerId>;
MonoTime at(int64_t ms) { return MonoTime{ms * 1'000'000}; }

/// Brokers 1 and 2, a session of 1600 ms, heartbeats each 200 ms until `until`.
struct Sessions {
  explicit Sessions(int64_t until) {
    for (BrokerId id : {1, 2}) {
      auto b = std::make_shared<BrokerImage>();
      b->id = id;
      b->fenced = false;
      image.brokers[id] = b;
    }
    s.reset(image, at(0));
    for (int64_t ms = 200; ms <= until; ms += 200) beat(1, ms), beat(2, ms);
  }
  void beat(BrokerId id, int64_t ms) { s.contact(id, 1, at(ms)); }
  MetadataImage image;
  io::Leeway leeway;
  BrokerSessions s{std::chrono::milliseconds(1600), leeway};
};

}  // namespace

TEST(SilenceLimit, IsSomeTimesTheLongestPauseWithinItsBounds) {
  SilenceLimit l(800ms, 1600ms);
  EXPECT_EQ(l.limit(), 1600ms);  // knows nothing yet
  int64_t ms = 0;
  for (int i = 0; i < 11; i++) l.heard(at(ms += 200));
  EXPECT_EQ(l.limit(), 800ms);
  l.heard(at(ms += 400));
  EXPECT_EQ(l.limit(), 1200ms);
  l.heard(at(ms += 1100));
  EXPECT_EQ(l.limit(), 1600ms);
  // Forgotten after a minute or two.
  for (int i = 0; i < 700; i++) l.heard(at(ms += 200));
  EXPECT_EQ(l.limit(), 800ms);
  l.forgive(at(ms += 5000));
  l.heard(at(ms += 200));
  EXPECT_EQ(l.limit(), 800ms);
}

TEST(BrokerSessions, ASilentBrokerIsAskedThenSetAsideThenLost) {
  Sessions x(4000);
  x.s.answered(1, at(4000));
  EXPECT_TRUE(x.s.to_ask(x.image, at(4290)).empty());
  EXPECT_EQ(x.s.next_look(x.image), at(4300));
  x.beat(1, 4300);
  EXPECT_EQ(x.s.to_ask(x.image, at(4300)), (Ids{2}));
  EXPECT_TRUE(x.s.to_ask(x.image, at(4310)).empty());  // once
  EXPECT_TRUE(x.s.to_set_aside(x.image, at(4590)).empty());
  EXPECT_EQ(x.s.to_set_aside(x.image, at(4600)), (Ids{2}));
  EXPECT_TRUE(x.s.to_set_aside(x.image, at(4610)).empty());
  EXPECT_EQ(x.s.aside(), (std::set<BrokerId>{2}));
  x.beat(1, 4700);
  EXPECT_TRUE(x.s.expired(x.image, at(4790)).empty());
  EXPECT_EQ(x.s.expired(x.image, at(4800)), (Ids{2}));
  x.beat(2, 4810);
  EXPECT_TRUE(x.s.aside().empty());
  EXPECT_TRUE(x.s.expired(x.image, at(4820)).empty());
}

TEST(BrokerSessions, AnAnswerKeepsItWhereItIsButNotBeyondItsSession) {
  Sessions x(4000);
  x.beat(1, 5600);
  ASSERT_EQ(x.s.to_ask(x.image, at(4300)), (Ids{2}));
  x.s.answered(2, at(4310));
  EXPECT_TRUE(x.s.to_set_aside(x.image, at(4900)).empty());
  EXPECT_TRUE(x.s.expired(x.image, at(4900)).empty());
  ASSERT_EQ(x.s.to_ask(x.image, at(4900)), (Ids{2}));
  x.s.answered(2, at(4910));
  EXPECT_TRUE(x.s.to_set_aside(x.image, at(5590)).empty());
  EXPECT_EQ(x.s.expired(x.image, at(5600)), (Ids{2}));  // its heartbeats do not come through
}

TEST(BrokerSessions, TrafficStandsInOnlyForALateHeartbeatAndNotForEver) {
  Sessions x(4000);
  x.s.on_traffic(2, at(4150));
  EXPECT_EQ(x.s.to_ask(x.image, at(4300)), (Ids{1, 2}));
  for (int64_t ms = 4400; ms < 7600; ms += 200) {
    x.beat(1, ms);
    x.s.on_traffic(2, at(ms));
    EXPECT_TRUE(x.s.expired(x.image, at(ms)).empty()) << ms;
  }
  EXPECT_EQ(x.s.expired(x.image, at(7600)), (Ids{2}));
}

TEST(BrokerSessions, AskedLateItHasAsLongToAnswer) {
  Sessions x(4000);
  ASSERT_EQ(x.s.to_ask(x.image, at(4900)).size(), 2u);  // we stood still
  EXPECT_TRUE(x.s.to_set_aside(x.image, at(5190)).empty());
  EXPECT_EQ(x.s.to_set_aside(x.image, at(5200)).size(), 2u);
}

TEST(BrokerSessions, WhoStallsNowAndThenGetsItsWholeSession) {
  Sessions x(4000);
  for (int64_t ms = 4200; ms <= 4800; ms += 200) x.beat(1, ms);
  x.beat(2, 4700);
  for (int64_t ms = 4900; ms <= 6900; ms += 200) x.beat(2, ms), x.beat(1, ms);
  ASSERT_EQ(x.s.to_ask(x.image, at(7700)).size(), 2u);
  EXPECT_EQ(x.s.to_set_aside(x.image, at(8000)), (Ids{1}));
  EXPECT_EQ(x.s.to_set_aside(x.image, at(8500)), (Ids{2}));
}

TEST(BrokerSessions, AFormerLeaderThatFellSilentIsGivenLittleTime) {
  Sessions x(4000);
  x.s.suspect(1, at(4010));
  EXPECT_EQ(x.s.to_set_aside(x.image, at(4110)), (Ids{1}));
  EXPECT_EQ(x.s.expired(x.image, at(4170)), (Ids{1}));
  x.s.answered(1, at(4171));
  EXPECT_TRUE(x.s.expired(x.image, at(4180)).empty());
}

TEST(BrokerSessions, AFencedBrokerIsNotWatched) {
  Sessions x(4000);
  auto b = std::make_shared<BrokerImage>(*x.image.broker(2));
  b->fenced = true;
  x.image.brokers[2] = b;
  x.beat(1, 9000);
  EXPECT_TRUE(x.s.expired(x.image, at(9000)).empty());
  EXPECT_TRUE(x.s.to_ask(x.image, at(9000)).empty());
  EXPECT_TRUE(x.s.to_set_aside(x.image, at(9000)).empty());
  EXPECT_GT(x.s.next_look(x.image), at(9000));
}

/// A broker that shuts down stops when all others know of its leaders' successors.
TEST(BrokerSessions, TheLowestOffsetIsOfServingBrokersOtherThanTheOneAsked) {
  Sessions x(200);
  x.s.contact(1, 50, at(300));
  x.s.contact(2, 40, at(300));
  EXPECT_EQ(x.s.lowest_offset(x.image, kNoBroker), 40);
  EXPECT_EQ(x.s.lowest_offset(x.image, 2), 50);
  auto b = std::make_shared<BrokerImage>(*x.image.broker(2));
  b->in_controlled_shutdown = true;
  x.image.brokers[2] = b;
  EXPECT_EQ(x.s.lowest_offset(x.image, kNoBroker), 50);
  EXPECT_TRUE(x.s.any_leaving(x.image, 1));
  EXPECT_FALSE(x.s.any_leaving(x.image, 2)) << "itself";
  x.s.find(2)->let_go = true;
  EXPECT_FALSE(x.s.any_leaving(x.image, 1)) << "it may stop already";
}

TEST(BrokerSessions, ANewControllerHasHeardFromNobodyAndWaitsForAWholeSession) {
  Sessions x(4000);
  EXPECT_TRUE(x.s.unheard().empty());
  auto leaving = std::make_shared<BrokerImage>(*x.image.broker(2));
  leaving->in_controlled_shutdown = true;
  x.image.brokers[2] = leaving;
  x.image.offset = 70;
  x.s.reset(x.image, at(5000));
  EXPECT_EQ(x.s.unheard(), (std::set<BrokerId>{1, 2}));
  EXPECT_EQ(x.s.find(1)->shutdown_offset, kNoOffset);
  EXPECT_EQ(x.s.find(2)->shutdown_offset, 69) << "all that was committed before";
  x.beat(1, 5100);
  x.s.registered(2, at(5100));
  EXPECT_TRUE(x.s.unheard().empty());
  EXPECT_TRUE(x.s.expired(x.image, at(6699)).empty());
  EXPECT_EQ(x.s.expired(x.image, at(6700)), (Ids{1, 2}));
}

TEST(BrokerSessions, ASuspectThatIsUnknownIsIgnored) {
  Sessions x(4000);
  x.s.suspect(kNoBroker, at(4010));
  x.s.suspect(9, at(4010));
  EXPECT_EQ(x.s.find(9), nullptr);
  x.s.suspect(2, at(4010));
  EXPECT_EQ(x.s.next_look(x.image), at(4110));
  x.s.to_set_aside(x.image, at(4110));
  EXPECT_EQ(x.s.next_look(x.image), at(4170)) << "when it is lost";
  x.leeway.on_turn(at(4120), at(4120));
  x.leeway.on_turn(at(9120), at(4170));
  EXPECT_TRUE(x.s.expired(x.image, at(9169)).empty());
  EXPECT_EQ(x.s.expired(x.image, at(9170)), (Ids{2}));
}

TEST(BrokerSessions, AResetForgetsBrokersThatAreNoLongerRegistered) {
  Sessions x(4000);
  x.image.brokers.erase(2);
  x.s.reset(x.image, at(4000));
  EXPECT_EQ(x.s.find(2), nullptr);
  EXPECT_NE(x.s.find(1), nullptr);
}

}  // namespace weir::replication
