// Queries over 24 hours of 100 series with a sample each 10 s, as a dashboard sends them: 1,440 steps of a minute.
#include <benchmark/benchmark.h>

#include "processor/monitor/promql/query.h"
#include "processor/monitor/promql/value_text.h"
#include "tests/promql/series_list.h"

namespace weir::processor::promql {
namespace {

constexpr int64_t kDayMs = 86'400'000;

const SeriesList& day() {
  static const SeriesList source = [] {
    SeriesList list;
    for (int s = 0; s < 100; ++s) {
      std::vector<double> values;
      for (int i = 0; i < 8640; ++i) values.push_back(i % 3000 * (s + 1) * 0.25);
      list.add({{kMetricName, "requests_total"}, {"instance", std::to_string(s)}, {"job", std::to_string(s % 5)}},
               values, 10'000);
    }
    return list;
  }();
  return source;
}

void over_a_day(benchmark::State& state, const char* text) {
  Query query = Query::parse(text).value();
  for (auto _ : state) benchmark::DoNotOptimize(query.over(day(), 0, kDayMs, 60'000).value());
}
BENCHMARK_CAPTURE(over_a_day, selector, "requests_total")->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(over_a_day, rate_5m, "rate(requests_total[5m])")->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(over_a_day, sum_of_rates, "sum by (job) (rate(requests_total[5m]))")->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(over_a_day, avg_1h, "avg_over_time(requests_total[1h])")->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(over_a_day, max_1h, "max_over_time(requests_total[1h])")->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(over_a_day, topk, "topk(5, rate(requests_total[5m]))")->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(over_a_day, division,
                  "rate(requests_total[5m]) / on (job) group_left () sum by (job) (rate(requests_total[5m]))")
    ->Unit(benchmark::kMillisecond);

void as_json(benchmark::State& state) {
  Value value = Query::parse("rate(requests_total[5m])")->over(day(), 0, kDayMs, 60'000).value();
  for (auto _ : state) benchmark::DoNotOptimize(to_json(value, 0));
}
BENCHMARK(as_json)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace weir::processor::promql
