#include "processor/state/spilled_parts.h"

#include <gtest/gtest.h>

#include <filesystem>

namespace weir::processor {
namespace {

TEST(SpilledParts, OutliveTheirKeeperAndLeaveNoFile) {
  const std::string directory = ::testing::TempDir() + "weir_spilled_parts_" + std::to_string(::getpid());
  uint64_t next_id = 0;
  NewParts parts({}, next_id);
  {
    SpilledParts spilled(directory);
    parts.keep_elsewhere = [&](ConstBytes part) { return spilled.keep(part); };
    parts.take(as_bytes("first"));
    parts.take(as_bytes("the second"));
  }
  EXPECT_TRUE(std::filesystem::remove(directory));
  EXPECT_EQ(as_string(*unpack_part(parts.list.state[1], *parts.missing[1].read())), "the second");
  EXPECT_EQ(as_string(*unpack_part(parts.list.state[0], *parts.missing[0].read())), "first");
}

TEST(SpilledParts, StayInMemoryIfThereIsNoDisk) {
  uint64_t next_id = 0;
  NewParts parts({}, next_id);
  SpilledParts spilled("/dev/null/no-directory");
  parts.keep_elsewhere = [&](ConstBytes part) { return spilled.keep(part); };
  parts.take(as_bytes("first"));
  EXPECT_EQ(as_string(*unpack_part(parts.list.state[0], *parts.missing[0].read())), "first");
}

}  // namespace
}  // namespace weir::processor
