#include "log/upkeep/segment_repair.h"

#include "base/text/diag.h"
#include "tests/log/log_test_util.h"
#include "tests/sim/sim_fs.h"

namespace weir::log {
namespace {

using Kind = RepairResult::Kind;

/// A log of several segments with one record per batch, none of them in memory, and a stand-in for another replica.
class RepairedLog : public ::testing::Test {
 protected:
  static constexpr Offset kBatches = 200;

  void SetUp() override {
    diag::set_level(diag::Level::off);
    s_.options.direct_segments = true;
    ASSERT_NO_FATAL_FAILURE(s_.open_with_segments(kBatches));
    s_.run();
    s_.log().set_high_watermark(kBatches);
    intact_ = other_ = s_.content(s_.log());
    batch_ = intact_.size() / kBatches;
    ASSERT_TRUE(s_.close_and_reopen().ok());
    s_.log().set_config(s_.config);
  }
  void TearDown() override { diag::set_level(diag::Level::info); }

  sim::SimFs& fs() { return s_.world->node(0).fs(); }
  Offset base(size_t segment) { return s_.log().segments().at(segment).base_offset; }
  static std::string path(Offset base, const char* suffix = ".log") {
    return "/data/log/t-0/" + segment_file_name(base, suffix);
  }
  /// Flips a bit at this byte of the batch, and lets a reader find that.
  void rot(Offset offset, size_t byte = 100) {
    Offset segment = 0;
    for (const SegmentInfo& s : s_.log().segments()) segment = s.base_offset <= offset ? s.base_offset : segment;
    ASSERT_TRUE(fs().rot(path(segment), static_cast<size_t>(offset - segment) * batch_ + byte, 1).ok());
    ASSERT_FALSE(s_.read(s_.log(), {offset, INT64_MAX, 1, true}).ok());
    ASSERT_TRUE(s_.log().damaged());
  }
  void begin_repair() {
    result_.reset();
    const auto fetch = [this](Offset from, std::function<void(Buffer)> done) {
      asked_.push_back(from);
      const size_t at = std::min(other_.size(), static_cast<size_t>(from) * batch_);
      s_.runtime->defer([done, bytes = other_.substr(at, 2 * batch_)] { done(Buffer::copy_of(as_bytes(bytes))); });
    };
    s_.set->repair({"t", 0}, skip_, fetch, [this](RepairResult result) { result_ = result; });
  }
  RepairResult repair() {
    for (int tries = 0; tries < 5 && (tries == 0 || result_.value().kind == Kind::interrupted); ++tries) {
      begin_repair();
      s_.run(1s);
    }
    return result_.value();
  }
  void expect_whole() {
    EXPECT_FALSE(s_.log().damaged());
    EXPECT_TRUE(s_.content(s_.log()) == intact_);
    ASSERT_TRUE(s_.crash(true).ok());
    EXPECT_TRUE(s_.content(s_.log()) == intact_) << "after a power failure";
  }

