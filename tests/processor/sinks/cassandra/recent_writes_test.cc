#include "processor/sinks/cassandra/recent_writes.h"

#include <gtest/gtest.h>

namespace weir::processor::cassandra {
namespace {

TEST(CassandraRecentWrites, AreForgottenOnlyOnceTheyAreSafe) {
  const RecentWrites::Time start;
  RecentWrites recent;
  recent.add(std::string(RecentWrites::kBytesMax, 'x'), false, 1).completed = start;
  RecentWrites::Write& second = recent.add("y", false, 2);
  EXPECT_EQ(recent.open(10).size(), 1U);
  recent.confirm(start + RecentWrites::kSafeAfter / 2);
  EXPECT_TRUE(recent.is_full() && !recent.is_safe(1));
  recent.confirm(start + RecentWrites::kSafeAfter);
  EXPECT_TRUE(!recent.is_full() && recent.is_safe(1) && !recent.is_safe(2));
  second.completed = start;
  EXPECT_TRUE(recent.open(10).empty());
  recent.confirm(start + RecentWrites::kSafeAfter);
  EXPECT_TRUE(recent.is_safe(2) && !recent.empty());
  recent.confirm(start + RecentWrites::kKeptFor);
  EXPECT_TRUE(recent.empty());
}

}  // namespace
}  // namespace weir::processor::cassandra
