#include "tools/admin/manage/records/record_query.h"
#include "base/util/clock.h"

#include <gtest/gtest.h>

#include "tools/admin/manage/quantities.h"

namespace weir::manage {
namespace {

TEST(RecordQuery, Bounds) {
  using Kind = RecordBound::Kind;
  const auto bound = [](const std::string& text) { return RecordBound::parse("-o", text); };
  EXPECT_EQ(*bound("17"), (RecordBound{Kind::offset, 17}));
  EXPECT_EQ(*bound("-3"), (RecordBound{Kind::before_end, -3}));
  EXPECT_EQ(*bound("@17"), (RecordBound{Kind::time, 17}));
  EXPECT_EQ(*bound("@1970-01-01T00:00:01Z"), (RecordBound{Kind::time, 1000}));
  for (const char* text : {"5m", "-5m", "@5m", "@-300s"}) {
    const int64_t before = wall_clock_ms(), time = bound(text)->value + 300'000;
    EXPECT_TRUE(bound(text)->kind == Kind::time && before <= time && time <= wall_clock_ms()) << text;
  }
  for (const char* text : {"", "@", "5x", "1.5", "99999999999999999999"}) EXPECT_FALSE(bound(text)) << text;
}

TEST(RecordQuery, CursorsComeBack) {
  const std::vector<ScanRange> ranges = {{0, 5, 9}, {12, 0, INT64_MAX, true}};
  EXPECT_EQ(*parse_cursor(cursor_text(ranges)), ranges);
  for (const char* text : {"", "0", "0.1", "0.5.5", "0.-1.5", "0.1.2_", "0.1.2x"})
    EXPECT_FALSE(parse_cursor(text)) << text;
}

}  // namespace
}  // namespace weir::manage
