#include "broker/coordinators/share/share_partition.h"

#include <gtest/gtest.h>

#include <fmt/format.h>

namespace weir::broker {
namespace {

struct Share : testing::Test {
  /// The acquired ranges as "FIRST-LAST/COUNT ".
  std::string acquire(const std::string& member, int64_t records_max, bool exact = false, int32_t range_records = 0) {
    const std::optional<Offset> from = share.next_offset();
    if (!from) return "full";
    std::vector<SharePartition::Batch> read = log;
    std::erase_if(read, [&](const auto& batch) { return batch.end <= *from; });
    std::string text;
    for (const AcquiredRange& r : share.acquire({member, records_max, exact, range_records}, *from, read, now))
      text += fmt::format("{}-{}/{} ", r.first, r.last, r.delivery_count);
    return text;
  }
  ErrorCode acknowledge(const std::string& member, Offset first, Offset last, Acknowledgement type) {
    const AcknowledgementBatch batch{first, last, {static_cast<int8_t>(type)}};
    return share.acknowledge(member, {&batch, 1}, now);
  }
  std::vector<SharePartition::Batch> log{{0, 5}, {5, 10}, {10, 11, true}, {15, 20}};
  SharePartition share{RecordRanges(0)};
  MonoTime now{};
};

TEST_F(Share, MembersGetWholeBatchesUnlessTheyAskForAnExactNumber) {
  EXPECT_EQ(acquire("a", 2), "0-4/1 ");
  EXPECT_EQ(acquire("b", 2, true), "5-6/1 ");
  EXPECT_EQ(acquire("c", 100), "7-9/1 15-19/1 ") << "without the marker and the gap";
}

TEST_F(Share, RangesEndWithTheBatchThatFillsThem) {
  log = {{0, 2}, {2, 4}, {4, 9}, {9, 10}, {10, 12}, {12, 20}};
  EXPECT_EQ(acquire("a", 10, false, 3), "0-3/1 4-8/1 9-9/1 ");
  EXPECT_EQ(acquire("b", 8, true, 1), "10-17/1 ") << "an exact number is one range";
}

TEST_F(Share, TheStartMovesOnlyOverCompleteRecords) {
  acquire("a", 100);
  EXPECT_EQ(acknowledge("a", 5, 9, Acknowledgement::accept), ErrorCode::none);
  EXPECT_EQ(share.records().start(), 0);
  EXPECT_EQ(acknowledge("a", 0, 4, Acknowledgement::reject), ErrorCode::none);
  EXPECT_EQ(share.records().start(), 15);
}

TEST_F(Share, OnlyTheHolderAcknowledgesAndARefusalChangesNothing) {
  acquire("a", 1);
  acquire("b", 1);
  EXPECT_EQ(acknowledge("a", 0, 5, Acknowledgement::accept), ErrorCode::invalid_record_state);
  EXPECT_EQ(acknowledge("a", 4, 0, Acknowledgement::accept), ErrorCode::invalid_request);
  EXPECT_EQ(acknowledge("a", 0, 4, Acknowledgement::release), ErrorCode::none);
  EXPECT_EQ(acquire("b", 1), "0-4/2 ");
}

TEST_F(Share, ALockRunsOutUnlessItIsRenewedAndDeliveriesAreLimited) {
  share.limits.deliveries_max = 2;
  acquire("a", 1);
  now = now + 20s;
  acknowledge("a", 0, 1, Acknowledgement::renew);
  EXPECT_TRUE(share.expire_locks(now = now + 10s));
  EXPECT_EQ(acquire("b", 3), "2-4/2 ");
  EXPECT_TRUE(share.release_all("b"));
  EXPECT_EQ(acquire("b", 1), "5-9/1 ");
}

TEST_F(Share, RecordsInFlightAreLimited) {
  share.limits.locks_max = 10;
  EXPECT_EQ(acquire("a", 10), "0-9/1 ");
  EXPECT_EQ(acquire("b", 10), "full");
  EXPECT_TRUE(share.skip_to(16));
  EXPECT_EQ(acquire("b", 10), "16-19/1 ");
}

}  // namespace
}  // namespace weir::broker
