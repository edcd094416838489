#include "log/producers/producer_state.h"

#include "base/util/rng.h"
#include "tests/log/log_test_util.h"

namespace weir::log {
namespace {

constexpr auto kClient = PartitionLog::Origin::client;
constexpr auto kCoordinator = PartitionLog::Origin::coordinator;
constexpr ProducerId kId = 7;

Buffer batch(int32_t sequence, Offset offset, ProducerEpoch epoch = 0, int records = 1, bool transactional = false) {
  return make_batch({.records = records,
                     .producer_id = kId,
                     .producer_epoch = epoch,
                     .sequence = sequence,
                     .transactional = transactional},
                    offset);
}
BatchHeader header(const Buffer& b) { return BatchHeader(b.data()); }

struct ProducerStateTest : ::testing::Test {
  /// The original's offset of a repetition, kNoOffset for a batch that may follow.
  Result<Offset> judge(const Buffer& b, PartitionLog::Origin origin = kClient) {
    TRY_ASSIGN(auto original, state.check(header(b), origin));
    return original.value_or(kNoOffset);
  }
  std::optional<AbortedTxnEntry> take(const Buffer& b, WallMillis now = 1000) {
    auto aborted = state.update(header(b), now);
    state.check_invariants();
    return aborted;
  }
  /// The marker of a transaction, at an offset.
  Buffer marker(Offset offset, bool commit, int32_t coordinator_epoch = 0, ProducerEpoch epoch = 0) {
    Buffer b = make_marker(kId, epoch, commit, coordinator_epoch);
    wire::set_base_offset(b.mutable_bytes(), offset);
    return b;
  }
  ProducerState state;
};

TEST_F(ProducerStateTest, AnUnknownProducerMayBeginAnywhere) {
  EXPECT_EQ(*judge(batch(0, 0)), kNoOffset);
  EXPECT_EQ(*judge(batch(41, 0)), kNoOffset);
}

TEST_F(ProducerStateTest, SequencesFollowWithoutAGap) {
  take(batch(0, 0, 0, 3));
  EXPECT_EQ(*judge(batch(3, 3)), kNoOffset);
  EXPECT_EQ(judge(batch(4, 3)).code(), ErrorCode::out_of_order_sequence_number);
  EXPECT_EQ(judge(batch(2, 3)).code(), ErrorCode::out_of_order_sequence_number);
  EXPECT_EQ(*judge(batch(4, 3), kCoordinator), kNoOffset);
}

TEST_F(ProducerStateTest, SequencesWrapToZero) {
  take(batch(INT32_MAX - 1, 0, 0, 2));
  EXPECT_EQ(*judge(batch(0, 2)), kNoOffset);
  EXPECT_EQ(judge(batch(1, 2)).code(), ErrorCode::out_of_order_sequence_number);
  take(batch(0, 2, 0, 2));
  EXPECT_EQ(*judge(batch(INT32_MAX - 1, 4, 0, 2)), 0) << "a repetition from before the wrap";
}

TEST_F(ProducerStateTest, OnlyTheLastFiveBatchesAreKnownAgain) {
  for (int i = 0; i < 6; ++i) take(batch(2 * i, 100 + 2 * i, 0, 2));
  EXPECT_EQ(judge(batch(0, 0, 0, 2)).code(), ErrorCode::out_of_order_sequence_number);
  for (int i = 1; i < 6; ++i) EXPECT_EQ(*judge(batch(2 * i, 0, 0, 2)), 100 + 2 * i);
  EXPECT_EQ(judge(batch(10, 0, 0, 1)).code(), ErrorCode::out_of_order_sequence_number) << "part of a batch";
}

TEST_F(ProducerStateTest, ANewEpochBeginsAtZeroAndFencesTheOldOne) {
  take(batch(0, 0, 3));
  EXPECT_EQ(judge(batch(1, 1, 2)).code(), ErrorCode::invalid_producer_epoch);
  EXPECT_EQ(judge(batch(0, 0, 2)).code(), ErrorCode::invalid_producer_epoch) << "a repetition, too";
  EXPECT_EQ(judge(batch(1, 1, 4)).code(), ErrorCode::out_of_order_sequence_number);
  EXPECT_EQ(*judge(batch(0, 1, 4)), kNoOffset);
  take(batch(0, 1, 4));
  EXPECT_EQ(*judge(batch(0, 2, 4)), 1) << "the batch of this epoch, not of the one before";
  EXPECT_EQ(state.find(kId)->batches.size(), 1u);
}

TEST_F(ProducerStateTest, AProducerIsIdleSinceItsLastAppendUnlessItsTransactionIsOpen) {
  take(batch(0, 0), 1000);
  take(batch(1, 1), 1500);
  EXPECT_EQ(state.idle_since(), 1500);
  take(batch(2, 2, 0, 1, true), 1600);
  EXPECT_EQ(state.idle_since(), std::nullopt);
  take(marker(3, true), 1700);
  EXPECT_EQ(state.idle_since(), 1700);
  EXPECT_EQ(state.forget_idlest(), 3);
  EXPECT_EQ(state.size(), 0u);
}

TEST(ProducerState, UndoingBatchesGivesTheStateBeforeThem) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    SplitMix64 random(seed);
    ProducerState state;
    Offset end = 0;
    for (; state.size() <= kFewProducers; ++end)
      state.update(header(make_batch({.producer_id = end, .sequence = 0}, end)), 1000);
    EXPECT_FALSE(state.undo_from(end - 1));
    std::map<Offset, std::vector<uint8_t>> states;  // before each uncommitted batch
    for (int step = 0; step < 150; ++step) {
      states[end] = state.encode(INT64_MAX);
      const auto id = static_cast<ProducerId>(kFewProducers - 3 + random.below(8));
      const auto epoch = static_cast<ProducerEpoch>(step / 40);
      Buffer next = random.chance(1, 3) ? make_marker(id, epoch, random.chance(1, 2), step)
                                        : make_batch({.producer_id = id,
                                                      .producer_epoch = epoch,
                                                      .sequence = step,
                                                      .transactional = random.chance(1, 2)});
      wire::set_base_offset(next.mutable_bytes(), end++);
      state.update(header(next), 2000 + step);
      if (!random.chance(1, 8)) continue;
      end = std::max(states.begin()->first, end - 1 - static_cast<Offset>(random.below(10)));
      ASSERT_TRUE(state.undo_from(end));
      ASSERT_TRUE(state.encode(INT64_MAX) == states.at(end)) << "seed " << seed << ", step " << step;
      state.check_invariants();
    }
    state.on_high_watermark(end);
    EXPECT_FALSE(state.undo_from(end - 1)) << "committed batches are not kept";
  }
}

