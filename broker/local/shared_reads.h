#pragma once
#include <compare>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "base/io/runtime.h"
#include "base/service/partitions.h"
#include "base/util/lifetime.h"

namespace weir::broker {

/// Reads partitions for several readers: what they need at about the same time is read once. Large reads take several
/// turns of the shard, and each turn begins one of them, so that clients need not wait long. Lives on the shard's
/// thread.
class SharedReads {
 public:
  using Done = std::function<void(Result<service::ReadBatches>)>;
  /// Reads about `bytes_max` bytes of whole batches, or waits for the first one.
  using Read = std::function<void(const service::ReadPartition& target, Offset from, size_t bytes_max, Done done)>;
  /// `kept_bytes_max` tells how much may be kept at present for readers that follow.
  SharedReads(io::Runtime& runtime, Read read, std::function<size_t()> kept_bytes_max);
  ~SharedReads() { close(); }

  void read(const service::ReadPartition& target, Offset from, size_t bytes_max, Done done);
  /// Drops all reads.
  void close();

 private:
  struct Reader {
    service::ReadPartition target;
    Offset next;
    size_t bytes_left;
    Done done;
    service::ReadBatches got;
  };
  using ReaderPtr = std::shared_ptr<Reader>;
  /// What one read has brought.
  struct Part {
    Offset end;
    BufferChain buffers;
    std::vector<std::shared_ptr<service::SharedRecords>> shared;  // by buffer
  };
  struct Log {
    MonoTime used;
    std::multimap<Offset, MonoTime> resting;         // where readers will continue, and since when they have not
    std::map<Offset, Part> parts;                    // by the offset that was asked for
    std::map<Offset, std::vector<ReaderPtr>> reads;  // in flight
    Offset high_watermark = 0, log_start_offset = 0;
  };
  struct Kept {
    service::ReadPartition target;
    Offset from;
    size_t bytes;
    MonoTime at;
  };
  void step(const ReaderPtr& reader);
  void begin_next();
  void on_read(const service::ReadPartition& target, Offset from, Result<service::ReadBatches> result);
  void take(const ReaderPtr& reader, Log& log, const Part& part);
  static bool others_follow(const Log& log, Offset end);
  void keep(const service::ReadPartition& target, Log& log, Offset from, Part part);
  void forget_oldest();
  void clean_up();

  io::Runtime& runtime_;
  Read read_;
  const std::function<size_t()> kept_bytes_max_;
  struct Waiting {
    service::ReadPartition target;
    Offset from;
    size_t bytes;
  };
  std::map<service::ReadPartition, Log> logs_;  // those in use
  std::deque<Waiting> waiting_;                 // reads for later turns
  bool began_ = false;                          // a read in this turn
  std::deque<Kept> kept_;                       // the parts in all logs, the oldest first
  size_t kept_bytes_ = 0;
  io::Timer timer_;
  Lifetime lifetime_;
};

}  // namespace weir::broker
