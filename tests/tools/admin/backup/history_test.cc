#include "tools/admin/backup/history.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/cluster/era.h"
#include "base/cluster/own_topics.h"
#include "base/cluster/topic_lineage.h"
#include "tests/tools/admin/backup/memory_store.h"
#include "tools/admin/backup/prune.h"
#include "tools/admin/backup/restore_choice.h"

namespace weir::backup {
namespace {

/// A cluster whose topics have one partition, and its target. Backup N is made at time N.
struct BackupHistories : testing::Test {
  using Numbers = std::vector<int64_t>;
  using Kind = copy::Break::Kind;

  void create(const std::string& topic, Offset end) {
    ++ids;
    cluster[topic] = {.topic_id = Uuid::from_random(ids << 48, ids), .end = end};
  }
  /// Returns what the metadata keeps of its partition.
  wire::PartitionHistory& remove(const std::string& topic) {
    const SavedPartition last = cluster.extract(topic).mapped();
    wire::TopicHistory& history = (*evidence.topics)[last.topic_id];
    history.deleted = true;
    history.partitions.resize(1);
    history.partitions[0].reporter = 1;
    history.partitions[0].end = last.end;
    return history.partitions[0];
  }
  void lose_disks() {
    cluster.clear();
    evidence.topics->clear();
    disks += "+";
  }
  void restore(const std::string& topic, int64_t number, const std::string& ending = "") {
    SavedPartition& saved = cluster[topic] = open().manifest(number).value().partitions.at({topic, 0});
    while (evidence.topics->contains(saved.topic_id)) saved.topic_id = next_in_lineage(saved.topic_id);
    saved.leader_epoch = ++eras * kEraEpochs;
    (*evidence.topics)[saved.topic_id].restored_from = fmt::format("restore:{0}-{0}{1}", number, ending);
  }
  Repository& open() {
    EXPECT_TRUE(repository.scan().ok());
    return repository;
  }
  /// Returns the kinds of its breaks.
  std::vector<Kind> back_up() {
    Numbers numbers = open().numbers();
    const int64_t number = numbers.empty() ? 1 : numbers.back() + 1;
    OpenBackup now{{number, number, cluster_id},
                   {.internal_topic_ids = {disks}, .state_losses = evidence.state_losses()}};
    for (auto [name, saved] : cluster) {
      now.catalog.topics[name] = {saved.topic_id, 1, 1};
      saved.extents.clear();
      if (saved.start < saved.end) {
        wire::RecordBatchBuilder batch({.base_offset = saved.start});
        batch.extend_to(saved.end - 1);
        const std::string pack(as_string(batch.build().bytes()));
        saved.extents = {{now.manifest.packs.size(), 0, pack.size(), saved.start, saved.end, 1}};
        store.objects[now.manifest.packs.emplace_back(Blob::of(pack)).name()] = pack;
      }
      now.manifest.partitions[{name, 0}] = saved;
    }
    const copy::Breaks breaks = continue_history(predecessor_of(repository, cluster_id).value(), now, evidence,
                                                 numbers);
    evidence.diverged.clear();
    evidence.epoch_ends.clear();
    if (records_breaks) now.catalog.breaks = breaks;
    now.manifest.catalog = copy::catalog_json(now.catalog);
    store.objects[manifest_name(number)] = encode_manifest(now.manifest);
    numbers.push_back(number);
    store.objects[kIndexObject] = encode_index(numbers);
    std::vector<Kind> kinds;
    kinds.reserve(breaks.size());
    for (const copy::Break& at : breaks) kinds.push_back(at.kind);
    return kinds;
  }
  Numbers kept(bool removes = false) {
    Repository pruned(store);
    return prune_backups(pruned, {.dry_run = !removes}).value().kept;
  }
  /// The backup that a restore takes, or 0 if the user must choose.
  int64_t choice(const char* topics = "") {
    options.topics = copy::TopicPattern::parse(topics).value();
    copy::Topics present;
    for (const auto& [name, saved] : cluster) present[name].id = saved.topic_id;
    warnings.clear();
    const auto chosen = choose_backup(open(), options, present, warnings);
    if (chosen) return chosen->number;
    EXPECT_TRUE(chosen.error().detail.ends_with("Choose one with --backup")) << chosen.error().detail;
    return 0;
  }

