// The store of series: appending, reading back, and what a day of metrics takes.
#include <benchmark/benchmark.h>
#include <malloc.h>

#include <algorithm>
#include <cmath>
#include <fstream>

#include "base/util/rng.h"
#include "processor/monitor/series/metric_record.h"
#include "processor/monitor/series/record_reader.h"

namespace weir::processor {
namespace {

constexpr int64_t kStart = 1'700'000'000'000, kStep = 10'000;

/// Ten thousand series as exporters give them: constants and counters of rare events, busy counters and their seconds,
/// buckets of histograms, gauges with and without a fraction.
class Metrics {
 public:
  explicit Metrics(size_t count) : values_(count), random_(5) {
    for (size_t i = 0; i < count; ++i) {
      labels_.push_back({{kMetricName, "http_request_metric_" + std::to_string(i % 50)},
                         {"instance", "10.0.0." + std::to_string(i / 50 % 20) + ":9100"},
                         {"job", "node"},
                         {"path", "/api/v1/resource/" + std::to_string(i / 1000)}});
    }
  }
  const std::vector<Labels>& labels() const { return labels_; }
  double next(size_t i) {
    double& v = values_[i];
    switch (i % 10) {
      case 0:
      case 1:
      case 2:
        return 1;
      case 3:
      case 4:
        return v += random_.below(20) == 0;
      case 5:
      case 6:
        return v += static_cast<double>(random_.below(200));
      case 7:
        return v = std::round((v + static_cast<double>(random_.below(1000)) / 1000) * 1000) / 1000;
      case 8:
        return v = static_cast<double>(random_.below(64) << 12) + 1e9;
      default:
        return static_cast<double>(random_.below(1000)) / 100;
    }
  }

 private:
  std::vector<Labels> labels_;
  std::vector<double> values_;
  SplitMix64 random_;
};

int64_t resident_bytes() {
  std::ifstream statm("/proc/self/statm");
  int64_t all = 0, resident = 0;
  statm >> all >> resident;
  return resident * 4096;
}

void fill(SeriesStore& store, Metrics& metrics, int from, int rounds) {
  for (int r = from; r < from + rounds; ++r) {
    const int64_t t = kStart + r * kStep;
    store.advance(t);
    for (size_t i = 0; i < metrics.labels().size(); ++i) store.append(metrics.labels()[i], {t, metrics.next(i)});
  }
}

void BM_Append(benchmark::State& state) {
  Metrics metrics(10'000);
  SeriesStore store({});
  int round = 0;
  for (auto _ : state) fill(store, metrics, round++, 1);
  state.SetItemsProcessed(state.iterations() * 10'000);
}
BENCHMARK(BM_Append)->Unit(benchmark::kMillisecond);

/// From records of a topic.
void BM_AddRecord(benchmark::State& state) {
  Metrics metrics(10'000);
  SeriesStore store({});
  std::vector<std::string> records;
  int64_t t = kStart;
  for (auto _ : state) {
    state.PauseTiming();
    records.clear();
    t += kStep;
    for (size_t i = 0; i < 10'000; ++i)
      records.push_back(to_json({metrics.labels()[i], {t, metrics.next(i)}, "gauge"}));
    store.advance(t);
    state.ResumeTiming();
    for (const std::string& json : records) add_record(store, json, t);
  }
  state.SetItemsProcessed(state.iterations() * 10'000);
}
BENCHMARK(BM_AddRecord)->Unit(benchmark::kMillisecond);

/// One day of 10,000 series at 10 s. Run it alone: it reports how much the process grew.
void BM_Day(benchmark::State& state) {
  for (auto _ : state) {
    Metrics metrics(10'000);
    const int64_t before = resident_bytes();
    SeriesStore store({});
    fill(store, metrics, 0, 8640);
    state.counters["resident_mib"] = static_cast<double>(resident_bytes() - before) / (1 << 20);
    state.counters["counted_mib"] = static_cast<double>(store.usage().bytes) / (1 << 20);
    state.counters["samples_per_s"] = benchmark::Counter(8640e4, benchmark::Counter::kIsRate);
  }
}
BENCHMARK(BM_Day)->Iterations(1)->Unit(benchmark::kMillisecond);

/// 24 hours of 100 series.
void BM_Select(benchmark::State& state) {
  Metrics metrics(1000);
  SeriesStore store({});
  fill(store, metrics, 0, 8640);
  const std::vector<LabelMatcher> some = {
      {kMetricName, LabelMatcher::Kind::matches, "http_request_metric_(1|2|3|4|5)"}};
  for (auto _ : state) benchmark::DoNotOptimize(store.select(some, 0, INT64_MAX, SIZE_MAX));
  state.SetItemsProcessed(state.iterations() * 100 * 8640);
}
BENCHMARK(BM_Select)->Unit(benchmark::kMillisecond);

/// Selectors on 100,000 series with the 14 labels of Kubernetes: 20 metrics of 5,000 pods, one sample each.
void BM_Index(benchmark::State& state) {
  using Kind = LabelMatcher::Kind;
  const LabelMatcher metric{kMetricName, Kind::equal, "container_figure_7"};
  const std::vector<LabelMatcher> selectors[] = {
      {metric, {"job", Kind::equal, "kubelet"}, {"pod", Kind::equal, "server-77"}},
      {metric, {"namespace", Kind::matches, "shop-[12]"}, {"container", Kind::not_equal, ""}},
      {{"pod", Kind::matches, "server-7.."}, {"node", Kind::not_equal, "worker-7"}}};
  const size_t before = mallinfo2().uordblks + mallinfo2().hblkhd;
  SeriesStore store({.bytes_max = size_t{4} << 30});
  store.advance(kStart);
  for (int i = 0; i < 100'000; ++i) {
    const std::string pod = std::to_string(i / 20), node = std::to_string(i / 20 % 100);
    store.append({{kMetricName, "container_figure_" + std::to_string(i % 20)},
                  {"cluster", "production-eu"},
                  {"container", "server"},
                  {"endpoint", "https-metrics"},
                  {"id", "/kubepods/burstable/pod00000000000000000000000000" + pod},
                  {"image", "registry.example/shop/server:1.2.3"},
                  {"instance", "10.0.0." + node + ":10250"},
                  {"job", "kubelet"},
                  {"metrics_path", "/metrics/cadvisor"},
                  {"namespace", "shop-" + std::to_string(i / 20 % 50)},
                  {"node", "worker-" + node},
                  {"pod", "server-" + pod},
                  {"prometheus", "monitoring/k8s"},
                  {"service", "kubelet"}},
                 {kStart, 1});
  }
  state.counters["heap_mib"] = static_cast<double>(mallinfo2().uordblks + mallinfo2().hblkhd - before) / (1 << 20);
  state.counters["counted_mib"] = static_cast<double>(store.usage().bytes) / (1 << 20);
  size_t found = 0;
  for (auto _ : state) found = store.select(selectors[state.range(0)], 0, INT64_MAX, SIZE_MAX)->size();
  state.counters["series"] = static_cast<double>(found);
}
BENCHMARK(BM_Index)->DenseRange(0, 2)->Iterations(50)->Unit(benchmark::kMicrosecond);

}  // namespace
}  // namespace weir::processor
