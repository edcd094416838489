// When tombstones and transaction markers are removed, and what a read_committed consumer sees meanwhile.
#include <map>

#include "base/text/diag.h"
#include "base/wire/aborted_filter.h"
#include "tests/log/log_test_util.h"

namespace weir::log {
namespace {

/// A compacted log whose segments end after a second, and whose tombstones are old after two.
class PurgedLog : public ::testing::Test {
 protected:
  static constexpr ProducerId kProducer = 7;
  using Table = std::map<std::string, std::string>;

  void SetUp() override {
    diag::set_level(diag::Level::off);
    s_.config.cleanup_delete = false;
    s_.config.cleanup_compact = true;
    s_.config.segment_ms = 1000;
    s_.config.min_cleanable_dirty_ratio = 0;
    s_.config.delete_retention_ms = 2000;
    s_.options.scrub = {1 << 20, 1s};
    ASSERT_TRUE(s_.open().ok());
    s_.make().set_listener(&listener_);
  }
  void TearDown() override { diag::set_level(diag::Level::info); }

  Offset append(const wire::RecordBatchBuilder::Options& options, std::string_view key, const char* value) {
    wire::RecordBatchBuilder batch(options);
    batch.append(s_.runtime->wall_now(), as_bytes(key), value ? std::optional(as_bytes(value)) : std::nullopt);
    return s_.log().append_as_leader(batch.build(), 0).value().base_offset;
  }
  Offset put(std::string_view key, const char* value) { return append({}, key, value); }
  void put_in_txn(std::string_view key, const char* value) {
    append({.compression = wire::Compression::gzip,
            .producer_id = kProducer,
            .producer_epoch = 0,
            .base_sequence = sequence_++,
            .transactional = true},
           key, value);
  }
  Offset end_txn(bool commit) {
    const auto origin = PartitionLog::Origin::coordinator;
    return s_.log().append_as_leader(make_marker(kProducer, 0, commit), 0, origin).value().base_offset;
  }
  /// Writes to a key of its own, so that there is a pass every other second.
  void stir(Duration time) {
    for (Duration gone{}; gone < time && s_.world->node(0).running(); gone += 500ms) {
      put("~", "x");
      s_.log().set_high_watermark(s_.log().durable_offset());
      s_.set->tick();
      s_.run(500ms);
    }
  }
  void restart(bool power) {
    s_.world->node(0).cancel_power_off();
    ASSERT_TRUE(s_.crash(power).ok());
    s_.log().set_config(s_.config);
    s_.log().set_listener(&listener_);
  }
  /// Valid until the next call.
  std::vector<BatchHeader> batches() {
    content_ = s_.content(s_.log());
    std::vector<BatchHeader> out;
    for (size_t at = 0; at < content_.size(); at += out.back().size()) out.emplace_back(&as_bytes(content_)[at]);
    return out;
  }
  bool has(Offset offset) {
    return std::ranges::any_of(batches(), [&](BatchHeader b) { return b.base_offset() == offset; });
  }
  ptrdiff_t markers() { return std::ranges::count_if(batches(), &BatchHeader::is_control); }
  Table committed() {
    wire::AbortedFilter filter(s_.log().aborted_txns(0, INT64_MAX));
    Table table;
    for (const BatchHeader b : batches()) {
      const auto view = wire::RecordBatchView::parse(b.bytes()).value();
      if (filter.is_aborted(view) || b.is_control()) continue;
      for (auto records = wire::RecordIterator::open(view).value(); const auto r = records.next();) {
        const std::string key(as_string(*r->key));
        table.erase(key);
        if (r->value && key != "~") table[key] = as_string(*r->value);
      }
    }
    return table;
  }

