#include "processor/monitor/ingest/scraper.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "base/wire/compress.h"
#include "processor/monitor/service/monitoring.h"
#include "tests/processor/monitor/host/monitor_world.h"

namespace weir::processor::monitor {
namespace {

using ::testing::HasSubstr;

/// Scrapes the job `a` of a prometheus.yml every two seconds. All targets give `reply`.
struct ScraperTest : ::testing::Test {
  ScraperTest() { EXPECT_TRUE(::mkdtemp(folder.data())); }
  ~ScraperTest() override {
    service::g_inject_fault = nullptr;
    scraper.reset();
    writer.stop();
    std::filesystem::remove_all(folder);
  }
  void put(const std::string& name, const std::string& text) const { std::ofstream(folder + "/" + name) << text; }
  void start(const std::string& fields = "static_configs: [{targets: ['a:1']}]") {
    put("p.yml", "scrape_configs: [{job_name: a, scrape_interval: 2s, " + fields + "}]");
    const auto fetch = [this](const HttpRequest&, const auto& done) { ++requests, done(reply); };
    scraper = std::make_unique<Scraper>(
        node, node.runtime, writer,
        Scraper::Options{{}, *TargetFiles::open(folder + "/p.yml"), sample_store_of(*w.monitor).judge, fetch});
    scraper->start();
  }
  /// Waits for the next scrape of the first target, and for its samples.
  TargetHealth next() {
    const auto health = [&] {
      return scraper->list().targets.empty() ? TargetHealth() : scraper->health(scraper->list().targets[0]);
    };
    const WallMillis before = health().time_ms;
    EXPECT_TRUE(w.nodes.world.run_until([&] { return health().time_ms > before; }));
    w.nodes.world.run_for(500ms);
    return health();
  }

