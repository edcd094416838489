#include "processor/formats/parquet/row_shredder.h"

#include <algorithm>

#include "base/text/characters.h"
#include "processor/expr/calendar.h"
#include "processor/expr/collection.h"
#include "processor/expr/fine_time.h"
#include "processor/expr/text.h"
#include "processor/formats/rows/typed_row.h"

namespace weir::processor {
namespace {

struct RowShredder {
  void add_fields(const std::vector<ParquetNode>& fields, std::string_view& row) {
    for (const ParquetNode& node : fields) {
      const TypedCell cell = take_typed_cell(row);
      if (cell.type.kind == TypeKind::null)
        add_nulls(node, node.definition - 1, 0);
      else if (node.parts.empty())
        add_scalar(node.first_leaf, cell, 0);
      else if (node.type.kind == TypeKind::row)
        add_fields(node.parts, row);
      else
        add_element(node, cell.bytes, 0);
    }
  }

  /// `json` has the form of expr/collection.h.
  void add_element(const ParquetNode& node, std::string_view json, uint8_t repetition) {
    if (json == "null") return add_nulls(node, node.definition - 1, repetition);
    if (node.parts.empty()) return add_scalar_element(node, json, repetition);
    Elements elements(json);
    if (node.type.kind == TypeKind::row) {
      for (const ParquetNode& field : node.parts) {
        const bool is_next = elements.next() && elements.key().substr(1, elements.key().size() - 2) == field.name;
        add_element(field, is_next ? elements.value() : map_value(json, field.name).value_or("null"), repetition);
      }
    } else if (json.size() <= 2) {
      add_nulls(node, node.definition, repetition);
    } else if (node.type.kind == TypeKind::map) {
      add_entries(node, elements, repetition);
    } else {
      for (; elements.next(); repetition = node.parts[0].repetition)
        add_element(node.parts[0], elements.value(), repetition);
    }
  }

  /// DuckDB refuses a map that has a key twice, so only the entry that `map[key]` finds is written.
  void add_entries(const ParquetNode& map, Elements& elements, uint8_t repetition) {
    std::vector<Elements> entries;
    entries.reserve(16);
    while (elements.next()) entries.push_back(elements);
    std::ranges::sort(entries, {}, [](const Elements& e) { return std::pair(e.key(), e.key().data()); });
    entries.erase(std::ranges::unique(entries, {}, &Elements::key).begin(), entries.end());
    std::ranges::sort(entries, {}, [](const Elements& e) { return e.key().data(); });
    for (const Elements& entry : entries) {
      add_scalar_element(map.parts[0], entry.key(), repetition);
      add_element(map.parts[1], entry.value(), repetition);
      repetition = map.parts[0].repetition;
    }
  }

  void add_scalar_element(const ParquetNode& node, std::string_view json, uint8_t repetition) {
    if (node.type.is_text() && json.find('\\') == std::string_view::npos)
      return add_text(node.first_leaf, json.starts_with('"') ? json.substr(1, json.size() - 2) : json, repetition);
    thread_local Vector value;
    if (value.type != node.type || value.null.empty()) value.reset(node.type, 1);
    Arena arena(64);
    store_element(json, value, 0, arena);
    if (value.null[0]) return add_nulls(node, node.definition - 1, repetition);
    add_scalar(node.first_leaf, typed_cell(value, 0), repetition);
  }

  void add_nulls(const ParquetNode& node, int definition, uint8_t repetition) const {
    for (size_t leaf = node.first_leaf; columns && leaf < node.end_leaf; ++leaf)
      columns[leaf].add_null(static_cast<uint8_t>(definition), repetition);
  }

  [[gnu::always_inline]] void add_scalar(size_t leaf, const TypedCell& cell, uint8_t repetition) {
    using Physical = ParquetLeaf::Physical;
    if (cell.type.is_text()) return add_text(leaf, cell.bytes, repetition);
    if (cell.type.is_any_timestamp()) return add_timestamp(leaf, cell, repetition);
    switch (schema.leaves[leaf].physical) {
      case Physical::boolean:
        return add_native(leaf, cell.word != 0, repetition);
      case Physical::int32:
        return add_native(leaf, narrowed<int32_t>(leaf, cell.word), repetition);
      case Physical::float32:
        return add_native(leaf, static_cast<float>(std::bit_cast<double>(cell.word)), repetition);
      case Physical::bytes:
        return add_bytes(leaf, cell.bytes, repetition);
      case Physical::fixed: {
        uint8_t bytes[sizeof(Int128)];
        std::copy_n(cell.bytes.data(), sizeof bytes, bytes);
        bytes[0] ^= 0x80;  // see expr/decimal.h
        return add_bytes(leaf, as_string(ConstBytes(bytes).last(schema.leaves[leaf].width)), repetition);
      }
      default:
        return add_native(leaf, cell.word, repetition);
    }
  }

