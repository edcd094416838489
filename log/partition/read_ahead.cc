// Segments bypass the page cache, and with it the kernel's read-ahead. So the log reads the next records of a lagging
// reader while that one is busy with the last. It also keeps what a reader could not take yet, and lets a reader join a
// read that is under way.
#include <algorithm>

#include "log/batch.h"
#include "log/partition/partition_log_impl.h"

namespace weir::log {
namespace {

constexpr size_t kAheadBytesMin = 64 << 10, kAheadBytesMax = 4 << 20;
constexpr int64_t kPutBackBytesMax = 32 << 20;  // beyond the memory for reading ahead
constexpr Duration kReaderReturnsWithin = 2s;

/// Splits batches that were read at the request's offset into those that it takes, and the rest. Returns nothing if the
/// first part would have batches but no record, which librdkafka takes for a sign that the next one is too large.
std::optional<std::pair<ReadResult, ReadResult>> split_for(const ReadResult& read, const ReadRequest& request) {
  ReadResult taken{{}, request.from, true}, rest{{}, read.next_offset, true};
  size_t bytes = 0;
  bool has_records = false;
  for (const Buffer& chunk : read.batches) {
    size_t at = 0;
    while (at < chunk.size() && rest.batches.empty()) {
      const BatchHeader b(chunk.data() + at);
      const bool fits = bytes + b.size() <= request.max_bytes || (bytes == 0 && request.at_least_one);
      if (!fits || b.base_offset() >= request.up_to) break;
      has_records |= b.record_count() > 0;
      taken.next_offset = b.end_offset();
      bytes += b.size();
      at += b.size();
    }
    if (at > 0) taken.batches.push_back(chunk.slice(0, at));
    if (at < chunk.size()) rest.batches.push_back(chunk.slice(at));
  }
  if (bytes > 0 && !has_records) return std::nullopt;
  return std::pair(std::move(taken), std::move(rest));
}

}  // namespace

PartitionLogImpl::Ahead::Ahead(std::shared_ptr<int64_t> all_left, size_t bytes, Offset at, SegmentPtr in,
                               uint64_t at_generation)
    : left(std::move(all_left)),
      charged(static_cast<int64_t>(bytes)),
      from(at),
      segment(std::move(in)),
      generation(at_generation) {
  *left -= charged;
}

PartitionLogImpl::AheadPtr PartitionLogImpl::find_ahead(Offset from) const {
  const auto found = std::ranges::find(aheads_, from, &Ahead::from);
  return found == aheads_.end() ? nullptr : *found;
}

PartitionLogImpl::AheadPtr PartitionLogImpl::add_ahead(Offset from, size_t bytes) {
  CHECK(!find_ahead(from), "an offset is read ahead once", from);
  return aheads_.emplace_back(std::make_shared<Ahead>(host_.read_ahead_left(), bytes, from,
                                                      contents_.segments[contents_.segment_of(from)], generation()));
}

size_t PartitionLogImpl::stored_bytes(Offset from) const {
  if (from < contents_.start || from >= std::min(contents_.tail.start(), contents_.end())) return 0;
  if (const AheadPtr ahead = find_ahead(from); ahead && ahead->result) return chain_size(ahead->result->batches);
  const Segment& s = *contents_.segments[contents_.segment_of(from)];
  const Result<FilePos> pos = s.indexes_loaded ? s.index.lookup(from) : Result<FilePos>(0);
  return pos && *pos < s.written ? s.written - *pos : 1;
}

void PartitionLogImpl::put_back(Offset from, ReadResult read) {
  const size_t bytes = chain_size(read.batches);
  if (bytes == 0 || retired_ || from < contents_.start || from >= contents_.end() || find_ahead(from)) return;
  if (*host_.read_ahead_left() <= -kPutBackBytesMax) return;
  // A slice keeps its whole buffer in memory.
  for (Buffer& chunk : read.batches)
    if (2 * chunk.size() < chunk.block_size()) chunk = Buffer::copy_of(chunk);
  add_ahead(from, bytes)->result = std::move(read);
}

void PartitionLogImpl::read_sequentially(const ReadRequest& request, ReadDone done) {
  // Reading ahead for a reader that seldom returns would only hold memory, and be dropped in the end.
  const auto& file = contents_.segments[contents_.segment_of(request.from)]->file;
  const auto is_recent = [&](const OpenFile::ReadEnd& end) {
    return end.offset == request.from && host_.runtime().now() - end.at <= kReaderReturnsWithin;
  };
  if (file && std::ranges::any_of(file->read_ends, is_recent)) {
    done = [self = shared_from_this(), request, done = std::move(done)](Result<ReadResult> read) {
      // If a single batch exceeds the reader's limit, only its next request can tell whether it takes another.
      if (read && !read->batches.empty() && chain_size(read->batches) <= request.max_bytes)
        self->read_ahead(request, read->next_offset);
      done(std::move(read));
    };
  }
  const AheadPtr ahead = find_ahead(request.from);
  if (!ahead) return read_shared(request, std::move(done));
  if (!ahead->result) {
    ahead->readers.emplace_back(request, std::move(done));
    return;
  }
  std::erase(aheads_, ahead);
  serve(*ahead, request, std::move(done));
}

void PartitionLogImpl::serve(const Ahead& ahead, const ReadRequest& request, ReadDone done) {
  const bool is_current = ahead.result && !changed_since(ahead.generation) && !host_.offline() &&
                          request.from >= contents_.start && contents_.has(ahead.segment);
  auto parts = is_current ? split_for(*ahead.result, request) : std::nullopt;
  if (!parts) return read(request, std::move(done));
  put_back(parts->first.next_offset, std::move(parts->second));
  done(std::move(parts->first));
}

void PartitionLogImpl::read_shared(ReadRequest request, ReadDone done) {
  const AheadPtr ahead = add_ahead(request.from, done ? 0 : request.max_bytes);
  request.sequential = false;
  read_disk(request, [self = shared_from_this(), ahead, done = std::move(done)](Result<ReadResult> read) {
    if (read && !read->batches.empty()) ahead->result = *read;
    const auto readers = std::exchange(ahead->readers, {});
    if (done || !readers.empty() || !ahead->result) std::erase(self->aheads_, ahead);
    if (done) done(std::move(read));
    for (const auto& [joined, its_done] : readers) self->serve(*ahead, joined, its_done);
  });
}

void PartitionLogImpl::read_ahead(const ReadRequest& request, Offset from) {
  if (retired_ || host_.offline() || !host_.direct_segments() || from < contents_.start ||
      from >= std::min({contents_.tail.start(), contents_.end(), request.up_to}) || find_ahead(from))
    return;
  ReadRequest expected = request;
  expected.from = from;
  expected.max_bytes = std::min(request.max_bytes, kAheadBytesMax);
  expected.at_least_one = false;
  if (expected.max_bytes < kAheadBytesMin || static_cast<int64_t>(expected.max_bytes) > *host_.read_ahead_left())
    return;
  read_shared(expected, nullptr);
}

}  // namespace weir::log
