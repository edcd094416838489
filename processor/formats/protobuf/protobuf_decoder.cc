#include <fmt/format.h>

#include "base/schema/protobuf_library.h"
#include "base/util/long_step.h"
#include "processor/expr/calendar.h"
#include "processor/expr/fine_time.h"
#include "processor/expr/text.h"
#include "processor/expr/time_range.h"
#include "processor/formats/json/json_values.h"
#include "processor/formats/protobuf/protobuf_format.h"
#include "processor/formats/protobuf/protobuf_versions.h"
#include "processor/formats/unscaled_bytes.h"

namespace weir::processor::protobuf {

namespace {

class ProtobufDecoder final : public RecordDecoder {
 public:
  ProtobufDecoder(const ProtobufFormat& format, const std::vector<RecordField>& fields, size_t value_count,
                  const std::vector<int>& wanted)
      : format_(format), versions_(format, fields), storage_(value_count), columns_(value_count), needed_(value_count) {
    for (const int number : wanted) needed_[static_cast<size_t>(number)] = 1;
    make_columns(fields);
  }

  Outcome decode(std::string_view value, size_t /*readable*/, size_t row) override {
    by_subject_ = format_.schema.empty() && !schema::id_in_prefix(value);
    const Result<Binding*> binding = versions_.binding_for(value);
    awaits_version_ = !binding && (by_subject_ || binding.code() == ErrorCode::unsupported);
    if (binding) {
      all_scalars_ = !format_.prefixed && schema::protobuf::is_proto3(*(*binding)->message->file());
      arena_start_ = arena_.used();
      const Value whole{.bytes = value};
      if (read_row(**binding, {&whole, 1}, row)) return Outcome::decoded;
    } else {
      failure_ = binding.error().detail;
    }
    return format_.ignore_parse_errors && !awaits_version_ ? Outcome::dropped : Outcome::failed;
  }
  void clear() override {
    arena_.clear();
    versions_.begin_batch();
  }
  const std::vector<const Vector*>& columns() const override { return columns_; }
  const std::string& failure() const override { return failure_; }

 private:
  static constexpr size_t kRowBytesMax = 64 << 20;  // an empty message of two bytes gives all its fields

  /// Returns whether any is needed.
  bool make_columns(const std::vector<RecordField>& fields) {
    bool any = false;
    for (const RecordField& f : fields) {
      const auto n = static_cast<size_t>(f.number);
      if (needed_[n]) {
        storage_[n].reset(f.column->type);
        columns_[n] = &storage_[n];
      }
      if (make_columns(fields_of_row(*f.column))) needed_[n] = 1;
      any = any || needed_[n];
    }
    return any;
  }

  bool fail(const Binding& at, const std::string& what) {
    failure_ = (at.path.empty() ? "the record " : "field `" + at.path + "` ") + what;
    return false;
  }
  bool fail_as_cut(const Binding& at, const Field& field) {
    return fail(at, "has a number that " + std::string(field.full_name()) +
                        " holds only in another version; set 'protobuf.schema' to that one");
  }
  bool has_whole_keys(Binding& map, Values entries) {
    const Field& key = *map.message->map_key();
    if (!by_subject_ || key.type() == Field::TYPE_STRING) return true;
    for (const Value& entry : entries)
      if (map.values.read(*map.message, entry.bytes) && versions_.is_cut(map.values.last_or_default(key)))
        return fail_as_cut(map, key);
    return true;
  }
  bool open(Binding& b, Values pieces) {
    if (!b.values.read(*b.message, pieces))
      return fail(b, "is not a valid Protobuf message " + std::string(b.message->full_name()));
    for (const Field* field : b.required)
      if (!pieces.empty() && b.values.of(*field).empty())
        return fail(b, "lacks the required field " + std::string(field->name()));
    return true;
  }
  /// Nullopt for NULL, and no values for the default.
  std::optional<Values> values_of(const Binding& row, const Binding& part) const {
    if (!part.field) return std::nullopt;
    const Values found = row.values.of(*part.field);
    if (!found.empty() || format_.read_default_values) return found;
    if (part.message || part.type.is_collection() || (part.field->has_presence() && !all_scalars_)) return std::nullopt;
    return found;
  }

  void set_null(const Binding& b, size_t row) {
    if (columns_[b.number]) storage_[b.number].null[row] = 1;
    if (b.type.kind == TypeKind::row)
      for (const Binding& part : b.parts) set_null(part, row);
  }