  void add_timestamp(size_t leaf, const TypedCell& cell, uint8_t repetition) {
    using Unit = ParquetOptions::Timestamps;
    const FineTime time = cell.type.is_fine_timestamp() ? load_fine_time(cell.bytes)
                                                        : FineTime{truncate_millis(cell.word, cell.type.precision)};
    const Unit unit = schema.leaves[leaf].unit;
    if (unit != Unit::int96) {
      const Int128 millis = time.millis;
      const Int128 count = unit == Unit::millis   ? millis
                           : unit == Unit::micros ? millis * 1000 + time.nanos / 1000
                                                  : nanos_of(time);
      return add_native(leaf, narrowed<int64_t>(leaf, count), repetition);
    }
    constexpr int64_t kJulianDayOf1970 = 2'440'588;
    uint8_t bytes[12];
    store_le(bytes, floor_mod(time.millis, kMillisPerDay) * kNanosPerMilli + time.nanos);
    store_le(bytes + 8, narrowed<int32_t>(leaf, floor_div(time.millis, kMillisPerDay) + kJulianDayOf1970));
    add_bytes(leaf, as_string(bytes), repetition);
  }

  /// Readers refuse a text that is not UTF-8.
  void add_text(size_t leaf, std::string_view text, uint8_t repetition) const {
    const uint8_t* bytes = as_bytes(text).data();
    uint64_t bits = 0;
    if (text.size() < 4) {
      for (const uint8_t byte : as_bytes(text)) bits |= byte;
    } else if (text.size() <= 8) {
      bits = load_le<uint32_t>(bytes) | load_le<uint32_t>(bytes + text.size() - 4);
    } else {
      for (size_t i = 0; i < text.size(); i += 8) bits |= load_le<uint64_t>(bytes + std::min(i, text.size() - 8));
    }
    if ((bits & 0x8080'8080'8080'8080) == 0 || find_invalid_utf8(text) == std::string_view::npos)
      return add_bytes(leaf, text, repetition);
    std::string decoded;
    append_decoded(decoded, text);
    add_bytes(leaf, decoded, repetition);
  }

  template <class T>
  T narrowed(size_t leaf, Int128 value) {
    if (static_cast<T>(value) != value) overflowed = &schema.leaves[leaf];
    return static_cast<T>(value);
  }
  template <class T>
  void add_native(size_t leaf, T value, uint8_t repetition) const {
    if (columns) columns[leaf].add({reinterpret_cast<const char*>(&value), sizeof value}, repetition);
  }
  void add_bytes(size_t leaf, std::string_view bytes, uint8_t repetition) const {
    if (columns) columns[leaf].add(bytes, repetition);
  }

  const ParquetSchema& schema;
  ParquetColumn* columns;
  const ParquetLeaf* overflowed = nullptr;
};

}  // namespace

Status shred_row(const ParquetSchema& schema, std::string_view row, ParquetColumn* columns) {
  // A page has a size of 31 bits, and two bytes of a collection may become 16.
  if (row.size() > size_t{128} << 20)
    return Error::complete(ErrorCode::invalid_argument, "parquet",
                           "a row of a Parquet file may have 128 MiB; shorten its values");
  RowShredder shredder{schema, columns};
  shredder.add_fields(schema.columns, row);
  if (!shredder.overflowed) return {};
  const bool has_nanos = shredder.overflowed->unit == ParquetOptions::Timestamps::nanos;
  return Error::complete(
      ErrorCode::invalid_argument, "parquet",
      "column `" + shredder.overflowed->path[0] + "` has a time that Parquet cannot hold" +
          (has_nanos ? " in 'nanos', which cover the years 1678 to 2261; choose another 'parquet.timestamp.time.unit'"
                     : "; leave such rows out with WHERE"));
}

}  // namespace weir::processor