TEST_F(ProducerStateTest, ASnapshotHoldsAllThatDecides) {
  for (int i = 0; i < 7; ++i) take(batch(3 * i, 3 * i, 2, 3), 1000 + i);
  auto restored = ProducerState::decode(state.encode(21), 21);
  ASSERT_TRUE(restored.ok()) << restored.error().message();
  const ProducerState::Entry& e = *restored->find(kId);
  EXPECT_EQ(e.epoch, 2);
  EXPECT_EQ(e.last_timestamp, 1006);
  EXPECT_EQ(e.last_sequence(), 20);
  ASSERT_EQ(e.batches.size(), 5u);
  EXPECT_EQ(e.batches.front().first_sequence, 6);
  EXPECT_EQ(e.batches.front().base_offset, 6);
  EXPECT_EQ(e.batches.front().last_offset, 8);
  EXPECT_EQ(restored->last_offset_seen(), 18);
  state = std::move(*restored);
  EXPECT_EQ(*judge(batch(6, 0, 2, 3)), 6);
  EXPECT_EQ(*judge(batch(21, 21, 2)), kNoOffset);
  EXPECT_EQ(judge(batch(22, 21, 2)).code(), ErrorCode::out_of_order_sequence_number);
}

TEST_F(ProducerStateTest, ADamagedSnapshotOrOneOfAnotherOffsetIsRefused) {
  take(batch(0, 0));
  const std::vector<uint8_t> whole = state.encode(1);
  EXPECT_FALSE(ProducerState::decode(whole, 2).ok());
  EXPECT_FALSE(ProducerState::decode(ConstBytes(whole).first(whole.size() - 1), 1).ok());
  EXPECT_FALSE(ProducerState::decode({}, 1).ok());
  for (size_t at = 0; at < whole.size(); ++at) {
    std::vector<uint8_t> flipped = whole;
    flipped[at] ^= 1;
    EXPECT_FALSE(ProducerState::decode(flipped, 1).ok()) << "byte " << at;
  }
}

