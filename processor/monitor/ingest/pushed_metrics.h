#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/monitor/series/metric_record.h"

namespace weir::processor {

/// Memory that a record takes.
size_t memory_bytes(const MetricRecord& record);

/// The points of one request, and which of them are refused. A point is what the sender counts: a sample, or a
/// histogram that becomes many records. Some formats store labels once for many points, so a small request could take
/// much memory here: hence the limit.
class PushedMetrics {
 public:
  /// The records with their labels may take this much, and kBytesPerBodyByte times the request.
  static constexpr size_t kBytesMax = 64 << 20, kBytesPerBodyByte = 16;
  /// Each malformed part costs an exception or a message, which is much time for its few bytes.
  static constexpr size_t kMalformedMax = 100'000;
  /// Readers collect no more labels than this for a series; the store takes far fewer.
  static constexpr size_t kLabelsReadMax = 1000;

  explicit PushedMetrics(size_t body_bytes = 0) : bytes_max_(kBytesMax + kBytesPerBodyByte * body_bytes) {}

  /// `derived`: Weir has made it from other parts of the request.
  enum class Kind : uint8_t { sample, histogram, exemplar, derived };
  /// The records that follow belong to a new point.
  void begin(Kind kind) { points_.push_back({kind, false}); }
  /// Refuses the point if refuse_record() does, or if the labels are too many or too long (SeriesStore::accepts).
  /// Errors: message_too_large.
  Status add(MetricRecord record);
  /// Refuses the newest point. The client is told the first reason.
  void refuse(std::string_view why) { refuse_point(points_.size() - 1, why); }
  /// Refuses the point of records()[index].
  void refuse(size_t index, std::string_view why) { refuse_point(point_of_[index], why); }
  /// Takes the outcome of reading the newest point. If that is malformed, only the point is refused. Errors: any other
  /// of `read`; message_too_large.
  Status refuse_if_malformed(const Status& read);
  /// The same for a part with an unknown number of points. What is left of it counts as one.
  Status refuse_rest_if_malformed(const Status& read);
  static Error too_large();
  size_t bytes_max() const { return bytes_max_; }

  const std::vector<MetricRecord>& records() const { return records_; }
  /// Frees the records; their points can still be refused.
  void drop_records() { records_ = std::vector<MetricRecord>(); }
  size_t taken(Kind kind) const { return count(kind, false); }
  /// Samples and histograms.
  size_t taken() const { return taken(Kind::sample) + taken(Kind::histogram); }
  size_t refused() const { return count(Kind::sample, true) + count(Kind::histogram, true); }
  /// Empty if no point of any kind is refused.
  const std::string& why() const { return why_; }

 private:
  struct Point {
    Kind kind;
    bool refused;
  };
  void refuse_point(size_t point, std::string_view why);
  size_t count(Kind kind, bool refused) const;

  std::vector<Point> points_;
  std::vector<MetricRecord> records_;
  std::vector<uint32_t> point_of_;  // by record
  size_t bytes_max_, bytes_ = 0, malformed_ = 0;
  std::string why_;
};

}  // namespace weir::processor
