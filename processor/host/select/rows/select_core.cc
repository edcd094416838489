#include "processor/host/select/rows/select_core.h"

#include <algorithm>
#include <utility>

#include "processor/host/select/rows/result_order.h"
#include "processor/job/first_progress.h"
#include "processor/plan/whole_order.h"

namespace weir::processor::host {
namespace {

SelectCore::Changes changes_of(const CompiledJob& query, SelectCore::Changes wanted) {
  using enum SelectCore::Changes;
  if (!query.outputs[0].updating) return given;
  // Such rows come once, in an order that the columns of the result may not tell.
  return wanted != given && query.bounded() && sorts_all_rows(query) ? kept_by_arrival : wanted;
}

JobCoreOptions for_final_rows(const CompiledJob& query, SelectCore::Changes changes, JobCoreOptions options) {
  options.only_final_rows = query.bounded() && (changes != SelectCore::Changes::given || sorts_all_rows(query));
  return options;
}

}  // namespace

SelectCore::SelectCore(const std::shared_ptr<const CompiledJob>& query, Changes changes, JobCoreOptions options)
    : changes_(changes_of(*query, changes)), job_(query, for_final_rows(*query, changes, std::move(options))) {}

Status SelectCore::begin(const std::vector<TopicBounds>& topics, WallMillis now) {
  if (!job_.job().bounded() && sorts_all_rows(job_.job()))
    return Error::complete(
        ErrorCode::invalid_argument, "sql",
        "without a LIMIT, rows that keep coming can only be ordered by their event time. Add a LIMIT, "
        "or let the tables end: leave out --follow, or set 'scan.bounded.mode' = 'latest-offset'");
  for (size_t i = 0; i < topics.size(); ++i) {
    const Table& table = job_.job().inputs[i].table;
    TRY_ASSIGN(auto partitions,
               first_progress(table.source, table.topic, topics[i], job_.holds_backlog(static_cast<int>(i))));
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
  TRY(job_.pair_at_once());
  if (!keeps_rows()) {
    if (job_.finished()) TRY(job_.give_final_rows());
    return take_rows();
  }
  TRY_ASSIGN(std::vector<OutputRow> changes, take_rows());
  keep(changes);
  if (job_.finished()) TRY(keep_held_rows());
  return std::vector<OutputRow>();
}

Result<std::vector<OutputRow>> SelectCore::take_rows() {
  std::vector<OutputRow> rows = job_.take_output();
  left_out_.take(job_, rows);
  if (unfit()) return unfit()->error();
  return rows;
}

void SelectCore::keep(std::vector<OutputRow>& changes) {
  for (OutputRow& row : changes) {
    const auto kept = kept_.try_emplace(row.key.value_or(""), Kept{kept_.size(), {}}).first;
    if (row.deletes) row.value.clear();
    kept_bytes_ = kept_bytes_ + row.value.size() - kept->second.value.size();
    kept->second.value = std::move(row.value);
    if (row.deletes && changes_ == Changes::kept_by_key) kept_.erase(kept);
  }
}

Status SelectCore::keep_held_rows() {
  TRY(job_.give_final_rows());
  TRY_ASSIGN(std::vector<OutputRow> rows, take_rows());
  if (rows.empty() || !kept_.empty() || std::ranges::any_of(rows, &OutputRow::deletes)) {
    keep(rows);
    return {};
  }
  for (const OutputRow& row : rows) kept_bytes_ += row.value.size();
  whole_result_ = std::move(rows);
  return {};
}

Result<std::vector<OutputRow>> SelectCore::take_final_rows() {
  if (!job_.busy()) TRY(keep_held_rows());
  if (!whole_result_.empty()) return std::exchange(whole_result_, {});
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