TEST_F(ProducerStateTest, TransactionsAreUnstableUntilTheirMarkerIsCommitted) {
  take(batch(0, 10, 0, 2, true));
  take(batch(2, 12, 0, 1, true));
  EXPECT_EQ(state.first_unstable_offset(), 10);
  EXPECT_EQ(judge(batch(3, 13)).code(), ErrorCode::invalid_txn_state) << "a plain batch in the middle";
  EXPECT_EQ(state.idle_since(), std::nullopt) << "an open transaction is not forgotten";
  auto aborted = take(marker(13, false));
  ASSERT_TRUE(aborted.has_value());
  EXPECT_EQ(aborted->first_offset, 10);
  EXPECT_EQ(aborted->last_offset, 13);
  EXPECT_EQ(aborted->last_stable_offset, 14);
  state.on_high_watermark(13);
  EXPECT_EQ(state.first_unstable_offset(), 10);
  state.on_high_watermark(14);
  EXPECT_FALSE(state.first_unstable_offset().has_value());
  take(batch(3, 14, 0, 1, true));
  EXPECT_FALSE(take(marker(15, true)).has_value()) << "committed";
}

TEST_F(ProducerStateTest, AMarkerOfAnOlderCoordinatorIsRefused) {
  take(batch(0, 0, 0, 1, true));
  take(marker(1, true, 5));
  EXPECT_EQ(judge(marker(2, true, 4), kCoordinator).code(), ErrorCode::transaction_coordinator_fenced);
  EXPECT_EQ(*judge(marker(2, true, 5), kCoordinator), kNoOffset);
}

TEST_F(ProducerStateTest, ASnapshotKeepsOpenTransactions) {
  take(batch(0, 10, 0, 1, true));
  EXPECT_EQ(ProducerState::decode(state.encode(11), 11)->first_unstable_offset(), 10);
}

TEST_F(ProducerStateTest, AFenceCannotKeepATransactionFromEnding) {
  take(batch(0, 10, 0, 1, true));
  EXPECT_EQ(state.fence(header(batch(0, 11, 5)), 11, 1000).code(), ErrorCode::invalid_txn_state);
  EXPECT_EQ(*judge(marker(11, true), kCoordinator), kNoOffset);
}

TEST_F(ProducerStateTest, ASnapshotHasNoBatchThatEndsAboveItsOffset) {
  for (int i = 0; i < 3; ++i) take(batch(i, 10 + i));
  take(batch(3, 13, 0, 2));
  take(make_batch({.producer_id = 9, .sequence = 4}, 15));
  auto read = [&](Offset offset) { return *ProducerState::decode(state.encode(offset), offset); };
  EXPECT_EQ(read(12).find(kId)->last_sequence(), 1);
  EXPECT_EQ(read(12).last_offset_seen(), 11);
  EXPECT_EQ(read(14).find(kId)->last_sequence(), 2);
  EXPECT_EQ(read(15).find(kId)->last_sequence(), 4);
  EXPECT_EQ(read(15).find(9), nullptr);
  EXPECT_EQ(read(16).find(9)->last_sequence(), 4);
  EXPECT_EQ(read(16).last_offset_seen(), 15);
  EXPECT_EQ(read(10).size(), 0u);
}

