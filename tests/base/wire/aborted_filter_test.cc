#include "base/wire/aborted_filter.h"

#include <gtest/gtest.h>

#include "base/util/flatten.h"

namespace weir::wire {
namespace {

struct AbortedRange {
  ProducerId producer_id;
  Offset first_offset;
};

Buffer transactional_batch(Offset offset, ProducerId producer, bool marker = false) {
  RecordBatchBuilder batch({.base_offset = offset, .producer_id = producer, .transactional = true, .control = marker});
  const uint8_t value[6] = {};
  marker ? batch.append_control(ControlType::abort, 1, value) : batch.append(1, std::nullopt, ConstBytes(value));
  return batch.build();
}

TEST(AbortedFilter, EmptiesOnlyTheBatchesOfAbortedTransactions) {
  AbortedFilter filter(std::vector<AbortedRange>{{7, 1}});
  const BufferChain reads[] = {{transactional_batch(0, 7), transactional_batch(1, 7), transactional_batch(2, 8)},
                               {transactional_batch(3, 7), transactional_batch(4, 7, true), transactional_batch(5, 7)}};
  std::vector<int32_t> counts;
  for (const BufferChain& read : reads) {
    const Buffer kept = filter.without_aborted(flatten(read));
    BatchIterator batches(kept);
    while (const auto batch = batches.next()) {
      EXPECT_TRUE(batch->crc_matches());
      counts.push_back(batch->records_count());
      EXPECT_EQ(batch->end_offset(), std::ssize(counts));
    }
  }
  EXPECT_EQ(counts, (std::vector{1, 0, 1, 0, 1, 1}));
}

}  // namespace
}  // namespace weir::wire
