#pragma once
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "processor/job/core/job_core.h"
#include "processor/sql/binders/binder.h"

namespace weir::processor {

/// A query over tables with the columns k, v and ts, which gets its records step by step. `a` and `b` only grow; `u`
/// and `w` are keyed by k. The job restarts from a checkpoint after every step, unless that is turned off.
class LiveScript {
 public:
  struct Record {
    int k = 0, v = 0;
    bool deletes = false;
  };
  using Rows = std::vector<std::string>;

  /// The query gives x and y to a table that is keyed by `key`, or only appends if that is empty.
  static std::string script(const std::string& settings, const std::string& key, const std::string& query) {
    const std::string
        columns = " (k INT, v INT, ts BIGINT, pt AS PROCTIME(), et AS TO_TIMESTAMP_LTZ(ts, 0), WATERMARK FOR et AS et";
    std::string out = settings;
    for (const std::string name : {"a", "b"}) out += "CREATE TABLE " + name + columns + with(name, "");
    for (const std::string name : {"u", "w"}) out += "CREATE TABLE " + name + columns + with(name, "k");
    return out + "CREATE TABLE o (x BIGINT, y BIGINT" + with("o", key) + "INSERT INTO o " + query;
  }

  LiveScript(const std::string& settings, const std::string& key, const std::string& query)
      : job_(std::make_shared<const CompiledJob>(checked(compile(script(settings, key, query))))),
        core_(std::make_unique<JobCore>(job_)) {
    for (size_t i = 0; i < job_->inputs.size(); ++i) core_->set_partitions(static_cast<int>(i), {{}});
  }

  /// The records come together, one second of event time after the step before.
  Status try_add(const std::string& table, const std::vector<Record>& records) {
    int input = 0;
    while (job_->inputs.at(static_cast<size_t>(input)).table.topic != table) ++input;
    Rows keys, values;
    ++second_;
    for (const Record& r : records) {
      const std::string k = R"({"k":)" + std::to_string(r.k);
      keys.push_back(k + "}");
      values.push_back(k + R"(,"v":)" + std::to_string(r.v) + R"(,"ts":)" + std::to_string(second_) + "}");
    }
    std::vector<JobCore::Record> batch;
    batch.reserve(records.size());
    for (size_t r = 0; r < records.size(); ++r)
      batch.push_back({next_[input]++, values[r], records[r].deletes, keys[r]});
    Status added = core_->add_records(input, 0, batch);
    take();
    if (added && restarts) restart();
    return added;
  }
  LiveScript& add(const std::string& table, const std::vector<Record>& records) {
    const Status added = try_add(table, records);
    EXPECT_TRUE(added.ok()) << (added.ok() ? "" : added.error().message());
    return *this;
  }
  LiveScript& wait(int64_t ms) {
    now_ms_ += ms;
    core_->follow_ttl(now_ms_);
    return *this;
  }
  LiveScript& end() {
    for (size_t i = 0; i < job_->inputs.size(); ++i) EXPECT_TRUE(core_->end_partition(static_cast<int>(i), 0).ok());
    take();
    return *this;
  }
  /// Goes on with the same state under another script.
  void change_to(const std::string& script) { restart(std::make_shared<const CompiledJob>(checked(compile(script)))); }

  /// As "x y": what the keyed table holds, by key, or all rows in their order.
  [[nodiscard]] Rows rows() const {
    Rows out = appended_;
    for (const auto& [key, row] : keyed_) out.push_back(row);
    return out;
  }
  [[nodiscard]] JobStats stats() const { return core_->stats(); }

  bool restarts = true;

 private:
  static std::string with(const std::string& topic, const std::string& key) {
    if (key.empty()) return ") WITH ('connector'='kafka','format'='json','topic'='" + topic + "');\n";
    return ", PRIMARY KEY (" + key + ") NOT ENFORCED) WITH ('connector'='upsert-kafka','key.format'='json'," +
           "'value.format'='json','topic'='" + topic + "');\n";
  }
  static CompiledJob checked(Result<CompiledJob> job) {
    CHECK(job.ok(), job.ok() ? "" : job.error().message().c_str());
    return std::move(*job);
  }
  void restart(std::shared_ptr<const CompiledJob> other = nullptr) {
    const Buffer state = core_->checkpoint();
    const auto writer = other ? std::exchange(job_, std::move(other)) : nullptr;
    core_ = std::make_unique<JobCore>(job_);
    core_->set_state_time(now_ms_);
    ASSERT_TRUE(core_->restore(state.bytes(), nullptr, writer.get()).ok());
  }
  void take() {
    for (const OutputRow& r : core_->take_output()) {
      if (r.deletes) {
        keyed_.erase(*r.key);
        continue;
      }
      const size_t comma = r.value.find(',');  // {"x":1,"y":2}
      const std::string row = r.value.substr(5, comma - 5) + " " +
                              r.value.substr(comma + 5, r.value.size() - comma - 6);
      (r.key ? keyed_[*r.key] : appended_.emplace_back()) = row;
    }
  }

  std::shared_ptr<const CompiledJob> job_;
  std::unique_ptr<JobCore> core_;
  std::map<int, Offset> next_;  // by input
  int64_t second_ = 0, now_ms_ = 0;
  Rows appended_;
  std::map<std::string, std::string> keyed_;
};

}  // namespace weir::processor