TEST_F(ProducerStateTest, ASnapshotWithALimitHasTheProducersThatWroteLast) {
  for (auto [id, now] : {std::pair<ProducerId, WallMillis>{1, 1000}, {2, 3000}, {3, 2000}})
    take(make_batch({.producer_id = id, .sequence = 0}, id), now);
  const size_t whole = 36 + 2 * (31 + 5 * 32);
  auto two = ProducerState::decode(state.encode(10, whole), 10);
  EXPECT_EQ(two->size(), 2u);
  EXPECT_EQ(two->find(1), nullptr);
  auto one = ProducerState::decode(state.encode(10, whole - 1), 10);
  EXPECT_EQ(one->size(), 1u);
  EXPECT_NE(one->find(2), nullptr);
  EXPECT_EQ(ProducerState::decode(state.encode(10, 0), 10)->size(), 0u);
}

TEST_F(ProducerStateTest, ClearingKeepsTheHighWatermark) {
  state.on_high_watermark(20);
  state.clear();
  take(batch(0, 10, 0, 1, true));
  take(marker(11, true));
  EXPECT_FALSE(state.first_unstable_offset().has_value()) << "the marker is committed already";
}

TEST_F(ProducerStateTest, AMarkerAtTheHighWatermarkIsNotCommitted) {
  state.on_high_watermark(11);
  take(batch(0, 10, 0, 1, true));
  take(marker(11, true));
  EXPECT_EQ(state.first_unstable_offset(), 10);
  state.on_high_watermark(12);
  EXPECT_FALSE(state.first_unstable_offset().has_value());
}

TEST_F(ProducerStateTest, AnAbortedTransactionHasTheLastStableOffsetOfItsEnd) {
  take(make_batch({.producer_id = 9, .sequence = 0, .transactional = true}, 8));
  take(batch(0, 10, 0, 1, true));
  EXPECT_EQ(take(marker(11, false))->last_stable_offset, 8) << "another transaction is still open";
}

TEST_F(ProducerStateTest, AnOlderMarkerDoesNotLowerTheCoordinatorEpoch) {
  take(marker(0, true, 5));
  take(marker(1, true, 4));
  EXPECT_EQ(judge(marker(2, true, 4), kCoordinator).code(), ErrorCode::transaction_coordinator_fenced);
}

TEST_F(ProducerStateTest, AMarkerOfANewEpochFencesTheOldOne) {
  take(batch(0, 0, 0, 1, true));
  take(marker(1, false, 0, 1));
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(judge(batch(1, 2, 0)).code(), ErrorCode::invalid_producer_epoch);
    EXPECT_EQ(*judge(batch(0, 2, 1)), kNoOffset) << "not a repetition of the old epoch's batch";
    auto restored = ProducerState::decode(state.encode(2), 2);
    ASSERT_TRUE(restored.ok());
    state = std::move(*restored);
  }
}

TEST_F(ProducerStateTest, ASnapshotHasTheTransactionsBelowItsOffset) {
  take(batch(0, 10, 0, 1, true));
  take(marker(11, true));
  take(batch(1, 12));
  take(batch(2, 13, 0, 1, true));
  auto read = [&](Offset offset) { return *ProducerState::decode(state.encode(offset), offset); };
  ProducerState ended = read(13);
  ended.on_high_watermark(11);
  EXPECT_EQ(ended.first_unstable_offset(), 10) << "its marker is at 11";
  ended.on_high_watermark(12);
  EXPECT_FALSE(ended.first_unstable_offset().has_value()) << "the next one begins at 13";
  ProducerState open = read(14);
  open.on_high_watermark(14);
  EXPECT_EQ(open.first_unstable_offset(), 13);
}

}  // namespace
}  // namespace weir::log
