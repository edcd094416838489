// A start meets a flipped bit anywhere in a log.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/text/diag.h"
#include "base/util/rng.h"
#include "tests/log/log_test_util.h"
#include "tests/sim/sim_fs.h"

namespace weir::log {
namespace {

/// A log of one idempotent producer. The seed decides the sizes, and which batches are written through.
class FlippedBit : public ::testing::TestWithParam<uint64_t> {
 protected:
  static constexpr size_t kBatches = 20;
  static constexpr int kRecords = 3;  // Each batch has this many.

  void SetUp() override {
    diag::set_level(diag::Level::off);
    s_.options.direct_segments = dice_.chance(1, 2);
    s_.options.journal_bytes_initial = 64 * CommitJournal::kBlock;
    s_.options.through_bytes_min = 5000;
    ASSERT_TRUE(s_.open().ok());
    s_.make();
    const size_t checkpoint_after = dice_.below(2 * kBatches);
    for (size_t i = 0; i < kBatches; ++i) {
      const bool large = i > checkpoint_after || dice_.chance(1, 5);
      append(i, large ? 2000 : 30);
      if (i == std::min(checkpoint_after, kBatches - 1)) settle();
    }
  }
  void TearDown() override { diag::set_level(diag::Level::info); }

  void append(size_t number, size_t value_size) {
    const Buffer batch = make_batch({.records = kRecords,
                                     .producer_id = 7,
                                     .sequence = static_cast<int32_t>(number) * kRecords,
                                     .value_size = value_size});
    ASSERT_TRUE(s_.log().append_as_leader(batch, 1).ok());
    batches_.emplace_back(as_string(batch));
    s_.run();
  }
  void settle() {
    for (int second = 0; second < 7; ++second) {
      s_.run(1s);
      s_.set->tick();
    }
  }
  /// In the fields that lead from batch to batch, or in the records.
  void flip(size_t batch) {
    FilePos pos = dice_.chance(1, 2) ? 8 + dice_.below(4) : BatchHeader::kSize + dice_.below(30);
    if (dice_.chance(1, 6)) pos = 16;
    for (size_t i = 0; i < batch; ++i) pos += batches_[i].size();
    const auto bit = static_cast<uint8_t>(1U << dice_.below(8));
    ASSERT_TRUE(s_.world->node(0).fs().rot("/data/log/t-0/" + segment_file_name(0, ".log"), pos, bit).ok());
  }
  void expect_all_but(const std::vector<size_t>& damaged) {
    ASSERT_EQ(s_.log().log_end_offset(), Offset{kBatches} * kRecords);
    for (size_t i = 0; i < kBatches; ++i) {
      const auto read = s_.read(s_.log(), {static_cast<Offset>(i) * kRecords, INT64_MAX, 1, true});
      ASSERT_EQ(read.ok(), std::ranges::count(damaged, i) == 0) << "batch " << i;
      if (read) {
        EXPECT_TRUE(as_string(concat(read->batches)) == batches_[i]) << "batch " << i;
      }
    }
  }
  /// From a replica that has all batches but `lacking`.
  RepairResult repair(std::optional<size_t> lacking) {
    const auto fetch = [&](Offset from, const std::function<void(Buffer)>& done) {
      const auto i = static_cast<size_t>(from / kRecords);
      s_.runtime->defer([=, this] { done(i == lacking ? Buffer() : Buffer::copy_of(as_bytes(batches_.at(i)))); });
    };
    RepairResult result;
    for (int tries = 0; tries < 5 && result.kind == RepairResult::Kind::interrupted; ++tries) {
      s_.set->repair({"t", 0}, {}, fetch, [&](const RepairResult& ended) { result = ended; });
      s_.run(1s);
    }
    settle();
    return result;
  }

