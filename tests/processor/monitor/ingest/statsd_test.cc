#include "processor/monitor/ingest/statsd.h"

#include <gtest/gtest.h>

#include <map>

namespace weir::processor {
namespace {

/// "name{label=value,…}" → value.
std::map<std::string, double> flush(StatsdSeries& series) {
  std::map<std::string, double> out;
  for (const MetricRecord& r : series.flush(1000)) {
    std::string labels;
    for (const Label& l : r.labels)
      if (l.name != kMetricName) labels += (labels.empty() ? "" : ",") + l.name + "=" + l.value;
    out[std::string(metric_name(r.labels)) + "{" + labels + "}"] = r.sample.value;
  }
  return out;
}
using Values = std::map<std::string, double>;

TEST(Statsd, SeriesBeyondItsMemoryAreRefusedAndTheOthersContinue) {
  StatsdSeries series;
  series.set_bytes_max(1 << 20);
  for (int i = 0; i < 1000; ++i) series.add("t" + std::to_string(i) + ":1|ms|#l:" + std::string(4000, 'x'));
  EXPECT_GT(series.refused(), 980U);
  const uint64_t refused = series.refused();
  series.add("t0:1|ms|#l:" + std::string(4000, 'x'));
  EXPECT_EQ(series.refused(), refused);
  for (int i = 0; i <= StatsdSeries::kIdleFlushesMax; ++i) series.flush(1000);
  series.add("new:1|ms|#l:" + std::string(4000, 'x'));
  EXPECT_EQ(series.refused(), refused) << "idle series have made room";
}

TEST(Statsd, CountersGrowAndGaugesStay) {
  StatsdSeries series;
  series.add("web.hits:1|c\nweb.hits:2|c|@0.5\r\nqueue:7|g\nqueue:-2|g\n");
  EXPECT_EQ(flush(series), (Values{{"web_hits{}", 5}, {"queue{}", 5}}));
  series.add("web.hits:1|c");
  EXPECT_EQ(flush(series), (Values{{"web_hits{}", 6}, {"queue{}", 5}}));
  EXPECT_EQ(series.refused(), 0u);
}

TEST(Statsd, TagsAreLabelsInAnyOrder) {
  StatsdSeries series;
  series.add("hits:1|c|#code:200,env:prod\nhits:1|c|@1|#env:prod,code:200\nhits:1|c|#canary");
  EXPECT_EQ(flush(series), (Values{{"hits{code=200,env=prod}", 2}, {"hits{canary=true}", 1}}));
}

TEST(Statsd, TagsMayBePartOfTheName) {
  StatsdSeries series;
  series.add("a.b,x=1,y=2:1|c\na.b#y=2,x=1:1|c\na.b;x=1;y=2:1|c\na[x=1,y=2].b:1|c\na.b,x=1:1|c|#y:2\na[0]:1|c\nc#:1|c");
  EXPECT_EQ(flush(series), (Values{{"a_b{x=1,y=2}", 5}, {"a_0_{}", 1}, {"c_{}", 1}}));
}

TEST(Statsd, TimersHaveQuantilesOfTheLastInterval) {
  StatsdSeries series;
  for (int i = 1; i <= 100; ++i) series.add("t:" + std::to_string(i) + "|ms");
  EXPECT_EQ(flush(series), (Values{{"t_sum{}", 5050},
                                   {"t_count{}", 100},
                                   {"t{quantile=0.5}", 50},
                                   {"t{quantile=0.9}", 90},
                                   {"t{quantile=0.95}", 95},
                                   {"t{quantile=0.99}", 99}}));
  EXPECT_EQ(flush(series), (Values{{"t_sum{}", 5050}, {"t_count{}", 100}}));
  series.add("t:1:2:3|h");
  EXPECT_EQ(flush(series).at("t{quantile=0.5}"), 2);
}

TEST(Statsd, ManyValuesOfATimerAreSampledFairly) {
  StatsdSeries series;
  for (int i = 0; i < 100'000; ++i) series.add("t:" + std::to_string(i) + "|ms");
  const Values values = flush(series);
  EXPECT_EQ(values.at("t_count{}"), 100'000);
  EXPECT_NEAR(values.at("t{quantile=0.5}"), 50'000, 10'000);
}

TEST(Statsd, SetsCountDifferentValues) {
  StatsdSeries series;
  series.add("users:ann|s\nusers:bob|s\nusers:ann|s");
  EXPECT_EQ(flush(series), (Values{{"users{}", 2}}));
  EXPECT_EQ(flush(series), (Values{{"users{}", 0}}));
}

TEST(Statsd, RefusesMalformedLines) {
  StatsdSeries series;
  for (const char* line : {"hits", "hits:1", "hits:1|x", "hits:one|c", "hits:1|c|@2", ":1|c", "hits:1|c|@0",
                           "hits:nan|c", "hits:1|c|#a:\xff"})
    series.add(line);
  EXPECT_EQ(series.refused(), 9u);
  series.add("hits:1|c\nhits:1|g");
  EXPECT_EQ(series.refused(), 10u);
  EXPECT_EQ(series.last_refused(), "hits:1|g");
}

TEST(Statsd, IdleSeriesMakeRoom) {
  StatsdSeries series;
  series.add("idle:1|c");
  for (int i = 1; i < StatsdSeries::kIdleFlushesMax; ++i) ASSERT_EQ(series.flush(i).size(), 1u);
  for (size_t i = 0; i < StatsdSeries::kSeriesMax; ++i) series.add("m" + std::to_string(i) + ":1|c");
  EXPECT_EQ(series.refused(), 1u);
  EXPECT_EQ(series.flush(1000).size(), StatsdSeries::kSeriesMax);
  EXPECT_EQ(series.flush(1001).size(), StatsdSeries::kSeriesMax - 1);
  series.add("another:1|c");
  EXPECT_EQ(series.refused(), 1u);
}

TEST(Statsd, ACounterThatFallsBecomesAGauge) {
  StatsdSeries series;
  series.add("open:5|c\nopen:-2|c");
  const MetricRecord record = series.flush(1).at(0);
  EXPECT_EQ(record.sample.value, 3);
  EXPECT_EQ(record.type, "gauge");
}

TEST(Statsd, AnIdleGaugeKeepsItsValueUntilItsRoomIsNeeded) {
  StatsdSeries series;
  series.add("level:100|g\nidle:1|g");
  for (int i = 0; i < 2 * StatsdSeries::kIdleFlushesMax; ++i) series.flush(i);
  series.add("level:+1|g");
  EXPECT_EQ(flush(series), (Values{{"idle{}", 1}, {"level{}", 101}}));
  for (size_t i = 0; i < StatsdSeries::kSeriesMax; ++i) series.add("m" + std::to_string(i) + ":1|c");
  const Values values = flush(series);
  EXPECT_FALSE(values.contains("idle{}"));
  EXPECT_TRUE(values.contains("level{}"));
}

TEST(Statsd, ANegativeGaugeOfDogStatsdIsNoChange) {
  StatsdSeries series;
  for (int i = 0; i < 3; ++i) series.add("cold:-4|g|#city:oslo\nplain:-4|g\nbusy:+2|g|#a:b\nbusy:-1|g|#a:b");
  EXPECT_EQ(flush(series), (Values{{"cold{city=oslo}", -4}, {"plain{}", -12}, {"busy{a=b}", 3}}));
}

}  // namespace
}  // namespace weir::processor
