#pragma once
#include <atomic>
#include <cstddef>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/util/buffer.h"
#include "base/wire/record_batch.h"

namespace weir::service {

/// Decompresses the batches of a buffer for all jobs that have got it: whoever needs a batch first does it for the
/// others. Their threads may use it at the same time.
class SharedRecords {
 public:
  /// Null if no batch in `bytes` is compressed. The bytes must outlive the result.
  static std::shared_ptr<SharedRecords> of(ConstBytes bytes);
  ~SharedRecords();

  /// The batch without compression, for as long as this lives. Null: the caller has to decompress it by itself, because
  /// it is damaged or the jobs share too much already.
  const Buffer* plain(const wire::RecordBatchView& batch);

 private:
  enum class State : uint8_t { compressed, busy, plain, damaged };
  struct Batch {
    const uint8_t* at = nullptr;
    std::atomic<State> state{State::compressed};
    Buffer plain;
  };
  explicit SharedRecords(size_t batches) : count_(batches), batches_(new Batch[batches]) {}

  const size_t count_;
  const std::unique_ptr<Batch[]> batches_;  // in the order of their addresses
};

/// Gives the same SharedRecords to readers that get the same memory, as they do from the caches of a log.
class SharedRecordsIndex {
 public:
  /// One for each buffer, or null. New ones are made only if `others_read`, because a lone reader is faster without.
  std::vector<std::shared_ptr<SharedRecords>> of(const BufferChain& buffers, bool others_read);

 private:
  std::map<std::pair<const uint8_t*, size_t>, std::weak_ptr<SharedRecords>> by_bytes_;
  size_t prune_at_ = 0;
};

}  // namespace weir::service
