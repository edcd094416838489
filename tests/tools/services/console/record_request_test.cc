#include "tools/services/console/record_request.h"

#include <gtest/gtest.h>

namespace weir::console {
namespace {

TEST(RecordRequest, Defaults) {
  const auto query = [](std::string_view parameters) { return RecordRequest::parse("t", parameters)->query; };
  const manage::RecordQuery plain = query("partition=&from=&key=&limit=");
  EXPECT_EQ(plain.order, manage::RecordOrder::newest);
  EXPECT_EQ(plain.limit, 100);
  EXPECT_TRUE(plain.partitions.empty() && plain.conditions.empty());
  EXPECT_EQ(query("from=5").order, manage::RecordOrder::oldest);
  EXPECT_EQ(query("from=5&order=newest").order, manage::RecordOrder::newest);
  EXPECT_EQ(query("partition=1,2&partition=0").partitions, (std::vector<PartitionId>{1, 2, 0}));
  EXPECT_EQ(query("key_base64=/w==").conditions.key, "\xff");
  EXPECT_EQ(query("live=true").from.kind, manage::RecordBound::Kind::end);
  const manage::RecordQuery download = query("format=csv&key=a");
  EXPECT_EQ(download.limit, INT64_MAX);
}

TEST(RecordRequest, RefusesWhatItWouldIgnore) {
  for (const char* parameters : {"kye=a", "kye=", "key=a&key=b", "key=a&key_base64=YQ==", "key_base64=!", "limit=0",
                                 "limit=1x", "partition=-1", "partition=1,", "from=x", "from=5&to=4", "order=up",
                                 "format=xml", "live=yes", "live=1&to=5", "live=1&order=newest", "all_partitions=true"})
    EXPECT_EQ(RecordRequest::parse("t", parameters).code(), ErrorCode::invalid_argument) << parameters;
}

}  // namespace
}  // namespace weir::console
