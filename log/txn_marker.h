#pragma once
#include <optional>

#include "base/util/buffer.h"
#include "log/batch.h"

namespace weir::log {

/// The end of a transaction in one partition: the only record of a control batch (KIP-98).
struct TxnMarker {
  bool commit = false;
  int32_t coordinator_epoch = 0;
};

/// The transaction marker in a control batch, if it has one.
std::optional<TxnMarker> read_txn_marker(BatchHeader batch);
Buffer make_txn_marker(ProducerId id, ProducerEpoch epoch, TxnMarker marker, WallMillis now);

}  // namespace weir::log
