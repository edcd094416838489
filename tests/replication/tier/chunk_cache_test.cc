#include "replication/tier/chunk_cache.h"

#include <gtest/gtest.h>

#include "base/util/flatten.h"
#include "base/wire/record_batch.h"
#include "tests/sim/sim_world.h"

namespace weir::replication {
namespace {

struct CachedChunks : testing::Test {
  CachedChunks() { cache.line().set_limit(1 << 20); }
  /// One batch for each offset.
  void add(Offset base, Offset end, std::vector<log::AbortedTxn> aborted = {}) {
    BufferChain batches;
    for (Offset offset = base; offset < end; ++offset) {
      wire::RecordBatchBuilder batch({.base_offset = offset});
      batch.extend_to(offset);
      batches.push_back(batch.build());
    }
    cache.add(tier, {base, end, flatten(batches), std::move(aborted)});
  }
  std::optional<log::ReadResult> read(Offset from, size_t batches, Offset up_to = INT64_MAX) {
    return cache.read(tier, {from, up_to, batches * kBatchBytes, true, true});
  }

  static constexpr size_t kBatchBytes = 61;
  std::unique_ptr<sim::SimWorld> world = sim::SimWorld::single();
  ChunkCache cache{world->runtime()};
  const Uuid tier = Uuid::from_random(1, 1);
};

TEST_F(CachedChunks, AreReadAsALogIs) {
  add(10, 20);
  add(20, 30);
  add(40, 50);
  EXPECT_FALSE(read(9, 5) || read(30, 5) || cache.read(Uuid::from_random(0, 1), {.from = 10}));
  EXPECT_EQ(read(18, 5)->next_offset, 23);
  EXPECT_EQ(chain_size(read(18, 5)->batches), 5 * kBatchBytes);
  EXPECT_EQ(read(18, 99)->next_offset, 30);
  EXPECT_EQ(read(18, 99, 21)->next_offset, 21);
  EXPECT_EQ(read(18, 0)->next_offset, 19);
  EXPECT_TRUE(cache.read(tier, {.from = 18, .max_bytes = 60, .at_least_one = false})->batches.empty());
}

TEST_F(CachedChunks, NameOnlyTheTransactionsThatOverlapARead) {
  add(10, 20, {{1, 10, 14}, {2, 12, 15}, {1, 18, 25}});
  add(20, 30, {{1, 18, 25}, {3, 22, 23}});
  std::vector<Offset> firsts;
  const auto result = read(15, 7);
  for (const log::AbortedTxn& txn : result->aborted) firsts.push_back(txn.first_offset);
  EXPECT_EQ(firsts, (std::vector<Offset>{12, 18}));
}

TEST_F(CachedChunks, GiveWayOnceTheyAreReadOrTheirReaderStaysAway) {
  add(10, 20);
  add(20, 30);
  cache.line().set_limit(cache.line().used());
  read(10, 5);
  EXPECT_EQ(cache.line().try_take(1), nullptr);
  read(15, 5);
  const CreditLine::Credit ahead = cache.line().try_take(1);
  EXPECT_NE(ahead, nullptr);
  bool has_room = false;
  cache.line().wait({}, cache.line().limit() - 1, [&](const auto&) { has_room = true; });
  for (int i = 0; i < 5; ++i) {
    world->run_for(1s);
    EXPECT_NE(cache.ask_for(tier, 20), nullptr);
  }
  world->run_for(3s);
  EXPECT_TRUE(has_room);
}

TEST_F(CachedChunks, LeaveAnIdleNode) {
  add(10, 20);
  add(20, 30);
  read(10, 10);
  world->run_for(6s);
  cache.tick();
  EXPECT_TRUE(!cache.ask_for(tier, 10) && cache.ask_for(tier, 20));
  world->run_for(61s);
  cache.tick();
  EXPECT_EQ(cache.line().used(), 0u);
}

}  // namespace
}  // namespace weir::replication
