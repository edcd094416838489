#include "processor/monitor/ingest/otlp_names.h"

#include <gtest/gtest.h>

#include <array>
#include <vector>

namespace weir::processor {
namespace {

TEST(OtlpNames, HaveTheUnitAndTheTypeOnce) {
  const std::vector<std::array<const char*, 4>> names = {
      {"request.duration", "s", "histogram", "request_duration_seconds"},
      {"disk.speed", "By/s", "gauge", "disk_speed_bytes_per_second"},
      {"calls", "{request}/s", "gauge", "calls_per_second"},
      {"cpu.frequency", "Hz", "gauge", "cpu_frequency_hertz"},
      {"cache.hit.ratio", "1", "gauge", "cache_hit_ratio"},
      {"open", "1", "", "open"},
      {"queue.length", "{message}", "gauge", "queue_length"},
      {"sent.total", "By", "counter", "sent_bytes_total"},
      {"heap", "GiBy", "gauge", "heap_gibibytes"},
      {"sold", "cups/h", "gauge", "sold_cups_per_hour"},
      {"hits", "1/s", "gauge", "hits_per_second"},
      {"温度", "Cel", "gauge", "温度_celsius"},
      {"", "s", "gauge", ""}};
  for (const auto& [name, unit, type, want] : names) EXPECT_EQ(otlp_metric_name(name, unit, type), want);
}

TEST(OtlpNames, StayAsTheyWereReleased) {
  const std::vector<std::array<const char*, 4>> names = {
      {"total.sent--bytes", "By", "counter", "total_sent__bytes_total"},
      {"cpu.percentage", "%", "gauge", "cpu_percentage"},
      {"calls.per.second", "{call}/s", "gauge", "calls_per_second"},
      {"sold", "cups", "counter", "sold_total"},
      {"_own.", "", "gauge", "_own_"}};
  for (const auto& [name, unit, type, want] : names) EXPECT_EQ(otlp_metric_name(name, unit, type), want);
}

}  // namespace
}  // namespace weir::processor
