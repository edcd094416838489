#include "base/wire/record_batch.h"

#include <algorithm>

#include "base/util/check.h"
#include "base/util/crc32c.h"
#include "base/util/prefetch.h"
#include "base/util/short_bytes.h"
#include "base/util/varint.h"
#include "base/wire/record_summary.h"

namespace weir::wire {

namespace L = batch_layout;

Result<RecordBatchView> RecordBatchView::parse(ConstBytes bytes) {
  if (bytes.size() < L::kMagic + 1) return Error(ErrorCode::truncated, "record batch");
  auto magic = load_be<int8_t>(bytes.data() + L::kMagic);
  auto length = load_be<int32_t>(bytes.data() + L::kBatchLength);
  if (magic < 0 || magic > 2)
    return Error(ErrorCode::corrupt_message, "record batch", "magic " + std::to_string(magic));
  if (magic != 2) {
    return Error(ErrorCode::unsupported_for_message_format, "record batch", "magic " + std::to_string(magic));
  }
  if (length < static_cast<int32_t>(kBatchHeaderBytes - kBatchLengthOverhead)) {
    return Error(ErrorCode::corrupt_message, "record batch", "length " + std::to_string(length));
  }
  size_t size = static_cast<size_t>(length) + kBatchLengthOverhead;
  if (size > bytes.size()) return Error(ErrorCode::truncated, "record batch");
  return RecordBatchView(bytes.first(size));
}

int32_t RecordBatchView::last_sequence() const {
  if (base_sequence() < 0) return -1;
  return static_cast<int32_t>((static_cast<int64_t>(base_sequence()) + last_offset_delta()) & INT32_MAX);
}

bool RecordBatchView::crc_matches() const { return crc32c(bytes_.subspan(L::kAttributes)) == crc(); }

namespace {

void update_crc(Bytes batch) {
  size_t size = static_cast<size_t>(load_be<int32_t>(batch.data() + L::kBatchLength)) + kBatchLengthOverhead;
  CHECK(size <= batch.size(), "batch is not whole", size, batch.size());
  store_be(batch.data() + L::kCrc, crc32c(batch.subspan(L::kAttributes, size - L::kAttributes)));
}

}  // namespace

void set_base_offset(Bytes batch, Offset offset) {
  CHECK(batch.size() >= kBatchHeaderBytes, "batch is not whole", batch.size());
  store_be(batch.data() + L::kBaseOffset, offset);
}

void set_leader_epoch(Bytes batch, LeaderEpoch epoch) {
  CHECK(batch.size() >= kBatchHeaderBytes, "batch is not whole", batch.size());
  store_be(batch.data() + L::kLeaderEpoch, epoch);
}

void set_log_append_time(Bytes batch, WallMillis time) {
  CHECK(batch.size() >= kBatchHeaderBytes, "batch is not whole", batch.size());
  auto attributes = load_be<int16_t>(batch.data() + L::kAttributes);
  store_be(batch.data() + L::kAttributes, static_cast<int16_t>(attributes | 1 << 3));
  store_be(batch.data() + L::kMaxTimestamp, time);
  update_crc(batch);
}

Result<Buffer> recompress(const RecordBatchView& batch, Compression codec, int level, size_t decompressed_max) {
  TRY_ASSIGN(const Buffer plain, decompress(batch.compression(), batch.records(), decompressed_max));
  TRY_ASSIGN(const Buffer packed, compress(codec, plain, level));
  Buffer out = Buffer::allocate(kBatchHeaderBytes + packed.size());
  std::copy_n(packed.data(), packed.size(), std::copy_n(batch.bytes().data(), kBatchHeaderBytes, out.data()));
  const int attributes = (load_be<int16_t>(out.data() + L::kAttributes) & ~7) | static_cast<int>(codec);
  store_be(out.data() + L::kAttributes, static_cast<int16_t>(attributes));
  store_be(out.data() + L::kBatchLength, static_cast<int32_t>(out.size() - kBatchLengthOverhead));
  update_crc(out.mutable_bytes());
  return out;
}

void set_max_timestamp(Bytes batch, WallMillis time) {
  CHECK(batch.size() >= kBatchHeaderBytes, "batch is not whole", batch.size());
  store_be(batch.data() + L::kMaxTimestamp, time);
  update_crc(batch);
}

std::optional<RecordBatchView> BatchIterator::next() {
  if (left_.empty() || !status_.ok()) return std::nullopt;
  Result<RecordBatchView> batch = RecordBatchView::parse(left_);
  if (!batch.ok()) {
    if (batch.code() != ErrorCode::truncated) status_ = batch.error();
    return std::nullopt;
  }
  left_ = left_.subspan(batch->size_in_bytes());
  return *batch;
}

// --- records

namespace {

[[gnu::noinline]] const uint8_t* get_long_varint(const uint8_t* p, const uint8_t* end, bool wide, int64_t& out) {
  uint64_t v = 0;
  const size_t n = wide ? get_uvarint<64>(p, end, v) : get_uvarint<32>(p, end, v);
  out = unzigzag64(v);
  return n > 0 ? p + n : nullptr;
}

/// Number: int32_t or int64_t.
template <class Number>
[[gnu::always_inline]] inline bool get_varint(const uint8_t*& p, const uint8_t* end, Number& out) {
  // Nearly all take one or two bytes.
  if (p < end && p[0] < 0x80) return out = unzigzag32(*p++), true;
  if (end - p >= 2 && p[1] < 0x80) return out = unzigzag32((p[0] & 0x7fu) | uint32_t{p[1]} << 7), p += 2, true;
  int64_t v = 0;
  const uint8_t* next = get_long_varint(p, end, sizeof(Number) == 8, v);
  if (!next) return false;
  out = static_cast<Number>(v);
  p = next;
  return true;
}

/// A length and its bytes. Not std::optional, which GCC copies through memory.
struct Field {
  const uint8_t* data = nullptr;
  int32_t size = -1;  // -1: null
  std::optional<ConstBytes> bytes() const {
    if (size < 0) return std::nullopt;
    return ConstBytes(data, static_cast<size_t>(size));
  }
};

[[gnu::always_inline]] inline bool get_field(const uint8_t*& p, const uint8_t* end, Field& out) {
  if (!get_varint(p, end, out.size) || out.size < -1 || out.size > end - p) return false;
  out.data = p;
  if (out.size > 0) p += out.size;
  return true;
}

[[gnu::always_inline]] inline bool get_record_length(const uint8_t*& p, const uint8_t* end, int32_t& length) {
  return get_varint(p, end, length) && length >= 0 && length <= end - p;
}

[[gnu::always_inline]] inline bool get_header(const uint8_t*& p, const uint8_t* end, Field& key, Field& value) {
  return get_field(p, end, key) && key.size >= 0 && get_field(p, end, value);
}

uint8_t* put_varint(uint8_t* p, int64_t v) { return p + put_uvarint(p, zigzag64(v)); }

size_t varint_size(int64_t v) { return uvarint_size(zigzag64(v)); }

size_t field_size(const std::optional<ConstBytes>& v) {
  return v ? varint_size(static_cast<int64_t>(v->size())) + v->size() : varint_size(-1);
}

uint8_t* put_field(uint8_t* p, const std::optional<ConstBytes>& v) {
  if (!v) return put_varint(p, -1);
  p = put_varint(p, static_cast<int64_t>(v->size()));
  copy_bytes(p, v->data(), v->size());
  return p + v->size();
}

}  // namespace

std::vector<RecordHeaderView> RecordView::headers() const {
  std::vector<RecordHeaderView> all(static_cast<size_t>(header_count));
  const uint8_t* p = header_bytes.data();
  for (RecordHeaderView& h : all) {
    Field name, text;
    CHECK(get_header(p, header_bytes.data() + header_bytes.size(), name, text), "headers were checked");
    h = {as_string(*name.bytes()), text.bytes()};
  }
  return all;
}

RecordIterator::RecordIterator(const RecordBatchView& batch)
    : base_offset_(batch.base_offset()),
      base_timestamp_(batch.base_timestamp()),
      append_time_(batch.max_timestamp()),
      log_append_time_(batch.timestamp_type() == TimestampType::log_append_time),
      left_(batch.records_count()),
      last_delta_(batch.last_offset_delta()) {}

Result<RecordIterator> RecordIterator::open(const RecordBatchView& batch, size_t decompressed_max) {
  RecordIterator it(batch);
  ConstBytes records = batch.records();
  if (batch.compression() != Compression::none) {
    TRY_ASSIGN(it.storage_, decompress(batch.compression(), records, decompressed_max));
    records = it.storage_.bytes();
  }
  it.decompressed_bytes_ = records.size();
  it.p_ = records.data();
  it.end_ = records.data() + records.size();
  return it;
}

[[gnu::noinline]] std::optional<RecordView> RecordIterator::fail(const char* where) {
  status_ = Error(ErrorCode::invalid_record, where);
  return std::nullopt;
}

std::optional<RecordView> RecordIterator::next() {
  if (!status_.ok()) return std::nullopt;
  if (left_ <= 0) return p_ == end_ ? std::nullopt : fail("bytes behind the last record");
  const uint8_t* p = p_;
  int32_t length = 0;
  if (!get_record_length(p, end_, length)) return fail("record length");
  const uint8_t* const end = p + length;
  // Records tend to be of similar size, so this is about where a later one begins.
  if (const ptrdiff_t ahead = 8 * (end - p_); ahead < end_ - end) prefetch(end + ahead);
  if (p++ == end) return fail("record attributes");  // none are defined
  int64_t timestamp_delta = 0;
  int32_t offset_delta = 0, header_count = 0;
  Field key, value;
  if (!get_varint(p, end, timestamp_delta)) return fail("record timestamp");
  if (!get_varint(p, end, offset_delta) || offset_delta <= previous_delta_ || offset_delta > last_delta_)
    return fail("record offset");
  previous_delta_ = offset_delta;
  if (!get_field(p, end, key)) return fail("record key");
  if (!get_field(p, end, value)) return fail("record value");
  // A header takes at least two bytes.
  if (!get_varint(p, end, header_count) || header_count < 0 || header_count > (end - p) / 2)
    return fail("record header count");
  const uint8_t* const headers = p;
  for (int32_t i = 0; i < header_count; ++i)
    if (Field name, text; !get_header(p, end, name, text)) return fail("record header");
  if (p != end) return fail("bytes behind a record");
  p_ = end;
  --left_;
  auto add = [](int64_t base, int64_t delta) {
    return static_cast<int64_t>(static_cast<uint64_t>(base) + static_cast<uint64_t>(delta));
  };
  // Constructed in place, because zeroing and copying a RecordView costs more than parsing it.
  struct Parsed {
    Offset offset;
    WallMillis timestamp;
    int32_t offset_delta, header_count;
    Field key, value;
    ConstBytes headers;
    operator RecordView() const {  // NOLINT: std::optional constructs its value from this
      return {offset, offset_delta, timestamp, key.bytes(), value.bytes(), header_count, headers};
    }
  };
  const WallMillis timestamp = log_append_time_ ? append_time_ : add(base_timestamp_, timestamp_delta);
  return std::optional<RecordView>(
      std::in_place,
      Parsed{add(base_offset_, offset_delta), timestamp, offset_delta, header_count, key, value, {headers, end}});
}

[[gnu::flatten]] std::optional<RecordSummary> summary_of_records(RecordIterator records) {
  RecordSummary all;
  while (const auto record = records.next()) {
    if (record->offset_delta != all.count++) return std::nullopt;
    all.min_timestamp = std::min(all.min_timestamp, record->timestamp);
    all.max_timestamp = std::max(all.max_timestamp, record->timestamp);
    all.all_have_keys = all.all_have_keys && record->key;
  }
  return records.status() ? std::optional(all) : std::nullopt;
}

void RecordIterator::skip(int32_t count) {
  constexpr ptrdiff_t kAhead = 4096;
  for (; count > 0 && left_ > 0 && status_.ok(); --count, --left_) {
    int32_t length = 0;
    if (!get_record_length(p_, end_, length)) return (void)fail("record length");
    p_ += length;
    // Prefetch where a later length probably is: records tend to be of similar size.
    if (const ptrdiff_t ahead = kAhead / (length + 2) * (length + 2); ahead < end_ - p_) prefetch(p_ + ahead);
  }
}

Result<ControlType> parse_control_key(const RecordView& record) {
  if (!record.key || record.key->size() < 4) return Error(ErrorCode::malformed, "control record key");
  if (load_be<int16_t>(record.key->data()) < 0) return Error(ErrorCode::malformed, "control record key version");
  return static_cast<ControlType>(load_be<int16_t>(record.key->data() + 2));
}

// --- builder

RecordBatchBuilder::RecordBatchBuilder(Options options) : options_(options) {}

void RecordBatchBuilder::append(WallMillis timestamp, std::optional<ConstBytes> key, std::optional<ConstBytes> value,
                                std::span<const RecordHeaderView> headers) {
  append_at(options_.base_offset + last_offset_delta_ + 1, timestamp, key, value, headers);
}

void RecordBatchBuilder::append_at(Offset offset, WallMillis timestamp, std::optional<ConstBytes> key,
                                   std::optional<ConstBytes> value, std::span<const RecordHeaderView> headers) {
  int64_t delta = offset - options_.base_offset;
  CHECK(delta > last_offset_delta_ && delta <= INT32_MAX, "offsets rise", offset, options_.base_offset,
        last_offset_delta_);
  if (count_ == 0) base_timestamp_ = timestamp;
  max_timestamp_ = std::max(max_timestamp_, timestamp);
  const auto timestamp_delta = static_cast<int64_t>(static_cast<uint64_t>(timestamp) -
                                                    static_cast<uint64_t>(base_timestamp_));

  size_t size = 1 + varint_size(timestamp_delta) + varint_size(delta) + field_size(key) + field_size(value) +
                varint_size(static_cast<int64_t>(headers.size()));
  for (const RecordHeaderView& h : headers) size += field_size(as_bytes(h.key)) + field_size(h.value);

  const size_t at = records_.size();
  records_.resize(at + varint_size(static_cast<int64_t>(size)) + size);
  uint8_t* p = put_varint(records_.data() + at, static_cast<int64_t>(size));
  *p++ = 0;  // attributes
  p = put_varint(put_varint(p, timestamp_delta), delta);
  p = put_field(put_field(p, key), value);
  p = put_varint(p, static_cast<int64_t>(headers.size()));
  for (const RecordHeaderView& h : headers) p = put_field(put_field(p, as_bytes(h.key)), h.value);
  last_offset_delta_ = static_cast<int32_t>(delta);
  ++count_;
}

void RecordBatchBuilder::append_control(ControlType type, WallMillis timestamp, ConstBytes value) {
  CHECK(options_.control, "control record in a batch of data");
  uint8_t key[4] = {};
  store_be(key + 2, static_cast<int16_t>(type));
  append(timestamp, ConstBytes(key), value);
}

void RecordBatchBuilder::extend_to(Offset offset) {
  int64_t delta = offset - options_.base_offset;
  CHECK(delta <= INT32_MAX, "batch spans too many offsets", offset, options_.base_offset);
  last_offset_delta_ = std::max(last_offset_delta_, static_cast<int32_t>(delta));
}

Buffer RecordBatchBuilder::build() const {
  ConstBytes records(records_);
  Buffer packed;
  // As in Kafka, a batch without records is a bare header: kafka-go would read the codec's frame as a record.
  const Compression compression = empty() ? Compression::none : options_.compression;
  if (compression != Compression::none) {
    Result<Buffer> r = compress(compression, records, options_.compression_level);
    CHECK(r.ok(), "codec of the builder", static_cast<int>(compression));
    packed = std::move(r).value();
    records = packed.bytes();
  }
  Buffer out = Buffer::allocate(kBatchHeaderBytes + records.size());
  uint8_t* p = out.data();
  int attributes = static_cast<int>(compression) | (options_.log_append_time ? 1 << 3 : 0) |
                   (options_.transactional ? 1 << 4 : 0) | (options_.control ? 1 << 5 : 0);
  store_be<int64_t>(p + L::kBaseOffset, options_.base_offset);
  store_be<int32_t>(p + L::kBatchLength, static_cast<int32_t>(out.size() - kBatchLengthOverhead));
  store_be<int32_t>(p + L::kLeaderEpoch, options_.leader_epoch);
  store_be<int8_t>(p + L::kMagic, 2);
  store_be<int16_t>(p + L::kAttributes, static_cast<int16_t>(attributes));
  store_be<int32_t>(p + L::kLastOffsetDelta, last_offset_delta_);
  store_be<int64_t>(p + L::kBaseTimestamp, base_timestamp_);
  store_be<int64_t>(p + L::kMaxTimestamp, options_.log_append_time.value_or(max_timestamp_));
  store_be<int64_t>(p + L::kProducerId, options_.producer_id);
  store_be<int16_t>(p + L::kProducerEpoch, options_.producer_epoch);
  store_be<int32_t>(p + L::kBaseSequence, options_.base_sequence);
  store_be<int32_t>(p + L::kRecordsCount, count_);
  if (!records.empty()) std::memcpy(p + L::kRecords, records.data(), records.size());
  update_crc(out.mutable_bytes());
  return out;
}

// --- checks

namespace {

Status check_counts(const RecordBatchView& batch, const BatchChecks& checks) {
  int32_t count = batch.records_count();
  int32_t last = batch.last_offset_delta();
  if (count < 0 || last < 0) return Error(ErrorCode::invalid_record, "record batch count");
  bool fits = checks.consecutive_offsets ? int64_t{count} == int64_t{last} + 1 : int64_t{count} <= int64_t{last} + 1;
  if (!fits) {
    return Error(ErrorCode::invalid_record, "record batch count",
                 std::to_string(count) + " records, last offset delta " + std::to_string(last));
  }
  return {};
}

Status check_records(CheckedBatch& out, const BatchChecks& checks) {
  const RecordBatchView& batch = out.header;
  Result<RecordIterator> it = RecordIterator::open(batch, checks.decompressed_max);
  if (it.code() == ErrorCode::limit_reached) return Error(ErrorCode::message_too_large, "decompressed records");
  if (!it.ok()) return Error(ErrorCode::corrupt_message, it.error().where, it.error().detail);
  out.decompressed_bytes = it->decompressed_bytes();
  while (std::optional<RecordView> r = it->next()) {
    if (r->timestamp > out.max_timestamp || out.offset_of_max_timestamp < 0) {
      out.max_timestamp = r->timestamp;
      out.offset_of_max_timestamp = r->offset;
    }
  }
  TRY(it->status());
  if (batch.timestamp_type() == TimestampType::log_append_time) out.offset_of_max_timestamp = batch.last_offset();
  return {};
}

}  // namespace

Result<CheckedBatch> validate_batch(ConstBytes bytes, const BatchChecks& checks) {
  Result<RecordBatchView> batch = RecordBatchView::parse(bytes);
  if (batch.code() == ErrorCode::truncated) return Error(ErrorCode::corrupt_message, "incomplete record batch");
  TRY(batch.ok() ? Status() : Status(batch.error()));
  if (checks.crc && !batch->crc_matches()) return Error(ErrorCode::corrupt_message, "record batch CRC");
  if (batch->compression() > Compression::zstd) {
    return Error(ErrorCode::unsupported_compression_type, "record batch",
                 std::to_string(static_cast<int>(batch->compression())));
  }
  TRY(check_counts(*batch, checks));
  CheckedBatch out{.header = *batch};
  if (checks.records) TRY(check_records(out, checks));
  return out;
}

}  // namespace weir::wire
