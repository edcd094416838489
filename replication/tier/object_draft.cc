#include "replication/tier/object_draft.h"

#include <algorithm>
#include <map>

#include "base/util/crc32c.h"
#include "base/util/flatten.h"
#include "log/batch.h"
#include "replication/faults.h"

namespace weir::replication {
namespace {

/// Each turn of the loop reads and sums up at most one chunk.
class Drafting : public std::enable_shared_from_this<Drafting> {
 public:
  Drafting(TierContext& context, DraftOrder order, Done<ObjectDraft> done)
      : c_(context), order_(std::move(order)), done_(std::move(done)) {
    draft_.end = order_.base;
  }

  void read_on() {
    const size_t chunk_bytes = c_.env.limits.chunk_bytes;
    const bool is_full = draft_.bytes > 0 && draft_.bytes + chunk_bytes / 2 > order_.bytes;
    if (is_full || draft_.end >= order_.up_to) return finish();
    if (draft_.end < c_.replica.local_start_offset()) return done_(ErrorCode::offset_out_of_range);
    // On a disk that is nearly full, only uploads make room for producers.
    const ServiceClass service = c_.env.logs.is_nearly_full() ? ServiceClass::flushing : ServiceClass::catching_up;
    c_.replica.read({draft_.end, order_.up_to, chunk_bytes, true, /*sequential=*/true, order_.owner, service},
                    /*with_aborted=*/true, [self = shared_from_this()](Result<log::ReadResult> read) {
                      if (self->order_.owner) self->on_read(std::move(read));
                    });
  }

 private:
  void on_read(Result<log::ReadResult> read) {
    if (!read) return done_(read.error());
    if (read->batches.empty()) return finish();
    const size_t bytes = chain_size(read->batches);
    if (chunk_.bytes + bytes > c_.env.limits.chunk_bytes) end_chunk();
    for (Buffer& batches : read->batches) {
      for (size_t at = 0; at < batches.size();) {
        const log::BatchHeader batch(batches.data() + at);
        chunk_.max_timestamp = std::max(chunk_.max_timestamp, batch.max_timestamp());
        draft_.trailer.last_epoch = batch.leader_epoch();
        at += batch.size();
      }
      parts_.push_back(std::move(batches));
    }
    for (const log::AbortedTxn& txn : read->aborted) aborted_[txn.first_offset] = txn;
    chunk_.bytes += static_cast<int32_t>(bytes);
    draft_.bytes += static_cast<int64_t>(bytes);
    draft_.end = chunk_.end = read->next_offset;
    c_.env.runtime.post([self = shared_from_this()] {
      if (self->order_.owner) self->read_on();
    });
  }

  /// Slices of the tail cache would keep whole requests in memory, so they are joined.
  void end_chunk() {
    if (parts_.empty()) return;
    draft_.chunks.push_back(flatten(std::exchange(parts_, {})));
    chunk_.crc = static_cast<int32_t>(crc32c(draft_.chunks.back()));
    draft_.max_timestamp = std::max(draft_.max_timestamp, chunk_.max_timestamp);
    draft_.trailer.chunks.push_back(std::exchange(chunk_, {}));
  }

  void finish() {
    end_chunk();
    draft_.trailer.tier_id = c_.tier->id;
    draft_.trailer.tier_start = std::min(c_.tier->start, order_.base);
    if (faults().tier_without_aborted) aborted_.clear();
    for (const auto& [first, txn] : aborted_)
      draft_.trailer.aborted.push_back({txn.producer_id, first, txn.last_offset});
    done_(std::move(draft_));
  }

  TierContext& c_;
  const DraftOrder order_;
  const Done<ObjectDraft> done_;
  ObjectDraft draft_;
  wire::TierTrailer::Chunk chunk_;  // the open one
  BufferChain parts_;               // its batches
  std::map<Offset, log::AbortedTxn> aborted_;
};

}  // namespace

BufferChain ObjectDraft::sealed() const {
  BufferChain all = chunks;
  all.push_back(encode_trailer(trailer));
  return all;
}

void draft_object(TierContext& context, const DraftOrder& order, Done<ObjectDraft> done) {
  std::make_shared<Drafting>(context, order, std::move(done))->read_on();
}

}  // namespace weir::replication
