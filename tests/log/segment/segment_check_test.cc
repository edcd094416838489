#include "log/segment/segment_check.h"

#include "tests/log/log_test_util.h"

namespace weir::log {
namespace {

/// Checks a transaction of producer 9, with a batch at offset 0 and its marker at 1, against a list of aborted ones.
Status check_against(const std::vector<AbortedTxnEntry>& aborted, bool commit) {
  const Buffer records = make_batch({.producer_id = 9, .sequence = 0, .transactional = true});
  Buffer marker = make_marker(9, 0, commit);
  store_be<int64_t>(marker.data(), 1);
  const Segment segment(0);
  SegmentCheck check(segment, {.missing = true}, 4096);
  TRY(check.check_transaction(BatchHeader(records.data()), aborted, 0));
  return check.check_transaction(BatchHeader(marker.data()), aborted, 0);
}

TEST(SegmentCheck, MarkersMustAgreeWithTheAbortedTransactions) {
  EXPECT_TRUE(check_against({{9, 0, 1, 2}}, false).ok());
  EXPECT_TRUE(check_against({}, true).ok());
  EXPECT_EQ(check_against({}, false).code(), ErrorCode::corrupt_message);
  EXPECT_EQ(check_against({{8, 0, 1, 2}}, false).code(), ErrorCode::corrupt_message);
  EXPECT_EQ(check_against({{9, 0, 1, 2}}, true).code(), ErrorCode::corrupt_message);
}

}  // namespace
}  // namespace weir::log
