#include "log/validator.h"

#include <algorithm>
#include <atomic>

#include "base/cluster/node_clock.h"
#include "base/util/flatten.h"
#include "base/wire/record_batch.h"
#include "base/wire/record_summary.h"

namespace weir::log {
namespace {

using Origin = PartitionLog::Origin;

std::atomic<size_t> g_decompressed_max = kDecompressedMax;

Error invalid(const char* why) { return Error(ErrorCode::invalid_record, "validator", why); }

Status check_size(size_t bytes, const LogConfig& config) {
  if (bytes <= config.max_message_bytes) return {};
  return Error(ErrorCode::message_too_large, "validator",
               std::to_string(bytes) + " bytes, max.message.bytes is " + std::to_string(config.max_message_bytes));
}

Status check_header(BatchHeader b, const LogConfig& config, Origin origin) {
  // Kafka LogValidator.validateBatch: the record count must equal the number of offsets (a new batch has no gaps).
  if (b.last_offset_delta() < 0) return invalid("negative last offset delta");
  if (b.record_count() != int64_t{b.last_offset_delta()} + 1)
    return invalid("the count of records differs from that of the offsets");
  if (b.codec() > 4) return Error(ErrorCode::unsupported_compression_type, "validator");
  if (origin != Origin::client) return {};
  TRY(check_size(b.size(), config));
  if (b.is_transactional() && !b.has_producer()) return invalid("a transactional batch without a producer id");
  if (b.is_control()) return invalid("clients may not write control records");
  if (b.has_producer() && b.base_sequence() < 0) return invalid("an idempotent batch without a sequence");
  if (b.has_producer() && b.producer_epoch() < 0) return invalid("an idempotent batch without a producer epoch");
  return {};
}

/// a - b without overflow; a client's timestamp may be any number.
int64_t saturating_sub(int64_t a, int64_t b) {
  int64_t difference = 0;
  return __builtin_sub_overflow(a, b, &difference) ? (a < b ? INT64_MIN : INT64_MAX) : difference;
}

Status check_timestamp(WallMillis timestamp, const LogConfig& config, WallMillis now) {
  // KIP-937: separate limits for timestamps in the past and in the future.
  if (saturating_sub(now, timestamp) > config.message_timestamp_before_max_ms) {
    return Error(ErrorCode::invalid_timestamp, "validator", "timestamp " + std::to_string(timestamp) + " is too old");
  }
  if (saturating_sub(timestamp, now) > config.message_timestamp_after_max_ms) {
    return Error(ErrorCode::invalid_timestamp, "validator",
                 "timestamp " + std::to_string(timestamp) + " is too far ahead");
  }
  return {};
}

Status check_record(const wire::RecordView& record, const LogConfig& config, WallMillis now) {
  if (config.cleanup_compact && !record.key) return invalid("a record without a key in a compacted topic");
  if (config.message_timestamp_type == TimestampType::log_append_time || record.timestamp == -1) return {};
  return check_timestamp(record.timestamp, config, now);
}

Result<wire::RecordIterator> open_records(const wire::RecordBatchView& view, size_t& expansion_left) {
  constexpr size_t kUsualRatioMax = 32;
  const size_t most = g_decompressed_max;
  // Network threads check usual batches at the same time, so a small node leaves the larger ones to the event loop.
  const size_t usual = std::min(kUsualRatioMax * view.size_in_bytes(), most < kDecompressedMax ? most / 8 : most);
  const size_t limit = std::min(most, usual + expansion_left);
  auto records = wire::RecordIterator::open(view, limit);
  // An error does not tell how far decompression got, so it counts in full.
  const size_t expanded = records ? records->decompressed_bytes() : limit;
  expansion_left -= expanded - std::min(expanded, usual);
  if (records.code() == ErrorCode::limit_reached && limit < most)
    return Error(ErrorCode::request_timed_out, "validator",
                 "too many highly compressed batches at once; send it again");
  if (records.code() == ErrorCode::limit_reached) {
    return Error(ErrorCode::message_too_large, "validator",
                 "more than " + std::to_string(most >> 20) + " MiB when decompressed; send smaller batches" +
                     (most < kDecompressedMax ? ", or raise weir.memory.bytes" : ""));
  }
  // Any other error means that these are not the bytes that a producer compressed.
  if (!records) return Error(ErrorCode::corrupt_message, "validator", records.error().message());
  return records;
}

Status check_each(wire::RecordIterator records, const LogConfig& config, WallMillis now) {
  for (int32_t expected = 0; const auto record = records.next(); ++expected) {
    if (record->offset_delta != expected) return invalid("the records' offsets are not consecutive");
    TRY(check_record(*record, config, now));
  }
  return records.status();
}

/// Checks every record (structure, timestamp, key), then sets the header's timestamp: the largest of the records or,
/// with LogAppendTime, `now`.
Status check_records(Bytes batch, const LogConfig& config, WallMillis now, size_t& expansion_left) {
  BatchHeader b(batch.data());
  bool append_time = config.message_timestamp_type == TimestampType::log_append_time;
  if (!append_time && b.log_append_time())
    return Error(ErrorCode::invalid_timestamp, "validator", "a producer may not set log append time");
  TRY_ASSIGN(auto view, wire::RecordBatchView::parse(batch));
  TRY_ASSIGN(auto records, open_records(view, expansion_left));
  const auto all = wire::summary_of_records(records);
  const bool plainly_valid = all && (all->all_have_keys || !config.cleanup_compact) &&
                             check_timestamp(all->min_timestamp, config, now) &&
                             check_timestamp(all->max_timestamp, config, now);
  if (!plainly_valid) TRY(check_each(std::move(records), config, now));
  CHECK(all.has_value(), "two passes over the records differ");
  CHECK(all->count == b.record_count(), "the iterator ended early without an error", all->count, b.record_count());
  const WallMillis max_timestamp = std::max<WallMillis>(all->max_timestamp, -1);
  if (append_time)
    wire::set_log_append_time(batch, now);
  else if (max_timestamp != b.max_timestamp())
    wire::set_max_timestamp(batch, max_timestamp);
  return {};
}

}  // namespace

void limit_decompression(size_t memory_bytes) { g_decompressed_max = std::min(kDecompressedMax, memory_bytes / 8); }

Status validate_produced(Buffer& batches, const LogConfig& config, Origin origin, WallMillis now,
                         size_t& expansion_left) {
  if (batches.empty()) return invalid("no batch");
  if (batches.size() > config.segment_bytes) return Error(ErrorCode::record_list_too_large, "validator");
  for (size_t at = 0; at < batches.size();) {
    auto framed = frame_batch(batches, at);
    if (framed.code() == ErrorCode::truncated)
      return Error(ErrorCode::corrupt_message, "validator", "the last batch is not whole");
    if (!framed) return framed.error();
    BatchHeader b = *framed;
    if (!batches.crcs_checked() && batch_crc(b) != b.crc())
      return Error(ErrorCode::corrupt_message, "validator", "CRC mismatch");
    TRY(check_header(b, config, origin));
    if (origin == Origin::client)
      TRY(check_records(batches.mutable_bytes().subspan(at, b.size()), config, now, expansion_left));
    at += b.size();
    CHECK(at <= batches.size(), "a framed batch reaches over its bytes", at, batches.size());
  }
  return {};
}

Status validate_produced(Buffer& batches, const LogConfig& config, Origin origin, WallMillis now,
                         const NodeClock& clock, size_t& expansion_left) {
  Status valid = validate_produced(batches, config, origin, now, expansion_left);
  const auto other_ms = valid.code() == ErrorCode::invalid_timestamp ? clock.other_ms() : std::nullopt;
  return other_ms ? validate_produced(batches, config, origin, *other_ms, expansion_left) : valid;
}

Result<Buffer> in_topic_codec(Buffer batches, const LogConfig& config) {
  if (!config.compression) return batches;
  // Compressing holds up all other clients.
  const size_t plain_bytes_max = size_t{16} * config.max_message_bytes;
  BufferChain converted;
  wire::BatchIterator all(batches);
  while (const auto batch = all.next()) {
    const size_t end = batches.size() - all.leftover();
    Buffer& bytes = converted.emplace_back(batches.slice(end - batch->size_in_bytes(), batch->size_in_bytes()));
    if (batch->compression() == *config.compression) continue;
    auto packed = wire::recompress(*batch, *config.compression, config.compression_level, plain_bytes_max);
    if (!packed)
      return Error(ErrorCode::message_too_large, "validator",
                   "the batch is too large to be recompressed: send smaller ones, or use the topic's compression.type");
    bytes = std::move(*packed);
    TRY(check_size(bytes.size(), config));
  }
  if (chain_size(converted) > config.segment_bytes) return Error(ErrorCode::record_list_too_large, "validator");
  return flatten(converted);
}

std::optional<Buffer> prepare_produced(Buffer batch, const LogConfig& config, WallMillis now) {
  size_t expansion_left = 0;
  LogConfig rules = config;
  if (config.message_timestamp_type == TimestampType::log_append_time) {  // the append sets it
    rules.message_timestamp_type = TimestampType::create_time;
    rules.message_timestamp_before_max_ms = rules.message_timestamp_after_max_ms = INT64_MAX;
  }
  if (!validate_produced(batch, rules, Origin::client, now, expansion_left)) return std::nullopt;
  auto converted = in_topic_codec(std::move(batch), config);
  return converted ? std::optional(std::move(*converted)) : std::nullopt;
}

std::vector<RecordError> invalid_records(ConstBytes batch, const LogConfig& config, WallMillis now) {
  constexpr size_t kErrorsMax = 1000;
  std::vector<RecordError> errors;
  const auto view = wire::RecordBatchView::parse(batch);
  auto records = view ? wire::RecordIterator::open(*view, g_decompressed_max)
                      : Result<wire::RecordIterator>(view.error());
  for (int32_t index = 0; records && errors.size() < kErrorsMax; ++index) {
    const auto record = records->next();
    if (!record) break;
    if (const Status valid = check_record(*record, config, now); !valid) errors.push_back({index, valid.error()});
  }
  return errors;
}

Status validate_copied(const Buffer& batches, Offset expected) {
  constexpr Offset kOffsetMax = INT64_MAX / 2;
  for (size_t at = 0; at < batches.size();) {
    const auto b = frame_batch(batches, at);
    if (!b) break;  // validate_fetched() says why
    if (b->codec() > 4) return Error(ErrorCode::unsupported_compression_type, "validator");
    const bool is_marker = b->is_control() && b->record_count() > 0 && b->has_producer();
    if (b->base_offset() > kOffsetMax || b->last_offset_delta() > INT32_MAX / 2 ||
        (b->is_transactional() && !b->has_producer()) ||
        (is_marker && (b->codec() != 0 || b->last_offset_delta() != 0 || !b->is_transactional())))
      return Error(ErrorCode::corrupt_message, "validator",
                   "the batch at offset " + std::to_string(b->base_offset()) + " has an impossible header");
    at += b->size();
  }
  return validate_fetched(batches, expected);
}

Status validate_fetched(const Buffer& batches, Offset expected) {
  if (batches.empty()) return Error(ErrorCode::corrupt_message, "validator", "no batch");
  for (size_t at = 0; at < batches.size();) {
    auto framed = frame_batch(batches, at);
    if (framed.code() == ErrorCode::truncated)
      return Error(ErrorCode::corrupt_message, "validator", "the last batch is not whole");
    if (!framed) return framed.error();
    TRY(batches.crcs_checked() ? check_offsets(*framed) : check_stored_batch(*framed));
    // Compaction on the leader leaves gaps, so an offset may be skipped but never repeated.
    if (framed->base_offset() < expected) {
      return Error(ErrorCode::offset_out_of_range, "validator",
                   "batch at " + std::to_string(framed->base_offset()) + ", log end " + std::to_string(expected));
    }
    expected = framed->end_offset();
    at += framed->size();
  }
  return {};
}

}  // namespace weir::log
