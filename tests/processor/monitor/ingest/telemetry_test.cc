#include "processor/monitor/ingest/telemetry.h"

#include "tests/processor/monitor/host/monitor_world.h"

namespace weir::processor::monitor {
namespace {

TEST(Telemetry, ReachesTheSeriesOfANode) {
  MonitorWorld w({kMetricsTopic});
  service::Node& node = *w.local;
  int pages = 0;
  Telemetry telemetry(node, node.runtime, 5s, [&](auto done) {
    done("# TYPE weir_requests_total counter\nweir_requests_total " + std::to_string(++pages) + "\n");
  });
  telemetry.start();
  EXPECT_TRUE(w.wait_for("weir_requests_total", {1, 2}));
  std::vector<processor::Series> found;
  w.monitor->run([&](const processor::SeriesSource& series) { found = *series.select({}, 0, INT64_MAX, 100); });
  ASSERT_TRUE(w.nodes.world.run_until([&] { return !found.empty(); }));
  EXPECT_EQ(found[0].labels, (processor::Labels{{"__name__", "weir_requests_total"}, {"node", "1"}}));
  for (const processor::Sample& s : found[0].samples) EXPECT_EQ(s.time_ms % 5000, 0);
  telemetry.stop();
}

TEST(Telemetry, WritesLessOftenIfThereIsMuch) {
  MonitorWorld w({kMetricsTopic});
  service::Node& node = *w.local;
  int pages = 0;
  Telemetry telemetry(node, node.runtime, 1s, [&](auto done) {
    ++pages;
    std::string page;
    for (int i = 0; i < 10 * Telemetry::kSamplesPerSecondMax; ++i) page += "m{i=\"" + std::to_string(i) + "\"} 1\n";
    done(page);
  });
  telemetry.start();
  w.nodes.world.run_for(30s);
  EXPECT_GE(pages, 2);
  EXPECT_LE(pages, 4);
  telemetry.stop();
}

}  // namespace
}  // namespace weir::processor::monitor
