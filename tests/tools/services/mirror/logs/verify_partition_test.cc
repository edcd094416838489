#include "tools/services/mirror/logs/verify_partition.h"

#include <random>

#include <gtest/gtest.h>

#include "tests/tools/services/mirror/memory_log.h"

namespace weir::mirror {
namespace {

struct VerifyPartition : testing::Test {
  void add(const std::string& key, const std::string& value, ProducerId producer = kNoProducerId) {
    source.add(key, value, producer);
    here.add(key, value, producer);
  }
  std::string verdict() {
    const auto result = compare_logs(source, here, source.first, std::min(*source.end(), *here.end()), allowances);
    if (!result) return result.error().message();
    return result->first ? std::to_string(result->first->offset) + ": " + result->first->what : "equal";
  }

  MemoryLog source, here;
  Allowances allowances;
};

TEST_F(VerifyPartition, NamesWhatDiffers) {
  add("a", "1");
  source.add("k", "v");
  const MemoryLog common = here;
  const auto with = [&](const char* key, const char* value, WallMillis time, const char* header) {
    here = common;
    here.add(key, value, kNoProducerId, time, header);
    return verdict();
  };
  EXPECT_EQ(with("k", "v", 1'000, "h"), "equal");
  EXPECT_EQ(with("x", "v", 1'000, "h"), "1: the keys differ");
  EXPECT_EQ(with("k", "", 1'000, "h"), "1: the values differ");
  EXPECT_EQ(with("k", "v", 1'001, "h"), "1: the timestamps differ");
  EXPECT_EQ(with("k", "v", 1'000, "x"), "1: the headers differ");
  source.remove(0);
  EXPECT_EQ(verdict(), "0: there is a record here that the source does not have");
}

TEST_F(VerifyPartition, ComparesOutcomesAndBeyondAnOpenTransaction) {
  add("a", "1", 7);
  add("b", "2");
  EXPECT_EQ(verdict(), "equal");
  here.remove(1);
  EXPECT_EQ(verdict(), "1: the source's record is missing here");
  source.finish(7, true);
  here.finish(7, false);
  EXPECT_EQ(verdict(), "0: the record is committed at the source, but aborted here");
}

TEST_F(VerifyPartition, OnlyRetentionExcusesADeletionHere) {
  for (const char* key : {"a", "b", "c"}) add(key, "1");
  source.first = 1;
  EXPECT_EQ(verdict(), "equal");
  here.first = 2;
  EXPECT_EQ(verdict(), "1: the source's record was deleted here before its retention time");
  allowances.compacted = true;
  EXPECT_EQ(verdict(), "1: the source's record is missing here");
  allowances.expired = [](WallMillis time) { return time <= 1'000; };
  EXPECT_EQ(verdict(), "equal");
}

TEST_F(VerifyPartition, ATombstoneMayOnlyGoWithItsKey) {
  allowances.compacted = true;
  add("a", "1");
  add("a", "");
  here.remove(1);
  EXPECT_EQ(verdict(), "1: the source's record is missing here");
  here.remove(0);
  EXPECT_EQ(verdict(), "equal");
  allowances.recent_tombstone = [](WallMillis) { return true; };
  EXPECT_EQ(verdict(), "1: the source's record is missing here");
}

TEST_F(VerifyPartition, OnlyACommittedRecordReplacesAnother) {
  allowances.compacted = true;
  add("a", "1");
  add("a", "2", 7);
  source.finish(7, false);
  here.finish(7, false);
  source.remove(0);
  EXPECT_EQ(verdict(), "0: there is a record here that the source does not have");
  source.add("a", "3");
  EXPECT_EQ(verdict(), "equal");
}

TEST_F(VerifyPartition, AnyStagesOfCompactionAreEqualUntilALastValueIsLost) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    source = here = {};
    allowances = {.compacted = true, .keys_max = 1 + random() % 12};
    std::vector<std::pair<std::string, std::string>> records;
    records.reserve(40);
    for (int i = 0; i < 40; ++i)
      records.emplace_back(std::to_string(random() % 10), i < 39 && random() % 4 == 0 ? "" : "v");
    for (const auto& [key, value] : records) add(key, value);
    const auto last_below = [&](Offset end, Offset at) {
      while (records[--end].first != records[at].first) {
      }
      return end;
    };
    for (MemoryLog* log : {&source, &here}) {
      const Offset cleaned = random() % 40, purged = random() % 40;
      for (Offset at = 0; at < cleaned; ++at)
        if (last_below(cleaned, at) > at || (at < purged && records[at].second.empty())) log->remove(at);
    }
    ASSERT_EQ(verdict(), "equal") << seed;
    Offset lost = random() % 40;
    while (last_below(40, lost) > lost || records[lost].second.empty()) ++lost;
    here.remove(lost);
    ASSERT_EQ(verdict(), std::to_string(lost) + ": the source's record is missing here") << seed;
  }
}

}  // namespace
}  // namespace weir::mirror
