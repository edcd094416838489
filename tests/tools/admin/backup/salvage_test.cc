#include "tools/admin/backup/salvage.h"

#include <gtest/gtest.h>

#include "base/wire/record_batch.h"
#include "log/txn_marker.h"

namespace weir::backup {
namespace {

/// A pack with one extent, whose batches have two records each.
struct SalvagedPack : testing::Test {
  void append(Buffer batch) {
    wire::set_base_offset(batch.mutable_bytes(), extent.end);
    extent.end = wire::RecordBatchView::parse(batch)->end_offset();
    batches.emplace_back(as_string(batch));
    pack += batches.back();
    extent.bytes = pack.size();
  }
  void add(ProducerId producer = kNoProducerId) {
    wire::RecordBatchBuilder batch({.producer_id = producer, .transactional = producer != kNoProducerId});
    for (const std::string_view value : {"first", "second"}) batch.append(1, std::nullopt, as_bytes(value));
    append(batch.build());
  }
  static std::vector<Offset> bases_of(const std::string& bytes) {
    std::vector<Offset> bases;
    wire::BatchIterator all(as_bytes(bytes));
    while (const auto batch = all.next()) bases.push_back(batch->base_offset());
    return bases;
  }

  std::string pack;
  std::vector<std::string> batches;
  Extent extent;
};

TEST_F(SalvagedPack, AnyFlippedBitCostsAtMostItsBatch) {
  for (int i = 0; i < 4; ++i) add();
  const size_t size = batches[0].size();
  for (size_t bit = 0; bit < 8 * pack.size(); ++bit) {
    std::string damaged = pack;
    damaged[bit / 8] ^= 1 << bit % 8;
    const WholeBatches whole = whole_batches_of(damaged, extent, 0);
    const auto base = static_cast<Offset>(bit / 8 / size * 2);
    const bool in_leader_epoch = bit / 8 % size / 4 == 3;  // the cluster sets its own
    std::vector<Offset> expected{0, 2, 4, 6};
    if (!in_leader_epoch) std::erase(expected, base);
    ASSERT_EQ(bases_of(whole.batches), expected) << bit;
    ASSERT_EQ(whole.lost, (std::vector<OffsetRange>(in_leader_epoch ? 0 : 1, {base, base + 2}))) << bit;
  }
}

TEST_F(SalvagedPack, MayBeCutShortOrMissing) {
  add();
  extent.end += 10;  // compaction has left a hole, which is no loss
  add();
  add();
  const WholeBatches cut = whole_batches_of(pack.substr(0, pack.size() - 1), extent, 0);
  EXPECT_EQ(bases_of(cut.batches), (std::vector<Offset>{0, 12}));
  EXPECT_EQ(cut.lost, (std::vector<OffsetRange>{{14, 16}}));
  EXPECT_EQ(whole_batches_of("", extent, 3).lost, (std::vector<OffsetRange>{{3, 16}}));
}

TEST_F(SalvagedPack, ALostAbortIsNotReplacedByTheNextCommit) {
  add(7);
  add();
  append(log::make_txn_marker(7, 0, {false}, 1));
  const size_t in_marker = pack.size() - 1;
  add(7);
  append(log::make_txn_marker(7, 0, {true}, 1));
  pack[in_marker] ^= 1;
  const WholeBatches whole = whole_batches_of(pack, extent, 0);
  Salvage salvage;
  const TopicPartition tp{"t", 0};
  salvage.scan(tp, as_bytes(whole.batches), whole.lost);
  EXPECT_EQ(salvage.gaps(), (std::vector<Gap>{{tp, {0, 4}, 7}, {tp, {4, 5}}}));
  EXPECT_EQ(bases_of(salvage.apply(tp, as_bytes(whole.batches))), (std::vector<Offset>{2, 5, 7}));
  EXPECT_TRUE(salvage.knows(tp, {4, 5}));
  EXPECT_FALSE(salvage.knows(tp, {2, 5}));
}

}  // namespace
}  // namespace weir::backup
