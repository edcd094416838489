#pragma once
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "base/util/types.h"
#include "processor/job/job_core.h"
#include "tools/client/consumer.h"

namespace weir::cli {

/// Runs a SELECT in this process: reads its topics from the cluster like a job, but leaves nothing there.
class LiveQuery {
 public:
  LiveQuery(client::Client& client, std::shared_ptr<const processor::CompiledJob> job);

  /// Looks up the topics and where to begin. Call once. Errors: unknown_topic_or_partition.
  Status start();
  /// Waits up to half a second for records and returns the rows that they bring. Errors: invalid_record when a record
  /// breaks the query.
  Result<std::vector<processor::OutputRow>> poll();
  /// True if the inputs have an end, and it is reached.
  bool finished() const { return core_.finished(); }
  /// The partitions whose last records are left out, because they lie behind an open transaction.
  const std::vector<std::string>& held_back() const { return held_back_; }
  processor::JobStats stats() const { return core_.stats(); }

 private:
  struct Input {
    client::Consumer consumer;
    std::vector<std::chrono::steady_clock::time_point> last_records;  // by partition
  };
  bool is_values(size_t input) const;
  Status begin(size_t input);
  Status set_idle(size_t input);
  Status generate();

  client::Client& client_;
  std::shared_ptr<const processor::CompiledJob> job_;
  processor::JobCore core_;
  std::vector<Input> inputs_;
  std::vector<std::string> held_back_;
  WallMillis start_ms_ = 0;  // of generated tables
};

}  // namespace weir::cli
