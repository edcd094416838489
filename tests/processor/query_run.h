#pragma once
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "processor/job/core/job_core.h"
#include "processor/sql/binders/binder.h"

namespace weir::processor {

/// Runs a script on records given by topic, partition after partition or in another order, and collects its rows.
class QueryRun {
 public:
  struct Record {
    std::string topic;
    PartitionId partition = 0;
    std::string value;
    std::optional<std::string> key{};
    bool deletes = false;
  };

  explicit QueryRun(const std::string& script) {
    auto job = compile(script);
    EXPECT_TRUE(job.ok()) << (job.ok() ? "" : job.error().message());
    if (!job.ok()) return;
    job_ = std::make_shared<const CompiledJob>(std::move(*job));
  }

  /// The rows of all outputs; "-KEY" deletes one. With `restart_every` > 0, the job restarts from a checkpoint after
  /// that many records.
  std::vector<std::string> rows(const std::vector<Record>& records, size_t restart_every = 0) const {
    std::vector<std::string> out;
    for (OutputRow& r : output(records, restart_every)) out.push_back(r.deletes ? "-" + *r.key : std::move(r.value));
    return out;
  }
  /// What a table with a PRIMARY KEY holds in the end.
  std::vector<std::string> table(const std::vector<Record>& records, size_t restart_every = 0) const {
    std::map<std::string, std::string> last;
    for (const OutputRow& r : output(records, restart_every)) {
      if (r.deletes)
        last.erase(*r.key);
      else
        last[*r.key] = r.value;
    }
    std::vector<std::string> out;
    for (auto& [key, value] : last) out.push_back(value);
    return out;
  }
  std::vector<OutputRow> output(const std::vector<Record>& records, size_t restart_every) const {
    std::vector<OutputRow> out;
    if (!job_) return out;
    auto core = std::make_unique<JobCore>(job_);
    std::map<std::string, int> inputs;
    std::map<std::pair<int, PartitionId>, Offset> next;
    for (size_t i = 0; i < job_->inputs.size(); ++i) inputs[job_->inputs[i].table.topic] = static_cast<int>(i);
    std::vector<size_t> partitions(job_->inputs.size(), 1);
    for (const Record& r : records) {
      size_t& have = partitions[static_cast<size_t>(inputs.at(r.topic))];
      have = std::max(have, static_cast<size_t>(r.partition) + 1);
    }
    for (size_t i = 0; i < partitions.size(); ++i)
      core->set_partitions(static_cast<int>(i), std::vector<PartitionProgress>(partitions[i]));
    auto take = [&] {
      for (OutputRow& r : core->take_output()) out.push_back(std::move(r));
    };
    for (size_t n = 0; n < records.size(); ++n) {
      const Record& r = records[n];
      int input = inputs.at(r.topic);
      JobCore::Record record{next[{input, r.partition}]++, r.value, r.deletes};
      if (r.key) record.key = *r.key;
      Status s = core->add_records(input, r.partition, {record});
      EXPECT_TRUE(s.ok()) << (s.ok() ? "" : s.error().message());
      if (!s.ok()) return out;
      take();
      if (restart_every == 0 || (n + 1) % restart_every != 0) continue;
      Buffer state = core->checkpoint();
      core = std::make_unique<JobCore>(job_);
      Status restored = core->restore(state.bytes());
      EXPECT_TRUE(restored.ok()) << (restored.ok() ? "" : restored.error().message());
    }
    for (size_t i = 0; i < partitions.size(); ++i)
      for (size_t p = 0; p < partitions[i]; ++p) {
        Status s = core->end_partition(static_cast<int>(i), static_cast<PartitionId>(p));
        EXPECT_TRUE(s.ok()) << (s.ok() ? "" : s.error().message());
      }
    take();
    return out;
  }
  const CompiledJob& job() const { return *job_; }

 private:
  std::shared_ptr<const CompiledJob> job_;
};

/// CREATE TABLE `name` on the topic `name`, with event time `et` from the milliseconds in `ts`.
inline std::string source_table(const std::string& name, const std::string& columns, const std::string& delay = "0") {
  return "CREATE TABLE " + name + " (ts BIGINT, " + columns +
         ", et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et - INTERVAL '" + delay +
         "' SECOND) WITH ('connector'='kafka','topic'='" + name + "','format'='json');\n";
}
inline std::string sink_table(const std::string& columns, const std::string& name = "o") {
  return "CREATE TABLE " + name + " (" + columns + ") WITH ('connector'='kafka','topic'='" + name +
         "','format'='json');\n";
}

}  // namespace weir::processor
