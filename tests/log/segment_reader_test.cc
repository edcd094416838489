#include "tests/log/log_test_util.h"

namespace weir::log {
namespace {

/// The base offsets of all batches that a reader gets from `from` on.
std::vector<Offset> bases_from(SimLogs& s, PartitionLog& log, Offset from) {
  std::vector<Offset> bases;
  while (from < log.log_end_offset()) {
    auto read = s.read(log, {from, INT64_MAX, 1, true});
    if (!read || read->batches.empty()) break;
    bases.push_back(BatchHeader(read->batches[0].data()).base_offset());
    from = read->next_offset;
  }
  return bases;
}

TEST(SegmentReader, AReadFromAGapFindsTheRecordsThatAreNotWrittenYet) {
  for (bool direct : {false, true}) {
    SimLogs s("/data");
    s.options.direct_segments = direct;
    s.config.segment_bytes = 1024;
    ASSERT_TRUE(s.open().ok());
    const BatchSpec large{.value_size = 700};  // a segment each
    ASSERT_TRUE(s.make().append_as_follower(make_batch(large, 0, 1)).ok());
    ASSERT_TRUE(s.close_and_reopen().ok());
    PartitionLog& log = s.log();
    log.set_config(s.config);
    // The leader has compacted the offsets 1 to 9 away.
    for (Offset base : {10, 11, 12}) ASSERT_TRUE(log.append_as_follower(make_batch(large, base, 1)).ok());
    ASSERT_EQ(log.segments().size(), 4u);
    EXPECT_EQ(bases_from(s, log, 1), (std::vector<Offset>{10, 11, 12}));
  }
}

}  // namespace
}  // namespace weir::log
