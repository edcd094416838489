#pragma once
#include <compare>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "base/io/runtime.h"
#include "base/service/shared_records.h"
#include "base/util/buffer.h"
#include "base/util/result.h"
#include "base/util/topic_partition.h"
#include "base/util/uuid.h"

namespace weir::main {

/// A partition of the topic with this id; with a zero id, of whichever topic has the name.
struct ReadTarget {
  ReadTarget(TopicPartition p, Uuid id = {}) : tp(std::move(p)), topic_id(id) {}
  /// Read as by a read_committed consumer: the last stable offset takes the place of the high watermark, and the
  /// batches of aborted transactions are empty.
  static ReadTarget committed_only(TopicPartition p, Uuid id) {
    ReadTarget target(std::move(p), id);
    target.read_committed = true;
    return target;
  }
  TopicPartition tp;
  Uuid topic_id;
  bool read_committed = false;
  bool may_skip = false;  // the reader skips what it cannot keep up with, so the tail cache need not keep it
  auto operator<=>(const ReadTarget&) const = default;
};

struct ReadBatches {
  BufferChain buffers;
  Offset high_watermark = 0;
  Offset log_start_offset = 0;
  std::vector<std::shared_ptr<processor::SharedRecords>> shared = {};  // by buffer; null: nobody else gets it
};

/// Reads partitions for several readers: what they need at about the same time is read once. Large reads take several
/// turns of the shard, and each turn begins one of them, so that clients need not wait long. Lives on the shard's
/// thread.
class SharedReads {
 public:
  using Done = std::function<void(Result<ReadBatches>)>;
  /// Reads about `bytes_max` bytes of whole batches, or waits for the first one.
  using Read = std::function<void(const ReadTarget& target, Offset from, size_t bytes_max, Done done)>;
  SharedReads(io::Runtime& runtime, Read read);
  ~SharedReads() { close(); }

  void read(const ReadTarget& target, Offset from, size_t bytes_max, Done done);
  /// Drops all reads.
  void close();

 private:
  struct Reader {
    ReadTarget target;
    Offset next;
    size_t bytes_left;
    Done done;
    ReadBatches got;
  };
  using ReaderPtr = std::shared_ptr<Reader>;
  /// What one read has brought.
  struct Part {
    Offset end;
    BufferChain buffers;
    std::vector<std::shared_ptr<processor::SharedRecords>> shared;  // by buffer
  };
  struct Log {
    MonoTime used;
    std::multimap<Offset, MonoTime> resting;         // where readers will continue, and since when they have not
    std::map<Offset, Part> parts;                    // by the offset that was asked for
    std::map<Offset, std::vector<ReaderPtr>> reads;  // in flight
    Offset high_watermark = 0, log_start_offset = 0;
  };
  struct Kept {
    ReadTarget target;
    Offset from;
    size_t bytes;
    MonoTime at;
  };
  void step(const ReaderPtr& reader);
  void begin_next();
  void on_read(const ReadTarget& target, Offset from, Result<ReadBatches> result);
  void take(const ReaderPtr& reader, Log& log, const Part& part);
  static bool others_follow(const Log& log, Offset end);
  void keep(const ReadTarget& target, Log& log, Offset from, Part part);
  void forget_oldest();
  void clean_up();

  io::Runtime& runtime_;
  Read read_;
  struct Waiting {
    ReadTarget target;
    Offset from;
    size_t bytes;
  };
  std::map<ReadTarget, Log> logs_;  // those in use
  std::deque<Waiting> waiting_;     // reads for later turns
  bool began_ = false;              // a read in this turn
  std::deque<Kept> kept_;           // the parts in all logs, the oldest first
  size_t kept_bytes_ = 0;
  io::Timer timer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace weir::main
