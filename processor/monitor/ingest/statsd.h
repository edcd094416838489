#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/hyper_log_log.h"
#include "processor/monitor/series/metric_record.h"

namespace weir::processor {

/// Aggregates what programs send in the StatsD format (with DogStatsD's tags) into series: docs/monitor/monitoring.md.
/// Pure.
class StatsdSeries {
 public:
  static constexpr size_t kSeriesMax = 20'000;
  /// Values of a timer that are kept between two flushes: if there are more, a random sample.
  static constexpr size_t kValuesMax = 1000;
  /// A series without new values is dropped after this many flushes; a gauge only when the room is needed.
  static constexpr int kIdleFlushesMax = 60;

  /// Limits the memory of the series, with the records that a flush makes of them. Beyond it, new series are refused,
  /// and timers keep a smaller sample.
  void set_bytes_max(size_t bytes) { bytes_max_ = bytes; }
  /// Takes the lines of one packet.
  void add(std::string_view packet);
  /// The present value of every series.
  std::vector<MetricRecord> flush(int64_t now_ms);

  /// Lines that are malformed, have another type than their series, or find no room for a new one.
  uint64_t refused() const { return refused_; }
  /// The beginning of the last of them.
  const std::string& last_refused() const { return last_refused_; }

 private:
  enum class Kind : uint8_t { counter, gauge, timer, set };
  struct Series {
    Kind kind = Kind::counter;
    double value = 0;  // the total of a counter or timer, or the gauge
    double count = 0;  // of a timer
    std::vector<double> values;
    uint64_t values_seen = 0;
    HyperLogLog distinct;
    int idle_flushes = 0;
    bool has_fallen = false;  // a counter: it is no counter to PromQL then
    bool has_risen = false;   // a gauge, by a value with `+`
  };
  bool add_line(std::string_view line);
  static size_t bytes_of(const Labels& labels, Kind kind);
  bool add_value(Series& series, std::string_view value, double rate, bool dogstatsd);

  std::map<Labels, Series> series_;
  size_t bytes_ = 0, value_bytes_ = 0, bytes_max_ = SIZE_MAX;
  uint64_t refused_ = 0;
  std::string last_refused_;
  bool needs_room_ = false;
};

}  // namespace weir::processor
