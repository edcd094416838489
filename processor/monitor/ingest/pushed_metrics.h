#pragma once
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/monitor/series/metric_record.h"

namespace weir::processor {

/// The samples of one request and the number of those refused. Some formats store labels once for many samples, so a
/// small request could take much memory here: hence the limit.
class PushedMetrics {
 public:
  static constexpr size_t kBytesMax = 64 << 20;  // records with their labels

  /// Refuses records as refuse_record() says, and those with too many or too long labels (SeriesStore::accepts).
  /// Errors: message_too_large beyond kBytesMax.
  Status add(MetricRecord record);
  /// `why`: for the client, which is told the first reason.
  void refuse(size_t samples, std::string why);
  /// Refuses the samples after this time, which no query would find.
  void refuse_after(int64_t latest_ms);
  static Error too_large();

  const std::vector<MetricRecord>& records() const { return records_; }
  std::vector<MetricRecord> take_records() { return std::move(records_); }
  size_t refused() const { return refused_; }
  const std::string& why() const { return why_; }

 private:
  std::vector<MetricRecord> records_;
  size_t bytes_ = 0, refused_ = 0;
  std::string why_;
};

}  // namespace weir::processor
