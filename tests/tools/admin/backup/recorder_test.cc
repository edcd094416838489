#include "tools/admin/backup/recorder.h"

#include <gtest/gtest.h>

#include "base/cluster/era.h"
#include "base/wire/record_batch.h"
#include "tests/tools/admin/backup/memory_store.h"

namespace weir::backup {
namespace {

/// The log has a batch for each letter, and a gap for each dot.
struct BackupRecorder : testing::Test {
  const TopicPartition tp{"t", 0};
  MemoryStore store;
  Repository repository{store};
  Manifest stored;
  std::optional<Recorder> recorder;
  std::string log = "abcd";
  BackupPoint point{.catalog = {.topics = {{"t", {}}}}};
  BackupPoint::Range& range = point.partitions[tp];
  Recorder::Fetched upkeep;
  std::optional<Offset> open_from;  // the first offset of a transaction that is open at the point

  void aim() {
    range.end = std::ssize(log);
    range.last_stable = open_from.value_or(range.end);
    ASSERT_TRUE(recorder->aim_at(point));
  }
  void begin(size_t pack_bytes = 100) {
    ASSERT_TRUE(repository.scan());
    recorder.emplace(repository, stored, pack_bytes);
    aim();
  }
  bool fetch(const TopicPartition& from) {
    const auto at = static_cast<Offset>(log.find_first_not_of('.', recorder->next_fetch(from).value()));
    wire::RecordBatchBuilder builder({.base_offset = at});
    builder.append(1, std::nullopt, as_bytes(log).subspan(at, 1));
    const Buffer batch = builder.build();
    return recorder->take(from, {batch, upkeep.compacted, upkeep.compacting, upkeep.purged}).value();
  }
  /// What a restore would write.
  std::string finish() {
    for (const auto& entry : point.partitions)
      while (recorder->next_fetch(entry.first)) EXPECT_TRUE(fetch(entry.first));
    EXPECT_TRUE(recorder->repack().value());
    stored = decode_manifest(encode_manifest(recorder->snapshot().value())).value();
    const SavedPartition& saved = stored.partitions.at(tp);
    std::string letters(saved.end, '.');
    for (const Extent& extent : saved.extents) {
      const std::string pack = repository.get(stored.packs[extent.pack]).value();
      wire::BatchIterator batches(batches_of(pack, extent, saved.start).value());
      while (const auto batch = batches.next())
        letters[batch->base_offset()] = as_string(*wire::RecordIterator::open(*batch)->next()->value)[0];
    }
    return letters;
  }
  std::string back_up(const std::string& now, size_t pack_bytes = 100) {
    log = now;
    begin(pack_bytes);
    return finish();
  }
};

TEST_F(BackupRecorder, AnIncrementReadsOnlyWhatIsNewAndDropsWhatHasExpired) {
  EXPECT_EQ(back_up("abcd"), "abcd");
  range.leader_epoch = 1;
  EXPECT_EQ(back_up("???def"), "abcdef");
  range.start = 3;
  EXPECT_EQ(back_up("...??f"), "...def");
  EXPECT_EQ(stored.packs.size(), 2U);
  range.start = 7;
  EXPECT_EQ(back_up(".......h"), ".......h");
}

TEST_F(BackupRecorder, AnotherHistoryIsNeverChainedToOldRecords) {
  back_up("abcd");
  EXPECT_EQ(back_up("abXYe"), "abXYe");
  EXPECT_EQ(back_up("aZ"), "aZ");
  point.catalog.topics["t"].id = Uuid::from_random(1, 2);
  EXPECT_EQ(back_up("bZc"), "bZc");
  range.leader_epoch = kEraEpochs;
  EXPECT_EQ(back_up("xyc"), "xyc");
}

TEST_F(BackupRecorder, ANewLeaderMustConfirmWhatWasRead) {
  begin();
  EXPECT_TRUE(fetch(tp) && fetch(tp) && fetch(tp));
  log = "aXYZ";
  range.leader_epoch = 1;
  aim();
  EXPECT_EQ(finish(), "aXYZ");
}

TEST_F(BackupRecorder, DamageEndsAPartitionUnlessItsBatchIsStored) {
  back_up("ab");
  log = "a?cde";
  begin();
  EXPECT_TRUE(recorder->pass_damage(tp));
  EXPECT_TRUE(fetch(tp));
  EXPECT_FALSE(recorder->pass_damage(tp));
  EXPECT_EQ(finish(), "abc");
}

TEST_F(BackupRecorder, APartitionWithoutALeaderKeepsItsRecords) {
  back_up("abcd");
  begin();
  range = {.end = kNoOffset};
  ASSERT_TRUE(recorder->aim_at(point));
  EXPECT_EQ(finish(), "abcd");
  EXPECT_EQ(back_up("???de"), "abcde");
}

TEST_F(BackupRecorder, AMissingOrShortPackIsReadAgain) {
  back_up("abcd");
  store.objects.erase(stored.packs[0].name());
  EXPECT_EQ(back_up("abcde"), "abcde");
  store.objects[stored.packs[1].name()].pop_back();
  EXPECT_EQ(back_up("abcde"), "abcde");
}

TEST_F(BackupRecorder, CompactionBetweenBackupsShrinksTheNextOne) {
  back_up("abcd");
  upkeep.compacted = 3;
  EXPECT_EQ(back_up("..cde"), "..cde");
  EXPECT_EQ(back_up("..??ef"), "..cdef");
}

TEST_F(BackupRecorder, CompactionAboveTheCutAsksForALaterCut) {
  begin();
  EXPECT_TRUE(fetch(tp));
  log = "a...bcd";
  upkeep.compacted = upkeep.compacting = 7;
  EXPECT_FALSE(fetch(tp));
  aim();
  EXPECT_EQ(finish(), log);
}

/// A restore aborts that transaction, so none of its values may have replaced an older one.
TEST_F(BackupRecorder, CompactionIntoATransactionThatIsOpenAtTheCutAsksForALaterCut) {
  for (const bool is_increment : {false, true}) {
    for (Offset first_open = 2; first_open <= 4; ++first_open) {
      for (Offset compacting = 0; compacting <= 4; ++compacting) {
        upkeep = {};
        stored = {};
        open_from.reset();
        if (is_increment) back_up("ab");
        log = "abcd";
        open_from = first_open;
        upkeep.compacting = compacting;
        begin();
        EXPECT_EQ(fetch(tp), compacting <= first_open) << first_open << " " << compacting;
        open_from.reset();
        aim();
        EXPECT_EQ(finish(), log);
      }
    }
  }
}

TEST_F(BackupRecorder, AnOpenTransactionIsSavedAndTheNextBackupContinuesIt) {
  open_from = 2;
  EXPECT_EQ(back_up("abcd"), "abcd");
  EXPECT_EQ(back_up("???de"), "abcde");
  open_from.reset();
  EXPECT_EQ(back_up("????ef"), "abcdef");
}

TEST_F(BackupRecorder, AValueDoesNotOutliveItsTombstone) {
  begin();
  EXPECT_TRUE(fetch(tp));
  log = ".b.d";
  upkeep.compacted = upkeep.purged = 3;
  EXPECT_FALSE(fetch(tp));
  aim();
  EXPECT_EQ(finish(), log);
}

TEST_F(BackupRecorder, ATrickleDoesNotGrowTheManifestForEver) {
  for (int i = 0; i < 70; ++i) back_up(log + "x", 1 << 20);
  EXPECT_LT(stored.packs.size(), 10U);
}

TEST_F(BackupRecorder, AFewRecordsDoNotKeepALargePack) {
  for (const bool damaged : {false, true}) {
    stored = {};
    point.catalog.topics["gone"];
    point.partitions[{"gone", 0}] = point.partitions[{"gone", 1}] = {0, 4, 4};
    back_up("abcd", 1 << 20);
    const Blob shared = stored.packs.at(0);
    point.partitions.erase(point.partitions.begin(), point.partitions.find(tp));
    begin(1 << 20);
    if (damaged) store.objects[shared.name()][0] ^= 1;
    EXPECT_EQ(recorder->repack().value(), !damaged);
    aim();
    EXPECT_EQ(finish(), "abcd");
    EXPECT_EQ(stored.packs.at(0).bytes, shared.bytes / 3);
  }
}

}  // namespace
}  // namespace weir::backup
