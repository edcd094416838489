#include "processor/monitor/ingest/scraper.h"

#include "tests/processor/monitor/host/monitor_world.h"
#include "tests/processor/monitor/ingest/page_server.h"

namespace weir::processor::monitor {
namespace {

TEST(ScrapeTarget, HasAJobAndAUrl) {
  auto parts = [](std::string_view text) {
    auto target = ScrapeTarget::parse(text);
    return target ? target->job + " " + target->server.to_string() + target->path : "refused";
  };
  EXPECT_EQ(parts("node=http://a:9100/metrics"), "node a:9100/metrics");
  EXPECT_EQ(parts("http://a:9100"), "scrape a:9100/metrics");
  EXPECT_EQ(parts("http://a:9100/m?name=x"), "scrape a:9100/m?name=x");
  EXPECT_EQ(parts("http://[::1]/m"), "scrape [::1]:80/m");
  EXPECT_EQ(parts("https://a/"), "refused");
  EXPECT_EQ(parts("http://a:b/"), "refused");
  EXPECT_EQ(parts("a:9100"), "refused");
}

TEST(Scraper, RecordsTheSeriesOfATargetAndWhetherItIsUp) {
  MonitorWorld w;
  service::Node& node = *w.local;
  const io::Endpoint at{sim::SimCluster::host(0), 9100};
  auto server = std::make_unique<PageServer>(node.runtime, at);
  server->response = "HTTP/1.0 200 OK\r\n\r\n# TYPE requests counter\nrequests{code=\"200\"} 7\n";
  MetricWriter writer(node, node.runtime, "metrics");
  Scraper scraper(node, node.runtime, writer, "metrics", {{"mail", at, "/metrics"}}, 2s);
  scraper.start();
  ASSERT_TRUE(w.wait_for("requests", {7}));
  EXPECT_EQ(w.values("up"), std::vector<double>{1});
  EXPECT_EQ(w.values("scrape_samples_scraped"), std::vector<double>{1});

  server.reset();
  ASSERT_TRUE(w.wait_for("up", {1, 0}));
  const std::vector<double> requests = w.values("requests");
  ASSERT_EQ(requests.size(), 2u);
  EXPECT_TRUE(processor::is_stale(requests[1])) << "the series ends with its target";
  scraper.stop();
  writer.stop();
}

}  // namespace
}  // namespace weir::processor::monitor
