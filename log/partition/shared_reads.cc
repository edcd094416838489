// Segments bypass the page cache, and with it the kernel's sharing and read-ahead. So sequential readers go through the
// read cache, and join a read that is under way. A reader's next records are read while it is busy with the last.
#include <algorithm>

#include "log/faults.h"
#include "log/partition/partition_log_impl.h"

namespace weir::log {
namespace {

constexpr size_t kReadAheadBytesMin = 128 << 10, kReadAheadBytesMax = 4 << 20;

}  // namespace

void PartitionLogImpl::note_reader(const Lifetime::Watch& reader, Offset at) {
  if (!retired_) host_.read_cache().note_reader(id_.number, reader, at);
}

void PartitionLogImpl::forget_reads() {
  if (mutations().reads_outlive_changes) return;
  host_.read_cache().forget_records(id_.number);
  for (Load& load : loads_) load.is_outdated = true;
}

void PartitionLogImpl::shed_tail() {
  const TailEntries& tail = contents_.tail;
  while (host_.cache().is_large() && !tail.empty() && tail.front().end_offset <= store_.written()) {
    if (host_.read_cache().readers(id_.number).nearest_below(tail.front().end_offset) >= tail.start()) return;
    drop_oldest_entry();
  }
}

void PartitionLogImpl::drop_oldest_entry() {
  const Buffer& batches = contents_.tail.front().bytes;
  if (host_.direct_segments()) host_.read_cache().add_from_tail(id_.number, batches);
  host_.cache().removed(batches.size());
  contents_.tail.pop_front();
}

size_t PartitionLogImpl::stored_bytes(Offset from) const {
  if (from < contents_.start || from >= std::min(contents_.tail.start(), contents_.end())) return 0;
  if (host_.read_cache().has(id_.number, from)) return 0;
  const Segment& s = *contents_.segments[contents_.segment_of(from)];
  const Result<FilePos> pos = s.indexes_loaded ? s.index.lookup(from) : Result<FilePos>(0);
  return pos && *pos < s.written ? s.written - *pos : 1;
}

void PartitionLogImpl::read_shared(const ReadRequest& request, ReadDone done) {
  if (std::optional<ReadResult> cached = host_.read_cache().read(id_.number, request)) {
    note_read(request, *cached);
    read_ahead(request, *cached);
    return done(std::move(*cached));
  }
  if (const auto same = std::ranges::find(loads_, request.from, &Load::from); same != loads_.end())
    return same->joined.push_back({request, std::move(done)});
  load(request, [this, request, done = std::move(done)](Result<ReadResult> read) {
    if (read) {
      note_read(request, *read);
      read_ahead(request, *read);
    }
    done(std::move(read));
  });
}

void PartitionLogImpl::load(ReadRequest request, ReadDone done) {
  const Offset from = request.from;
  request.sequential = false;
  request.enough_at = std::min(contents_.tail.start(), host_.read_cache().next_start(id_.number, from));
  for (const Load& other : loads_)
    if (other.from > from) request.enough_at = std::min(request.enough_at, other.from);
  loads_.push_back({from});
  read_disk(request, [self = shared_from_this(), from, done = std::move(done)](Result<ReadResult> read) {
    const auto found = std::ranges::find(self->loads_, from, &Load::from);
    Load ended = std::move(*found);
    self->loads_.erase(found);
    if (read && !ended.is_outdated) self->host_.read_cache().add_read(self->id_.number, from, read->batches);
    done(std::move(read));
    for (auto& [joined, its_done] : ended.joined) self->read(joined, std::move(its_done));
  });
}

void PartitionLogImpl::note_read(const ReadRequest& request, const ReadResult& read) {
  if (request.sequential && !request.reader) host_.read_cache().note_read(id_.number, request.from, read.next_offset);
}

void PartitionLogImpl::read_ahead(const ReadRequest& request, const ReadResult& read) {
  if (read.batches.empty() || retired_) return;
  ReadCache& cache = host_.read_cache();
  // A reader with a lifetime moves only when it takes the records.
  const bool continues = cache.readers(id_.number).is_advancing(request.reader ? request.from : read.next_offset);
  if (!continues || host_.offline() || !host_.direct_segments()) return;
  ReadRequest next = request;
  next.max_bytes = std::clamp(request.max_bytes, kReadAheadBytesMin, kReadAheadBytesMax);
  next.at_least_one = false;
  next.from = cache.first_missing(id_.number, read.next_offset, next.max_bytes / 2).value_or(INT64_MAX);
  const bool is_stored = next.from >= contents_.start &&
                         next.from < std::min({contents_.tail.start(), contents_.end(), request.up_to});
  if (!is_stored || std::ranges::count(loads_, next.from, &Load::from) > 0 || !cache.begin_ahead(next.max_bytes))
    return;
  load(next, [&cache, bytes = next.max_bytes](const Result<ReadResult>&) { cache.end_ahead(bytes); });
}

}  // namespace weir::log
