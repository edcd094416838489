#include <algorithm>
#include <iterator>
#include <utility>

#include "log/batch.h"
#include "log/faults.h"
#include "log/partition/partition_log_impl.h"
#include "log/segment/record_search.h"
#include "log/segment/segment_check.h"

namespace weir::log {
namespace {

constexpr size_t kReadBytesMin = 64 * 1024, kReadBytesMax = 4 << 20;
constexpr size_t kReadEndsMax = 16;
constexpr size_t kVainBytesMax = 8 * 1024;  // reading so much in vain is cheaper than another read
/// A search begins with what the index leaves open, as light work. If that is not enough, its steps grow, and it waits
/// like other clients that ask for much.
constexpr size_t kSearchBytesFirst = 8 * 1024, kSearchBytesLight = 64 * 1024, kSearchChunk = 512 * 1024;

ReadRequest search_read(Offset from, Offset up_to, size_t bytes, std::optional<Lifetime::Watch> reader) {
  return {.from = from,
          .up_to = up_to,
          .max_bytes = bytes,
          .reader = std::move(reader),
          .service = bytes <= kSearchBytesLight ? ServiceClass::light : ServiceClass::bulk,
          .ends_with_reader = true};
}

/// A client that has only closed its sending side still gets the first records.
Status check_wanted(const ReadRequest& request) {
  if (!request.reader || *request.reader || (request.at_least_one && !request.ends_with_reader)) return {};
  return Error(ErrorCode::cancelled, "read", "its reader has left");
}

/// Looks for the largest timestamp in [cursor, end), then for its record.
struct NewestSearch {
  std::shared_ptr<PartitionLog> log;
  Offset cursor = 0, end = 0;
  WallMillis newest = -1;
  TimestampOffset segment_max;  // it counts if its batch lies wholly above the first one that is read
  std::optional<Lifetime::Watch> reader;
  std::function<void(Result<TimestampOffset>)> done;

  void step(const std::shared_ptr<NewestSearch>& self) {
    if (cursor >= end) {
      if (newest < 0) return done(TimestampOffset{});
      return log->offset_for_timestamp(newest, INT64_MAX, std::move(done), reader);
    }
    log->read(search_read(cursor, end, kSearchChunk, reader), [self](Result<ReadResult> result) {
      if (!result) return self->done(result.error());
      for (const Buffer& chunk : result->batches) {
        for (size_t at = 0; at < chunk.size(); at += BatchHeader(chunk.data() + at).size()) {
          const BatchHeader batch(chunk.data() + at);
          if (batch.last_offset() < self->segment_max.offset) {
            self->newest = std::max(self->newest, self->segment_max.timestamp);
            self->cursor = self->end;
            return self->step(self);
          }
          const Result<WallMillis> largest = max_timestamp_from(batch, self->cursor);
          if (!largest) return self->done(largest.error());
          self->newest = std::max(self->newest, *largest);
        }
      }
      self->cursor = result->batches.empty() ? self->end : result->next_offset;
      self->step(self);
    });
  }
};

/// Advances `request` past the file of segment `i`: to the next segment or the tail cache, whichever starts first. The
/// tail cache holds what is not written yet.
ReadRequest past_file(const LogContents& log, size_t i, ReadRequest request) {
  const Offset next_segment = i + 1 < log.segments.size() ? log.segments[i + 1]->base : log.end();
  request.from = std::max(request.from + 1, std::min(next_segment, log.tail.start()));
  return request;
}

/// Where a read from `pos` on has to end: soon after ReadRequest::enough_at, or with the file.
FilePos useful_end(const Segment& s, FilePos pos, const ReadRequest& request) {
  if (request.enough_at <= request.from || request.enough_at >= s.end) return s.written;
  const FilePos last = s.index.lookup(request.enough_at - 1).value();
  const auto next = s.index.cut(last, last, INT64_MAX);
  return next && next->pos > pos ? std::min(next->pos, s.written) : s.written;
}

Error missing_records() { return {ErrorCode::corrupt_message, "read", "the file ends before its last batch"}; }

/// Checks the batch that an index entry with the offset `indexed` points to.
Status check_indexed(BatchHeader batch, Offset indexed) {
  if (batch.base_offset() == indexed - batch.last_offset_delta()) return {};
  return Error(ErrorCode::corrupt_message, "read", "a batch does not match its index entry");
}

}  // namespace

struct PartitionLogImpl::DiskRead : io::Completion {
  std::shared_ptr<PartitionLogImpl> log;
  SegmentPtr segment;
  std::shared_ptr<OpenFile> file;
  ReadRequest request;
  ReadDone done;
  FilePos pos = 0;
  uint64_t generation = 0;
  std::optional<Offset> previous_end;  // of the batch before the current one; unknown at an index entry
  Offset indexed_offset = 0;           // of that entry; the index may change or be unloaded during the read
  Buffer buffer = {};
  size_t lead = 0;  // bytes of the buffer before `pos`: direct reads begin with a whole block
  size_t size = 0;
  size_t ahead = 0;  // bytes that are read after `size`, for the base offset of the next batch
  DiskScheduler::Turn turn = {};
  bool only_headers = false;  // it finds out where the requested batch begins, and how large it is
  bool jumped = false;        // see ReadPlace

