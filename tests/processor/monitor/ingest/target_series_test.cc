#include "processor/monitor/ingest/target_series.h"

#include <gtest/gtest.h>

namespace weir::processor {
namespace {

MetricRecord sample(const std::string& name, int64_t time_ms, Labels labels = {}) {
  labels.push_back({kMetricName, name});
  return {labels, {time_ms, 1}, ""};
}

TEST(TargetSeries, HaveTheLabelsOfTheirTarget) {
  TargetSeries target({{"job", "node"}, {"instance", "a:9100"}});
  const auto records = target.update({sample("m", 5, {{"job", "mail"}})}, 5);
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(records[0].labels,
            (Labels{{"__name__", "m"}, {"exported_job", "mail"}, {"instance", "a:9100"}, {"job", "node"}}));
}

TEST(TargetSeries, EndWhenTheTargetNoLongerHasThem) {
  TargetSeries target(Labels{{"node", "1"}});
  target.update({sample("a", 1), sample("b", 1), sample("old", 0)}, 1);
  const auto records = target.update({sample("b", 2)}, 2);
  ASSERT_EQ(records.size(), 2u);
  EXPECT_EQ(metric_name(records[1].labels), "a");
  EXPECT_TRUE(is_stale(records[1].sample.value));
  EXPECT_EQ(records[1].sample.time_ms, 2);
  EXPECT_EQ(target.update({}, 3).size(), 1u);
  EXPECT_EQ(target.update({}, 4).size(), 0u);
}

}  // namespace
}  // namespace weir::processor
