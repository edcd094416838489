// Writes the folder `series` of a node that has scraped 500 series of each of 20 hosts every 15 seconds, for
// bench/compare/month: weir_bench_month FOLDER END_MS DAYS
#include <array>
#include <cstdio>
#include <cstdlib>

#include "processor/monitor/series/series_archive.h"

namespace weir::processor {
namespace {

constexpr int64_t kStepMs = 15'000, kDayMs = 86'400'000, kBlockSamples = 512;
constexpr uint64_t kHosts = 20, kCpuSeries = kHosts * 64, kSeries = 10'000;
/// Each series has the values of one of these shapes, which saves encoding them.
constexpr uint64_t kCpuShapes = 56, kOtherShapes = 40;
constexpr std::array kModes{"idle", "user", "system", "iowait", "softirq", "nice", "irq", "steal"};
constexpr std::array<uint64_t, 8> kTicks{1200, 200, 60, 20, 5, 1, 0, 0};  // hundredths of a second in each scrape

Labels labels_of(uint64_t series) {
  if (series >= kCpuSeries)
    return {{kMetricName, "node_other_" + std::to_string(series / kHosts)},
            {"instance", "host-" + std::to_string(series % kHosts)}};
  return {{kMetricName, "node_cpu_seconds_total"},
          {"cpu", std::to_string(series / 8 % 8)},
          {"instance", "host-" + std::to_string(series / 64)},
          {"mode", kModes[series % 8]}};
}

/// bench/compare/month computes the same values for the CPUs. The others are constants, counters and gauges.
double value_of(uint64_t shape, uint64_t scrape) {
  const uint64_t noise = (scrape + shape) * (scrape + 1) * 2654435761 >> 16, ticks = kTicks[shape % 8];
  if (shape < kCpuShapes) return static_cast<double>((scrape + 1000) * ticks + noise % (ticks + 1)) / 100;
  const std::array<uint64_t, 5> values{1, scrape / 20, scrape * 200 + noise % 200, noise % 1000, noise % 9999 << 12};
  return static_cast<double>(values[shape % 5]);
}

Status write_month(const char* folder, int64_t end_ms, int64_t days) {
  TRY_ASSIGN(const auto archive, SeriesArchive::open(folder, {days * kDayMs, size_t{8} << 30}));
  const int64_t scrapes = days * kDayMs / kStepMs;
  std::vector<SeriesArchive::Extent> extents(kSeries);
  std::vector<SampleBlock> blocks(kCpuShapes + kOtherShapes);
  SampleBlockWriter writer;
  for (int64_t first = 0; first < scrapes; first += kBlockSamples) {
    const int64_t end = std::min(first + kBlockSamples, scrapes);
    for (uint64_t shape = 0; shape < blocks.size(); ++shape) {
      for (int64_t n = first; n < end; ++n) writer.append({end_ms - (scrapes - 1 - n) * kStepMs, value_of(shape, n)});
      blocks[shape] = writer.finish();
    }
    for (uint64_t series = 0; series < kSeries; ++series) {
      const SampleBlock& block = blocks[series < kCpuSeries ? series % kCpuShapes : kCpuShapes + series % kOtherShapes];
      TRY(end < scrapes ? archive->put_block(extents[series], block, block.last_ms())
                        : archive->put_head({labels_of(series), 0, block, extents[series]}));
    }
  }
  return {};
}

}  // namespace
}  // namespace weir::processor

int main(int argc, char** argv) {
  if (argc != 4) {
    std::fputs("usage: weir_bench_month FOLDER END_MS DAYS\n", stderr);
    return 2;
  }
  const weir::Status written = weir::processor::write_month(argv[1], std::atoll(argv[2]), std::atoll(argv[3]));
  if (!written) std::fprintf(stderr, "%s\n", written.error().message().c_str());
  return written ? 0 : 1;
}