  bool read_row(Binding& b, Values pieces, size_t row) {
    if (!open(b, pieces)) return false;
    for (Binding& part : b.parts) {
      if (!needed_[part.number]) continue;
      Vector& out = storage_[part.number];
      if (const std::optional<Values> values = values_of(b, part); !values) {
        set_null(part, row);
      } else if (part.type.kind == TypeKind::row) {
        if (columns_[part.number]) {
          out.null[row] = 0;
          out.ints[row] = 0;
        }
        if (!read_row(part, *values, row)) return false;
      } else if (part.type.is_collection()) {
        json_.clear();
        if (!append_element(part, *values)) return false;
        out.null[row] = 0;
        out.strings[row] = arena_.copy(json_);
      } else if (!read_value(part, *values, out, row)) {
        return false;
      }
    }
    return true;
  }

  /// Appends to json_ in the form of expr/collection.h.
  bool append_element(Binding& b, Values values) {
    stop_if_overdue();
    if (json_.size() + arena_.used() - arena_start_ > kRowBytesMax) return fail(b, "makes the row larger than 64 MiB");
    const bool array = b.type.kind == TypeKind::array;
    if (b.type.kind != TypeKind::row && !b.type.is_collection()) {
      element_.reset(b.type, 1);
      if (!read_value(b, values, element_, 0)) return false;
      if (element_.null[0])
        json_ += "null";
      else
        append_json_value(json_, element_, 0, {});
      return true;
    }
    json_ += array ? '[' : '{';
    const size_t start = json_.size();
    const auto add = [&](std::string_view key, Binding& part, std::optional<Values> found) {
      if (json_.size() > start) json_ += ',';
      if (!array) {
        append_json_string(json_, key);
        json_ += ':';
      }
      if (found) return append_element(part, *found);
      json_ += "null";
      return true;
    };
    if (array) {
      for (const Value& v : values)
        if (!add({}, b.parts[0], Values(&v, 1))) return false;
    } else if (b.type.kind == TypeKind::map) {
      const auto entries = schema::protobuf::map_entries(values);
      if (!entries) return fail(b, "is not a valid map");
      if (!has_whole_keys(b, values)) return false;
      for (const auto& [key, found] : *entries)
        if (!add(key, b.parts[0], found)) return false;
    } else {
      if (!open(b, values)) return false;
      for (Binding& part : b.parts)
        if (!add(part.name, part, values_of(b, part))) return false;
    }
    json_ += array ? ']' : '}';
    return true;
  }

  bool store_number(const Binding& b, std::optional<Int128> v, int64_t scale, Vector& out, size_t row) {
    if (v && format_.exact_types && scale > b.type.scale) {
      const std::string digits = fmt::format("{}", *v);
      const auto zeros = static_cast<int64_t>(digits.size() - 1 - digits.find_last_not_of('0'));
      if (*v != 0 && zeros < scale - b.type.scale) v.reset();  // it would be rounded
    }
    if (v && scale >= 0 && scale <= kDecimalDigitsMax)
      v = rescale(*v, static_cast<int>(scale), b.type);
    else if (v)
      parse_decimal(fmt::format("{}e{}", *v, -scale), b.type, v);
    if (!v) return fail(b, "has a number that does not fit " + type_name(b.type));
    out.strings[row] = store_decimal(*v, arena_);
    return true;
  }

  void read_name(const Binding& b, const Value& v, Vector& out, size_t row) {
    const auto* named = b.field->enum_type()->FindValueByNumber(static_cast<int>(v.whole));
    std::string_view name;
    if (named)
      name = named->name();
    else if (by_subject_)
      name = versions_.later_name(v);
    out.strings[row] = name.empty() ? "UNRECOGNIZED" : arena_.copy(name);  // as in Java
    out.null[row] = name.empty() && !schema::protobuf::is_proto3(*b.field->file());
  }