  SimLogs s_{"/data/log", GetParam()};
  SplitMix64 dice_{GetParam()};
  std::vector<std::string> batches_;
};
INSTANTIATE_TEST_SUITE_P(Seeds, FlippedBit, ::testing::Range<uint64_t>(1, 25));

TEST_P(FlippedBit, CostsOnlyItsBatchUntilThatIsRepaired) {
  const size_t victim = 1 + dice_.below(kBatches - 1);
  flip(victim);
  ASSERT_TRUE(s_.crash(dice_.chance(1, 2)).ok());
  EXPECT_FALSE(s_.set->lost_end({"t", 0}));
  ASSERT_NO_FATAL_FAILURE(expect_all_but({victim}));
  if (dice_.chance(1, 2)) {
    settle();
    ASSERT_TRUE(s_.close_and_reopen().ok());
  }
  EXPECT_EQ(repair(std::nullopt).kind, RepairResult::Kind::repaired);
  EXPECT_FALSE(s_.log().damaged());
  expect_all_but({});
  EXPECT_EQ(s_.log().producer(7).value().last_sequence, int32_t{kBatches} * kRecords - 1);
}

TEST_P(FlippedBit, ABatchThatNoReplicaHasDoesNotHoldUpTheRepairOfOthers) {
  ASSERT_TRUE(s_.close_and_reopen().ok());
  const size_t lost = 6 + dice_.below(8);
  flip(lost);
  for (const size_t other : {size_t{1}, kBatches - 2}) {
    FilePos pos = BatchHeader::kSize + 5;
    for (size_t i = 0; i < other; ++i) pos += batches_[i].size();
    ASSERT_TRUE(s_.world->node(0).fs().rot("/data/log/t-0/" + segment_file_name(0, ".log"), pos, 1).ok());
  }
  ASSERT_TRUE(s_.crash(false).ok());
  ASSERT_NO_FATAL_FAILURE(expect_all_but({1, lost, kBatches - 2}));
  const RepairResult result = repair(lost);
  EXPECT_EQ(result.kind, RepairResult::Kind::incomplete);
  EXPECT_EQ(result.from, static_cast<Offset>(lost) * kRecords);
  EXPECT_EQ(result.end, result.from + kRecords);
  expect_all_but({lost});
  ASSERT_TRUE(s_.crash(true).ok());
  EXPECT_TRUE(s_.log().damaged());
  expect_all_but({lost});
}

TEST_P(FlippedBit, AWrongProducerIdIsForgottenAlsoIfTheNodeStartsAgainBeforeTheRepair) {
  constexpr FilePos kLastByteOfProducerId = 50;
  FilePos pos = kLastByteOfProducerId;
  for (size_t i = 0; i + 1 < kBatches; ++i) pos += batches_[i].size();
  ASSERT_TRUE(s_.world->node(0).fs().rot("/data/log/t-0/" + segment_file_name(0, ".log"), pos, 8).ok());
  ASSERT_TRUE(s_.crash(false).ok());
  ASSERT_NO_FATAL_FAILURE(expect_all_but({kBatches - 1}));
  EXPECT_EQ(repair(kBatches - 1).kind, RepairResult::Kind::incomplete);  // seals the segment
  ASSERT_TRUE(s_.close_and_reopen().ok());
  EXPECT_EQ(repair(std::nullopt).kind, RepairResult::Kind::repaired);
  EXPECT_FALSE(s_.log().producer(7 ^ 8));
  EXPECT_EQ(s_.log().producer(7).value().last_sequence, int32_t{kBatches} * kRecords - 1);
}

/// Each batch has an index entry. Some have a wrong magic byte at the next start.
class DamagedHeaders : public ::testing::Test {
 protected:
  static constexpr int kBatches = 10;

