#include "tools/admin/manage/quotas.h"

#include <gtest/gtest.h>

namespace weir::manage {
namespace {

TEST(QuotaValues, HaveUnitsAndComeBackAsTheyAreShown) {
  const std::vector<std::tuple<const char*, const char*, double>> cases{
      {auth::kProducerByteRate, "10MiB", 10 << 20}, {auth::kConsumerByteRate, "1.5 KB/s", 1500},
      {auth::kProducerByteRate, "1024", 1024},      {auth::kRequestPercentage, "12.5%", 12.5},
      {auth::kControllerMutationRate, "0.5", 0.5},  {auth::kConnectionCreationRate, "20/s", 20}};
  for (const auto& [key, text, value] : cases) {
    EXPECT_EQ(*parse_quota(key, text), value) << text;
    EXPECT_EQ(*parse_quota(key, quota_text(key, value)), value) << text;
  }
  EXPECT_EQ(quota_text(auth::kProducerByteRate, 2e6), "2MB/s");
}

TEST(QuotaValues, NonsenseIsRefused) {
  for (const char* text : {"", "0", "-1", "1.5", "unlimited", "nan", "inf", "10Mbit", "5%"})
    EXPECT_EQ(parse_quota(auth::kProducerByteRate, text).code(), ErrorCode::invalid_argument) << text;
  EXPECT_FALSE(parse_quota(auth::kRequestPercentage, "1MiB"));
}

}  // namespace
}  // namespace weir::manage
