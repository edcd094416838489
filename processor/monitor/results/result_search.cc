#include "processor/monitor/results/result_search.h"

#include <algorithm>

#include "base/service/partitions.h"

namespace weir::processor::monitor {

void ResultSearch::Sum::add(std::optional<double> value) {
  if (!value) return;
  sum += *value;
  max = count++ == 0 ? *value : std::max(max, *value);
}

void ResultSearch::read(PartitionId /*partition*/, const Buffer& batches, Partition& at) {
  const auto take_record = [&](const wire::RecordView& record) {
    const auto row = record.value ? ResultRow::parse(as_string(*record.value), record.timestamp) : std::nullopt;
    if (!row) return;
    const WallMillis end_ms = table_.columns.window_of(row->fields, row->written_ms).end_ms;
    if (!at.first_ms) at.first_ms = end_ms;
    // A job that was replaced writes its windows once more, so a short rest of the topic is read, too.
    at.enough = table_.columns.by_window_end && end_ms > to_ms_ && at.end - record.offset > kLookBack;
    if (end_ms >= from_ms() && end_ms <= to_ms_) add(table_.shown(*row));
  };
  service::each_record(batches.bytes(), at.next, take_record, [](const auto&, const Error&) {});
}

void ResultSearch::add(service::SeriesRow row) {
  const int64_t keys_max = kRowsMax / ((to_ms_ - from_ms()) / step_ms_ + 1);
  if (std::ssize(keys_) >= keys_max && !keys_.contains(row.keys)) {
    keys_left_out_ = true;
    return;
  }
  auto& steps = keys_[std::exchange(row.keys, {})];
  const auto [at, is_new] = steps.try_emplace((row.window_end_ms - from_ms()) / step_ms_);
  Step& step = at->second;
  if (is_new) {
    step = {std::move(row), std::vector<Sum>(table_.columns.metrics.size())};
  } else if (row.window_end_ms == step.last.window_end_ms && row.window_start_ms == step.last.window_start_ms) {
    step.last = std::move(row);
  } else {
    if (row.window_end_ms > step.last.window_end_ms) std::swap(row, step.last);
    for (size_t m = 0; m < row.metrics.size(); ++m) step.earlier[m].add(row.metrics[m]);
    ++step.windows;
  }
}

void ResultSearch::write(JsonWriter& out, std::vector<std::string>& caveats) {
  out.field("keys", table_.columns.keys).field("metrics", table_.columns.metrics).key("rows").begin_array();
  for (const auto& [key, steps] : keys_) {
    for (const auto& [number, step] : steps) {
      std::vector<std::optional<double>> means, maxima;
      for (size_t m = 0; m < step.earlier.size(); ++m) {
        Sum all = step.earlier[m];
        all.add(step.last.metrics[m]);
        means.push_back(all.count > 0 ? std::optional(all.sum / static_cast<double>(all.count)) : std::nullopt);
        maxima.push_back(all.count > 0 ? std::optional(all.max) : std::nullopt);
      }
      out.begin_object().field("key", key).field("start_ms", step.last.window_start_ms);
      out.field("end_ms", step.last.window_end_ms).field("windows", step.windows);
      out.field("mean", means).field("max", maxima).end_object();
    }
  }
  out.end_array();
  if (keys_left_out_) caveats.emplace_back("keys");
}

}  // namespace weir::processor::monitor
