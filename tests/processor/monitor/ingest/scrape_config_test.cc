#include "processor/monitor/ingest/scrape_config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "processor/monitor/ingest/scrape_target.h"
#include "tests/processor/monitor/ingest/sent_metrics.h"

namespace weir::processor {
namespace {

using ::testing::HasSubstr;

const std::string kPrometheusYml = R"(global: {scrape_interval: 5s, sample_limit: 7, evaluation_interval: 1m}
rule_files: [rules.yml]
remote_write:
scrape_configs:
  - job_name: plain
    basic_auth: {username: ann, password_file: secrets/ann}
  - job_name: probe
    scrape_interval: 1m
    scheme: https
    metrics_path: /pro be
    params: {module: [http, tcp]}
    body_size_limit: 2KB
    static_configs: [{targets: ['https://shop/?a'], labels: {zone: b, __hidden: c}}]
    relabel_configs:
      - {source_labels: [__address__], target_label: __param_target}
      - {source_labels: [__param_target], target_label: instance}
      - {target_label: __address__, replacement: 'prober:9115'}
)";

TEST(ScrapeConfig, ReadsJobsHoweverTheFileWasSaved) {
  std::string saved = "\xFF\xFE";  // UTF-16 with CRLF
  for (const char c : kPrometheusYml) saved += c == '\n' ? std::string("\r\0\n\0", 4) : std::string{c, '\0'};
  ScrapeConfig config;
  const Status read = read_scrape_config("/etc/p/prometheus.yml", saved, true, config);
  ASSERT_TRUE(read) << read.error().detail;
  ASSERT_EQ(config.jobs.size(), 2u);
  EXPECT_EQ(config.jobs[0]->timeout_ms, 5000);
  EXPECT_EQ(config.jobs[0]->http.password_file, "/etc/p/secrets/ann");
  EXPECT_EQ(config.jobs[1]->samples_max, 7u);
  EXPECT_EQ(config.jobs[1]->body_bytes_max, 2048u);
  EXPECT_EQ(config.rules.interval_ms, 60'000);
  EXPECT_THAT(config.warnings, ::testing::ElementsAre(HasSubstr("prometheus.yml:2: `rule_files` has no effect")));

  const TargetGroup& group = config.jobs[1]->groups.at(0);
  const auto target = ScrapeTarget::of(config.jobs[1], group.addresses.at(0), group.labels);
  ASSERT_TRUE(target) << target.error().detail;
  EXPECT_EQ(target->url_text(), "https://prober:9115/pro%20be?module=http&module=tcp&target=https%3A%2F%2Fshop%2F%3Fa");
  EXPECT_EQ(labels_text(target->labels), R"({instance="https://shop/?a", job="probe", zone="b"})");
  EXPECT_EQ(target->interval_ms, 60'000);
  EXPECT_THAT(ScrapeTarget::of(config.jobs[0], "a:1", {})->request().error().detail, HasSubstr("/etc/p/secrets/ann"));
  EXPECT_THAT(ScrapeTarget::of(config.jobs[0], "a:1/metrics", {}).error().detail, HasSubstr("HOST:PORT"));
}

TEST(ScrapeConfig, NamesWhatItRefuses) {
  const auto refusal = [](const std::string& fields) {
    ScrapeConfig config;
    const Status read = read_scrape_config("p.yml", "scrape_configs:\n- {job_name: a, " + fields + "}", true, config);
    return read ? "" : read.error().detail;
  };
  EXPECT_THAT(refusal("kubernetes_sd_configs: [{role: pod}]"),
              HasSubstr("p.yml:2:17: Weir cannot discover targets with `kubernetes_sd_configs`"));
  EXPECT_THAT(refusal("scrape_intervall: 1s"), HasSubstr("scrape_interval`"));
  EXPECT_THAT(refusal("scrape_interval: 1s, scrape_timeout: 2s"), HasSubstr("longer than the interval, 1s"));
  EXPECT_THAT(refusal("static_configs: [{targets: ['http://a:1']}]"), HasSubstr("HOST:PORT"));
  EXPECT_THAT(refusal("scrape_protocols: [PrometheusProto]"), HasSubstr("Weir reads"));
  EXPECT_THAT(refusal("sample_limit: -1"), HasSubstr("whole number"));
  EXPECT_THAT(refusal("oauth2: {client_id: a}"), HasSubstr("oauth2"));
  EXPECT_THAT(refusal("scheme: http}\n- {job_name: a"), HasSubstr("already a job `a`"));
}

TEST(ScrapeConfig, ReadsFilesOfTargets) {
  const auto json = read_target_groups("t.json",
                                       "\xEF\xBB\xBF[\r\n\t{\"targets\":[\"a:1\"],\r\n\t\"labels\":{\"p\":\"\\/x\"}}]");
  ASSERT_TRUE(json) << json.error().detail;
  EXPECT_EQ(json->at(0).labels, (Labels{{"p", "/x"}}));
  EXPECT_EQ(read_target_groups("t.yml", "- targets: [a:1, b:2]")->at(0).addresses.size(), 2u);
  EXPECT_TRUE(read_target_groups("t.yml", "# none yet")->empty());
  for (const char* wrong : {"", "[{\"targets\":[\"a", "{\"targets\":[]}", "[{\"target\":[]}]"})
    EXPECT_THAT(read_target_groups("t.json", wrong).error().detail, HasSubstr("t.json:")) << wrong;
}

TEST(ScrapeConfig, ADamagedFileIsReadOrRefusedWithItsName) {
  SplitMix64 rng(4);
  for (int i = 0; i < 200; ++i) {
    ScrapeConfig config;
    const Status read = read_scrape_config("p.yml", damaged(kPrometheusYml, rng), true, config);
    ASSERT_TRUE(read || read.error().detail.starts_with("p.yml:")) << i;
  }
}

TEST(ScrapeTarget, HasAJobAndAUrl) {
  const auto parts = [](std::string_view text) {
    const auto target = ScrapeTarget::parse(text, 1000);
    return target ? labels_text(target->labels) + " " + target->url_text() : "refused";
  };
  EXPECT_EQ(parts("node=http://a:9100"), R"({instance="a:9100", job="node"} http://a:9100/metrics)");
  EXPECT_EQ(parts("http://[::1]/m?name=x"), R"({instance="[::1]:80", job="scrape"} http://[::1]/m?name=x)");
  EXPECT_EQ(parts("https://ann:secret@a/"), R"({instance="a:443", job="scrape"} https://a/metrics)");
  EXPECT_EQ(parts("http://a:b/"), "refused");
  EXPECT_EQ(parts("a:9100"), "refused");
}

TEST(ScrapeConfig, AMistakeInTheDefaultsOfRulesIsOnlyAWarning) {
  ScrapeConfig config;
  ASSERT_TRUE(
      read_scrape_config("p.yml", "global: {evaluation_interval: soon, external_labels: {a: b}}", true, config));
  EXPECT_EQ(config.rules.external_labels, (Labels{{"a", "b"}}));
  EXPECT_THAT(config.warnings, ::testing::ElementsAre(HasSubstr("is not a duration")));
}

}  // namespace
}  // namespace weir::processor
