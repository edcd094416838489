#pragma once
#include <functional>
#include <map>
#include <string>

#include "base/wire/messages/fetch.h"
#include "base/wire/record_batch.h"
#include "tools/admin/client/client.h"

namespace weir::client {

struct ConsumerOptions {
  /// How long a broker waits for the first byte.
  int max_wait_ms = 500;
  int32_t partition_bytes_max = 1 << 20;
  /// Skip records of open and aborted transactions.
  bool read_committed = true;
  /// For all partitions of one leader.
  int32_t bytes_max = 64 << 20;
};

/// Reads partitions from given offsets, without a group.
class Consumer {
 public:
  struct Position {
    Offset next = 0;
    /// Current end of the records: the high watermark, or the last stable offset with read_committed. -1 before the
    /// first response.
    Offset end = -1;
    Offset log_start = -1;
    Offset high_watermark = -1;
  };
  /// Returning false ends the poll; the record counts as read.
  using Each = std::function<bool(const TopicPartition&, const wire::RecordView&)>;

  Consumer(Client& client, ConsumerOptions options) : client_(client), options_(options) {}

  /// `from` is an offset, such as list_offsets() returns.
  void assign(const TopicPartition& tp, Offset from) { positions_[tp] = {from, -1, -1, -1}; }
  void unassign(const TopicPartition& tp) { positions_.erase(tp); }
  /// Sends one fetch to each leader and returns the number of records; each partition's records come in order. Errors:
  /// offset_out_of_range, corrupt_message, and temporary errors that outlast the client's retry time.
  Result<size_t> poll(const Each& each);
  /// The same with whole record batches, as the log holds them, but aborted ones emptied; the first may begin below the
  /// position. An error of `each` ends the poll. Returns the number of bytes.
  using EachBatches = std::function<Status(const TopicPartition&, const Buffer& batches)>;
  Result<size_t> poll_batches(const EachBatches& each);
  /// The same with all batches verbatim. With read_committed, the response lists the aborted transactions among them.
  using Fetched = wire::FetchResponse::PartitionData;
  using EachRaw = std::function<Status(const TopicPartition&, const Buffer& batches, const Fetched& response)>;
  Result<size_t> poll_raw(const EachRaw& each);
  const std::map<TopicPartition, Position>& positions() const { return positions_; }
  /// True if every position is at its end.
  bool at_end() const;
  /// Whether a quota has held the last poll back. The next one waits until the broker serves again.
  bool throttled() const { return throttled_; }

 private:
  /// Adds what it took to `count`. False ends the poll.
  using Take = std::function<Result<bool>(const TopicPartition&, const Fetched&, size_t& count)>;
  Result<size_t> round(const Take& take);
  Status meet(const TopicPartition& tp, const Fetched& data);
  Result<bool> take(const TopicPartition& tp, const Fetched& data, const Each& each, size_t& count);

  Client& client_;
  ConsumerOptions options_;
  std::map<TopicPartition, Position> positions_;
  bool throttled_ = false;
};

}  // namespace weir::client
