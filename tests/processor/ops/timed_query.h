#pragma once
#include <functional>
#include <stdexcept>

#include <fmt/format.h>

#include "tests/processor/query_run.h"

namespace weir::processor {

/// A SELECT over the view `t` (k, v, ts, et, pt). Records with a negative `k` only move the watermark.
class TimedQuery {
 public:
  struct Record {
    int ts = 0, v = 0, k = 0;
  };
  /// Record i has the time i.
  static std::vector<Record> series(int count, const std::function<int(int)>& value) {
    std::vector<Record> out(static_cast<size_t>(count));
    for (int i = 0; i < count; ++i) out[static_cast<size_t>(i)] = {i, value(i)};
    return out;
  }

  /// A second partition is silent, and so holds the watermark back until end().
  explicit TimedQuery(const std::string& query, size_t partitions = 1) {
    auto job = compile_any(source_table("s", "k INT, v INT, pt AS PROCTIME()") +
                           "CREATE VIEW t AS SELECT * FROM s WHERE k >= 0;\n" + query);
    if (!job) throw std::invalid_argument(query + ": " + job.error().message());
    job_ = std::make_shared<const CompiledJob>(std::move(*job));
    core = std::make_unique<JobCore>(job_);
    for (int i = 0; i < inputs(); ++i) core->set_partitions(i, std::vector<PartitionProgress>(partitions));
  }

  TimedQuery& add(const std::vector<Record>& records) {
    std::vector<std::string> values(records.size());
    std::vector<JobCore::Record> batch(records.size());
    for (size_t i = 0; i < records.size(); ++i) {
      values[i] = fmt::format(R"({{"ts":{},"v":{},"k":{}}})", records[i].ts, records[i].v, records[i].k);
      batch[i].offset = next_++;
      batch[i].value = values[i];
    }
    for (int i = 0; i < inputs() && error.empty(); ++i) take(core->add_records(i, 0, batch));
    return *this;
  }
  TimedQuery& set_clock(int64_t ms) {
    if (core->has_clock()) core->set_clock(ms);
    take(core->advance());
    return *this;
  }
  TimedQuery& end() {
    for (int i = 0; i < inputs(); ++i)
      for (PartitionId p = 0; p < std::ssize(core->partitions(i)) && error.empty(); ++p)
        take(core->end_partition(i, p));
    return *this;
  }
  TimedQuery& restart() {
    const Buffer state = core->checkpoint();
    core = std::make_unique<JobCore>(job_);
    take(core->restore(state.bytes()));
    return *this;
  }

  std::unique_ptr<JobCore> core;
  std::vector<std::string> rows;
  std::string error;

 private:
  int inputs() const { return static_cast<int>(job_->inputs.size()); }
  void take(const Status& status) {
    if (!status) error = status.error().message();
    for (OutputRow& row : core->take_output()) rows.push_back(std::move(row.value));
  }

  std::shared_ptr<const CompiledJob> job_;
  Offset next_ = 0;
};

}  // namespace weir::processor
