#include "tools/admin/backup/verify.h"

#include <gtest/gtest.h>

#include "base/util/crc32c.h"
#include "base/util/rng.h"
#include "tests/source_path.h"
#include "tests/tools/admin/backup/memory_store.h"

namespace weir::backup {
namespace {

struct StoredBackup : testing::Test {
  MemoryStore store;
  SplitMix64 random{1};

  StoredBackup() {
    const auto files = objects::open_store(source_path("tests/tools/admin/backup/stored")).value();
    const auto listed = files->list("").value();
    for (const objects::Object& file : listed) store.objects[file.name] = files->get(file.name, file.bytes).value();
  }
  std::string problems() {
    Repository repository(store);
    if (const Status scanned = repository.scan_existing(); !scanned) return scanned.error().detail;
    const auto backups = verify_backups(repository, repository.numbers(), Depth::contents);
    if (!backups) return backups.error().detail;
    std::string all = repository.index_status() ? "" : repository.index_status().error().detail;
    for (const BackupSummary& one : *backups)
      for (const std::string& problem : one.problems) all += problem;
    return all;
  }
  static void reseal(std::string& bytes) {
    const size_t body = bytes.size() - 4;
    store_le(reinterpret_cast<uint8_t*>(&bytes[body]), crc32c(as_bytes(bytes).first(body)));
  }
};

TEST_F(StoredBackup, IsWholeAndWouldBeWrittenTheSame) {
  EXPECT_EQ(problems(), "");
  const std::string& bytes = store.objects.at(manifest_name(2));
  EXPECT_EQ(encode_manifest(decode_manifest(bytes).value()), bytes);
  EXPECT_EQ(encode_index({1, 2}), store.objects.at(kIndexObject));
}

TEST_F(StoredBackup, AnyDamageNamesItsObject) {
  const auto whole = store.objects;
  for (const auto& [name, bytes] : whole) {
    for (int i = 0; i < 20; ++i, store.objects = whole) {
      const size_t at = random.below(bytes.size());
      if (i == 0)
        store.objects.erase(name);
      else if (i < 5)
        store.objects[name].resize(at);
      else
        store.objects[name][at] ^= 1 << random.below(8);
      EXPECT_TRUE(problems().starts_with(name + (i == 0 ? " is missing" : " is damaged"))) << name << " at " << at;
    }
  }
}

TEST_F(StoredBackup, AManifestUnderAnotherNameOrOfALaterFormatIsRefused) {
  std::string& bytes = store.objects[manifest_name(2)] = store.objects[manifest_name(1)];
  EXPECT_EQ(problems(), manifest_name(2) + " is damaged");
  ++bytes[12];
  reseal(bytes);
  EXPECT_EQ(problems(), manifest_name(2) + " needs a later release of Weir");
}

TEST_F(StoredBackup, NoSwollenObjectIsReadWhole) {
  const auto whole = store.objects;
  for (const auto& [name, bytes] : whole) {
    store.objects = whole;
    store.objects[name].resize(20 << 20);
    EXPECT_TRUE(problems().starts_with(name + " is damaged")) << name;
    EXPECT_LE(store.largest_read, 8U << 20) << name;
  }
}

TEST_F(StoredBackup, ALargeManifestIsReadIfItsChecksumFits) {
  const Manifest large{.catalog = std::string(20 << 20, ' ')};
  store.objects[kUnfinishedObject] = encode_manifest(large);
  EXPECT_TRUE(Repository(store).manifest(0).value() == large);
}

TEST_F(StoredBackup, WrongBytesUnderARightChecksumStayInBounds) {
  for (int i = 0; i < 2000; ++i) {
    std::string bytes = store.objects.at(manifest_name(2));
    bytes.replace(random.below(bytes.size()), random.below(3), random.chance(1, 4) ? 9 : 1,
                  static_cast<char>(random.next()));
    reseal(bytes);
    const auto manifest = decode_manifest(bytes);
    if (!manifest) continue;
    EXPECT_TRUE(decode_manifest(encode_manifest(*manifest)).value() == *manifest) << i;
    (void)catalog_of(*manifest).ok();
    for (const PackContents& contents : contents_of_packs(*manifest)) {
      for (const auto& [tp, extent] : contents) {
        std::string pack = store.objects[manifest->packs.at(extent->pack).name()] + "x";
        pack[random.below(pack.size())] = static_cast<char>(random.next());
        const auto batches = batches_of(pack, *extent, 1);
        EXPECT_TRUE(!batches || batches->data() + batches->size() <= as_bytes(pack).data() + pack.size()) << i;
      }
    }
  }
}

}  // namespace
}  // namespace weir::backup
