#pragma once
#include "log/batch.h"
#include "log/partition_log.h"

namespace weir::log {

/// First record of the batch with an offset at or above `from` and a timestamp at or above `target`; offset -1 if there
/// is none. Decompresses the batch.
Result<TimestampOffset> first_record_at(BatchHeader batch, WallMillis target, Offset from);

/// The largest timestamp of the batch's records at or above `from`; -1 if there is none. The header tells it, unless
/// `from` lies inside the batch.
Result<WallMillis> max_timestamp_from(BatchHeader batch, Offset from);

}  // namespace weir::log
