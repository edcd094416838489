#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/manage/records/record_text.h"

namespace weir::manage {

/// Writes records to one topic, in batches. The records of a partition keep the order in which they were added.
class RecordWriter {
 public:
  /// Called for each record that was acknowledged, with its number among those added. The offset is -1 if unknown.
  using Written = std::function<void(size_t number, PartitionId, Offset)>;

  /// Called for each record that the topic has refused for its size, key or time. An error ends the writing.
  using Refused = std::function<Status(size_t number, const Error&)>;

  /// Without `refused`, such a record ends the writing.
  RecordWriter(client::Client& client, client::ProducerOptions options, std::string topic, Written written,
               Refused refused = nullptr);

  /// A copy keeps its partition if the topic has it, and otherwise goes by its key. Errors: those of flush().
  Status add(IncomingRecord incoming);
  /// Sends what add() has collected. Errors: those of Producer::send.
  Status flush();
  /// How many copies could not keep their partition.
  size_t displaced() const { return displaced_; }
  /// Whether a copy has kept a partition in which no usual client would put its key.
  bool has_stray_key() const { return stray_key_; }

 private:
  struct Batch {
    std::vector<client::OutRecord> records;
    std::vector<size_t> numbers;
    size_t bytes = 0;
  };
  Result<PartitionId> partition_of(const IncomingRecord& incoming);
  Status send(PartitionId partition);

  client::Client& client_;
  client::Producer producer_;
  const std::string topic_;
  const Written written_;
  const Refused refused_;
  std::map<PartitionId, Batch> batches_;
  std::optional<PartitionId> keyless_;  // where the next record without a key goes
  size_t added_ = 0, displaced_ = 0;
  bool stray_key_ = false;
};

}  // namespace weir::manage
