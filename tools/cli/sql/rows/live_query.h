#pragma once
#include <vector>

#include "base/util/clock.h"
#include "processor/host/select/rows/select_core.h"
#include "processor/plan/table_copy.h"
#include "tools/admin/client/consumer.h"

namespace weir::cli {

/// Feeds a SelectCore in this process from consumers, which leave nothing in the cluster.
class LiveQuery {
 public:
  LiveQuery(client::Client& client, processor::host::SelectCore& select) : client_(client), select_(select) {}

  /// Looks up the topics and where to begin. Call once. Errors: unknown_topic_or_partition.
  Status start();
  /// Waits up to half a second for records and returns the rows that they bring. Errors: invalid_record when a record
  /// breaks the query.
  Result<std::vector<processor::OutputRow>> poll();
  /// The partitions whose last records are left out, because they lie behind an open transaction.
  const std::vector<std::string>& held_back() const { return held_back_; }

 private:
  struct Input {
    client::Consumer consumer;
    std::vector<MonoTime> last_records;               // by partition
    std::map<TopicPartition, PartitionId> numbers{};  // in the input
    std::optional<processor::WindowWait> wait{};
  };
  Result<processor::TopicBounds> describe(const processor::Table& table);
  Status set_idle(size_t input);
  Status end_wait(size_t input);
  Status generate();
  Result<processor::TopicBounds> copy(const processor::InputPlan& input);
  Status read_files(int input, const processor::FileFeed& feed);

  client::Client& client_;
  processor::host::SelectCore& select_;
  processor::JobCore& core_ = select_.job();
  const processor::CompiledJob& job_ = core_.job();
  std::vector<Input> inputs_;
  std::map<std::string, processor::TableCopy> copies_;  // of tables in databases, by "topic"
  std::map<std::string, processor::FileFeed> feeds_;    // of files, likewise
  std::vector<std::string> held_back_;
  WallMillis start_ms_ = 0;  // of generated tables
};

}  // namespace weir::cli
