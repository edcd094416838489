#include "processor/monitor/ingest/pushed_metrics.h"

#include <algorithm>

#include "base/util/memory_account.h"
#include "processor/monitor/ingest/sample_store.h"

namespace weir::processor {

size_t memory_bytes(const MetricRecord& record) {
  return sizeof record + record.labels.size() * sizeof(Label) + text_bytes(record.labels);
}

Error PushedMetrics::too_large() {
  return Error(ErrorCode::message_too_large, "metrics", "too many samples or too long labels; send fewer at a time");
}

Status PushedMetrics::add(MetricRecord record) {
  bytes_ += memory_bytes(record);  // also if it is refused: making it took as long
  if (bytes_ > bytes_max_) return too_large();
  await_memory(0);  // labels are too small for the allocator to ask
  if (const char* why = refuse_record(record)) {
    refuse(why);
  } else if (!SeriesStore::accepts(record.labels)) {
    refuse(why_left_out(SampleOutcome::too_long));
  } else {
    records_.push_back(std::move(record));
    point_of_.push_back(static_cast<uint32_t>(points_.size() - 1));
  }
  return {};
}

Status PushedMetrics::refuse_if_malformed(const Status& read) {
  if (read.code() != ErrorCode::malformed) return read;
  refuse(read.error().detail);
  if (++malformed_ <= kMalformedMax) return {};
  return Error(ErrorCode::message_too_large, "metrics", "too many samples are malformed; correct them: " + why_);
}

Status PushedMetrics::refuse_rest_if_malformed(const Status& read) {
  if (read.code() == ErrorCode::malformed) begin(Kind::sample);
  return refuse_if_malformed(read);
}

void PushedMetrics::refuse_point(size_t point, std::string_view why) {
  if (why_.empty()) why_ = why;
  points_[point].refused = true;
}

size_t PushedMetrics::count(Kind kind, bool refused) const {
  return static_cast<size_t>(
      std::ranges::count_if(points_, [=](const Point& p) { return p.kind == kind && p.refused == refused; }));
}

}  // namespace weir::processor
