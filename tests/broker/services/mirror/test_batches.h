#pragma once
#include <string>

#include "base/wire/record_batch.h"

namespace weir::broker {

/// A record for each letter, and a free offset for each dot. With a producer, it is transactional.
inline Buffer batch_at(Offset base, std::string_view letters, ProducerId producer = kNoProducerId, size_t bytes = 1) {
  wire::RecordBatchBuilder batch({.base_offset = base,
                                  .producer_id = producer,
                                  .producer_epoch = 0,
                                  .base_sequence = 0,
                                  .transactional = producer != kNoProducerId});
  for (size_t i = 0; i < letters.size(); ++i)
    if (const std::string value(bytes, letters[i]); letters[i] != '.')
      batch.append_at(base + static_cast<Offset>(i), 1, as_bytes(letters.substr(i, 1)), as_bytes(value));
  batch.extend_to(base + std::ssize(letters) - 1);
  return batch.build();
}

}  // namespace weir::broker
