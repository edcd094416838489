#include "base/metrics/exposition.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <set>

#include "tests/source_path.h"

namespace weir::metrics {
namespace {

TEST(Exposition, WritesSamplesAsPrometheusReadsThem) {
  Exposition e;
  e.add(Metric::group_lag, int64_t{7}, {"a\"b\\c\nd", "t", "0"});
  e.add(Metric::process_cpu, 1.25);
  e.add(Metric::group_lag, int64_t{0}, {"g", "t", "1"});
  EXPECT_EQ(e.text(),
            "# HELP process_cpu_seconds_total User and system CPU time.\n"
            "# TYPE process_cpu_seconds_total counter\n"
            "process_cpu_seconds_total 1.25\n"
            "# HELP weir_group_lag_records Records after the group's committed offset; of a share group, records "
            "that are not acknowledged.\n"
            "# TYPE weir_group_lag_records gauge\n"
            "weir_group_lag_records{group=\"a\\\"b\\\\c\\nd\",topic=\"t\",partition=\"0\"} 7\n"
            "weir_group_lag_records{group=\"g\",topic=\"t\",partition=\"1\"} 0\n");
}

TEST(Exposition, LabelsAreAlwaysUtf8) {
  Exposition e;
  e.add(Metric::group_members, int64_t{1}, {"gr\xfcn"});
  EXPECT_NE(e.text().find(R"(weir_group_members{group="gr\\xfcn"} 1)"), std::string::npos) << e.text();
}

TEST(Exposition, HistogramCountsWhatIsShorter) {
  LatencyHistogram h;
  for (int us : {1, 255, 256, 300, 512, 40'000'000}) h.record(std::chrono::microseconds(us));
  Exposition e;
  e.add(Metric::produce_latency, h);
  const std::string text = e.text();
  for (const char* line :
       {"_bucket{le=\"0.000256\"} 2\n", "_bucket{le=\"0.000512\"} 4\n", "_bucket{le=\"16.777216\"} 5\n",
        "_bucket{le=\"+Inf\"} 6\n", "_sum 40.001324\n", "_count 6\n"})
    EXPECT_NE(text.find(std::string("\nweir_produce_latency_seconds") + line), std::string::npos) << line << text;
}

/// `WEIR_WRITE_DOCS=1 weir_config_tests` writes the page.
TEST(Exposition, PageIsUpToDate) {
  const std::string path = source_path("docs/reference/metrics.md");
  if (std::getenv("WEIR_WRITE_DOCS")) std::ofstream(path) << reference_page();
  std::ifstream file(path);
  const std::string page(std::istreambuf_iterator<char>(file), {});
  EXPECT_EQ(page, reference_page()) << "run: WEIR_WRITE_DOCS=1 build/release/tests/weir_config_tests";
}

}  // namespace
}  // namespace weir::metrics
