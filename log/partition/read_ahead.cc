// Segments bypass the page cache, and with it the kernel's read-ahead. So the log reads the next records of a lagging
// reader while that one is busy with the last.
#include <algorithm>

#include "log/partition/partition_log_impl.h"

namespace weir::log {
namespace {

constexpr size_t kAheadBytesMin = 64 << 10, kAheadBytesMax = 4 << 20;

bool satisfies(const ReadResult& result, const ReadRequest& request) {
  return !result.batches.empty() && result.next_offset <= request.up_to &&
         chain_size(result.batches) <= request.max_bytes;
}

}  // namespace

PartitionLogImpl::Ahead::Ahead(std::shared_ptr<int64_t> all_left, const ReadRequest& expected, SegmentPtr in,
                               uint64_t at_generation)
    : left(std::move(all_left)), request(expected), segment(std::move(in)), generation(at_generation) {
  *left -= static_cast<int64_t>(request.max_bytes);
}

void PartitionLogImpl::read_sequentially(const ReadRequest& request, ReadDone done) {
  ReadRequest once = request;
  once.sequential = false;
  ReadDone deliver = [self = shared_from_this(), next = once, done = std::move(done)](Result<ReadResult> read) mutable {
    // If a single batch exceeds the reader's limit, only its next request can tell whether it takes another.
    if (read && satisfies(*read, next)) {
      next.from = read->next_offset;
      self->read_ahead(next);
    }
    done(std::move(read));
  };
  const auto found = std::ranges::find(aheads_, request.from, [](const auto& ahead) { return ahead->request.from; });
  if (found == aheads_.end()) return read_disk(once, std::move(deliver), 0);
  const std::shared_ptr<Ahead> ahead = std::move(*found);
  aheads_.erase(found);
  ahead->reader = [self = shared_from_this(), once, deliver = std::move(deliver)](Ahead& a) {
    const bool current = !self->changed_since(a.generation) && !self->host_.offline() &&
                         once.from >= self->contents_.start && self->contents_.has(a.segment);
    if (current && *a.result && satisfies(**a.result, once)) return deliver(std::move(*a.result));
    self->read(once, deliver);
  };
  // Not at once: a fetch takes that for a sign that the records are in the tail cache, and would wait for more.
  if (ahead->result) host_.runtime().defer([ahead] { ahead->reader(*ahead); });
}

void PartitionLogImpl::read_ahead(const ReadRequest& request) {
  if (retired_ || !host_.direct_segments() || request.from < contents_.start ||
      request.from >= std::min({contents_.tail.start(), contents_.end(), request.up_to}))
    return;
  ReadRequest expected = request;
  expected.max_bytes = std::min(request.max_bytes, kAheadBytesMax);
  if (expected.max_bytes < kAheadBytesMin || static_cast<int64_t>(expected.max_bytes) > *host_.read_ahead_left())
    return;
  const auto ahead = std::make_shared<Ahead>(host_.read_ahead_left(), expected,
                                             contents_.segments[contents_.segment_of(request.from)], generation());
  aheads_.push_back(ahead);
  read(expected, [ahead](Result<ReadResult> result) {
    ahead->result = std::move(result);
    if (ahead->reader) ahead->reader(*ahead);
  });
}

}  // namespace weir::log