  RecordingListener listener_;
  SimLogs s_{"/data/log", 11};
  std::string content_;
  int32_t sequence_ = 0;
};

TEST_F(PurgedLog, ACommitMarkerStaysAsLongAsARecordOfItsTransaction) {
  put_in_txn("a", "1");
  put_in_txn("b", "1");
  const Offset marker = end_txn(true);
  put_in_txn("a", "2");
  end_txn(true);
  const auto keeps_it = [&] {
    stir(15s);
    EXPECT_FALSE(has(0));
    EXPECT_TRUE(has(marker));
  };
  EXPECT_TRUE(fails_with(&Mutations::compact_marker_before_records, keeps_it));
  keeps_it();
  put("b", "3");
  stir(15s);
  EXPECT_FALSE(has(marker));
  EXPECT_EQ(committed(), (Table{{"a", "2"}, {"b", "3"}}));
}

TEST_F(PurgedLog, TombstonesAndMarkersStayUntilEveryReplicaHasThem) {
  put("gone", "1");
  put_in_txn("a", "1");
  const Offset commit = end_txn(true);
  const Offset tombstone = put("gone", nullptr);
  put_in_txn("a", "aborted");
  const Offset abort = end_txn(false);
  put_in_txn("a", "2");
  end_txn(true);
  listener_.replicated = commit;
  const auto keeps_them = [&] {
    stir(15s);
    EXPECT_FALSE(has(0) || has(1)) << "other records go";
    EXPECT_TRUE(has(commit) && has(tombstone) && has(abort));
  };
  EXPECT_TRUE(fails_with(&Mutations::compact_ignores_replicas, keeps_them));
  keeps_them();
  EXPECT_EQ(s_.log().purged_offset(), 0);
  for (const Offset offset : {commit, tombstone, abort}) {
    EXPECT_TRUE(has(offset));
    listener_.replicated = offset + 1;
    stir(5s);
    EXPECT_FALSE(has(offset));
    EXPECT_EQ(s_.log().purged_offset(), offset + 1);
  }
  EXPECT_EQ(committed(), (Table{{"a", "2"}}));
}

TEST_F(PurgedLog, ALogThatKnowsNoReplicasKeepsItsTombstones) {
  s_.log().set_listener(nullptr);
  const Offset tombstone = put("gone", nullptr);
  stir(15s);
  EXPECT_TRUE(has(tombstone));
}

TEST_F(PurgedLog, AReplicaThatIsAddedDuringAPassKeepsTheTombstone) {
  const Offset tombstone = put("gone", nullptr);
  struct AddsAReplica : RecordingListener {
    Offset replicated_offset() const override {
      const auto rewritten = disk->read_file("/data/log/t-0/" + segment_file_name(0, kCompactedSuffix));
      return rewritten && !rewritten->empty() ? 0 : INT64_MAX;
    }
    io::Disk* disk = nullptr;
  } adds;
  adds.disk = &s_.runtime->disk();
  s_.log().set_listener(&adds);
  stir(15s);
  EXPECT_TRUE(has(tombstone));
  s_.log().set_listener(&listener_);
  stir(5s);
  EXPECT_FALSE(has(tombstone));
}

TEST_F(PurgedLog, ThePurgedOffsetSurvivesACrashAndEndsWithTheLog) {
  put("a", "1");
  const Offset tombstone = put("gone", nullptr);
  stir(15s);
  restart(true);
  EXPECT_EQ(s_.log().purged_offset(), tombstone + 1);
  ASSERT_TRUE(s_.log().truncate_fully_and_start_at(0).ok());
  EXPECT_EQ(s_.log().purged_offset(), 0);
  s_.log().note_purged(5);
  ASSERT_TRUE(s_.log().append_as_follower(make_batch({}, 9, 0)).ok());
  s_.run();
  restart(true);
  EXPECT_EQ(s_.log().purged_offset(), 5) << "what the leader had purged";
}

TEST_F(PurgedLog, AbortMarkersGoAndTheirSegmentsAreJoined) {
  for (int i = 0; i < 40; ++i) {
    put_in_txn("k" + std::to_string(i % 3), std::to_string(i).c_str());
    if (i % 5 == 0) stir(1500ms);  // the marker is in a later segment
    end_txn(i % 2 == 0);
  }
  stir(15s);
  EXPECT_EQ(markers(), 3) << "those of the last values";
  EXPECT_TRUE(s_.log().aborted_txns(0, INT64_MAX).empty());
  EXPECT_LE(s_.log().segments().size(), 4u);
  for (const BatchHeader b : batches()) EXPECT_TRUE(b.record_count() > 0 || (b.size() == 61 && b.codec() == 0));
  restart(true);
  stir(5s);
  EXPECT_FALSE(s_.log().damaged());
  EXPECT_TRUE(s_.log().aborted_txns(0, INT64_MAX).empty());
  EXPECT_EQ(s_.log().producer(kProducer).value().last_sequence, 39);
  EXPECT_EQ(committed(), (Table{{"k0", "36"}, {"k1", "34"}, {"k2", "38"}}));
}

TEST_F(PurgedLog, APowerFailureNeitherShowsAbortedRecordsNorHidesCommittedOnes) {
  Table expected;
  for (uint64_t change = 1; change < 150 && !HasFailure(); ++change) {
    SCOPED_TRACE(change);
    const std::string key = "k" + std::to_string(change % 4), value = std::to_string(change);
    put_in_txn(key, "aborted");
    end_txn(false);
    put_in_txn(key, value.c_str());
    end_txn(true);
    expected[key] = value;
    s_.run();
    s_.world->node(0).power_off_at_disk_change(change);
    stir(4s);
    restart(true);
    EXPECT_EQ(committed(), expected);
    EXPECT_FALSE(s_.log().damaged());
  }
  stir(15s);
  EXPECT_EQ(markers(), 4);
}

TEST_F(PurgedLog, AnOldSnapshotDoesNotReopenATransactionWhoseMarkerIsGone) {
  s_.config.segment_bytes = 1000;
  s_.log().set_config(s_.config);
  const std::string large(600, 'v');  // no two segments are joined
  put_in_txn("a", "1");
  put("first", large.c_str());
  const Offset second = put("second", large.c_str());
  ASSERT_EQ(s_.log().segments().back().base_offset, second);
  const Offset marker = end_txn(true);
  const Offset kept = put("b", "1");
  put_in_txn("a", "2");
  end_txn(true);
  put("third", large.c_str());
  stir(20s);
  ASSERT_FALSE(has(0) || has(marker));
  ASSERT_TRUE(s_.log().truncate_to(kept + 1).ok());
  EXPECT_EQ(s_.log().first_unstable_offset(), std::nullopt);
}

}  // namespace
}  // namespace weir::log