  size_t filled = 0, asked = 0;  // bytes of the buffer that have been read, and that the step in flight reads

  size_t buffer_bytes() const { return file->direct ? round_up(lead + size + ahead, OpenFile::kBlock) : size + ahead; }
  void start(size_t bytes) {
    size = bytes;
    ahead = std::min<uint64_t>(sizeof(Offset), segment->written - pos - size);
    lead = file->direct ? pos % OpenFile::kBlock : 0;
    ask_for_step();
  }
  /// A long read takes several turns, so that it does not hold up a slow disk.
  void ask_for_step() {
    const auto go = [this](DiskScheduler::Turn granted) {
      if (const Status wanted = check_wanted(request); !wanted) {
        const std::unique_ptr<DiskRead> self(this);
        return done(wanted.error());
      }
      turn = std::move(granted);
      submit();
    };
    log->host_.scheduler().ask(DiskScheduler::Kind::read, log->class_of(request.service), buffer_bytes() - filled, go);
  }
  void submit() {
    io::Disk& disk = log->host_.runtime().disk();
    if (filled == 0)
      buffer = file->direct ? Buffer::allocate(buffer_bytes(), OpenFile::kBlock) : Buffer::allocate(buffer_bytes());
    const size_t left = buffer.size() - filled, step = round_up(turn->bytes(), OpenFile::kBlock);
    asked = left < step + step / 4 ? left : step;
    turn->use(asked);
    disk.read(file->id, pos - lead + filled, buffer.mutable_bytes().subspan(filled, asked), *this);
  }
  /// Leaves only what was asked for in the buffer.
  void ended(size_t read) { buffer = buffer.slice(lead, std::min(size + ahead, read - std::min(read, lead))); }
  ConstBytes bytes() const { return buffer.bytes().first(std::min(size, buffer.size())); }