  /// Neither a ROW nor a collection. Texts of a schema are copied, because it may be dropped before the row.
  bool read_value(Binding& b, Values values, Vector& out, size_t row) {
    out.null[row] = 0;
    if (b.message) return read_message(b, values, out, row);
    Value v = values.empty() ? schema::protobuf::default_of(*b.field) : values.back();
    const bool widened = by_subject_ && versions_.is_cut(v);
    if (widened) v.whole ^= v.cut_bits;
    if (b.type.is_float()) {
      out.reals[row] = v.real();
      return true;
    }
    if (b.type.is_boolean()) {
      out.ints[row] = v.whole != 0;
      return true;
    }
    if (b.type.is_integer()) {
      out.ints[row] = wrap_to(b.type.kind, v.whole);
      return out.ints[row] == v.whole || (!widened && b.type == kInt && b.field->cpp_type() == Field::CPPTYPE_UINT32) ||
             fail(b, fmt::format("has the value {}, which does not fit {}; declare it as BIGINT", v.whole,
                                 type_name(b.type)));
    }
    const Field::CppType type = b.field->cpp_type();
    if (b.type.is_decimal())
      return store_number(b, type == Field::CPPTYPE_UINT64 ? Int128{static_cast<uint64_t>(v.whole)} : v.whole, 0, out,
                          row);
    if (type == Field::CPPTYPE_ENUM) {
      read_name(b, v, out, row);
      return true;
    }
    out.strings[row] = type == Field::CPPTYPE_STRING && !values.empty() ? v.bytes
                                                                        : arena_.copy(schema::protobuf::key_text(v));
    return true;
  }

  bool read_message(Binding& b, Values pieces, Vector& out, size_t row) {
    if (b.meaning == Meaning::none) {
      std::string merged;
      for (const Value& piece : pieces) merged += piece.bytes;
      const Result<std::string> json = schema::protobuf::to_json(*b.message, merged);
      if (!json) return fail(b, "is unreadable: " + json.error().detail);
      if (const Field* cut = by_subject_ ? versions_.cut_field(*b.message, merged) : nullptr)
        return fail_as_cut(b, *cut);
      out.strings[row] = arena_.copy(*json);
      return true;
    }
    if (!open(b, pieces)) return false;
    if (b.meaning == Meaning::wrapper) return read_value(b.parts[0], b.values.of(*b.parts[0].field), out, row);
    const auto part = [&](int i) { return b.values.last_or_default(*b.message->field(i)); };
    if (b.meaning == Meaning::decimal) return store_number(b, unscaled_of(part(0).bytes), part(2).whole, out, row);
    bool valid = true;
    const auto checked = [&] {
      return valid || fail(b, "is not a valid " + type_name(b.type) + "; declare it as a ROW");
    };
    const auto within = [&](int i, int64_t low, int64_t high) {
      const int64_t v = part(i).whole;
      valid = valid && v >= low && v <= high;
      return std::clamp(v, low, high);
    };
    if (b.meaning == Meaning::date) {
      const int64_t year = within(0, 1, 9999), month = within(1, 1, 12);
      out.ints[row] = days_of(year, month, within(2, 1, days_in_month(year, month)));
      out.null[row] = (part(0).whole | part(1).whole | part(2).whole) == 0;
      return out.null[row] || checked();
    }
    const bool of_day = b.meaning == Meaning::time;
    const int64_t seconds = of_day ? (within(0, 0, 23) * 60 + within(1, 0, 59)) * 60 + within(2, 0, 59)
                                   : within(0, -(int64_t{1} << 40), int64_t{1} << 40);
    const int64_t nanos = within(of_day ? 3 : 1, 0, 999'999'999);
    const FineTime time{seconds * 1000 + nanos / kNanosPerMilli, nanos % kNanosPerMilli};
    valid = valid && is_valid_time(time.millis);
    if (b.type.is_fine_timestamp())
      out.strings[row] = store_decimal(nanos_of(truncate(time, b.type.precision)), arena_);
    else
      out.ints[row] = truncate_millis(time.millis, b.type.precision);
    return checked();
  }

  const ProtobufFormat format_;
  Versions versions_;
  std::vector<Vector> storage_;
  std::vector<const Vector*> columns_;
  std::vector<uint8_t> needed_;  // it is wanted, or a field of it
  Arena arena_;
  Vector element_;
  std::string json_, failure_;
  // These belong to the current record.
  size_t arena_start_ = 0;
  bool by_subject_ = false;
  bool awaits_version_ = false;  // a change in the registry would make it readable, so dropping it could not be
                                 // replayed
  bool all_scalars_ = false;     // Flink reads no scalar of proto3 as NULL, even if it is optional
};

}  // namespace

}  // namespace weir::processor::protobuf

namespace weir::processor {

std::unique_ptr<RecordDecoder> make_protobuf_decoder(const ProtobufFormat& format,
                                                     const std::vector<RecordField>& fields, size_t value_count,
                                                     const std::vector<int>& wanted) {
  return std::make_unique<protobuf::ProtobufDecoder>(format, fields, value_count, wanted);
}

}  // namespace weir::processor
