#pragma once
#include <bit>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/bytes.h"
#include "base/util/check.h"
#include "base/util/result.h"
#include "processor/formats/json/json_values.h"
#include "processor/formats/row_encoder.h"
#include "processor/table/table.h"

/// Rows on their way from a job to the thread that writes them to another system. Those of upserts also lie in the
/// job's journal until its next checkpoint, so the next release must still read them.
///
/// Each value is a byte with its TypeKind (`null` for NULL, and nothing follows), a byte each for precision and scale,
/// and then 8 bytes, or a 4-byte length and that many bytes, or the fields of a ROW. So no row begins with `{`.
namespace weir::processor {

/// One value of a typed row.
struct TypedCell {
  Type type{};       // take_typed_cell() gives no `element`
  int64_t word = 0;  // an integer, or the bits of a double
  std::string_view bytes{};
};

inline TypedCell typed_cell(const Vector& v, size_t row) {
  if (v.null[row]) return {};
  if (v.type.is_string()) return {v.type, 0, v.strings[row]};
  if (v.type.kind == TypeKind::row) return {v.type};
  return {v.type, v.type.is_float() ? std::bit_cast<int64_t>(written_real(v, row)) : v.ints[row]};
}

/// Takes the next value from the front of `row`. The fields of a ROW are the values after it.
[[gnu::always_inline]] inline TypedCell take_typed_cell(std::string_view& row) {
  const uint8_t* p = as_bytes(row).data();
  CHECK(!row.empty(), "a typed row has all its values");
  TypedCell cell{{static_cast<TypeKind>(p[0])}};
  size_t size = 1;
  if (cell.type.kind != TypeKind::null) {
    cell.type.precision = p[1];
    cell.type.scale = p[2];
    size = 3;
    if (cell.type.is_string()) {
      cell.bytes = as_string({p + 7, load_le<uint32_t>(p + 3)});
      size = 7 + cell.bytes.size();
    } else if (cell.type.kind != TypeKind::row) {
      cell.word = load_le<int64_t>(p + 3);
      size = 11;
    }
  }
  CHECK(size <= row.size(), "a typed row is complete");
  row.remove_prefix(size);
  return cell;
}

class TypedRowWriter : public RowEncoder {
 public:
  explicit TypedRowWriter(const std::vector<RecordField>& fields);
  void append(std::string& out, const std::vector<const Vector*>& values, size_t row) const override;

 private:
  std::vector<TableColumn> columns_;  // `number` is the index in the values
};

/// A column of a row, or a field of a ROW.
struct TypedValue {
  std::string name;
  Vector vector;  // with one value
  std::vector<TypedValue> fields{};

  Type type() const { return vector.type; }
  bool is_null() const { return vector.null[0] != 0; }
  /// As the format 'json' writes it.
  void append_json(std::string& out) const;
  /// The same without quotes and escapes.
  std::string text() const;
};

/// Holds one row at a time.
class TypedRow {
 public:
  explicit TypedRow(const std::vector<RecordField>& fields);

  /// Takes a typed row, or one in JSON (see TableWriter). The values point into `bytes`. Errors: invalid_record.
  Status read(std::string_view bytes);
  const std::vector<TypedValue>& values() const { return row_.fields; }
  std::string json() const { return row_.text(); }
  /// Replaces a typed row by its JSON. Afterwards the values are undefined.
  void make_json(std::string& bytes);

 private:
  bool read_json(JsonReader& in, std::string_view json, TypedValue& out);

  TypedValue row_;
  JsonValues json_values_{JsonFormat{}};
};

}  // namespace weir::processor
