#pragma once
#include <vector>

#include "base/util/buffer.h"
#include "log/batch.h"
#include "log/log_config.h"
#include "log/partition_log.h"

namespace weir::log {

/// Checks produced batches as Kafka's LogValidator does, before offsets are assigned: framing, magic, CRC, size, record
/// count, the structure of every record, timestamps (KIP-937), keys for compacted topics. Clients may not send
/// control batches. Updates headers in place: the append time with LogAppendTime, else a wrong max
/// timestamp. Otherwise pure. The records in batches from Raft and the coordinators are not checked. Errors: see
/// PartitionLog::append_as_leader.
Status validate_produced(Bytes batches, const LogConfig& config, PartitionLog::Origin origin, WallMillis now);
/// The batches in the codec of `config`, if that names one. Precondition: validate_produced() has accepted them.
/// Errors: message_too_large if one no longer fits.
Result<Buffer> in_topic_codec(Buffer batches, const LogConfig& config);

struct RecordError {
  int32_t index;  // in its batch
  Error error;
};
/// The first of the records for which validate_produced() refuses a batch (KIP-467).
std::vector<RecordError> invalid_records(ConstBytes batch, const LogConfig& config, WallMillis now);

/// Checks fetched batches: framing, magic, CRC, and that their offsets increase from `expected` on. Errors:
/// corrupt_message, unsupported_for_message_format, offset_out_of_range.
Status validate_fetched(ConstBytes batches, Offset expected);

}  // namespace weir::log
