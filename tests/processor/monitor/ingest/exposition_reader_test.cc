#include "processor/monitor/ingest/exposition_reader.h"

#include <gtest/gtest.h>

#include <cmath>

#include "base/metrics/exposition.h"

namespace weir::processor {
namespace {

constexpr int64_t kNow = 1'700'000'000'000;

TEST(ExpositionReader, ReadsSamplesWithTheirTypes) {
  auto r = parse_exposition(
      "# HELP http_total Requests.\n# TYPE http_total counter\n"
      "http_total{code=\"200\", path=\"/a\\\\b\\\"c\\n\",} 1027 1395066363000\n"
      "http_total{Code=\"400\"} 3\r\n"
      "\n# TYPE plain \"x\n# TYPE t histogram\nt_bucket{le=\"+Inf\"} 5\nt_count 5\n"
      "  plain 1.5e3\nempty{} -Inf\n",
      kNow);
  ASSERT_TRUE(r) << r.error().detail;
  ASSERT_EQ(r->size(), 6u);
  EXPECT_EQ(r->at(0).labels, (Labels{{"__name__", "http_total"}, {"code", "200"}, {"path", "/a\\b\"c\n"}}));
  EXPECT_EQ(r->at(0).sample.value, 1027);
  EXPECT_EQ(r->at(0).sample.time_ms, 1395066363000);
  EXPECT_EQ(r->at(1).labels, (Labels{{"Code", "400"}, {"__name__", "http_total"}}));
  EXPECT_EQ(r->at(1).sample.time_ms, kNow);
  EXPECT_EQ(r->at(1).type, "counter");
  EXPECT_EQ(r->at(2).type, "histogram");
  EXPECT_EQ(r->at(3).type, "histogram");
  EXPECT_EQ(r->at(4).type, "");
  EXPECT_EQ(r->at(4).sample.value, 1500);
  EXPECT_TRUE(std::isinf(r->at(5).sample.value));
}

TEST(ExpositionReader, NamesTheLineThatIsWrong) {
  auto wrong = [](const std::string& line) { return parse_exposition("ok 1\n" + line, kNow).error().detail; };
  EXPECT_EQ(wrong("a b"), "line 2: the value is not a number");
  EXPECT_EQ(wrong("a"), "line 2: the value is not a number");
  EXPECT_EQ(wrong("a{b=\"c} 1"), "line 2: the value of a label has no closing quote");
  EXPECT_EQ(wrong("a{b=c} 1"), "line 2: the value of a label must be in quotes");
  EXPECT_EQ(wrong("a{b} 1"), "line 2: a label has no value");
  EXPECT_EQ(wrong("a{b=\"c\" d=\"e\"} 1"), "line 2: labels must be separated by commas");
  EXPECT_EQ(wrong("a{"), "line 2: a label has no value");
  EXPECT_EQ(wrong("{a=\"b\"} 1"), "line 2: the name of the metric is missing");
  EXPECT_EQ(wrong("a 1 soon"), "line 2: the timestamp must be a number of milliseconds");
}

TEST(ExpositionReader, ReadsWhatWeirWrites) {
  using metrics::Metric;
  metrics::Exposition page;
  page.add(Metric::build_info, int64_t{1}, {"1.0 \"x\"\n", "sim"});
  page.add(Metric::produce_latency, metrics::LatencyHistogram());
  page.add(Metric::process_cpu, 0.25);
  auto r = parse_exposition(page.text(), kNow);
  ASSERT_TRUE(r) << r.error().detail;
  EXPECT_GT(r->size(), 10u);
  EXPECT_EQ(r->at(0).labels[2].value, "1.0 \"x\"\n");
}

}  // namespace
}  // namespace weir::processor
