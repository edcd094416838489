#include "processor/formats/protobuf/protobuf_writer.h"

#include <algorithm>
#include <utility>

#include "base/schema/protobuf_indexes.h"
#include "base/schema/protobuf_library.h"
#include "base/text/characters.h"
#include "processor/expr/calendar.h"
#include "processor/expr/collection.h"
#include "processor/expr/fine_time.h"
#include "processor/formats/protobuf/protobuf_binding.h"
#include "processor/formats/unscaled_bytes.h"

namespace weir::processor::protobuf {

namespace {

using schema::protobuf::append_value;

/// A value of a column, or one inside a collection (expr/collection.h).
struct Cell {
  const Vector* vector = nullptr;
  size_t row = 0;
  std::string_view json{};
  const std::vector<const Vector*>* columns = nullptr;  // instead, for the whole row

  bool is_null() const { return vector ? vector->null[row] : json == "null"; }
  Cell field(const Binding& b) const {
    if (columns || vector) return {columns ? (*columns)[b.number] : vector->fields[b.position], row};
    return {.json = map_value(json, b.name).value_or("null")};
  }
};

Error refused(const Binding& b, const std::string& what) { return misfit("`" + b.path + "` " + what); }

Result<std::string> message_of_value(const Binding& b, const Vector& v, size_t row) {
  std::string out;
  const auto numbers = [&](int first, std::initializer_list<int64_t> list) {
    for (const int64_t n : list) append_value(out, {b.message->field(first++), n});
    return out;
  };
  if (b.meaning == Meaning::none) {
    Result<std::string> bytes = schema::protobuf::from_json(*b.message, v.strings[row]);
    return bytes ? bytes
                 : refused(b, "is not the JSON of a message " + std::string(b.message->full_name()) + ": " +
                                  bytes.error().detail);
  }
  if (b.meaning == Meaning::decimal) {
    append_value(out, {b.message->field(0), 0, unscaled_bytes(load_decimal(v.strings[row]))});
    return numbers(1, {b.type.precision, b.type.scale});
  }
  if (b.meaning == Meaning::date) {
    const Date date = date_of(v.ints[row]);
    return numbers(0, {date.year, date.month, date.day});
  }
  const FineTime time = v.type.is_fine_timestamp() ? load_fine_time(v.strings[row]) : FineTime{v.ints[row]};
  const int64_t seconds = floor_div(time.millis, 1000),
                nanos = floor_mod(time.millis, 1000) * kNanosPerMilli + time.nanos;
  return b.meaning == Meaning::time ? numbers(0, {seconds / 3600, seconds / 60 % 60, seconds % 60, nanos})
                                    : numbers(0, {seconds, nanos});
}

class ProtobufWriter final : public MessageWriter {
 public:
  ProtobufWriter(const ProtobufFormat& format, schema::SchemaPtr schema, Binding record, std::string prefix,
                 SchemaSource::Versions other_versions)
      : schema_(std::move(schema)),
        record_(std::move(record)),
        null_literal_(format.null_literal),
        prefix_(std::move(prefix)),
        first_for_unknown_(!format.prefixed && !format.schema.empty()),
        versions_(std::move(other_versions)) {}

  Status prepare() { return prepare(record_); }
  Status append(std::string& out, const std::vector<const Vector*>& values, size_t row) const override {
    return write_row(out += prefix_, record_, {.row = row, .columns = &values});
  }
  bool may_refuse() const override { return may_refuse_; }

 private:
  Status prepare(Binding& b) {
    for (const Field* field : b.required)
      if (std::ranges::count(b.parts, field, &Binding::field) == 0)
        return misfit("the field " + std::string(field->full_name()) + " is required; add it to the table");
    std::ranges::sort(b.parts, {}, [](const Binding& part) { return part.field->number(); });
    for (Binding& part : b.parts) {
      const Field& f = *part.field;
      may_refuse_ = may_refuse_ || f.is_required() || f.enum_type() ||
                    (f.is_map() && part.message->map_key()->type() != Field::TYPE_STRING) ||
                    (part.message ? part.type.is_text()
                                  : part.type.is_decimal() || f.cpp_type() == Field::CPPTYPE_UINT32);
      TRY(prepare(part));
    }
    return {};
  }

  Result<int64_t> enum_number(const Binding& b, const Vector& v, size_t row) const {
    const auto* own = b.field->enum_type();
    const std::string name = b.type.is_text() ? std::string(v.strings[row]) : "";
    const int64_t number = b.type.is_text() ? INT64_MAX : v.ints[row];
    const bool by_number = std::in_range<int32_t>(number);
    for (size_t i = 0; i <= versions_.size(); ++i) {
      const File* file = i == 0 ? nullptr : schema::protobuf::file_of(*versions_[i - 1].schema);
      if (const auto* type = file ? file->pool()->FindEnumTypeByName(own->full_name()) : own)
        if (const auto* named = by_number ? type->FindValueByNumber(static_cast<int>(number))
                                          : type->FindValueByName(name))
          return named->number();
    }
    if (first_for_unknown_) return own->value(0)->number();
    if (by_number && schema::protobuf::is_proto3(*b.field->file())) return number;
    return refused(b, "has a value that the enum " + std::string(own->full_name()) +
                          " lacks; register a version that has it, or set 'protobuf.schema' to one");
  }

