#include "processor/monitor/ingest/target_series.h"

#include <algorithm>
#include <bit>
#include <iterator>

namespace weir::processor {

std::vector<MetricRecord> TargetSeries::update(std::vector<MetricRecord> samples, int64_t now_ms) {
  std::vector<Labels> seen;
  seen.reserve(samples.size());
  for (MetricRecord& r : samples) {
    for (const Label& own : target_) {
      for (Label& l : r.labels)
        if (l.name == own.name) l.name.insert(0, "exported_");
      r.labels.push_back(own);
    }
    normalize(r.labels);
    // A program that tells the times itself may skip some.
    if (r.sample.time_ms == now_ms) seen.push_back(r.labels);
  }
  std::sort(seen.begin(), seen.end());
  std::vector<Labels> gone;
  std::set_difference(known_.begin(), known_.end(), seen.begin(), seen.end(), std::back_inserter(gone));
  for (Labels& labels : gone) samples.push_back({std::move(labels), {now_ms, std::bit_cast<double>(kStaleBits)}, ""});
  known_ = std::move(seen);
  return samples;
}

}  // namespace weir::processor