  std::string folder = std::filesystem::temp_directory_path() / "weir-scrape-XXXXXX";
  MonitorWorld w;
  service::Node& node = *w.local;
  MetricWriter writer{node, node.runtime, "metrics"};
  Result<HttpReply> reply = HttpReply{200, "requests{job=\"own\"} 7\n"};
  int requests = 0;
  std::unique_ptr<Scraper> scraper;
};

TEST_F(ScraperTest, RecordsTheSeriesOfATargetAndWhetherItIsUp) {
  start();
  EXPECT_EQ(next().error, "");
  reply = Error(ErrorCode::connection_failed, "HTTP", "the page is cut off");
  EXPECT_EQ(next().error, "the page is cut off");
  reply = HttpReply{200, "requests{job=\"own\"} 8\nbroken{ 1\n"};
  EXPECT_THAT(next().error, HasSubstr("line 2"));
  reply = HttpReply{503, "requests 9\n"};
  EXPECT_THAT(next().error, HasSubstr("503"));
  reply = HttpReply{200, "requests 9\n", true};
  EXPECT_THAT(next().error, HasSubstr("body_size_limit"));
  EXPECT_EQ(w.values("up"), (std::vector<double>{1, 0, 0, 0, 0}));
  EXPECT_EQ(w.values("scrape_series_added").at(0), 1);
  const std::vector<double> values = w.values("requests");
  ASSERT_EQ(values.size(), 2u);
  EXPECT_EQ(values[0], 7);
  EXPECT_TRUE(is_stale(values[1])) << "the series ends with its target";
}

TEST_F(ScraperTest, AScrapeThatIsALittleLateHasTheTimeOfItsTurn) {
  start();
  next();
  const WallMillis first = next().time_ms;
  w.nodes.cluster.machine(0).set_clock(0, 7ms);
  EXPECT_EQ(next().time_ms, first + 2000);
  w.nodes.cluster.machine(0).set_clock(0, 310ms);
  EXPECT_GE(next().time_ms, first + 4300);
}

TEST_F(ScraperTest, ACompressedPageCountsOnlyIfItIsWhole) {
  const auto gzip = [](const std::string& text) {
    return std::string(as_string(wire::compress(wire::Compression::gzip, as_bytes(text))->bytes()));
  };
  const std::string page = gzip("a 1\n") + gzip("b 5000000\n");
  reply = HttpReply{200, page};
  start("static_configs: [{targets: ['a:1']}], body_size_limit: 1KB");
  EXPECT_EQ(next().error, "");
  reply = HttpReply{200, page.substr(0, page.size() - 12)};
  EXPECT_THAT(next().error, HasSubstr("cut off"));
  reply = HttpReply{200, gzip(std::string(2000, '\n'))};
  EXPECT_THAT(next().error, HasSubstr("body_size_limit"));
  EXPECT_EQ(w.values("up"), (std::vector<double>{1, 0, 0}));
  EXPECT_EQ(w.values("b").at(0), 5'000'000);
}

TEST_F(ScraperTest, AnOddSampleIsLeftOutAlone) {
  const std::string time = std::to_string(w.nodes.node_wall_now());
  reply = HttpReply{200, "good 1\ngood 2\nold 1 1500000000000\nseconds 1 1700000000\nown 3 " + time + "\n"};
  start();
  next();
  const TargetHealth health = next();
  EXPECT_EQ(health.error, "");
  EXPECT_THAT(health.warning, HasSubstr("3 samples were left out"));
  reply = HttpReply{200, ""};
  next();
  EXPECT_EQ(w.values("up"), (std::vector<double>{1, 1, 1}));
  EXPECT_EQ(w.values("good").at(1), 1);
  EXPECT_TRUE(is_stale(w.values("good").at(2)));
  EXPECT_EQ(w.values("own"), std::vector<double>{3}) << "a series with its own times gets no stale marker";
}

TEST_F(ScraperTest, LimitsCountAfterRelabeling) {
  reply = HttpReply{200, "a 1\nb 1\ngo_c 1\n"};
  start(
      "static_configs: [{targets: ['a:1']}], sample_limit: 2, label_limit: 4,"
      " metric_relabel_configs: [{source_labels: [__name__], regex: 'go_.*', action: drop}]");
  EXPECT_EQ(next().error, "");
  reply = HttpReply{200, "a 2\nb 2\nc 2\n"};
  EXPECT_THAT(next().error, HasSubstr("sample limit"));
  reply = HttpReply{200, "a{job=\"x\",y=\"z\"} 3\n"};
  EXPECT_EQ(next().error, "label_limit exceeded by a");
  EXPECT_EQ(w.values("scrape_samples_post_metric_relabeling"), (std::vector<double>{2, 3, 0}));
  EXPECT_EQ(w.values("c"), std::vector<double>());
}

TEST_F(ScraperTest, FollowsItsFiles) {
  put("t.json", R"([{"targets": ["a:1", "a:1"]}])");
  start("file_sd_configs: [{files: ['*.json']}]");
  next();
  put("t.json", R"([{"targets": ["a:)");
  next();
  ASSERT_EQ(scraper->list().targets.size(), 1u);
  EXPECT_THAT(scraper->list().warnings.at(0), HasSubstr("its last valid targets stay in use"));
  put("p.yml", "scrape_configs: 5");
  put("t.json", R"([{"targets": ["b:22"]}])");
  w.nodes.world.run_for(5s);
  EXPECT_EQ(scraper->list().targets.at(0).url_text(), "http://b:22/metrics");
  EXPECT_THAT(scraper->list().warnings.at(0), HasSubstr("the last valid configuration stays in use"));
  const std::vector<double> up = w.values("up");
  EXPECT_EQ(std::ranges::count_if(up, is_stale), 1) << "that of the target that is gone";
  EXPECT_EQ(up.back(), 1);
}

TEST_F(ScraperTest, AnExceptionFailsOneScrapeAndACrashPausesTheTarget) {
  static std::shared_ptr<service::FaultScope> culprit;
  service::g_inject_fault = [](const service::FaultScope& subject) {
    if (subject.name() != "target http://a:1/metrics") return;
    culprit = service::FaultScope::current();
    throw std::bad_alloc();
  };
  start();
  EXPECT_THAT(next().error, HasSubstr("out of memory"));
  service::g_inject_fault = nullptr;
  EXPECT_EQ(next().error, "");

  bool done = false;
  std::exchange(culprit, nullptr)->fail("it crashed the node", [&] { done = true; });
  ASSERT_TRUE(w.nodes.world.run_until([&] { return done; }));
  requests = 0;
  start();  // as the next node would
  EXPECT_THAT(next().error, HasSubstr("paused because it crashed the node"));
  EXPECT_EQ(requests, 0);
  EXPECT_EQ(w.values("up").back(), 0);
  scraper->paused().resume_all([](const Result<size_t>& count) { EXPECT_EQ(*count, 1u); });
  EXPECT_EQ(next().error, "");
}

TEST_F(ScraperTest, APageBeyondItsLimitIsALossAndItsTargetAFinding) {
  reply = HttpReply{200, "a 1\nb 2\n"};
  start("static_configs: [{targets: ['a:1']}], sample_limit: 1");
  const auto down = [&] {
    service::Findings findings;
    scraper->add_findings(findings);
    return findings.found.size();
  };
  next();
  std::vector<service::Loss> losses;
  writer.add_losses(losses);
  EXPECT_EQ(losses.at(0).count, 2);
  EXPECT_THAT(losses.at(0).detail, HasSubstr("sample_limit"));
  EXPECT_EQ(down(), 0u);
  w.nodes.world.run_for(24s);
  EXPECT_EQ(down(), 1u);
  reply = HttpReply{200, "a 1\n"};
  next();
  EXPECT_EQ(down(), 0u);
}

}  // namespace
}  // namespace weir::processor::monitor
