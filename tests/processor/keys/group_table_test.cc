#include "processor/keys/group_table.h"

#include <gtest/gtest.h>

namespace weir::processor {
namespace {

TEST(GroupTable, FindsTheGroupWithAnEmptyKey) {
  GroupTable table(1);
  uint64_t hash = GroupTable::hash_of(nullptr, 0);
  EXPECT_EQ(table.find(nullptr, 0, hash), nullptr);
  uint64_t* state = table.insert(nullptr, 0, hash);
  EXPECT_EQ(table.find(nullptr, 0, hash), state);
  EXPECT_EQ(table.key(state), "");
}

}  // namespace
}  // namespace weir::processor
