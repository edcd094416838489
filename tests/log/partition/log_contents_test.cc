#include "tests/log/ticking_logs.h"

namespace weir::log {
namespace {

using LogSizes = TickingLogs;

TEST_F(LogSizes, BytesFromAnOffsetAreNeverTooMany) {
  s_.config.index_interval_bytes = 300;
  open();
  std::vector<uint64_t> before;  // for each offset
  for (int i = 0; i < 90; ++i) {
    before.resize(static_cast<size_t>(s_.log().log_end_offset()), before.empty() ? 0 : before.back());
    before.push_back(s_.log().size_bytes());
    append({});
    if (i % 30 == 20) s_.log().end_segment();
  }
  s_.log().end_segment();
  s_.log().end_segment();
  EXPECT_EQ(s_.log().segments().size(), 5u) << "an empty segment does not end";
  const uint64_t all = s_.log().size_bytes(), batch = all / 90;
  for (Offset offset = 0; offset < std::ssize(before); ++offset) {
    const uint64_t exact = all - before[static_cast<size_t>(offset)];
    EXPECT_LE(s_.log().bytes_from(offset), exact);
    EXPECT_GE(s_.log().bytes_from(offset) + 300 + 2 * batch, exact);
  }
  EXPECT_EQ(s_.log().bytes_from(s_.log().log_end_offset()), 0u);
}

}  // namespace
}  // namespace weir::log
