#include "processor/job/search/found_records.h"

#include <cmath>

namespace weir::processor {
namespace {

/// A whole number is written with all its digits.
void write_ranked(JsonWriter& out, long double value) {
  out.key("ranked_value");
  if (value == std::floor(value) && std::abs(value) <= INT64_MAX)
    out.value(static_cast<int64_t>(value));
  else
    out.value(static_cast<double>(value));
}

}  // namespace

void FoundRecords::add(const Record& record) {
  ++count_;
  // NaN is the largest value, as it is for MAX.
  const long double value = std::isnan(record.ranked) ? HUGE_VALL : record.ranked;
  const long double rank = order_ == ColumnCause::Order::largest ? -value : value;
  first_.try_emplace({rank, record.time_ms, record.partition, record.offset}, Kept{record});
  if (first_.size() > limit_) first_.erase(std::prev(first_.end()));
}

void FoundRecords::add_missing_values(PartitionId partition, std::multimap<Offset, std::string*>& missing) {
  for (auto& [place, kept] : first_)
    if (kept.record.partition == partition && !kept.value) missing.emplace(kept.record.offset, &kept.value.emplace());
}

void FoundRecords::fields(JsonWriter& out) const {
  out.field("count", count_).key("records").begin_array();
  for (const auto& [place, kept] : first_) {
    const Record& record = kept.record;
    out.begin_object().field("partition", record.partition).field("offset", record.offset);
    out.field("event_time_ms", record.time_ms).field("value", kept.value.value_or(""));
    if (record.late) out.field("late", true);
    if (order_ != ColumnCause::Order::earliest) write_ranked(out, record.ranked);
    out.end_object();
  }
  out.end_array();
}

}  // namespace weir::processor