  /// A value that is neither null, nor a ROW, nor a collection.
  Status write_single(std::string& out, const Binding& b, const Vector& v, size_t row) const {
    Value value{b.field};
    std::string bytes;
    if (b.meaning == Meaning::wrapper) {
      TRY(write_single(bytes, b.parts[0], v, row));
    } else if (b.message) {
      TRY_ASSIGN(bytes, message_of_value(b, v, row));
    } else if (b.field->enum_type()) {
      TRY_ASSIGN(value.whole, enum_number(b, v, row));
    } else if (b.type.is_float()) {
      value.set_real(written_real(v, row));
    } else if (b.type.is_text() && find_invalid_utf8(v.strings[row]) != std::string_view::npos) {
      append_decoded(bytes, v.strings[row]);
    } else if (b.type.is_string() && !b.type.is_decimal()) {
      value.bytes = v.strings[row];
    } else {
      const Int128 n = b.type.is_decimal() ? load_decimal(v.strings[row]) : v.ints[row];
      if (b.type.is_decimal() ? n >> 64 != 0
                              : b.type == kBigint && n >> 32 != 0 && b.field->cpp_type() == Field::CPPTYPE_UINT32)
        return refused(b, "has a number that does not fit " + schema::protobuf::type_text(*b.field));
      value.whole = static_cast<int64_t>(n);
    }
    if (!bytes.empty()) value.bytes = bytes;
    append_value(out, value);
    return {};
  }

  Status write_row(std::string& out, const Binding& b, const Cell& row) const {
    for (const Binding& part : b.parts) {
      const Cell cell = row.field(part);
      if (cell.is_null() && part.field->is_required()) return refused(part, "is NULL, and its field is required");
      const auto* oneof = part.field->real_containing_oneof();
      const auto replaces = [&](const Binding& other) {
        return other.position > part.position && other.field->containing_oneof() == oneof &&
               !row.field(other).is_null();
      };
      if (!cell.is_null() && !(oneof && std::ranges::any_of(b.parts, replaces))) TRY(write(out, part, cell));
    }
    return {};
  }

  Status write(std::string& out, const Binding& b, const Cell& cell) const {
    if (cell.is_null()) {  // in a collection
      if (!b.required.empty()) return refused(b, "holds NULL for a message with required fields");
      append_value(out, b.field->type() == Field::TYPE_STRING ? Value{b.field, 0, null_literal_}
                                                              : schema::protobuf::default_of(*b.field));
      return {};
    }
    if (b.type.is_collection())
      return write_collection(out, b, cell.vector ? cell.vector->strings[cell.row] : cell.json);
    if (b.type.kind == TypeKind::row) {
      std::string bytes;
      TRY(write_row(bytes, b, cell));
      append_value(out, {b.field, 0, bytes});
      return {};
    }
    if (cell.vector) return write_single(out, b, *cell.vector, cell.row);
    Arena arena(64);
    Vector value(b.type, 1);
    store_element(cell.json, value, 0, arena);
    return write(out, b, {&value});
  }

  Status write_collection(std::string& out, const Binding& b, std::string_view json) const {
    const size_t start = out.size();
    for (Elements e(json); e.next();) {
      if (b.type.kind == TypeKind::array) {
        TRY(write(out, b.parts[0], {.json = e.value()}));
        continue;
      }
      Arena arena(64);
      Vector text(kString, 1);
      store_element(e.key(), text, 0, arena);
      Value key{b.message->map_key()};
      if (!schema::protobuf::parse_key(text.strings[0], key))
        return refused(b, "has a key that is not of type " + schema::protobuf::type_text(*key.field));
      std::string entry;
      append_value(entry, key);
      TRY(write(entry, b.parts[0], {.json = e.value()}));
      append_value(out, {b.field, 0, entry});
    }
    schema::protobuf::end_repeated(out, start, *b.field);
    return {};
  }

  const schema::SchemaPtr schema_;
  Binding record_;
  const std::string null_literal_, prefix_;
  const bool first_for_unknown_;           // An unknown name becomes the enum's first value, as in Flink.
  const SchemaSource::Versions versions_;  // for enums, if records do not name their schema
  bool may_refuse_ = false;
};

}  // namespace

Result<std::unique_ptr<MessageWriter>> make_message_writer(const ProtobufFormat& format,
                                                           const std::vector<RecordField>& fields,
                                                           const schema::Registry::Entry& version,
                                                           SchemaSource::Versions other_versions) {
  TRY_ASSIGN(Binding record, bind_exactly(*version.schema, format.message, fields));
  std::string prefix;
  if (format.prefixed) {
    TRY_ASSIGN(const std::string indexes, schema::protobuf::indexes_of(*version.schema)->of(*record.message));
    schema::append_prefix(prefix, version.id);
    prefix += indexes;
  }
  auto writer = std::make_unique<ProtobufWriter>(format, version.schema, std::move(record), std::move(prefix),
                                                 std::move(other_versions));
  TRY(writer->prepare());
  return std::unique_ptr<MessageWriter>(std::move(writer));
}

}  // namespace weir::processor::protobuf
