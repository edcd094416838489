#include "processor/monitor/ingest/exposition_reader.h"

#include <gtest/gtest.h>

#include <cmath>

#include "base/metrics/exposition.h"
#include "tests/processor/monitor/ingest/sent_metrics.h"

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
  EXPECT_EQ(wrong("a 1 2 3"), "line 2: there is more after the timestamp");
  EXPECT_EQ(wrong("a{b=\"1\",b=\"2\"} 1"), "line 2: a label occurs twice");
  EXPECT_EQ(wrong("a{b=\"\xff\"} 1"), "line 2: it is not valid UTF-8");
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

TEST(ExpositionReader, ReadsPagesAsExportersWriteThem) {
  const auto r = parse_exposition(
      "\xEF\xBB\xBF# a comment\ndisk{path=\"C:\\data\"} 1e-400\nin_seconds 1 1700000000\n"
      "{\"温度.now\",\"a.b\"=\"c\"} +2\nlast\t3",
      kNow);
  ASSERT_TRUE(r) << r.error().detail;
  ASSERT_EQ(r->size(), 3u);
  EXPECT_EQ(label_value(r->at(0).labels, "path"), "C:\\data");
  EXPECT_EQ(r->at(0).sample.value, 0);
  EXPECT_EQ(r->at(1).labels, (Labels{{"__name__", "温度_now"}, {"a_b", "c"}}));
}

TEST(ExpositionReader, ReadsOpenMetrics) {
  const auto read = [](const std::string& page) {
    std::string out;
    const Status status = read_exposition(page, PageFormat::open_metrics, kNow,
                                          [&](const MetricRecord& r, bool) { return out += to_json(r), Status(); });
    return status ? out : status.error().detail;
  };
  const std::string page = "# TYPE a counter\n# UNIT a x\na_total{b=\" # \"} 1 1700000001.5 # {id=\"7\"} 0.5 1.0\n";
  EXPECT_EQ(read(page + "# EOF\n"),
            R"({"name":"a_total","type":"counter","labels":{"b":" # "},"value":1,"timestamp":1700000001500})");
  EXPECT_EQ(read(page), "the page is cut off: OpenMetrics ends with `# EOF`");
  EXPECT_EQ(read(page + "# EOF\nb 1\n"), "line 5: there is more after `# EOF`");
}

TEST(ExpositionReader, ReadsAnyLabelValueAndSurvivesDamage) {
  const std::vector<std::string> pieces = {"\\", "\"", "\n", "n", " ", "#", "}", ",", "=", "é", "\t", "{"};
  SplitMix64 rng(3);
  for (int i = 0; i < 2000; ++i) {
    std::string value = "v";
    for (uint64_t n = rng.next() % 8; n > 0; --n) value += pieces[rng.next() % pieces.size()];
    const std::string page = "# TYPE a gauge\na{b=" + quoted_text(value) + "} -1.5e3 1700000000001\n";
    ASSERT_EQ(label_value(parse_exposition(page, kNow)->at(0).labels, "b"), value);
    const auto r = parse_exposition(damaged(page, rng), kNow);
    ASSERT_TRUE(r ? survive_their_topic(*r) : r.code() == ErrorCode::malformed) << i;
  }
}

}  // namespace
}  // namespace weir::processor
