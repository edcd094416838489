#include "processor/host/select/select_core.h"

#include <utility>

#include "processor/host/select/result_order.h"
#include "processor/job/first_progress.h"

namespace weir::processor::host {

Status SelectCore::begin(const std::vector<TopicBounds>& topics, WallMillis now) {
  for (size_t i = 0; i < topics.size(); ++i) {
    const Table& table = job_.job().inputs[i].table;
    TRY_ASSIGN(auto partitions, first_progress(table.source, table.topic, topics[i]));
    for (PartitionProgress& p : partitions)
      if (p.end_offset >= 0 && p.next_offset >= p.end_offset) p.status = PartitionStatus::ended;
    job_.set_partitions(static_cast<int>(i), partitions);
  }
  job_.set_clock(now);
  job_.set_watermark_ceiling(WindowWait::ceiling_at(job_.event_time_at(now)));
  return job_.advance();
}

Result<std::vector<OutputRow>> SelectCore::step(WallMillis now) {
  if (job_.busy()) TRY(job_.resume());
  job_.set_watermark_ceiling(WindowWait::ceiling_at(job_.event_time_at(now)));
  if (!job_.busy() && job_.is_backlog_too_large()) {
    job_.end_backlogs();
    TRY(job_.advance());
  }
  if (job_.has_clock() && !job_.busy()) {
    job_.set_clock(job_.ended() ? kEndOfInput : now);
    TRY(job_.advance());
  }
  std::vector<OutputRow> rows = job_.take_output();
  left_out_.take(job_, rows);
  if (unfit()) return unfit()->error();
  if (!keeps_rows()) return rows;
  for (OutputRow& row : rows) {
    const auto kept = kept_.try_emplace(row.key.value_or(""), Kept{kept_.size(), {}}).first;
    if (row.deletes) row.value.clear();
    kept_bytes_ = kept_bytes_ + row.value.size() - kept->second.value.size();
    kept->second.value = std::move(row.value);
    if (row.deletes && changes_ == Changes::kept_by_key) kept_.erase(kept);
  }
  return std::vector<OutputRow>();
}

std::vector<OutputRow> SelectCore::take_final_rows() {
  std::vector<std::string> keys(kept_.size()), values(kept_.size());
  size_t next = 0;
  for (auto& [key, row] : std::exchange(kept_, {})) {
    const size_t r = changes_ == Changes::kept_by_key ? next++ : row.arrival;
    keys[r] = key;
    values[r] = std::move(row.value);
  }
  std::vector<OutputRow> out;
  for (const size_t r : ResultOrder(job_.job()).of(values))
    if (!values[r].empty()) out.push_back({.value = std::move(values[r]), .key = std::move(keys[r])});
  return out;
}

}  // namespace weir::processor::host
