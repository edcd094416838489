#include "tools/admin/backup/prune.h"

#include <gtest/gtest.h>

#include "tests/tools/admin/backup/memory_store.h"
#include "tools/admin/backup/damage.h"
#include "tools/admin/backup/verify.h"

namespace weir::backup {
namespace {

/// Backup N is taken at time N. The first is of another cluster.
struct BackupPruning : testing::Test {
  using Numbers = std::vector<int64_t>;
  MemoryStore store;

  BackupPruning() {
    const Numbers numbers{1, 2, 3, 4};
    for (const int64_t number : numbers) {
      Manifest manifest{number, number, number == 1 ? "lost" : "new"};
      manifest.catalog = copy::catalog_json({});
      for (const std::string& piece : {std::string("shared"), std::to_string(number)})
        store.objects[manifest.own_state.emplace_back(Blob::of(piece)).name()] = piece;
      store.objects[manifest_name(number)] = encode_manifest(manifest);
      store.modified[manifest_name(number)] = number;
    }
    store.now = 5;
    store.objects[kIndexObject] = encode_index(numbers);
  }
  Result<Pruned> prune(const PruneOptions& options = {}) {
    Repository repository(store);
    return prune_backups(repository, options);
  }
};

TEST_F(BackupPruning, KeepsByNumberAgeAndClusterAndSparesForeignFiles) {
  for (const char* name : {"notes", "data/notes.weir", "backups/0000000002.weir.backup", "locks/door"})
    store.objects[name];
  store.objects[Blob::of("draft").name() + ".a1B2c3"];
  EXPECT_EQ(prune({.keep = 2, .dry_run = true})->removed, Numbers{2});
  EXPECT_EQ(prune({.older_than_ms = 3})->removed, Numbers{2});
  EXPECT_EQ(prune()->kept, (Numbers{1, 4}));
  EXPECT_EQ(store.objects.size(), 4U + 1 + 2 + 3);  // foreign files, the index, manifests, blobs
}

TEST_F(BackupPruning, RemovesNothingWhileTheNewestBackupIsIncomplete) {
  for (const std::string& name : {Blob::of("4").name(), manifest_name(4)}) {
    store.objects.erase(name);
    const auto before = store.objects;
    EXPECT_NE(prune()->review.objections.at(0).text.find(name), std::string::npos);
    EXPECT_EQ(store.objects, before);
  }
  EXPECT_EQ(prune({.numbers = {4}})->kept, (Numbers{1, 2, 3}));
}

TEST_F(BackupPruning, ReadsWhatStaysAndNotesItsDamageUntilItIsRepaired) {
  const Blob blob = Blob::of("4");
  store.objects[blob.name()] = "5";
  const auto before = store.objects;
  EXPECT_FALSE(prune({.dry_run = true})->review.allows());
  EXPECT_EQ(store.objects, before);
  EXPECT_EQ(prune()->kept, (Numbers{1, 2, 3, 4}));

  Repository repository(store);
  ASSERT_TRUE(repository.scan());
  EXPECT_EQ(KnownDamage::read(repository)->check(repository, blob).code(), ErrorCode::malformed);
  store.objects[blob.name()] = "4";
  EXPECT_EQ(prune()->kept, (Numbers{1, 4}));
  EXPECT_TRUE(KnownDamage::read(repository)->notes.empty());
}

TEST_F(BackupPruning, ALockThatCannotBeRemovedHoldsUpNobody) {
  store.denies_removal = true;
  for (int run = 0; run < 3; ++run) EXPECT_TRUE(RepositoryLock(store).take(0));
  store.denies_removal = false;
  EXPECT_TRUE(prune());
  EXPECT_TRUE(store.list("locks/")->empty());
}

TEST_F(BackupPruning, AnInterruptionLeavesOnlyWholeBackups) {
  const auto before = store.objects;
  for (int changes = 0; store.objects = before, store.changes_left = changes, !prune(); ++changes) {
    Repository repository(store);
    ASSERT_TRUE(repository.scan());
    const auto left = verify_backups(repository, repository.numbers(), Depth::listing);
    for (const BackupSummary& one : *left) EXPECT_TRUE(one.problems.empty()) << changes;
  }
}

TEST_F(BackupPruning, WaitsForALockUntilItExpires) {
  RepositoryLock creating(store);
  ASSERT_TRUE(creating.take(0));
  store.now += RepositoryLock::kExpiryMs;
  ASSERT_TRUE(creating.renew(true));
  store.now += RepositoryLock::kExpiryMs;
  EXPECT_EQ(prune().code(), ErrorCode::already_exists);
  ++store.now;
  EXPECT_TRUE(prune());
  EXPECT_EQ(creating.renew(true).code(), ErrorCode::closed);
}

}  // namespace
}  // namespace weir::backup
