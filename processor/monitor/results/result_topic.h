#pragma once
#include <memory>
#include <vector>

#include "processor/monitor/host/result_source.h"
#include "processor/monitor/results/result_series.h"

namespace weir::processor::monitor {

/// Turns the records of a topic of results into samples and rows for the dashboard. If one job writes to the topic, it
/// replaces the earlier ones (JobSuccession). Several jobs that share a topic replace nothing.
class ResultTopic final : public RowReader {
 public:
  /// Precondition: there is at least one table.
  explicit ResultTopic(std::vector<ResultTable> tables);

  uint64_t hash() const override { return hash_; }
  void begin(JobSuccession& stored_jobs, bool resumes) const override;
  /// A job that reads history writes millions of rows that are too old to keep. This reads only the first and the last
  /// row of the batch, and counts NULLs as samples, too.
  bool skip_if_too_old(SeriesStore& store, const wire::RecordBatchView& batch) override;
  Status read(const wire::RecordView& record, const Targets& to) override;

  /// The earliest end of a window that has gone to a store; INT64_MAX if none has.
  WallMillis first_end_ms() const { return first_end_ms_; }

 private:
  bool is_shared() const { return tables_.size() > 1; }
  ResultReader& reader(size_t table);
  void store_row(const ResultTable& table, const ResultRow& row, const Targets& to);
  void add_row(const ResultTable& table, const ResultRow& row, SeriesStore& store);
  void note_replaced(const std::vector<JobSuccession::Span>& spans);
  void settle(const ResultTable& table, SeriesStore& store);
  void show_row(const ResultTable& table, const ResultRow& row, ShownRows& shown);

  const std::vector<ResultTable> tables_;
  const uint64_t hash_;
  std::vector<std::unique_ptr<ResultReader>> readers_;  // by table; null until the first record
  JobSuccession shown_jobs_;
  /// A job's first rows wait until it is known whether they are strays, because a store is slow to take a sample
  /// before later ones. So do the windows that they replace.
  std::vector<ResultRow> waiting_;
  std::vector<JobSuccession::Span> replaced_;
  WallMillis first_end_ms_ = INT64_MAX;
};

}  // namespace weir::processor::monitor