  MemoryStore store;
  Repository repository{store};
  std::map<std::string, SavedPartition> cluster;
  Evidence evidence{.topics = std::map<Uuid, wire::TopicHistory>()};
  std::string cluster_id = "one", disks = "disks";
  uint64_t ids = 0;
  int32_t eras = 0;
  bool records_breaks = true;
  RestoreOptions options;
  std::vector<std::string> warnings;
};

TEST_F(BackupHistories, ALossOfOnePartitionKeepsItsLastBackupUntilThatIsRestored) {
  create("orders", 100);
  create("other", 100);
  back_up();
  back_up();
  cluster["orders"].end = 0;
  EXPECT_EQ(back_up(), std::vector{Kind::loss});
  cluster["orders"].end = 5000;
  back_up();
  EXPECT_EQ(kept(true), (Numbers{2, 4})) << "new records do not replace the lost ones";
  EXPECT_EQ(choice(), 0);
  EXPECT_EQ(choice("orders"), 0);
  EXPECT_EQ(choice("other"), 4);
  remove("orders");
  restore("orders", 2, "-until-1");
  back_up();
  EXPECT_EQ(kept(), (Numbers{2, 5}));
  EXPECT_EQ(choice(), 5) << "the user has chosen";
  remove("orders");
  restore("orders", 2);
  back_up();
  EXPECT_EQ(kept(true), Numbers{6});
  EXPECT_TRUE(back_up().empty());
}

TEST_F(BackupHistories, ADiskThatWasSetBackIsALossAlthoughTheMetadataKnowsNone) {
  create("orders", 100);
  back_up();
  cluster["orders"].end = 200;
  evidence.diverged = {{"orders", 0}};
  create("young", 10);
  EXPECT_EQ(back_up(), std::vector{Kind::loss});
  cluster.erase("young");
  EXPECT_EQ(back_up(), (std::vector{Kind::loss, Kind::loss}));
  EXPECT_EQ(kept(), (Numbers{1, 2, 3}));
}

TEST_F(BackupHistories, ADeletionLetsBackupsGoUnlessALossCameFirst) {
  for (const char* topic : {"a", "b", "c"}) create(topic, 100);
  back_up();
  remove("a");
  EXPECT_EQ(back_up(), std::vector{Kind::deletion});
  EXPECT_EQ(kept(), Numbers{2});
  EXPECT_EQ(choice(), 2);
  (*evidence.topics)[cluster["b"].topic_id].partitions = {{.loss_epoch = 3}};
  remove("b");
  EXPECT_EQ(back_up(), (std::vector{Kind::deletion, Kind::loss}));
  EXPECT_EQ(kept(), (Numbers{2, 3}));
}

TEST_F(BackupHistories, ALostPartitionThatWasFilledAgainIsALoss) {
  struct Case {
    LeaderEpoch loss_epoch;
    Offset epoch_end, start;
    bool is_loss;
  };
  for (const Case& c : std::vector<Case>{{2, kNoOffset, 0, true},
                                         {0, 0, 0, true},
                                         {2, 150, 150, true},
                                         {2, 100, 0, false},
                                         {0, kNoOffset, 0, false}}) {
    SCOPED_TRACE(fmt::format("{} {} {}", c.loss_epoch, c.epoch_end, c.start));
    store = {};
    create("accounts", 100);
    back_up();
    SavedPartition& accounts = cluster["accounts"];
    accounts = {.topic_id = accounts.topic_id, .start = c.start, .end = 200, .leader_epoch = 2};
    (*evidence.topics)[accounts.topic_id].partitions = {{.loss_epoch = c.loss_epoch}};
    if (c.epoch_end >= 0) evidence.epoch_ends[{"accounts", 0}] = c.epoch_end;
    back_up();
    back_up();
    EXPECT_EQ(kept(), (c.is_loss ? Numbers{1, 3} : Numbers{3}));
  }
}

TEST_F(BackupHistories, ADeletionIsInDoubtUntilANodeTellsThatItHadTheRecords) {
  for (const char* topic : {"leaderless", "other"}) create(topic, 100);
  back_up();
  wire::PartitionHistory& history = remove("leaderless");
  history.end = kNoOffset;
  EXPECT_TRUE(evidence.awaits_ends(open().manifest(1).value()));
  EXPECT_EQ(back_up(), std::vector{Kind::doubt});
  back_up();
  EXPECT_EQ(kept(true), (Numbers{1, 3}));
  EXPECT_EQ(choice("leaderless"), 1);
  history.end = 99;
  back_up();
  EXPECT_EQ(kept(), (Numbers{1, 4}));
  history.end = 100;
  back_up();
  EXPECT_EQ(kept(), Numbers{5});
}

TEST_F(BackupHistories, ADeletedPartitionThatEndedBelowItsBackupWasLost) {
  for (const char* topic : {"emptied", "other"}) create(topic, 100);
  back_up();
  remove("emptied").end = 0;
  EXPECT_EQ(back_up(), std::vector{Kind::loss});
}

TEST_F(BackupHistories, WithoutEndsADeletionIsInDoubtUntilItsTopicIsRestored) {
  for (const char* topic : {"orders", "other"}) create(topic, 100);
  create("empty", 0);
  back_up();
  for (const char* topic : {"orders", "empty"})
    (*evidence.topics)[cluster.extract(topic).mapped().topic_id].deleted = true;
  EXPECT_EQ(back_up(), (std::vector{Kind::deletion, Kind::doubt}));
  EXPECT_EQ(kept(), (Numbers{1, 2}));
  restore("orders", 1);
  back_up();
  EXPECT_EQ(kept(), Numbers{3});
}

TEST_F(BackupHistories, ARestoreThatIsUnderWayKeepsItsBackup) {
  for (const char* topic : {"orders", "other"}) create(topic, 100);
  back_up();
  remove("orders");
  back_up();
  evidence.restores = {"restore:1-1"};
  back_up();
  EXPECT_EQ(kept(), (Numbers{1, 3}));
  evidence.restores.clear();
  back_up();
  EXPECT_EQ(kept(), Numbers{4});
}

TEST_F(BackupHistories, ARestoreThatTheMetadataDoesNotNameEndsNoLoss) {
  create("orders", 100);
  back_up();
  cluster["orders"].end = 200;
  back_up();
  cluster["orders"].end = 0;
  back_up();
  remove("orders");
  restore("orders", 1);
  cluster["orders"].end = 200;
  evidence.topics->erase(cluster["orders"].topic_id);
  back_up();
  EXPECT_EQ(kept(), (Numbers{2, 4}));
}

TEST_F(BackupHistories, ALossInTheLogOfJobsIsOneBreakOfTheCluster) {
  create("orders", 100);
  back_up();
  (*evidence.topics)[Uuid::from_random(7, 7)] = {.name = kJobsTopic, .partitions = {{.loss_epoch = 2}}};
  EXPECT_EQ(back_up(), std::vector{Kind::loss});
  EXPECT_EQ(back_up(), std::vector{Kind::loss});
  EXPECT_EQ(kept(), Numbers{3}) << "the newest has all jobs of the first";
}

TEST_F(BackupHistories, PruningNamesTheLastCopiesThatGo) {
  for (const char* topic : {"deleted", "trimmed", "whole"}) create(topic, 100);
  back_up();
  remove("deleted");
  cluster["trimmed"].start = 10;
  back_up();
  for (const Numbers& numbers : {Numbers{}, Numbers{1}}) {
    Repository target(store);
    const Pruned pruned = prune_backups(target, {.numbers = numbers, .dry_run = true}).value();
    EXPECT_EQ(pruned.last_of_topics, std::vector<std::string>{"deleted"});
    EXPECT_EQ(pruned.last_of_records, std::vector<std::string>{"trimmed"});
  }
}

TEST_F(BackupHistories, OneBackupMustHaveTheLastStateOfEveryChosenTopic) {
  for (const char* topic : {"shop-a", "shop-b", "shop-c"}) create(topic, 10);
  back_up();
  remove("shop-a");
  cluster["shop-b"].end = 500;
  back_up();
  EXPECT_EQ(choice("shop-a"), 1);
  EXPECT_EQ(choice("shop-b,shop-c"), 2);
  EXPECT_EQ(choice("shop-a,shop-c"), 1);
  EXPECT_EQ(choice("shop-a,shop-b"), 0);
  EXPECT_EQ(choice("shop-*"), 0);
  EXPECT_EQ(choice("shop-*,!shop-b"), 1);
}

TEST_F(BackupHistories, ATopicThatAProducerHasCreatedAgainIsInDoubt) {
  create("orders", 1000);
  back_up();
  remove("orders");
  create("orders", 1);
  back_up();
  EXPECT_EQ(choice(), 2) << "a whole restore follows the deletion";
  EXPECT_EQ(choice("orders"), 0);
  EXPECT_EQ(choice("ord*"), 0);
  cluster["orders"].end = 2000;
  back_up();
  EXPECT_EQ(choice("orders"), 3);
  EXPECT_EQ(warnings.size(), 1U);
  options.renames = {{"orders", "restored"}};
  EXPECT_EQ(choice("orders"), 0);
  options.number = 1;
  EXPECT_EQ(choice("orders"), 1);
}

TEST_F(BackupHistories, ATruncationIsInDoubtOnlyBesideTheTopicItself) {
  create("orders", 100);
  create("other", 100);
  back_up();
  cluster["orders"].start = 90;
  EXPECT_EQ(back_up(), std::vector{Kind::truncation});
  EXPECT_EQ(kept(), Numbers{2});
  EXPECT_EQ(choice("orders"), 2);
  EXPECT_EQ(warnings.size(), 1U);
  options.renames = {{"orders", "restored"}};
  EXPECT_EQ(choice("orders"), 0);
  cluster["orders"].start = 95;
  EXPECT_EQ(back_up(), std::vector{Kind::truncation}) << "only the last one is kept";
}

TEST_F(BackupHistories, ANewClusterIsInDoubtWithOrWithoutRecordedBreaksAndWithAnyId) {
  for (const int variant : {0, 1, 2, 3}) {
    SCOPED_TRACE(variant);
    store = {};
    cluster_id = "one";
    records_breaks = variant % 2 == 0;
    create("orders", 1000);
    create("logs", 5);
    back_up();
    lose_disks();
    if (variant >= 2) cluster_id = "two";
    back_up();
    EXPECT_EQ(choice(), 0);
    create("stray", 5000);
    back_up();
    EXPECT_EQ(choice(), 0);
    EXPECT_EQ(kept(), (Numbers{1, 3}));
    for (const char* topic : {"orders", "logs"}) restore(topic, 1);
    back_up();
    EXPECT_EQ(choice(), 4);
    EXPECT_TRUE(warnings.empty());
    EXPECT_EQ(kept(), (variant >= 2 ? Numbers{1, 4} : Numbers{4}));
    lose_disks();
  }
}

TEST(Contradiction, IsAnotherBatchAtTheLastStoredOffsetUnlessCompactionExplainsIt) {
  const auto batch = [](Offset base, LeaderEpoch epoch, std::string_view value) {
    wire::RecordBatchBuilder builder({.base_offset = base, .leader_epoch = epoch});
    builder.append(1, std::nullopt, as_bytes(value));
    return builder.build();
  };
  const Buffer stored = batch(4, 1, "a");
  const SavedPartition saved{.end = 5,
                             .last_batch = std::string(fingerprint_of(wire::RecordBatchView::parse(stored).value())),
                             .extents = {{.end = 5}}};
  EXPECT_FALSE(contradicts(saved, 4, {stored}, false));
  EXPECT_FALSE(contradicts(saved, 0, {batch(3, 1, "b")}, false));
  EXPECT_FALSE(contradicts(saved, 5, {batch(5, 1, "b")}, false));
  for (const Buffer& other : {batch(4, 1, "b"), batch(5, 2, "b")}) {
    EXPECT_TRUE(contradicts(saved, 4, {other}, false));
    EXPECT_FALSE(contradicts(saved, 4, {other}, true));
    EXPECT_FALSE(contradicts(saved, 4, {.batches = other, .compacted = 5}, false));
  }
  EXPECT_TRUE(contradicts(saved, 4, {batch(4, 2, "b")}, true));
}

}  // namespace
}  // namespace weir::backup
