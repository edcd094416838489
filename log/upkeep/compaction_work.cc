#include "log/upkeep/compaction_work.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/io/bulk_work.h"
#include "log/batch.h"

namespace weir::log {
namespace {

constexpr size_t kGrowthMax = 2;        // A batch may grow to this multiple of its old size or of max.message.bytes.
constexpr size_t kRecordsAtOnce = 400;  // then an event loop that waits for this processor goes first

/// Stops when `visit` returns false.
template <class Visit>
void for_each_read_batch(const BufferChain& batches, const Visit& visit) {
  for (const Buffer& chunk : batches) {
    for (size_t at = 0; at < chunk.size(); at += BatchHeader(chunk.data() + at).size())
      if (!visit(BatchHeader(chunk.data() + at))) return;
  }
}

size_t& renewed(size_t& budget) {
  if (budget == 0) {
    io::give_way();
    budget = kRecordsAtOnce;
  }
  return budget;
}

}  // namespace

void CompactionWork::map_keys(const BufferChain& batches) {
  budget_ = kRecordsAtOnce;
  for_each_read_batch(batches, [this](BatchHeader b) {
    for (BatchCompaction batch(b); !batch.done();) {
      const auto room = batch.note_keys(aborted, last, renewed(budget_));
      if (!room) {
        status = room.error();
        return false;
      }
      if (!*room) {
        known_to = b.base_offset();
        return false;
      }
    }
    return true;
  });
}

void CompactionWork::rewrite(const BufferChain& batches, Offset purgeable, Offset records_end) {
  const CompactionRules rules{last, known_to, purgeable, producers, aborted, in_transaction, purged_offset};
  budget_ = kRecordsAtOnce;
  for_each_read_batch(batches, [&](BatchHeader b) { return (status = rewrite(b, rules, records_end)).ok(); });
}

Status CompactionWork::rewrite(BatchHeader b, const CompactionRules& rules, Offset records_end) {
  BatchCompaction batch(b);
  while (!batch.done()) TRY(batch.filter(rules, renewed(budget_)));
  const std::optional<Buffer> left = batch.finish(rules, b.end_offset() >= records_end);
  changed = changed || left;
  const ConstBytes bytes = left ? left->bytes() : b.bytes();
  if (bytes.empty()) return {};
  const BatchHeader now(bytes.data());
  TRY(check_growth(b, now));
  out.insert(out.end(), bytes.begin(), bytes.end());
  fresh->added(now.last_offset(), now.max_timestamp(), now.size(), config.index_interval_bytes);
  return {};
}

/// What is left of a batch is compressed at the default level, which may do far worse than its producer's.
Status CompactionWork::check_growth(BatchHeader old, BatchHeader now) const {
  if (now.size() > kGrowthMax * std::max<size_t>(old.size(), config.max_message_bytes)) {
    return Error(ErrorCode::limit_reached, "compaction",
                 fmt::format("the batch at offset {} would grow to {} bytes when it is compressed again; raise "
                             "max.message.bytes",
                             old.base_offset(), now.size()));
  }
  if (fresh->size + now.size() <= INT32_MAX) return {};
  return Error(ErrorCode::limit_reached, "compaction",
               fmt::format("the segment at offset {} would exceed 2 GiB when its batches are compressed again; set a "
                           "lower segment.bytes, and delete its records",
                           fresh->base));
}

}  // namespace weir::log