  /// Checks the batch that begins `at` bytes into the buffer. Call it for each batch in turn.
  Status check(BatchHeader b, size_t at) {
    if (!previous_end) {
      TRY(check_indexed(b, indexed_offset));
      previous_end = b.base_offset();
    }
    const size_t after = at + b.size();
    const Offset next = after + sizeof(Offset) <= buffer.size() ? load_be<int64_t>(buffer.data() + after)
                                                                : segment->end;
    // Compaction leaves gaps, but so does a base offset that has rotted. That batch overlaps the next one.
    const Offset end = b.base_offset() == *previous_end ? segment->end : std::min(next, segment->end);
    TRY(check_place(b, *previous_end, end, log->epoch_of(b.base_offset())));
    previous_end = b.end_offset();
    // Damage to a batch that is skipped must not keep a reader from the later ones, as long as none is left out.
    return b.end_offset() <= request.from && next <= request.from ? Status() : check_stored_batch(b);
  }
};

void PartitionLogImpl::read(const ReadRequest& request, std::function<void(Result<ReadResult>)> done) {
  CHECK(done != nullptr, "a read nobody waits for");
  if (retired_ || host_.offline()) return done(Error(ErrorCode::kafka_storage_error, "read"));
  if (request.from < contents_.start || request.from > contents_.end()) {
    return done(Error(ErrorCode::offset_out_of_range, "read",
                      std::to_string(request.from) + " outside of [" + std::to_string(contents_.start) + ", " +
                          std::to_string(contents_.end()) + "]"));
  }
  if (request.from >= std::min(request.up_to, contents_.end())) {
    ReadResult empty;
    empty.next_offset = request.from;
    return done(std::move(empty));
  }
  if (request.from < contents_.tail.start())
    return request.sequential ? read_shared(request, std::move(done)) : read_disk(request, std::move(done));
  ReadResult read = read_tail(request);
  note_read(request, read);
  done(std::move(read));
}

ReadResult PartitionLogImpl::read_tail(const ReadRequest& request) const {
  ReadResult out;
  out.next_offset = request.from;
  size_t left = request.max_bytes;
  for (size_t i = contents_.tail.find(request.from); i < contents_.tail.size(); ++i) {
    const TailEntry& e = contents_.tail[i];
    if (e.base_offset >= request.up_to) break;
    bool whole = e.base_offset >= request.from && e.end_offset <= request.up_to && e.bytes.size() <= left;
    if (whole) {
      out.batches.push_back(e.bytes);
      out.next_offset = e.end_offset;
      left -= e.bytes.size();
      continue;
    }
    size_t begin = 0, end = 0;
    bool full = false;
    while (end < e.bytes.size()) {
      BatchHeader b(e.bytes.data() + end);
      if (b.end_offset() <= request.from) {
        begin = end = end + b.size();
        continue;
      }
      bool first = out.batches.empty() && begin == end;
      full = b.base_offset() >= request.up_to || (b.size() > left && !(first && request.at_least_one));
      if (full) break;
      left -= std::min(left, b.size());
      out.next_offset = b.end_offset();
      end += b.size();
    }
    if (end > begin) out.batches.push_back(e.bytes.slice(begin, end - begin));
    if (full || left == 0) break;
  }
  return out;
}

void PartitionLogImpl::load_segment(const SegmentPtr& segment, const ReadRequest& request,
                                    std::function<void(Status)> done) {
  ++segment->awaited;
  const auto loaded = [self = shared_from_this(), segment, done = std::move(done)](const Status& result) {
    done(result);
    --segment->awaited;
  };
  const auto load = [this, segment, request, loaded](DiskScheduler::Turn turn) {
    if (const Status wanted = check_wanted(request); !wanted) return loaded(wanted);
    if (retired_ || !contents_.has(segment)) return loaded({});
    const bool has_file = segment->written > 0 && files_.made();
    FileStep step = both(files_.loading_indexes(*segment),
                         has_file ? files_.opening(*segment, SegmentFiles::Missing::fail) : FileStep());
    if (!step) return loaded({});
    files_.begin(std::move(step),
                 [this, segment, loaded, generation = generation(), turn = std::move(turn)](const Status& result) {
                   if (result || changed_since(generation) || !contents_.has(segment)) return loaded({});
                   // A sealed segment that is missing is damage, which the read finds. Without the newest one, the log
                   // has to stop.
                   if (result.code() == ErrorCode::not_found && segment->sealed && files_.open(*segment))
                     return loaded({});
                   store_.check_files();
                   loaded(Error(ErrorCode::kafka_storage_error, "read", result.error().message()));
                 });
  };
  if (segment->indexes_loaded) return load(nullptr);
  const uint64_t index_bytes = segment->size / std::max(config_.index_interval_bytes, 1U) *
                               (OffsetIndex::kEntrySize + TimeIndex::kEntrySize);
  host_.scheduler().ask(DiskScheduler::Kind::read, class_of(request.service),
                        std::min<uint64_t>(index_bytes, kReadBytesMin), load);
}

void PartitionLogImpl::read_disk(const ReadRequest& request, ReadDone done, bool may_jump) {
  size_t i = contents_.segment_of(request.from);
  Segment& s = *contents_.segments[i];
  if (s.written > 0 && !files_.made()) return done(Error(ErrorCode::kafka_storage_error, "read", "its files are gone"));
  if (!s.indexes_loaded || (!s.file && s.written > 0)) {
    return load_segment(
        contents_.segments[i], request, [this, request, done = std::move(done), may_jump](const Status& loaded) {
          if (!loaded) return done(loaded.error());
          const bool is_stored = request.from >= contents_.start &&
                                 request.from < std::min(contents_.tail.start(), contents_.end());
          is_stored && !retired_ && !host_.offline() ? read_disk(request, done, may_jump) : read(request, done);
        });
  }
  auto pos = s.index.lookup(request.from);
  CHECK(pos.ok(), "index lookup below its segment", request.from, s.base);
  if (*pos >= s.written) return read_past_file(s, s.base, request, std::move(done));
  host_.note_file_used(id_.number);
  ReadPlace place{*pos, *pos == 0 ? std::optional(s.base) : std::nullopt, request.from == s.base};
  for (const Stretch& damage : s.unreadable) {
    if (damage.end > request.from || damage.end_pos <= place.pos || damage.end_pos >= s.written) continue;
    place = {damage.end_pos, damage.end};
  }
  for (const OpenFile::ReadEnd& end : s.file->read_ends) {
    if (end.offset == request.from && end.generation == journal_.generation() && end.pos < s.written)
      place = {.pos = end.pos, .previous_end = end.offset, .exact = true, .batch_bytes = end.batch_bytes};
  }
  read_at(contents_.segments[i], s.file, place, request, std::move(done),
          may_jump && !s.damaged && !mutations().read_before_fit);
}

void PartitionLogImpl::read_at(const SegmentPtr& segment, const std::shared_ptr<OpenFile>& file, const ReadPlace& place,
                               const ReadRequest& request, ReadDone done, bool may_jump) {
  const Segment& s = *segment;
  if (place.batch_bytes > request.max_bytes && !request.at_least_one) return done(ReadResult{{}, request.from});
  // A read ends at an index entry if possible: a batch that is cut off would be read twice.
  const uint64_t left = useful_end(s, place.pos, request) - place.pos;
  const auto up_to_entry = [&](size_t bytes) {
    const auto end = bytes < left ? s.index.cut(place.pos, place.pos + bytes, INT64_MAX) : std::nullopt;
    return end ? std::min(end->pos - place.pos, left) : left;
  };
  // All batches up to the next entry begin within the interval, so only the last of them can be large.
  const size_t interval = std::min<size_t>(config_.index_interval_bytes, kReadBytesMax);
  const size_t limit = std::min(request.max_bytes, kReadBytesMax) + (place.exact ? 0 : interval);
  size_t size = up_to_entry(limit);
  const bool may_not_fit = size > std::max(limit, interval + kVainBytesMax);
  const bool may_skip_much = !place.exact && up_to_entry(0) > interval + kVainBytesMax;
  const bool only_headers = may_jump && place.batch_bytes == 0 && (may_not_fit || may_skip_much);
  if (only_headers)
    size = BatchHeader::kSize + (place.exact ? 0 : interval);
  else if (may_not_fit && place.batch_bytes > 0)
    size = std::max(place.batch_bytes, std::min(limit, interval));
  else
    size = std::min(size, std::max(limit, kReadBytesMax));
  auto* read = new DiskRead{{&PartitionLogImpl::on_disk_read},
                            shared_from_this(),
                            segment,
                            file,
                            request,
                            std::move(done),
                            place.pos,
                            journal_.generation(),
                            place.previous_end,
                            s.index.last_offset_below(place.pos + 1)};
  read->only_headers = only_headers;
  read->jumped = place.jumped;
  read->start(std::min<uint64_t>(size, left));
}

/// Nothing confirms these headers, so whatever is odd about them is left to a read that checks each batch.
void PartitionLogImpl::headers_read(DiskRead& r) {
  const ConstBytes bytes = r.bytes();
  ReadPlace place{.pos = r.pos, .previous_end = r.previous_end, .exact = true, .jumped = r.jumped};
  while (place.batch_bytes == 0 && place.pos - r.pos + BatchHeader::kSize <= bytes.size()) {
    const BatchHeader b(bytes.data() + (place.pos - r.pos));
    const bool follows = place.previous_end ? b.base_offset() == *place.previous_end
                                            : check_indexed(b, r.indexed_offset).ok();
    const bool is_inside = b.size() >= BatchHeader::kSize && b.size() <= r.segment->written - place.pos;
    if (!follows || !is_inside || b.last_offset_delta() < 0 || b.base_offset() > r.request.from)
      return read_disk(r.request, std::move(r.done), false);
    if (b.end_offset() > r.request.from)
      place.batch_bytes = b.size();
    else
      place = {.pos = place.pos + b.size(), .previous_end = b.end_offset(), .exact = true, .jumped = true};
  }
  const bool is_lost = place.batch_bytes == 0 && (place.pos == r.pos || place.pos >= r.segment->written);
  if (is_lost || !r.segment->indexes_loaded) return read_disk(r.request, std::move(r.done), false);
  if (place.batch_bytes > 0 && place.previous_end == r.request.from)
    note_read_end(*r.file, r.request.from, place.pos, place.batch_bytes);
  read_at(r.segment, r.file, place, r.request, std::move(r.done), true);
}

void PartitionLogImpl::note_read_end(OpenFile& file, Offset offset, FilePos pos, size_t batch_bytes) {
  std::vector<OpenFile::ReadEnd>& ends = file.read_ends;
  const auto known = std::ranges::find(ends, offset, &OpenFile::ReadEnd::offset);
  if (known != ends.end() || ends.size() == kReadEndsMax) ends.erase(known != ends.end() ? known : ends.begin());
  ends.push_back({offset, pos, journal_.generation(), batch_bytes});
}

std::optional<StoredBatches> PartitionLogImpl::locate(const ReadRequest& request) {
  // Damage is for read() to deal with.
  if (retired_ || damaged() || host_.offline() || host_.memory_only()) return std::nullopt;
  if (request.from < contents_.start || request.from >= std::min(contents_.tail.start(), contents_.end()))
    return std::nullopt;
  const size_t i = contents_.segment_of(request.from);
  Segment& s = *contents_.segments[i];
  // A blocking read of a direct file would wait for the disk, with nothing read ahead.
  if (!s.file || s.file->direct || !s.indexes_loaded) return std::nullopt;
  host_.note_file_used(id_.number);
  const auto begin = s.index.lookup(request.from);
  CHECK(begin.ok(), "index lookup below its segment", request.from, s.base);
  StoredBatches out{.pos = *begin, .indexed_offset = s.index.last_offset_below(*begin + 1)};
  const auto end = s.index.cut(*begin, *begin + request.max_bytes, request.up_to);
  const bool whole = s.sealed && s.written == s.size && s.end <= request.up_to;
  if (whole && (!end || s.size - *begin <= request.max_bytes)) {
    out.size = s.size - *begin;
    out.next_offset = i + 1 < contents_.segments.size() ? contents_.segments[i + 1]->base : s.end;
  } else if (end && end->pos <= s.written) {
    out.size = end->pos - *begin;
    out.next_offset = end->offset;
  } else {
    return std::nullopt;
  }
  if (!s.file->reader) {
    auto reader = host_.runtime().disk().reader(s.file->id);
    if (!reader) return std::nullopt;
    s.file->reader = std::move(*reader);
  }
  out.file = s.file->reader;
  return out;
}

Status read_stored(const StoredBatches& batches, Bytes into) {
  const Bytes bytes = into.first(batches.size);
  TRY_ASSIGN(const size_t got, batches.file->read(batches.pos, bytes));
  if (got < bytes.size()) return Error(ErrorCode::corrupt_message, "read", "the segment is too short");
  Offset from = batches.pos == 0 ? batches.indexed_offset : 0;
  for (size_t at = 0; at < bytes.size();) {
    TRY_ASSIGN(const BatchHeader batch, frame_batch(bytes, at));
    TRY(check_stored_batch(batch));
    TRY(check_place(batch, from, batches.next_offset, std::nullopt));
    if (at == 0 && batches.pos > 0) TRY(check_indexed(batch, batches.indexed_offset));
    from = batch.end_offset();
    at += batch.size();
  }
  return {};
}

void PartitionLogImpl::on_disk_read(io::Completion& completion, int32_t result) noexcept {
  std::unique_ptr<DiskRead> read(static_cast<DiskRead*>(&completion));
  std::shared_ptr<PartitionLogImpl> log = read->log;
  read->turn.reset();
  if (result < 0) return log->disk_read_done(*read, result);
  read->filled += static_cast<size_t>(result);
  if (std::cmp_equal(result, read->asked) && read->filled < read->buffer.size()) return read.release()->ask_for_step();
  log->disk_read_done(*read, static_cast<int32_t>(read->filled));
}

void PartitionLogImpl::disk_read_done(DiskRead& r, int32_t result) {
  if (result < 0) {
    const Error error = io::error_of_errno(result, "segment read");
    if (error.code == ErrorCode::io_error && !retired_) note_damage(*r.segment, r.pos, error);  // a bad sector
    return r.done(Error(ErrorCode::kafka_storage_error, "read", error.message()));
  }
  if (retired_) return r.done(Error(ErrorCode::kafka_storage_error, "read", "the log was removed"));
  // A truncation or compaction during the read may have changed what these positions mean.
  if (r.generation != journal_.generation() || r.request.from < contents_.start || !contents_.has(r.segment))
    return read(r.request, std::move(r.done));
  const bool cut_off = static_cast<size_t>(result) < r.lead + r.size;  // the file ends before its last batch
  r.ended(static_cast<size_t>(result));
  if (r.only_headers) return headers_read(r);
  const ConstBytes bytes = r.bytes();
  if (r.jumped && (bytes.size() < sizeof(Offset) || load_be<int64_t>(bytes.data()) != r.previous_end))
    return read_disk(r.request, std::move(r.done), false);
  ReadResult out{.next_offset = r.request.from, .from_disk = true};
  size_t at = 0, begin = 0, left = r.request.max_bytes;
  bool full = false, records = false;
  Result<BatchHeader> framed = ErrorCode::truncated;
  const auto fail_or_pass = [&](const Error& why) {
    locate_damage(*r.segment, r.request.from) ? read(r.request, std::move(r.done)) : r.done(why);
  };
  while (at < bytes.size()) {
    framed = frame_batch(bytes, at);
    if (!framed) break;
    BatchHeader b = *framed;
    const auto too_much = [&] {
      return b.base_offset() >= r.request.up_to || (b.size() > left && !(at == begin && r.request.at_least_one));
    };
    if (at > begin && too_much()) break;
    if (Status sound = r.check(b, at); !sound) {
      if (doubt_index(*r.segment, r.request.from, r.pos + at)) return read(r.request, std::move(r.done));
      note_damage(*r.segment, r.pos + at, sound.error());
      if (at == begin) return fail_or_pass(sound.error());
      break;
    }
    if (b.end_offset() <= r.request.from) {
      begin = at = at + b.size();
      continue;
    }
    full = too_much();
    if (full) break;
    records = records || b.record_count() > 0;
    left -= std::min(left, b.size());
    out.next_offset = b.end_offset();
    at += b.size();
  }
  if (at > begin) {
    note_read_end(*r.file, out.next_offset, r.pos + at, 0);
    // A slice keeps the whole buffer in memory until its reader takes it, and readers are charged for what they get.
    const Buffer found = r.buffer.slice(begin, at - begin);
    out.batches.push_back(2 * found.size() < found.block_size() ? Buffer::copy_of(found) : found);
    return records ? r.done(std::move(out)) : read_on(r.request, std::move(out), std::move(r.done));
  }
  // The reader will ask again, and perhaps with as little room.
  const auto does_not_fit = [&](BatchHeader b) {
    if (b.base_offset() == r.request.from && !mutations().read_before_fit)
      note_read_end(*r.file, r.request.from, r.pos + at, b.size());
    r.done(std::move(out));
  };
  if (full) return does_not_fit(*framed);
  if (at < bytes.size() && framed.code() != ErrorCode::truncated) {
    if (doubt_index(*r.segment, r.request.from, r.pos + at)) return read(r.request, std::move(r.done));
    note_damage(*r.segment, r.pos + at, framed.error());
    return fail_or_pass({ErrorCode::corrupt_message, "read", framed.error().message()});
  }
  uint64_t next_pos = r.pos + at;
  if (next_pos < r.segment->written) {
    // The batch with the requested offset begins in this chunk, or right after it, and does not end in it.
    size_t left_bytes = bytes.size() - at;
    size_t need = left_bytes >= BatchHeader::kLengthEnd
                      ? BatchHeader::kLengthEnd + load_be<uint32_t>(bytes.data() + at + 8)
                      : kReadBytesMin;
    uint64_t room = r.segment->written - next_pos;
    if (cut_off || (need > room && left_bytes >= BatchHeader::kLengthEnd)) {
      if (doubt_index(*r.segment, r.request.from, next_pos)) return read(r.request, std::move(r.done));
      const Error error = cut_off ? missing_records()
                                  : Error(ErrorCode::corrupt_message, "read", "a batch reaches over its segment");
      note_damage(*r.segment, next_pos, error);
      return fail_or_pass(error);
    }
    if (need > r.request.max_bytes && !r.request.at_least_one && left_bytes >= BatchHeader::kSize &&
        BatchHeader(bytes.data() + at).base_offset() == r.request.from && !mutations().read_before_fit)
      return does_not_fit(BatchHeader(bytes.data() + at));
    auto* again = new DiskRead{{&PartitionLogImpl::on_disk_read},
                               shared_from_this(),
                               r.segment,
                               r.file,
                               r.request,
                               std::move(r.done),
                               next_pos,
                               journal_.generation(),
                               r.previous_end,
                               r.indexed_offset};
    again->start(std::min<uint64_t>(std::max(need, kReadBytesMin), room));
    return;
  }
  read_past_file(*r.segment, *r.previous_end, r.request, std::move(r.done));
}

/// The batches in the segment's file end at `end`, below the requested offset. Unless some were lost, only skipped
/// offsets lie between here and the next segment or the tail.
void PartitionLogImpl::read_past_file(Segment& s, Offset end, const ReadRequest& request, ReadDone done) {
  if (s.sealed && s.written == s.size && ends_early(s, end)) {
    note_damage(s, s.size, missing_records());
    return done(missing_records());
  }
  read(past_file(contents_, contents_.segment_of(s.base), request), std::move(done));
}

/// Goes on behind batches that compaction has emptied: librdkafka takes an answer without any record for a sign that
/// the next one is too large.
void PartitionLogImpl::read_on(ReadRequest request, ReadResult empty, ReadDone done) {
  request.from = empty.next_offset;
  if (request.from >= std::min(request.up_to, contents_.end())) return done(std::move(empty));
  read(request, [empty = std::move(empty), done = std::move(done)](Result<ReadResult> next) mutable {
    if (next && !next->batches.empty()) {
      std::move(next->batches.begin(), next->batches.end(), std::back_inserter(empty.batches));
      empty.next_offset = next->next_offset;
    }
    done(std::move(empty));
  });
}

/// No sound batch begins at `at`. If only the index leads there, the index may be wrong: then the next read begins at
/// an earlier entry.
bool PartitionLogImpl::doubt_index(Segment& segment, Offset target, FilePos at) {
  // Readers of a damaged segment need its index to get past the damage.
  if (segment.damaged || !segment.sealed || !segment.indexes_loaded || at == 0) return false;
  const auto from = segment.index.lookup(target);
  if (!from || *from != at) return false;
  segment.index.truncate_to_position(at);
  host_.check_soon(id_.tp, segment.base);
  return true;
}

Status PartitionLogImpl::for_each_batch(Offset from, Offset to, const SegmentFiles::OnBatch& fn) {
  Offset cursor = std::max(from, contents_.segments.front()->base);
  to = std::min(to, contents_.end());
  bool stopped = false;
  auto visit = [&](BatchHeader b, Segment& s, FilePos pos) {
    if (b.end_offset() <= cursor) return true;
    if (b.base_offset() >= to || !fn(b, s, pos)) return stopped = true, false;
    cursor = b.end_offset();
    return true;
  };
  while (!stopped && cursor < to && cursor < contents_.tail.start()) {
    size_t i = contents_.segment_of(cursor);
    Segment& s = *contents_.segments[i];
    TRY(files_.load_indexes(s));
    TRY_ASSIGN(FilePos pos, s.index.lookup(cursor));
    const FilePos file_end = std::min(s.written, s.size);
    if (const CutWindow* window = cut_window_.get(); window && window->segment.get() == &s && pos >= window->pos) {
      while (!stopped && pos < std::min(file_end, window->pos + window->bytes.size())) {
        const auto batch = frame_batch(window->bytes, pos - window->pos);
        if (!batch) break;
        visit(*batch, s, pos);
        pos += batch->size();
      }
    }
    if (stopped || cursor >= to) return {};
    if (Status scanned = files_.scan(s, pos, file_end, visit); !scanned) {
      if (is_damage(scanned.code()) && !store_.recovering()) note_damage(s, pos, scanned.error());
      return scanned;
    }
    if (stopped) return {};
    Offset next = i + 1 < contents_.segments.size() ? contents_.segments[i + 1]->base
                                                    : std::min(contents_.tail.start(), to);
    cursor = std::max({cursor, std::min(next, contents_.tail.start())});
    if (cursor < next && cursor < to && s.written >= s.size) cursor = next;
  }
  for (size_t i = contents_.tail.find(cursor); i < contents_.tail.size() && !stopped && cursor < to; ++i) {
    const TailEntry& e = contents_.tail[i];
    Segment& s = *contents_.segments[contents_.segment_of(e.base_offset)];
    for (size_t at = 0; at < e.bytes.size() && !stopped; at += BatchHeader(e.bytes.data() + at).size())
      visit(BatchHeader(e.bytes.data() + at), s, e.pos + at);
  }
  return {};
}

// --- by timestamp

struct PartitionLogImpl::TimestampSearch {
  WallMillis target = 0;
  Offset cursor = 0;
  Offset up_to = 0;
  size_t step_bytes = kSearchBytesFirst;
  std::optional<Lifetime::Watch> reader;
  std::function<void(Result<TimestampOffset>)> done;
};

void PartitionLogImpl::offset_for_timestamp(WallMillis timestamp, Offset up_to,
                                            std::function<void(Result<TimestampOffset>)> done,
                                            std::optional<Lifetime::Watch> reader) {
  auto search = std::make_shared<TimestampSearch>();
  search->target = timestamp;
  search->up_to = std::min(up_to, contents_.end());
  search->reader = std::move(reader);
  search->done = std::move(done);
  begin_search(search);
}

void PartitionLogImpl::begin_search(const std::shared_ptr<TimestampSearch>& search) {
  if (retired_) return search->done(Error(ErrorCode::kafka_storage_error, "search", "the log was removed"));
  const auto first = std::ranges::find_if(contents_.segments,
                                          [&](const SegmentPtr& s) { return s->max_timestamp >= search->target; });
  if (first == contents_.segments.end()) return search->done(TimestampOffset{});
  if (!(*first)->indexes_loaded) {
    return load_segment(
        *first, search_read(0, 0, search->step_bytes, search->reader),
        [this, search](const Status& loaded) { loaded ? begin_search(search) : search->done(loaded.error()); });
  }
  search->up_to = std::min(search->up_to, contents_.end());
  search->cursor = std::max(contents_.start, (*first)->times.lookup(search->target));
  search_step(search);
}

void PartitionLogImpl::offset_of_max_timestamp(std::function<void(Result<TimestampOffset>)> done,
                                               std::optional<Lifetime::Watch> reader) {
  auto search = std::make_shared<NewestSearch>();
  for (const auto& s : contents_.segments) {
    if (s->base >= contents_.start) search->newest = std::max(search->newest, s->max_timestamp);
  }
  search->log = shared_from_this();
  search->reader = std::move(reader);
  search->done = std::move(done);
  // If the log starts inside a segment, the largest timestamp of that segment may belong to a deleted record.
  const Segment& first = *contents_.segments[contents_.segment_of(contents_.start)];
  search->cursor = contents_.start;
  const bool may_have_newest = first.base < contents_.start && first.max_timestamp > search->newest;
  search->end = may_have_newest ? first.end : contents_.start;
  search->segment_max = {first.max_timestamp, first.max_timestamp_offset};
  search->step(search);
}

void PartitionLogImpl::search_step(const std::shared_ptr<TimestampSearch>& search) {
  if (search->cursor >= search->up_to) return search->done(TimestampOffset{});
  const ReadRequest request = search_read(search->cursor, search->up_to, search->step_bytes, search->reader);
  search->step_bytes = std::min(2 * search->step_bytes, kSearchChunk);
  read(request, [self = shared_from_this(), search](Result<ReadResult> result) {
    if (!result) return search->done(result.error());
    for (const Buffer& chunk : result->batches) {
      for (size_t at = 0; at < chunk.size();) {
        BatchHeader b(chunk.data() + at);
        at += b.size();
        if (b.max_timestamp() < search->target) continue;
        auto found = first_record_at(b, search->target, std::max(self->contents_.start, search->cursor));
        if (!found) return search->done(found.error());
        if (found->offset == kNoOffset) continue;
        if (found->offset >= search->up_to) return search->done(TimestampOffset{});
        found->leader_epoch = self->contents_.epochs.epoch_of(found->offset).value_or(kNoLeaderEpoch);
        return search->done(*found);
      }
    }
    if (result->batches.empty()) return search->done(TimestampOffset{});
    search->cursor = result->next_offset;
    self->search_step(search);
  });
}

}  // namespace weir::log
