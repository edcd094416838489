#pragma once
#include <vector>

#include "base/io/runtime.h"
#include "base/util/buffer.h"
#include "log/batch.h"
#include "log/log_config.h"
#include "log/partition_log.h"

/// These checks leave out the CRCs that a network thread has checked (Buffer::crcs_checked()).
namespace weir::log {

/// Most memory that one batch may take when decompressed: a limit against decompression bombs. Clients limit a batch by
/// its size before compression (Java batch.size, librdkafka batch.size), so this is far above what they send.
inline constexpr size_t kDecompressedMax = 128u << 20;
/// Lowers that limit, for the whole process, to an eighth of the node's figure for memory. Decompression takes up to
/// three times the result. Any thread may call it.
void limit_decompression(size_t memory_bytes);

/// Checks produced batches as Kafka's LogValidator does, before offsets are assigned: framing, magic, CRC, size, record
/// count, the structure of every record, timestamps (KIP-937), keys for compacted topics. Clients may not send
/// control batches. Updates headers in place: the append time with LogAppendTime, else a wrong max
/// timestamp. Otherwise pure. The records in batches from Raft and the coordinators are not checked. Errors: see
/// PartitionLog::append_as_leader.
///
/// What a batch expands to beyond 32 times its size is taken from `expansion_left`. If that is not enough, the error is
/// request_timed_out, which clients retry. So many small bombs cannot add up to a long stall.
Status validate_produced(Buffer& batches, const LogConfig& config, PartitionLog::Origin origin, WallMillis now,
                         size_t& expansion_left);
/// The same, but timestamps may also fit the other side of a step of the clock that has not lasted yet.
Status validate_produced(Buffer& batches, const LogConfig& config, PartitionLog::Origin origin, WallMillis now,
                         const NodeClock& clock, size_t& expansion_left);
/// The batches in the codec of `config`, if that names one. Precondition: validate_produced() has accepted them.
/// Errors: message_too_large if one no longer fits.
Result<Buffer> in_topic_codec(Buffer batches, const LogConfig& config);

/// Both of these for a client's batch, on any thread. None if it is invalid or expands unusually far: then it has to be
/// appended as it came, which yields the error, or counts its expansion.
std::optional<Buffer> prepare_produced(Buffer batch, const LogConfig& config, WallMillis now);

struct RecordError {
  int32_t index;  // in its batch
  Error error;
};
/// The first of the records for which validate_produced() refuses a batch (KIP-467).
std::vector<RecordError> invalid_records(ConstBytes batch, const LogConfig& config, WallMillis now);

/// Checks fetched batches: framing, magic, CRC, and that their offsets increase from `expected` on. Errors:
/// corrupt_message, unsupported_for_message_format, offset_out_of_range.
Status validate_fetched(const Buffer& batches, Offset expected);
/// The same for batches of another cluster, whose headers may be anything. It does not look at records. Errors also:
/// unsupported_compression_type.
Status validate_copied(const Buffer& batches, Offset expected);

}  // namespace weir::log