  static Buffer batch(int sequence) { return make_batch({.producer_id = 7, .sequence = sequence, .value_size = 5000}); }
  void start_with_damage_in(const std::vector<size_t>& damaged) {
    diag::set_level(diag::Level::off);
    s_.config.index_interval_bytes = 4096;
    ASSERT_TRUE(s_.open().ok());
    s_.make();
    for (int i = 0; i < kBatches; ++i) ASSERT_TRUE(s_.log().append_as_leader(batch(i), 1).ok());
    for (int second = 0; second < 7; ++second) {
      s_.run(1s);
      s_.set->tick();
    }
    const std::string path = "/data/log/t-0/" + segment_file_name(0, ".log");
    for (const size_t i : damaged) ASSERT_TRUE(s_.world->node(0).fs().rot(path, i * batch(0).size() + 16, 4).ok());
    ASSERT_TRUE(s_.crash(false).ok());
    ASSERT_EQ(s_.log().log_end_offset(), kBatches);
  }
  void TearDown() override { diag::set_level(diag::Level::info); }

  SimLogs s_{"/data/log", 5};
};

TEST_F(DamagedHeaders, DoNotHideTheBatchesBetweenThem) {
  ASSERT_NO_FATAL_FAILURE(start_with_damage_in({2, 5, 9}));
  std::string readable;
  for (Offset at = 0; at < kBatches; ++at) readable += s_.read(s_.log(), {at, INT64_MAX, 1, true}) ? '+' : '-';
  EXPECT_EQ(readable, "++-++-+++-");
}

TEST_F(DamagedHeaders, KeepIdempotentProducersWaitingOnlyWhileARepairIsExpected) {
  struct Listener final : LogListener {
    void on_durable(Offset) override {}
    void on_storage_failed(const Error&) override {}
    bool expects_repair() const override { return expects; }
    bool expects = true;
  } listener;
  ASSERT_NO_FATAL_FAILURE(start_with_damage_in({kBatches - 1}));
  s_.log().set_listener(&listener);
  EXPECT_EQ(s_.log().append_as_leader(batch(kBatches - 1), 2).code(), ErrorCode::kafka_storage_error);
  EXPECT_TRUE(s_.log().append_as_leader(make_batch({}), 2).ok());
  listener.expects = false;
  EXPECT_TRUE(s_.log().append_as_leader(batch(kBatches - 1), 2).ok());
  s_.log().set_listener(nullptr);
}

TEST(DamagedRecords, AMarkerThatCannotBeReadLeavesTransactionsInDoubtUntilItIsRepaired) {
  diag::set_level(diag::Level::off);
  SimLogs s("/data/log", 4);
  ASSERT_TRUE(s.open().ok());
  const Buffer records = make_batch({.producer_id = 9, .sequence = 0, .transactional = true});
  const Buffer marker = make_marker(9, 0, true);
  s.make();
  for (const Buffer& batch : {records, marker, make_batch({})})
    ASSERT_TRUE(s.log().append_as_leader(batch, 0, PartitionLog::Origin::coordinator).ok());
  for (int second = 0; second < 7; ++second) {
    s.run(1s);
    s.set->tick();
  }
  ASSERT_TRUE(s.world->node(0).fs().rot("/data/log/t-0/" + segment_file_name(0, ".log"), records.size() + 16, 4).ok());
  const auto fetch = [&](Offset, const std::function<void(Buffer)>& done) { s.runtime->defer([=] { done(marker); }); };
  // The first attempt only seals the segment. What the next start finds must not rest on the incomplete state.
  for (int attempt = 0; attempt < 2; ++attempt) {
    ASSERT_TRUE((attempt == 0 ? s.crash(false) : s.close_and_reopen()).ok());
    ASSERT_EQ(s.log().log_end_offset(), 3);
    EXPECT_TRUE(s.log().transactions_suspect());
    s.set->repair({"t", 0}, {}, fetch, [](const RepairResult&) {});
    s.run(1s);
  }
  s.set->tick();
  EXPECT_FALSE(s.log().damaged());
  s.log().set_high_watermark(3);
  EXPECT_EQ(s.log().first_unstable_offset(), std::nullopt);
  diag::set_level(diag::Level::info);
}

}  // namespace
}  // namespace weir::log
