#include "broker/services/mirror/copied_batches.h"

#include <gtest/gtest.h>

#include "base/util/flatten.h"
#include "base/util/rng.h"
#include "tests/broker/services/mirror/test_batches.h"

namespace weir::broker {
namespace {

TEST(CopiedBatches, AResponseMayEndAnywhere) {
  const Buffer first = batch_at(5, "ab"), all = flatten({first, batch_at(7, "c")});
  for (size_t size = 0; size <= all.size(); ++size) {
    const FetchedBatches found = whole_batches(all.slice(0, size), 6).value();
    EXPECT_EQ(found.end, size == all.size() ? 8 : size >= first.size() ? 7 : 6);
    EXPECT_FALSE(found.thinned);
  }
  EXPECT_EQ(whole_batches(all, 7)->bytes.data(), all.data() + first.size());
  EXPECT_TRUE(whole_batches(all, 4)->thinned);
  EXPECT_TRUE(whole_batches(batch_at(0, "a."), 0)->thinned);
}

TEST(CopiedBatches, AnOldFormatIsAnErrorOnceItComesFirst) {
  Buffer old = batch_at(1, "b");
  old.data()[wire::batch_layout::kMagic] = 1;
  EXPECT_EQ(whole_batches(flatten({batch_at(0, "a"), old}), 0)->end, 1);
  EXPECT_EQ(whole_batches(old, 1).code(), ErrorCode::unsupported_for_message_format);
}

TEST(CopiedBatches, CompactionOnEitherSideIsNoDifference) {
  EXPECT_TRUE(compare_overlap(batch_at(3, "ab."), batch_at(3, ".bc"))->common);
  EXPECT_FALSE(compare_overlap(batch_at(3, "ab."), batch_at(3, ".bc"))->differs_at);
  EXPECT_FALSE(compare_overlap(batch_at(3, "a.."), batch_at(3, "..c"))->common);
  EXPECT_EQ(compare_overlap(batch_at(3, "ab."), batch_at(3, ".xc"))->differs_at, 4);
  EXPECT_EQ(compare_overlap(batch_at(3, "ab"), batch_at(3, "abc"))->differs_at, 3);
}

TEST(CopiedBatches, OrphansAreAbortedBeforeTheirProducersContinue) {
  OrphanedTxns orphans{{1, {}}, {2, {}}, {3, {}}, {4, {}}};
  drop_present(orphans, flatten({batch_at(0, "a", 4), batch_at(5, "a", 1)}), 5);
  const Buffer out = abort_in_gaps(orphans, flatten({batch_at(5, "a", 1), batch_at(7, "b", 3), batch_at(8, ".", 2)}), 5,
                                   0);
  EXPECT_TRUE(orphans.empty());
  std::string seen;
  for (wire::BatchIterator batches(out); const auto batch = batches.next();)
    seen += (batch->is_control() ? "abort" : "data") + std::to_string(batch->producer_id()) + " ";
  EXPECT_EQ(seen, "data1 abort3 data3 abort2 ");
  EXPECT_FALSE(compare_overlap(out, batch_at(6, "x"))->differs_at) << "another replica may have compacted less";
}

TEST(CopiedBatches, DamagedBytesDoNoHarm) {
  SplitMix64 random(1);
  const Buffer sound = flatten({batch_at(2, "a.c", 1), batch_at(7, "."), batch_at(8, "de")});
  for (int i = 0; i < 3000; ++i) {
    Buffer bytes = Buffer::copy_of(sound);
    bytes.data()[random.below(bytes.size())] = static_cast<uint8_t>(random.next());
    const auto found = whole_batches(bytes, 2);
    if (!found || found->bytes.empty()) continue;
    ASSERT_LT(found->base, found->end);
    (void)compare_overlap(sound, found->bytes);
    OrphanedTxns orphans{{9, {}}};
    ASSERT_EQ(whole_batches(abort_in_gaps(orphans, found->bytes, 2, 0), 2)->end, found->end);
  }
}

}  // namespace
}  // namespace weir::broker
