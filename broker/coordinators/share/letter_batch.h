#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/topic_partition.h"
#include "broker/coordinators/share/share_partition.h"

namespace weir::broker {

/// All that a batch of dead letters is made of.
struct LetterDraft {
  std::string group;
  TopicPartition source;
  std::vector<DeadLetter> letters;  // by offset; not empty
  WallMillis now = 0;
  size_t bytes_max = 0;
  /// The source's batches, if keys and values are to be copied.
  std::optional<BufferChain> originals{};
};

struct LetterBatch {
  Buffer bytes;
  size_t letters = 0;                    // the first ones of the draft; at least one
  std::vector<Offset> without_record{};  // their records are gone, unreadable or too large
};

/// Makes records with the headers of KIP-1191. Pure; it may decompress, so it belongs in the pool.
LetterBatch make_letter_batch(const LetterDraft& draft);

}  // namespace weir::broker
