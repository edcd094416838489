#include "processor/monitor/results/result_topic.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "processor/monitor/series/labels.h"
#include "processor/outside_wait.h"

namespace weir::processor::monitor {
namespace {

/// Plain JSON in UTC adds nothing to it, so that an upgrade from release 0.4.0 does not read such topics again.
uint64_t hash_of_tables(const std::vector<ResultTable>& tables) {
  Labels text;
  for (const ResultTable& table : tables) {
    const Table& written = table.plan->outputs[table.output].table;
    std::string meaning = fmt::format("{} {}", fmt::join(table.keys, ","), fmt::join(table.metrics, ","));
    if (const std::string_view format = format_name(written.format);
        format != "json" || !written.value_has_key || table.plan->zone)
      meaning.append(" ").append(format);
    text.push_back({table.name, std::move(meaning)});
  }
  return hash_labels(text);
}

}  // namespace

ResultTopic::ResultTopic(std::vector<ResultTable> tables)
    : tables_(std::move(tables)), hash_(hash_of_tables(tables_)), readers_(tables_.size()) {
  shown_jobs_.set_current(tables_[0].job.id, tables_[0].job.created_ms);
}

void ResultTopic::begin(JobSuccession& stored_jobs, bool resumes) const {
  if (is_shared()) return stored_jobs.jobs.clear();
  // Then the store has samples of this job from an unknown time on, which must not be taken for another job's.
  const bool was_unrecorded = resumes && stored_jobs.jobs.empty();
  stored_jobs.set_current(tables_[0].job.id, tables_[0].job.created_ms);
  if (was_unrecorded) stored_jobs.jobs.back().after_ms = INT64_MIN;
}

ResultReader& ResultTopic::reader(size_t table) {
  if (!readers_[table]) readers_[table] = tables_[table].reader();
  return *readers_[table];
}

bool ResultTopic::skip_if_too_old(SeriesStore& store, const wire::RecordBatchView& batch) {
  // Jobs do not compress, and decompressing twice would cost more than this saves.
  if (is_shared() || !reader(0).shape().by_window_end || batch.compression() != wire::Compression::none) return false;
  const auto too_old = [&](const std::optional<wire::RecordView>& record) {
    const Result<bool> found = unless_unanswered([&]() -> Result<bool> {
      const ResultRow* row = record ? reader(0).read(*record) : nullptr;
      return row != nullptr && store.is_too_old(row->end_ms);
    });
    return found.ok() && *found;
  };
  auto rows = wire::RecordIterator::open(batch);
  if (!rows || !too_old(rows->next())) return false;
  rows->skip(std::max(batch.records_count(), 2) - 2);
  if (batch.records_count() > 1 && !too_old(rows->next())) return false;
  store.count_too_old(static_cast<uint64_t>(batch.records_count()) * tables_[0].metrics.size());
  return true;
}

Status ResultTopic::read(const wire::RecordView& record, const Targets& to) {
  return unless_unanswered([&] {
    for (size_t t = 0; t < tables_.size(); ++t) {
      const ResultRow* row = reader(t).read(record);
      if (to.store != nullptr && reader(t).has_failed()) to.store->count_malformed();
      if (row != nullptr && to.store != nullptr) store_row(tables_[t], *row, to);
      if (row != nullptr && to.shown != nullptr) show_row(tables_[t], *row, *to.shown);
    }
    return Status();
  });
}

void ResultTopic::store_row(const ResultTable& table, const ResultRow& row, const Targets& to) {
  if (is_shared() || to.store->is_too_old(row.end_ms)) return add_row(table, row, *to.store);
  constexpr size_t kWaitingRowsMax = 50'000;
  if (!waiting_.empty() && waiting_.back().writer != row.writer) settle(table, *to.store);
  const JobSuccession::Verdict verdict = table.admit(*to.stored_jobs, row, waiting_.size() < kWaitingRowsMax);
  note_replaced(verdict.replaced);
  if (!verdict.is_stray) settle(table, *to.store);
  if (verdict.counts) verdict.is_stray ? waiting_.push_back(row) : add_row(table, row, *to.store);
}

void ResultTopic::add_row(const ResultTable& table, const ResultRow& row, SeriesStore& store) {
  table.add(store, row);
  first_end_ms_ = std::min(first_end_ms_, row.end_ms);
}

void ResultTopic::note_replaced(const std::vector<JobSuccession::Span>& spans) {
  for (const JobSuccession::Span& span : spans) {
    if (!replaced_.empty() && replaced_.back().until_ms == span.after_ms)
      replaced_.back().until_ms = span.until_ms;
    else
      replaced_.push_back(span);
  }
}

/// Erases what has been replaced, and adds the rows that have waited.
void ResultTopic::settle(const ResultTable& table, SeriesStore& store) {
  if (replaced_.empty() && waiting_.empty()) return;
  // The latest first, so that less has to be written again.
  for (; !replaced_.empty(); replaced_.pop_back())
    store.erase_samples(replaced_.back().after_ms, replaced_.back().until_ms);
  store.allow_rewriting(true);
  for (const ResultRow& row : std::exchange(waiting_, {})) add_row(table, row, store);
  store.allow_rewriting(false);
}

void ResultTopic::show_row(const ResultTable& table, const ResultRow& row, ShownRows& shown) {
  const JobSuccession::Verdict verdict = is_shared() ? JobSuccession::Verdict() : table.admit(shown_jobs_, row);
  if (!verdict.replaced.empty()) shown.replaces = true;
  if (verdict.counts) shown.rows.push_back(table.shown(row));
}

}  // namespace weir::processor::monitor
