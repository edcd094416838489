#include "processor/monitor/ingest/pushed_metrics.h"

#include "processor/monitor/series/series_store.h"

namespace weir::processor {

Error PushedMetrics::too_large() {
  return Error(ErrorCode::message_too_large, "metrics", "too many samples or too long labels; send fewer at a time");
}

Status PushedMetrics::add(MetricRecord record) {
  if (const char* why = refuse_record(record)) {
    refuse(1, why);
    return {};
  }
  if (!SeriesStore::accepts(record.labels)) {
    refuse(1, "a series has at most " + std::to_string(SeriesStore::kLabelsMax) + " labels of " +
                  std::to_string(SeriesStore::kLabelBytesMax) + " bytes in total");
    return {};
  }
  bytes_ += sizeof(MetricRecord);
  for (const Label& l : record.labels) bytes_ += sizeof(Label) + l.name.size() + l.value.size();
  if (bytes_ > kBytesMax) return too_large();
  records_.push_back(std::move(record));
  return {};
}

void PushedMetrics::refuse(size_t samples, std::string why) {
  if (samples > 0 && why_.empty()) why_ = std::move(why);
  refused_ += samples;
}

void PushedMetrics::refuse_after(int64_t latest_ms) {
  const size_t later = std::erase_if(records_, [=](const MetricRecord& r) { return r.sample.time_ms > latest_ms; });
  refuse(later, "they are more than 10 minutes ahead of this node's clock; check the sender's clock");
}

}  // namespace weir::processor
