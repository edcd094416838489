#include "replication/tier/chunk_cache.h"

#include <algorithm>
#include <map>

#include "log/batch.h"
#include "replication/faults.h"

namespace weir::replication {
namespace {

constexpr Duration kReadChunksStay = 5s;  // for another reader that is close behind
constexpr Duration kUnreadChunksStay = 60s, kUnreadChunksAreSafe = 2s;
constexpr size_t kChunkOverheadBytes = 512;

/// Adds the chunk's batches that the request wants and has room for. Returns whether they reach its end.
bool take_batches(const TierChunk& chunk, const log::ReadRequest& request, size_t& left, log::ReadResult& out) {
  size_t begin = 0, end = 0;
  while (end < chunk.batches.size()) {
    const log::BatchHeader batch(chunk.batches.data() + end);
    if (batch.end_offset() <= out.next_offset) {
      begin = end = end + batch.size();
      continue;
    }
    const bool is_first = out.batches.empty() && begin == end;
    if (batch.base_offset() >= request.up_to || (batch.size() > left && !(is_first && request.at_least_one))) break;
    left -= std::min(left, batch.size());
    out.next_offset = batch.end_offset();
    end += batch.size();
  }
  if (end > begin) out.batches.push_back(chunk.batches.slice(begin, end - begin));
  return end == chunk.batches.size();
}

/// The transactions that overlap [from, end), each once, sorted by first offset. A consumer would apply any further
/// entry to the producer's next transaction, and drop committed records.
///
/// A transaction is known by its marker. Objects may differ on its first offset: a replica that starts inside the
/// transaction takes its own first batch for that.
std::vector<log::AbortedTxn> aborted_within(const std::vector<log::AbortedTxn>& listed, Offset from, Offset end) {
  std::map<Offset, log::AbortedTxn> by_marker;
  for (const log::AbortedTxn& txn : listed) {
    if (txn.last_offset < from || txn.first_offset >= end) continue;
    const Offset key = faults().tier_aborted_twice ? txn.first_offset : txn.last_offset;
    log::AbortedTxn& known = by_marker.try_emplace(key, txn).first->second;
    known.first_offset = std::min(known.first_offset, txn.first_offset);
  }
  std::vector<log::AbortedTxn> once;
  once.reserve(by_marker.size());
  for (const auto& [marker, txn] : by_marker) once.push_back(txn);
  std::ranges::sort(once, {}, &log::AbortedTxn::first_offset);
  return once;
}

}  // namespace

void ChunkCache::add(const Uuid& tier, TierChunk chunk) {
  const Key key{tier, chunk.end};
  if (const auto known = by_end_.find(key); known != by_end_.end())
    (known->second->was_read ? read_ : unread_).erase(known->second);
  auto credit = line_.take(chunk.batches.size() + chunk.aborted.size() * sizeof(log::AbortedTxn) + kChunkOverheadBytes);
  by_end_[key] = unread_.insert(unread_.end(), {key, std::move(chunk), std::move(credit), runtime_.now()});
}

std::optional<ChunkCache::Items::iterator> ChunkCache::touch(const Uuid& tier, Offset offset) {
  const auto found = by_end_.upper_bound({tier, offset});
  if (found == by_end_.end() || found->first.first != tier || found->second->chunk.base > offset) return std::nullopt;
  const Items::iterator item = found->second;
  unread_.splice(unread_.end(), item->was_read ? read_ : unread_, item);
  item->was_read = false;
  item->asked_at = runtime_.now();
  return item;
}

const TierChunk* ChunkCache::ask_for(const Uuid& tier, Offset offset) {
  const auto item = touch(tier, offset);
  return item ? &(*item)->chunk : nullptr;
}

void ChunkCache::mark_read(Items::iterator item) {
  read_.splice(read_.end(), unread_, item);
  item->was_read = true;
  line_.look_again();
}

std::optional<log::ReadResult> ChunkCache::read(const Uuid& tier, const log::ReadRequest& request) {
  auto item = touch(tier, request.from);
  if (!item) return std::nullopt;
  log::ReadResult out{.next_offset = request.from, .from_disk = true};
  for (size_t left = request.max_bytes; item; item = touch(tier, out.next_offset)) {
    const TierChunk& chunk = (*item)->chunk;
    const bool is_whole = take_batches(chunk, request, left, out);
    out.aborted.insert(out.aborted.end(), chunk.aborted.begin(), chunk.aborted.end());
    // A reader that may skip is not expected back.
    if (is_whole || !request.sequential) mark_read(*item);
    if (!is_whole || left == 0 || !request.sequential) break;
  }
  out.aborted = aborted_within(out.aborted, request.from, out.next_offset);
  return out;
}

bool ChunkCache::drop_first(Items& items, Duration idle) {
  if (items.empty() || runtime_.now() - items.front().asked_at < idle) return false;
  by_end_.erase(items.front().key);
  items.pop_front();
  return true;
}

bool ChunkCache::spare_one(bool is_needed) {
  return drop_first(read_, Duration{0}) || (is_needed && drop_first(unread_, kUnreadChunksAreSafe));
}

void ChunkCache::tick() {
  while (drop_first(read_, kReadChunksStay) || drop_first(unread_, kUnreadChunksStay)) {
  }
}

}  // namespace weir::replication
