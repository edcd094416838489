#pragma once
#include <map>
#include <string>
#include <vector>

#include <protozero/pbf_writer.hpp>

#include "base/util/rng.h"
#include "processor/monitor/ingest/pushed_metrics.h"
#include "tests/base/text/damaged.h"

/// Builds what senders of metrics send, and shows what was made of it.
namespace weir::processor {

/// A protobuf message, field by field.
class Proto {
 public:
  Proto& number(uint32_t field, uint64_t value) {
    writer().add_uint64(field, value);
    return *this;
  }
  Proto& zigzag(uint32_t field, int64_t value) {
    writer().add_sint64(field, value);
    return *this;
  }
  Proto& fixed(uint32_t field, uint64_t value) {
    writer().add_fixed64(field, value);
    return *this;
  }
  Proto& real(uint32_t field, double value) {
    writer().add_double(field, value);
    return *this;
  }
  Proto& bytes(uint32_t field, const std::string& value) {
    writer().add_bytes(field, value);
    return *this;
  }
  Proto& message(uint32_t field, const Proto& value) { return bytes(field, value.text_); }
  Proto& numbers(uint32_t field, const std::vector<uint64_t>& all) {
    writer().add_packed_uint64(field, all.begin(), all.end());
    return *this;
  }
  Proto& fixeds(uint32_t field, const std::vector<uint64_t>& all) {
    writer().add_packed_fixed64(field, all.begin(), all.end());
    return *this;
  }
  Proto& reals(uint32_t field, const std::vector<double>& all) {
    writer().add_packed_double(field, all.begin(), all.end());
    return *this;
  }
  const std::string& text() const { return text_; }

 private:
  protozero::pbf_writer writer() { return protozero::pbf_writer(text_); }
  std::string text_;
};

/// The values of records by labels_text().
using ValuesByLabels = std::map<std::string, double>;
inline ValuesByLabels values_by_labels(const std::vector<MetricRecord>& records) {
  ValuesByLabels out;
  for (const MetricRecord& r : records) out[labels_text(r.labels)] = r.sample.value;
  return out;
}

/// Whether each record comes back from its topic as it is.
inline bool survive_their_topic(const std::vector<MetricRecord>& records) {
  for (const MetricRecord& r : records) {
    const auto read = parse_metric_record(to_json(r), 0);
    if (!read || read->labels != r.labels || to_json(*read) != to_json(r)) return false;
  }
  return true;
}

}  // namespace weir::processor
