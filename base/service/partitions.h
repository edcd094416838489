#pragma once
#include <algorithm>
#include <compare>
#include <functional>
#include <memory>
#include <vector>

#include "base/io/stored_batches.h"
#include "base/service/shared_records.h"
#include "base/util/buffer.h"
#include "base/util/listeners.h"
#include "base/util/result.h"
#include "base/util/topic_partition.h"
#include "base/util/uuid.h"
#include "base/wire/record_batch.h"

namespace weir::service {

/// A partition of the topic with this id; with a zero id, of whichever topic has the name. It is read as by a
/// read_committed consumer: the last stable offset takes the place of the high watermark, and the batches of aborted
/// transactions are empty.
struct ReadPartition {
  ReadPartition(TopicPartition p, Uuid id = {}) : tp(std::move(p)), topic_id(id) {}
  /// With the records of open and aborted transactions. This is for readers that only locate records, and pass on none.
  ReadPartition with_uncommitted() const {
    ReadPartition all = *this;
    all.read_committed = false;
    return all;
  }
  TopicPartition tp;
  Uuid topic_id;
  bool read_committed = true;
  bool may_skip = false;  // the reader skips what it cannot keep up with, so the tail cache need not keep it
  auto operator<=>(const ReadPartition&) const = default;
};

struct ReadBatches {
  BufferChain buffers;
  Offset high_watermark = 0;
  Offset log_start_offset = 0;
  std::vector<std::shared_ptr<SharedRecords>> shared = {};  // by buffer; null: nobody else gets it
};

struct Bounds {
  Offset log_start_offset = 0;
  Offset high_watermark = 0;
  Offset timestamp_offset = kNoOffset;
};

struct StoredParts {
  std::vector<io::StoredBatches> parts;
  Offset high_watermark = 0;
  Offset log_start_offset = 0;
};

struct PartitionsOptions {
  bool from_any_replica = false;                       // reads from this node's replica even if another node leads
  Duration poll_wait = std::chrono::milliseconds(50);  // A request to another node waits this long for records.
};

/// Reads from and appends to any partition of the cluster, and follows leader changes. Lives on the event loop. Each
/// callback is called once, during the call or later, but never after close().
class Partitions {
 public:
  virtual ~Partitions() = default;

  /// `timestamp` -1: no search by timestamp. Errors: unknown_topic_or_partition; retriable ones while leadership moves.
  virtual void bounds(const TopicPartition& tp, WallMillis timestamp, std::function<void(Result<Bounds>)> done) = 0;
  /// The same as a reader finds them: the last stable offset takes the place of the high watermark.
  virtual void readable_bounds(const TopicPartition& tp, WallMillis timestamp,
                               std::function<void(Result<Bounds>)> done) = 0;
  /// The offsets that a group has committed for a topic, by partition; -1 where it has none. Errors: as for bounds(),
  /// and a retriable one while a transaction is about to change them.
  virtual void committed(const std::string& group, const std::string& topic,
                         std::function<void(Result<std::vector<Offset>>)> done) = 0;
  /// Reads whole batches from `from` up to the high watermark; if there are none, waits for it to move. Errors:
  /// offset_out_of_range, unknown_topic_or_partition; inconsistent_topic_id if the name now belongs to another topic.
  /// Other retriable errors are retried internally.
  virtual void read(const ReadPartition& partition, Offset from, size_t bytes_max,
                    std::function<void(Result<ReadBatches>)> done) = 0;
  /// Where about `bytes_max` bytes of batches are in this node's files, from `from` up to `up_to` and the high
  /// watermark. Empty: they can only be read().
  virtual StoredParts locate(const ReadPartition& partition, Offset from, Offset up_to, size_t bytes_max) const = 0;
  /// Appends one batch with acks=all and returns its base offset. Errors: inconsistent_topic_id if the topic with the
  /// partition's id was deleted. Other retriable errors are retried until `timeout`, with the same bytes. If the batch
  /// has a producer's sequence, a retry does not write it twice.
  virtual void append(const ReadPartition& partition, Buffer batch, Duration timeout,
                      std::function<void(Result<Offset>)> done) = 0;

  /// The bounds of a partition that this node leads. Errors: not_leader_or_follower.
  virtual Result<Bounds> led(const ReadPartition& partition) const = 0;
  /// Calls `moved` whenever led() may have changed. Precondition: it has just succeeded.
  [[nodiscard]] virtual Subscription watch(const TopicPartition& tp, std::function<void()> moved) = 0;

  virtual void close() = 0;
};

/// Calls `take` with each data record of the batches from offset `from` on, and `unreadable` with each batch whose
/// records cannot be opened. Returns the offset after the last batch, or `from` if that is larger.
template <class Take, class Unreadable>
Offset each_record(ConstBytes bytes, Offset from, const Take& take, const Unreadable& unreadable) {
  wire::BatchIterator batches(bytes);
  while (const auto batch = batches.next()) {
    if (!batch->is_control() && batch->end_offset() > from) {
      auto records = wire::RecordIterator::open(*batch);
      if (!records) unreadable(*batch, records.error());
      while (const auto record = records ? records->next() : std::nullopt)
        if (record->offset >= from) take(*record);
    }
    from = std::max(from, batch->end_offset());
  }
  return from;
}
template <class Take>
Offset each_record(const BufferChain& buffers, Offset from, const Take& take) {
  for (const Buffer& bytes : buffers) from = each_record(bytes, from, take, [](const auto&, const Error&) {});
  return from;
}

}  // namespace weir::service
