#pragma once
#include "replication/tier/tier_context.h"

namespace weir::replication {

/// The batches of an object, and what its trailer says of them. The trailer lacks its index.
struct ObjectDraft {
  Offset end = 0;
  int64_t bytes = 0;
  WallMillis max_timestamp = -1;
  BufferChain chunks;
  wire::TierTrailer trailer;

  /// The object's bytes, once the trailer is complete.
  BufferChain sealed() const;
};

struct DraftOrder {
  Offset base = 0, up_to = 0;  // at most the last stable offset
  size_t bytes = 0;            // the draft ends within half a chunk or one batch of this
  Lifetime::Watch owner;       // nothing is called after its end
};

/// Reads the draft from the leader's log. It is empty if no batch lies in the range. Errors: those of Partition::read.
void draft_object(TierContext& context, const DraftOrder& order, Done<ObjectDraft> done);

}  // namespace weir::replication
