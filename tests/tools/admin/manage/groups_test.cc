#include "tools/admin/manage/groups.h"

#include <gtest/gtest.h>

#include "base/text/json_writer.h"

namespace weir::manage {
namespace {

LagTotal lag_of_partitions(std::vector<GroupPartition> partitions) {
  Group group;
  group.described = true;
  group.partitions = std::move(partitions);
  return group.lag();
}

TEST(GroupLag, SaysWhatItLeavesOut) {
  const GroupPartition behind{{"t", 0}, 10, 1210, 1200}, leaderless{{"t", 1}, 10};
  const GroupPartition unread{{"t", 2}, std::nullopt, 50, std::nullopt, 50};
  const GroupPartition empty{{"t", 3}, std::nullopt, 0, std::nullopt, 0};
  EXPECT_EQ(lag_of_partitions({}).text(), "-");
  EXPECT_EQ(lag_of_partitions({behind, empty}).text(), "1,200");
  EXPECT_EQ(lag_of_partitions({behind, leaderless}).text(), "at least 1,200");
  EXPECT_EQ(lag_of_partitions({leaderless}).text(), "unknown");
  EXPECT_EQ(lag_of_partitions({unread}).text(), "up to 50 in 1 partition without a commit");
  EXPECT_EQ(JsonWriter().value(lag_of_partitions({behind, unread, empty})).text(),
            R"({"lag":1200,"lag_partial":true,"partitions_without_commit":2,"uncommitted_records":50})");
  EXPECT_EQ(Group().lag().text(), "unknown");
}

}  // namespace
}  // namespace weir::manage
