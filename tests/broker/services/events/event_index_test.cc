#include "broker/services/events/event_index.h"

#include <gtest/gtest.h>

namespace weir::broker {
namespace {

using Kind = EventIndex::Verdict::Kind;
constexpr EventIndex::Range kLog{0, 100};
constexpr uint64_t kCart = 1, kOther = 2;

/// The cart has events 10, 11 and 12 at offsets 3, 5 and 8.
EventIndex index() {
  EventIndex out;
  out.add(kCart, 10, 3);
  out.add(kOther, 10, 4);
  out.add(kCart, 11, 5);
  out.add(kCart, 12, 8);
  return out;
}

void expect(const EventIndex::Verdict& v, Kind kind, Offset version) {
  EXPECT_EQ(v.kind, kind);
  EXPECT_EQ(v.version, version);
}

TEST(EventIndex, AnOpenTransactionHoldsUpOnlyWhatDependsOnIt) {
  EventIndex i = index();
  i.add(kCart, 13, 20, 7);
  i.add(kCart, 14, 21);
  EXPECT_EQ(i.readable(kCart, kLog).end, 20);
  EXPECT_EQ(i.readable(kOther, kLog).end, kLog.end);
  for (const Offset expected : {5, 8, 20, 21}) EXPECT_EQ(i.decide(kCart, expected, {15}, kLog).kind, Kind::undecided);
  EXPECT_EQ(i.decide(kCart, 8, {13}, kLog).kind, Kind::undecided);
  EXPECT_EQ(i.decide(kCart, EventIndex::kAnyVersion, {15}, kLog).kind, Kind::append);
  expect(i.decide(kCart, EventIndex::kAnyVersion, {14}, kLog), Kind::repeated, 21);
  expect(i.decide(kCart, 5, {12}, kLog), Kind::repeated, 8);
  expect(i.decide(kOther, 4, {15}, kLog), Kind::append, 4);
}

TEST(EventIndex, OnlyTheEventsOfACommittedTransactionStay) {
  EventIndex i = index();
  i.add(kCart, 13, 20, 7);
  i.add(kCart, 14, 21, 8);
  i.add(kOther, 15, 22, 9);
  const size_t bytes = i.bytes();
  i.add(99, 16, 23, 7);
  i.end_transaction(7, false);
  i.end_transaction(8, true);
  EXPECT_LT(i.bytes(), bytes);
  EXPECT_EQ(i.find(kCart, 5, 9, false, i.readable(kCart, kLog)).offsets, (std::vector<Offset>{8, 21}));
  EXPECT_EQ(i.version(99, kLog), EventIndex::kNoEvents);
  i.settle_below(22);
  EXPECT_TRUE(i.has_open_transactions());
  i.settle_below(23);
  expect(i.decide(kOther, 22, {17}, kLog), Kind::append, 22);
}

TEST(EventIndex, AppendsOnlyBehindTheExpectedVersion) {
  const EventIndex i = index();
  expect(i.decide(kCart, 8, {13}, kLog), Kind::append, 8);
  expect(i.decide(kCart, 5, {13}, kLog), Kind::conflict, 8);
  expect(i.decide(kCart, EventIndex::kNoEvents, {13}, kLog), Kind::conflict, 8);
  expect(i.decide(kCart, 9, {13}, kLog), Kind::conflict, 8);
  expect(i.decide(kCart, EventIndex::kAnyVersion, {13}, kLog), Kind::append, 8);
  expect(i.decide(3, EventIndex::kNoEvents, {13}, kLog), Kind::append, EventIndex::kNoEvents);
}

TEST(EventIndex, RecognizesWhatWasAppendedBefore) {
  const EventIndex i = index();
  expect(i.decide(kCart, 5, {12}, kLog), Kind::repeated, 8);
  expect(i.decide(kCart, 3, {11}, kLog), Kind::repeated, 5);  // others have followed
  expect(i.decide(kCart, EventIndex::kNoEvents, {10, 11}, kLog), Kind::repeated, 5);
  expect(i.decide(kCart, EventIndex::kAnyVersion, {11, 12}, kLog), Kind::repeated, 8);
  expect(i.decide(kCart, 5, {12, 13}, kLog), Kind::conflict, 8);
  expect(i.decide(kCart, EventIndex::kAnyVersion, {11, 13}, kLog), Kind::conflict, 8);
  expect(i.decide(kOther, EventIndex::kAnyVersion, {11}, kLog), Kind::append, 4);  // ids belong to an entity
}

TEST(EventIndex, FindsPagesOfEvents) {
  const EventIndex i = index();
  using Offsets = std::vector<Offset>;
  EXPECT_EQ(i.find(kCart, -1, 10, false, kLog).offsets, (Offsets{3, 5, 8}));
  EXPECT_FALSE(i.find(kCart, -1, 3, false, kLog).more);
  EXPECT_EQ(i.find(kCart, 3, 1, false, kLog).offsets, Offsets{5});
  EXPECT_TRUE(i.find(kCart, 3, 1, false, kLog).more);
  EXPECT_EQ(i.find(kCart, -1, 1, true, kLog).offsets, Offsets{8});
  EXPECT_TRUE(i.find(kCart, 8, 10, false, kLog).offsets.empty());
  EXPECT_TRUE(i.find(9, -1, 10, false, kLog).offsets.empty());
}

TEST(EventIndex, EventsOutsideTheLogDoNotCount) {
  const EventIndex i = index();
  EXPECT_EQ(i.version(kCart, {0, 8}), 5);  // not committed yet
  EXPECT_EQ(i.version(kCart, {9, 100}), EventIndex::kNoEvents);
  EXPECT_EQ(i.find(kCart, -1, 10, false, {4, 8}).offsets, std::vector<Offset>{5});
  expect(i.decide(kOther, EventIndex::kNoEvents, {1}, {5, 100}), Kind::append, EventIndex::kNoEvents);
}

TEST(EventIndex, KnowsItsSize) {
  EventIndex i;
  for (Offset o = 0; o < 10'000; ++o) i.add(static_cast<uint64_t>(o) % 1000, 1, o);
  EXPECT_GT(i.bytes(), 10'000 * 16u);
  EXPECT_LT(i.bytes(), 10'000 * 48u);
}

}  // namespace
}  // namespace weir::broker
