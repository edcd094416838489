#include "replication/tier/tier_reader.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/util/check.h"
#include "base/util/crc32c.h"
#include "log/batch.h"

namespace weir::replication {
namespace {

constexpr size_t kStreamsOfTierMax = 32;
constexpr Duration kStreamLasts = 10s;
/// With 50 ms for each request, one stream then reads several hundred MB a second.
constexpr size_t kObjectsAheadMax = 5, kRangesAheadMax = 8;

using Chunks = std::vector<TierChunk>;

bool has_whole_batches(ConstBytes bytes, Offset end) {
  Offset reached = kNoOffset;
  for (size_t at = 0; at < bytes.size();) {
    const auto batch = log::frame_batch(bytes, at);
    if (!batch || batch->end_offset() <= reached) return false;
    reached = batch->end_offset();
    at += batch->size();
  }
  return reached == end;
}

/// `bytes` begin with the chunk `first`. Each chunk gets a buffer of its own, so a response holds no more than that.
Result<Chunks> split_chunks(ConstBytes bytes, const wire::TierTrailer& trailer, size_t first, size_t end) {
  Chunks chunks;
  for (size_t i = first; i < end; ++i) {
    const auto& listed = trailer.chunks[i];
    const ConstBytes own = bytes.first(std::min<size_t>(listed.bytes, bytes.size()));
    bytes = bytes.subspan(own.size());
    if (crc32c(own) != static_cast<uint32_t>(listed.crc) || !has_whole_batches(own, listed.end))
      return Error(ErrorCode::corrupt_message, "read", object_name(trailer.index.back().last) + " is damaged");
    const Offset base = i == 0 ? trailer.index.back().last.base : trailer.chunks[i - 1].end;
    TierChunk& chunk = chunks.emplace_back(TierChunk{base, listed.end, Buffer::copy_of(own), {}});
    for (const auto& txn : trailer.aborted)
      if (txn.first_offset < chunk.end && txn.last_offset >= chunk.base)
        chunk.aborted.push_back({txn.producer_id, txn.first_offset, txn.last_offset});
  }
  return chunks;
}

Result<Chunks> split_object(ConstBytes bytes, const Uuid& tier_id, const wire::TierObject& object) {
  const ConstBytes rest = bytes.subspan(std::min<size_t>(object.bytes, bytes.size()));
  TRY_ASSIGN(const wire::TierTrailer trailer, decode_trailer(rest, tier_id, object));
  return split_chunks(bytes, trailer, 0, trailer.chunks.size());
}

Error unreadable_offset(Offset offset, const std::string& why) {
  return {ErrorCode::kafka_storage_error, "read", fmt::format("offset {} is in the store: {}", offset, why)};
}

}  // namespace

TierReader::TierReader(TierContext& context, TierIndex& index)
    : c_(context), index_(index), checks_(context.env.runtime, io::BackgroundWork::Mode::parallel) {}

TierReader::~TierReader() { c_.env.streams -= streams_.size(); }

bool TierReader::prepare(Offset from, const CreditLine::User& reader) {
  if (c_.env.chunks.ask_for(c_.tier->id, from)) return true;
  if (!preparing_.insert(from).second) return false;
  load(from, reader, [this, from](const Status& loaded) {
    preparing_.erase(from);
    if (loaded.code() != ErrorCode::kafka_storage_error) c_.replica.notify();  // otherwise the next tick does
  });
  return false;
}

void TierReader::read(const log::ReadRequest& request, const Done<log::ReadResult>& done) {
  std::optional<log::ReadResult> cached = c_.env.chunks.read(c_.tier->id, request);
  if (!cached) {
    return load(request.from, request.reader,
                [this, request, done](const Status& loaded) { loaded ? read(request, done) : done(loaded.error()); });
  }
  if (request.sequential && !cached->batches.empty()) {
    note_read(request.from, *cached);
    read_ahead(cached->next_offset);
  }
  done(std::move(*cached));
}

void TierReader::tick() {
  const auto has_ended = [now = c_.env.runtime.now()](const Stream& stream) { return now - stream.at > kStreamLasts; };
  c_.env.streams -= std::erase_if(streams_, has_ended);
  if (!std::exchange(failed_, {}).empty()) c_.replica.notify();
}

// --- ranges

TierReader::RangeIt TierReader::range_with(Offset offset) {
  return std::ranges::find_if(ranges_, [offset](const Range& r) { return r.from <= offset && offset < r.end; });
}

void TierReader::load(Offset from, const CreditLine::User& reader, const Done<void>& done) {
  if (from < c_.tier->start) return done(Error(ErrorCode::offset_out_of_range, "read", std::to_string(from)));
  if (c_.env.chunks.ask_for(c_.tier->id, from)) return done({});
  if (const auto failure = failed_.find(from); failure != failed_.end()) return done(failure->second);
  // The range of another reader may fail for a chunk that this one does not need.
  const std::function<void()> again = [this, from, reader, done] { load(from, reader, done); };
  if (const auto range = range_with(from); range != ranges_.end()) return range->waiting.push_back(again);
  const auto on_turn = [this, from, again, done](CreditLine::Credit credit) {
    if (!credit) return done(Error(ErrorCode::cancelled, "read", "its reader has left"));
    const bool is_needed = !c_.env.chunks.ask_for(c_.tier->id, from) && range_with(from) == ranges_.end() &&
                           !failed_.contains(from);
    if (is_needed) begin(from, std::move(credit));
    again();
  };
  c_.env.chunks.line().wait(reader, range_bytes(window_at(from)), lifetime_.guard(on_turn));
}

void TierReader::begin(Offset from, CreditLine::Credit credit) {
  const auto range = ranges_.insert(ranges_.end(), {from, from + 1, std::move(credit)});
  index_.find(from, nullptr, [this, range](const Result<TierIndex::Found>& found) {
    if (!found) return fail(range, {}, found.error());
    if (found->in && found->entry().last.base <= range->from) return place(range, found->entry());
    // A gap above the tier's end is reported by the search for its objects.
    const log::OffsetSpan gap = found->in ? log::OffsetSpan{found->entry().from, found->entry().last.base}
                                          : log::OffsetSpan{};
    fail(range, gap, {ErrorCode::not_found, "read", "no object has it"});
  });
}

void TierReader::place(RangeIt range, const wire::TierEntry& entry) {
  const wire::TierObject object = entry.last;
  CHECK(object.base <= range->from && range->from < object.end, "a range begins in its object", range->from);
  if (std::cmp_less_equal(object.bytes, range->credit->amount())) return fetch(range, object, nullptr, 0, 0);
  index_.trailer_of(object, [this, range, object](const Result<TrailerPtr>& trailer) {
    if (!trailer) return fail(range, {object.base, object.end}, trailer.error());
    const auto& chunks = (*trailer)->chunks;
    const auto first = static_cast<size_t>(
        std::ranges::upper_bound(chunks, range->from, {}, &wire::TierTrailer::Chunk::end) - chunks.begin());
    size_t end = first + 1;
    for (size_t bytes = chunks[first].bytes; end < chunks.size(); ++end)
      if ((bytes += chunks[end].bytes) > range->credit->amount()) break;
    fetch(range, object, *trailer, first, end);
  });
}

void TierReader::fetch(RangeIt range, const wire::TierObject& object, const TrailerPtr& trailer, size_t first,
                       size_t end) {
  size_t position = 0, bytes = trailer ? 0 : object.bytes;
  for (size_t i = 0; i < end; ++i) (i < first ? position : bytes) += trailer->chunks[i].bytes;
  range->end = trailer ? trailer->chunks[end - 1].end : object.end;
  CHECK(range->from < range->end, "a range has the offset that it was begun for", range->from, range->end);
  range->is_placed = true;
  range->credit->resize(bytes);
  c_.env.chunks.line().throttle().spend(bytes, c_.env.runtime.now());
  const log::OffsetSpan offsets{object.base, object.end};
  const auto chunks = std::make_shared<Result<Chunks>>(Chunks());
  const auto on_checked = [this, range, offsets, chunks] {
    if (!*chunks) return fail(range, offsets, chunks->error());
    for (TierChunk& chunk : **chunks)
      if (chunk.end > range->from) c_.env.chunks.add(c_.tier->id, std::move(chunk));
    finish(range);
  };
  const auto on_fetched = [=, this](Result<std::string> fetched) {
    if (!fetched) return fail(range, offsets, fetched.error());
    const auto text = std::make_shared<std::string>(std::move(*fetched));
    const auto check = [text, chunks, trailer, first, end, object, id = c_.tier->id] {
      const std::string own = std::move(*text);
      *chunks = trailer ? split_chunks(as_bytes(own), *trailer, first, end) : split_object(as_bytes(own), id, object);
    };
    checks_.run(check, on_checked);
  };
  // The credit stays with the transfer, which outlasts a change of leader.
  c_.env.store.get(c_.path_of(object), position, trailer ? bytes : bytes + kTrailerBytesMax,
                   [credit = range->credit, guarded = lifetime_.guard(on_fetched)](Result<std::string> got) mutable {
                     guarded(std::move(got));
                   });
}

void TierReader::fail(RangeIt range, log::OffsetSpan of_object, const Error& error) {
  if (is_unreadable(error.code) && !of_object.empty()) c_.suspect_loss(of_object);
  failed_.emplace(range->from, unreadable_offset(range->from, error.detail));
  finish(range);
}

void TierReader::finish(RangeIt range) {
  const auto waiting = std::move(range->waiting);
  range->credit->resize(0);
  ranges_.erase(range);
  for (const auto& waiter : waiting) waiter();
}

// --- streams

void TierReader::note_read(Offset from, const log::ReadResult& read) {
  auto stream = std::ranges::find(streams_, from, &Stream::next);
  if (stream == streams_.end() && streams_.size() == kStreamsOfTierMax) {
    stream = std::ranges::min_element(streams_, {}, &Stream::at);
    *stream = {};
  } else if (stream == streams_.end()) {
    stream = streams_.insert(streams_.end(), Stream());
    ++c_.env.streams;
  }
  *stream = {read.next_offset, stream->read_bytes + chain_size(read.batches), c_.env.runtime.now()};
}

size_t TierReader::window_at(Offset offset) const {
  const auto stream = std::ranges::find(streams_, offset, &Stream::next);
  if (stream == streams_.end()) return 0;
  return std::min({4 * stream->read_bytes, kObjectsAheadMax * c_.env.limits.object_bytes,
                   c_.env.chunks.line().limit() / c_.env.streams});
}

// An object may be larger than object_bytes by a chunk.
size_t TierReader::range_bytes(size_t window) const {
  const TierLimits& limits = c_.env.limits;
  return std::clamp(window, limits.chunk_bytes, limits.object_bytes + limits.chunk_bytes);
}

void TierReader::read_ahead(Offset from) {
  const size_t window = window_at(from), bytes = range_bytes(window);
  const Offset end = std::min(c_.replica.local_start_offset(), c_.tier->end);
  for (size_t covered = 0, ranges = 0; from < end && ranges < kRangesAheadMax && !failed_.contains(from);) {
    if (const TierChunk* chunk = c_.env.chunks.ask_for(c_.tier->id, from)) {
      covered += chunk->batches.size();
      from = chunk->end;
    } else if (const auto range = range_with(from); range != ranges_.end()) {
      if (!range->is_placed) return;
      covered += range->credit->amount();
      from = range->end;
      ++ranges;
    } else if (auto credit = covered + bytes <= window ? c_.env.chunks.line().try_take(bytes) : nullptr) {
      begin(from, std::move(credit));
      continue;
    } else {
      return;
    }
    if (covered >= window) return;
  }
}

}  // namespace weir::replication