  SimLogs s_{"/data/log", 7};
  std::string intact_, other_;
  size_t batch_ = 0;
  std::vector<Offset> asked_, skip_;
  std::optional<RepairResult> result_;
};

TEST_F(RepairedLog, OnlyTheDamagedRecordsAreFetched) {
  for (const size_t byte : {7u, 10u, 15u, 16u, 100u}) {  // offset, length, epoch, magic, a record
    SCOPED_TRACE(byte);
    asked_.clear();
    const Offset victim = base(1) + 5;
    rot(victim, byte);
    const RepairResult result = repair();
    EXPECT_EQ(std::tuple(result.kind, result.from, result.end), std::tuple(Kind::repaired, base(1), base(2)));
    EXPECT_EQ(asked_.at(0), victim);
    EXPECT_LT(static_cast<size_t>(asked_.back() - victim) * batch_, LogConfig().index_interval_bytes)
        << "until the index helps";
    expect_whole();
  }
}

TEST_F(RepairedLog, TheActiveSegmentIsSealedFirst) {
  rot(kBatches - 2);
  EXPECT_EQ(repair().kind, Kind::repaired);
  expect_whole();
}

TEST_F(RepairedLog, SegmentsAreRepairedOneByOne) {
  rot(base(2));
  rot(base(1) - 1);
  skip_ = {base(1) - 1};
  EXPECT_EQ(repair().from, base(2));
  EXPECT_EQ(repair().kind, Kind::interrupted);
  EXPECT_TRUE(s_.log().damaged());
  skip_.clear();
  EXPECT_EQ(repair().from, 0);
  expect_whole();
}

TEST_F(RepairedLog, LostFilesAreFetched) {
  for (const size_t segment : {0u, 2u}) {
    const std::string lost = path(base(segment));
    s_.close();
    ASSERT_TRUE(s_.runtime->disk().remove(lost).ok());
    ASSERT_TRUE(s_.open().ok());
    ASSERT_TRUE(s_.log().damaged());
    EXPECT_EQ(repair().kind, Kind::repaired);
    expect_whole();
  }
}

TEST_F(RepairedLog, WithoutASourceTheDamageIsLocatedAndRemembered) {
  other_.clear();
  for (const Offset offset : {9, 8, 7, 6, 5, 20}) rot(offset);
  const RepairResult result = repair();
  EXPECT_EQ(std::tuple(result.kind, result.from, result.end), std::tuple(Kind::incomplete, 5, 10));
  EXPECT_FALSE(*s_.runtime->disk().exists(path(0, kRepairedSuffix)));
  s_.set->tick();
  s_.run();
  ASSERT_TRUE(s_.crash(true).ok());
  EXPECT_TRUE(s_.log().damaged());
  // The way out for a log without other replicas.
  ASSERT_TRUE(s_.log().advance_log_start(21).ok());
  EXPECT_EQ(repair().kind, Kind::repaired);
  intact_.erase(0, 21 * batch_);
  s_.set->tick();
  s_.run();
  expect_whole();
  EXPECT_FALSE(s_.log().damaged());
}

TEST_F(RepairedLog, DamageThatATruncationRemovedStaysGoneAfterACrash) {
  const Offset last = s_.log().segments().back().base_offset;
  rot(last);
  s_.set->tick();  // stores the damage
  s_.run();
  ASSERT_TRUE(s_.log().truncate_to(last).ok());
  s_.run();
  ASSERT_TRUE(s_.crash(true).ok());
  s_.log().set_config(s_.config);
  ASSERT_TRUE(s_.log().append_as_leader(make_batch({.timestamp = 2000}), 0).ok());
  ASSERT_EQ(s_.log().segments().back().base_offset, last);
  EXPECT_FALSE(s_.log().damaged());
}

TEST_F(RepairedLog, RecordsOfAnotherHistoryAreRefused) {
  rot(5);
  other_[5 * batch_ + 15] = 1;  // the leader epoch
  EXPECT_EQ(repair().kind, Kind::impossible);
  EXPECT_TRUE(s_.log().damaged());
  EXPECT_TRUE(s_.read(s_.log(), {10, INT64_MAX, 1, true}).ok());
}

TEST_F(RepairedLog, RecordsOfAReplicaThatCompactedMoreAreRefused) {
  s_.config.cleanup_compact = true;
  s_.log().set_config(s_.config);
  rot(5);
  other_.erase(5 * batch_, batch_);  // it may have been a tombstone
  EXPECT_EQ(repair().kind, Kind::impossible);
  other_ = intact_;
  EXPECT_EQ(repair().kind, Kind::repaired);
  expect_whole();
}

TEST_F(RepairedLog, DeletingTheDamagedRecordsMendsACompactedLog) {
  s_.config.cleanup_compact = true;
  s_.log().set_config(s_.config);
  rot(5);
  ASSERT_TRUE(s_.log().advance_log_start(10).ok());
  EXPECT_EQ(repair().kind, Kind::repaired);
}

TEST_F(RepairedLog, ATruncationThatCannotRebuildTheProducersIsDurableAndNeedsAWholeCopy) {
  const Offset cut = kBatches + 20;  // so far into the segment that the index leads past its first batch
  while (s_.log().log_end_offset() <= cut)
    ASSERT_TRUE(s_.log().append_as_leader(make_batch({.timestamp = 2000, .value_size = 300}), 0).ok());
  ASSERT_TRUE(s_.log().append_as_leader(make_batch({.timestamp = 2000, .producer_id = 9, .sequence = 0}), 0).ok());
  ASSERT_TRUE(s_.close_and_reopen().ok());
  const Offset last = s_.log().segments().back().base_offset;
  ASSERT_TRUE(fs().rot(path(last), 16, 0x40).ok());  // the magic byte of the first batch
  ASSERT_TRUE(s_.log().truncate_to(cut).ok());
  s_.run();
  EXPECT_EQ(repair().kind, Kind::impossible);
  s_.set->tick();
  s_.run();
  ASSERT_TRUE(s_.crash(true).ok());
  EXPECT_LE(s_.log().log_end_offset(), cut);
  EXPECT_TRUE(s_.log().damaged());
  ASSERT_TRUE(s_.log().truncate_fully_and_start_at(0).ok());
  EXPECT_FALSE(s_.log().damaged());
}

TEST_F(RepairedLog, ALostListOfAbortedTransactionsStaysSuspectUntilAStartRebuildsIt) {
  ASSERT_TRUE(s_.log().append_as_leader(make_batch({.producer_id = 9, .sequence = 0, .transactional = true}), 0).ok());
  const auto fill_segment = [&] {
    for (const size_t before = s_.log().segments().size(); s_.log().segments().size() == before;)
      ASSERT_TRUE(s_.log().append_as_leader(make_batch({.value_size = 300}), 0).ok());
  };
  fill_segment();
  ASSERT_TRUE(s_.log().append_as_leader(make_marker(9, 0, false), 0, PartitionLog::Origin::coordinator).ok());
  const Offset with_marker = s_.log().segments().back().base_offset;
  fill_segment();
  fill_segment();
  s_.close();
  ASSERT_TRUE(s_.runtime->disk().remove(path(with_marker, ".txnindex")).ok());
  ASSERT_TRUE(fs().rot(path(0), 100, 1).ok());
  ASSERT_TRUE(s_.open().ok());
  ASSERT_TRUE(s_.log().advance_log_start(base(1)).ok());
  EXPECT_TRUE(s_.log().damaged() && s_.log().transactions_suspect()) << "although the damaged segment is deleted";
  EXPECT_EQ(repair().kind, Kind::impossible);
  s_.set->tick();
  ASSERT_TRUE(s_.close_and_reopen().ok());
  EXPECT_FALSE(s_.log().damaged());
  EXPECT_EQ(s_.log().aborted_txns(base(0), INT64_MAX).size(), 1u);
}

TEST_F(RepairedLog, APowerFailureAtAnyStepLosesNothing) {
  for (uint64_t change = 1; !result_; ++change) {
    SCOPED_TRACE(change);
    const Offset victim = base(1) + 5;
    if (s_.read(s_.log(), {victim, INT64_MAX, 1, true}).ok()) rot(victim);
    s_.world->node(0).power_off_at_disk_change(change);
    begin_repair();
    s_.run(1s);
    ASSERT_TRUE(s_.crash(true).ok());
    EXPECT_FALSE(*s_.runtime->disk().exists(path(base(1), kRepairedSuffix)));
    for (Offset at = 0; at < kBatches; ++at)
      ASSERT_TRUE(at == victim || s_.read(s_.log(), {at, at + 1, 1, true}).ok()) << at;
    if (result_ && result_->kind == Kind::interrupted) result_.reset();
    ASSERT_LT(change, 100u);
  }
  EXPECT_EQ(result_->kind, Kind::repaired);
  expect_whole();
}

TEST_F(RepairedLog, ARepairEndsIfItsLogIsTruncatedOrRemoved) {
  rot(5);
  begin_repair();
  ASSERT_TRUE(s_.log().truncate_to(kBatches - 1).ok());
  s_.run(1s);
  EXPECT_EQ(result_.value().kind, Kind::interrupted);
  begin_repair();
  ASSERT_TRUE(s_.set->remove({"t", 0}).ok());
  s_.run(1s);
  EXPECT_EQ(result_.value().kind, Kind::interrupted);
}

}  // namespace
}  // namespace weir::log
