#include "processor/job/generated_records.h"

#include <algorithm>
#include <map>

#include <xxhash.h>

#include "base/text/base64.h"
#include "base/util/bytes.h"
#include "base/util/rng.h"
#include "base/wire/record_batch.h"
#include "processor/expr/date_time.h"
#include "processor/expr/decimal.h"
#include "processor/expr/text.h"

namespace weir::processor {

namespace {

/// Writes the values of one record as JSON.
class GeneratedRow {
 public:
  GeneratedRow(uint64_t seed, Offset offset, WallMillis time_ms) : random_(seed), offset_(offset), time_ms_(time_ms) {}

  void append_object(std::string& out, const std::vector<GeneratedField>& fields) {
    out += '{';
    for (const GeneratedField& field : fields) {
      if (&field != fields.data()) out += ',';
      append_json_string(out, field.name);
      out += ':';
      append_value(out, field);
    }
    out += '}';
  }

 private:
  using Kind = GeneratedField::Kind;

  /// Uniform in [0, 1).
  double fraction() { return static_cast<double>(random_.next() >> 11) * 0x1p-53; }

  Int128 between(Int128 min, Int128 max) {
    using Bits = unsigned __int128;
    const Bits high = random_.next();
    const Bits drawn = high << 64 | random_.next();
    return static_cast<Int128>(static_cast<Bits>(min) + drawn % (static_cast<Bits>(max) - static_cast<Bits>(min) + 1));
  }

  std::string hex_digits(size_t count) {
    std::string out(count, '0');
    for (char& c : out) c = "0123456789abcdef"[random_.next() >> 60];
    return out;
  }

  size_t length_of(const GeneratedField& field) {
    return static_cast<size_t>(field.length_varies ? between(1, field.length) : field.length);
  }

  void append_value(std::string& out, const GeneratedField& field) {
    if (field.null_rate > 0 && fraction() < field.null_rate) {
      out += "null";
    } else if (field.type.kind == TypeKind::row) {
      append_object(out, field.parts);
    } else if (field.type.kind == TypeKind::map) {
      append_map(out, field);
    } else if (field.type.kind == TypeKind::array) {
      out += '[';
      for (int64_t i = 0; i < field.length; ++i) {
        if (i > 0) out += ',';
        append_value(out, field.parts[0]);
      }
      out += ']';
    } else {
      out += '"';  // columns of every type are read from a string, too
      field.kind == Kind::sequence ? append_next(out, field) : append_drawn(out, field);
      out += '"';
    }
  }

  void append_map(std::string& out, const GeneratedField& field) {
    std::map<std::string, int64_t> keys;
    for (int64_t i = 0; i < field.length; ++i) ++keys[hex_digits(length_of(field.parts[0]))];
    out += '{';
    for (const auto& [key, count] : keys) {
      if (out.back() != '{') out += ',';
      append_json_string(out, key);
      out += ':';
      field.kind == Kind::multiset ? append_int(out, count) : append_value(out, field.parts[1]);
    }
    out += '}';
  }

  void append_next(std::string& out, const GeneratedField& field) const {
    const int64_t value = field.min + offset_;
    if (field.type.kind != TypeKind::bytes) return append_int(out, value);
    std::string bytes;
    for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(value >> shift);
    append_base64(out, bytes);
  }

  void append_drawn(std::string& out, const GeneratedField& field) {
    const Type type = field.type;
    if (field.kind == Kind::uuid) {
      std::string id = hex_digits(36);
      id[8] = id[13] = id[18] = id[23] = '-';
      id[14] = '4';
      id[19] = "89ab"[random_.below(4)];
      out += id;
    } else if (field.kind == Kind::unix_seconds) {
      append_int(out, time_ms_ / 1000);
    } else if (type.is_integer()) {
      append_int(out, static_cast<int64_t>(between(field.min, field.max)));
    } else if (type.is_decimal()) {
      append_decimal(out, between(load_decimal(field.min_decimal), load_decimal(field.max_decimal)), type.scale);
    } else if (type.is_float()) {
      const double share = fraction();
      append_double(out, std::clamp(field.low * (1 - share) + field.high * share, field.low, field.high));
    } else if (type.is_boolean()) {
      out += random_.chance(1, 2) ? "true" : "false";
    } else if (type.is_text()) {
      out += hex_digits(length_of(field));
    } else if (type.kind == TypeKind::bytes) {
      std::string bytes(length_of(field), '\0');
      for (char& c : bytes) c = static_cast<char>(random_.next());
      append_base64(out, bytes);
    } else if (type.kind == TypeKind::date) {
      append_date(out, day_of(time_ms_));
    } else if (type.kind == TypeKind::time) {
      append_time(out, time_of_day(time_ms_));
    } else {
      append_timestamp(out, time_ms_ - static_cast<int64_t>(between(0, field.past_ms)));
      if (type.is_instant()) out += 'Z';
    }
  }

  SplitMix64 random_;
  Offset offset_;
  WallMillis time_ms_;
};

}  // namespace

GeneratedRecords::GeneratedRecords(const Table& table, const Uuid& id)
    : table_(table), start_ms_(load_le<int64_t>(id.bytes.data())) {}

Uuid GeneratedRecords::id() const {
  Uuid id;
  store_le(id.bytes.data(), start_ms_);
  id.bytes.back() = 1;  // never the zero id
  return id;
}

Offset GeneratedRecords::end_at(WallMillis now_ms) const {
  const GeneratedTable& table = *table_.generated;
  const Int128 due = ((Int128{now_ms} - start_ms_ + 1) * table.rows_per_second + 999) / 1000;
  return static_cast<Offset>(std::clamp<Int128>(due, 0, table.rows.value_or(INT64_MAX)));
}

WallMillis GeneratedRecords::time_of(Offset offset) const {
  return start_ms_ + static_cast<int64_t>(Int128{offset} * 1000 / table_.generated->rows_per_second);
}

Buffer GeneratedRecords::read(Offset from, Offset end, size_t bytes_max) const {
  const uint64_t seed = XXH3_64bits_withSeed(table_.topic.data(), table_.topic.size(),
                                             static_cast<uint64_t>(start_ms_));
  wire::RecordBatchBuilder batch({.base_offset = from});
  std::string value;
  size_t bytes = 0;
  for (Offset offset = from; offset < end && bytes <= bytes_max; ++offset) {
    value.clear();
    GeneratedRow(SplitMix64(seed + static_cast<uint64_t>(offset)).next(), offset, time_of(offset))
        .append_object(value, table_.generated->fields);
    batch.append(time_of(offset), std::nullopt, as_bytes(value));
    bytes += value.size();
  }
  return batch.build();
}

}  // namespace weir::processor
