#include "broker/context/internal_topics.h"

#include <gtest/gtest.h>

namespace weir::broker {
namespace {

TEST(PartitionOfKey, AsJavaHashesStrings) {
  // "abc".hashCode() = 96354; "polygenelubricants" hashes to the smallest int, whose absolute value Kafka takes as 0.
  EXPECT_EQ(partition_of_key("abc", 50), 96354 % 50);
  EXPECT_EQ(partition_of_key("polygenelubricants", 50), 0);
  // "é" is one UTF-16 unit: 233.
  EXPECT_EQ(partition_of_key("\xc3\xa9", 50), 233 % 50);
}

}  // namespace
}  // namespace weir::broker
