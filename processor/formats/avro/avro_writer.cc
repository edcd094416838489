#include "base/schema/avro_json.h"
#include "base/text/characters.h"
#include "processor/expr/collection.h"
#include "processor/expr/fine_time.h"
#include "processor/formats/avro/avro_format.h"
#include "processor/formats/avro/avro_types.h"
#include "processor/formats/unscaled_bytes.h"

namespace weir::processor {

using schema::append_avro_long;
using schema::AvroType;

namespace {

/// How a column is written as a type, which is not a union.
struct AvroPut {
  const AvroType* type = nullptr;  // null: no column fills the field, and `start` is all of it
  Type sql{};
  std::string name{}, path{};
  size_t index = 0;                   // in the values of a row, or the fields of a ROW
  std::string start{};                // the branch of a union
  std::optional<std::string> null{};  // all of a NULL
  std::vector<AvroPut> parts{};       // the fields in the order of the schema, or the element
};

Error avro_misfit(const std::string& why) {
  return Error::reason(ErrorCode::invalid_argument, "avro", "the schema " + why);
}

std::optional<std::string> encoded_null(const AvroType& type) {
  std::string out;
  for (size_t i = 0; i < type.branches.size(); ++i)
    if (type.branches[i]->kind == AvroType::Kind::null) return append_avro_long(out, static_cast<int64_t>(i)), out;
  return type.kind == AvroType::Kind::null ? std::optional(out) : std::nullopt;
}

/// Of a union, it takes the first branch that fits, and prefers one that holds every value. `steps` limits that search.
Result<AvroPut> plan_put(const AvroType& type, const TableColumn& column, const std::string& path, size_t& steps) {
  if ((steps += 1 + type.fields.size() + type.branches.size()) > 1'000'000)
    return avro_misfit("has too many fields and branches for these columns");
  Result<AvroPut> put = avro_misfit("has " + avro_type_name(type.without_null()) + " for " +
                                    (path.empty() ? "a row" : '`' + path + "`, which is " + type_name(column.type)));
  for (const bool takes_narrow : {false, true}) {
    for (size_t i = 0; i < type.branches.size(); ++i) {
      const AvroType& branch = *type.branches[i];
      const bool is_narrow = (column.type.is_integer() && branch.is_real()) ||
                             (column.type == kBigint && branch.kind == AvroType::Kind::int_) ||
                             (column.type == kDouble && branch.kind == AvroType::Kind::float_) ||
                             (column.type.is_text() && branch.kind != AvroType::Kind::string);
      if (is_narrow != takes_narrow || !corresponds(branch, column.type) ||
          !(put = plan_put(branch, column, path, steps)))
        continue;
      append_avro_long(put->start, static_cast<int64_t>(i));
      put->null = encoded_null(type);
      return put;
    }
  }
  if (!corresponds(type, column.type)) return put;
  put = AvroPut{&type, column.type, column.name, path};
  if (type.element) {
    TRY_ASSIGN(put->parts.emplace_back(), plan_put(*type.element, column.element_column(), path, steps));
  }
  if (column.type.kind != TypeKind::row) return put;
  const std::string prefix = path.empty() ? "" : path + '.';
  put->parts.resize(type.fields.size());
  for (size_t i = 0; i < column.fields.size(); ++i) {
    const std::string& name = column.fields[i].name;
    const auto at = type.position(name);
    if (!at) return avro_misfit("lacks the field `" + prefix + name + "`; add it, or remove the column");
    TRY_ASSIGN(put->parts[*at], plan_put(*type.fields[*at].type, column.fields[i], prefix + name, steps));
    put->parts[*at].index = i;
  }
  for (size_t i = 0; i < type.fields.size(); ++i) {
    if (put->parts[i].type) continue;
    stop_if_overdue();
    auto bytes = avro_default(type.fields[i]);
    if (!bytes && !(bytes = encoded_null(*type.fields[i].type)))
      return avro_misfit("has no default for the field `" + prefix + type.fields[i].name + "`; add a column for it");
    steps += (put->parts[i].start = *bytes).size();
  }
  return put;
}

/// Appends values, and notes one that the schema has no form for.
struct AvroOutput {
  /// False if nothing else is to be written.
  bool begin(const AvroPut& put, bool null) {
    if (null && !put.null) refused = &put, refused_null = true;
    const std::string& bytes = null && put.null ? *put.null : put.start;
    for (const char c : bytes) out += c;
    return !null && put.type;
  }

  void append_scalar(const AvroPut& put, const Vector& v, size_t row) {
    const AvroType& type = *put.type;
    schema::AvroInput::Scalar value;
    std::string text;
    bool fits = true;
    if (v.type.is_decimal()) {
      std::optional<Int128> n = load_decimal(v.strings[row]);
      const Type to{TypeKind::decimal, std::min(type.precision, kDecimalDigitsMax), type.scale};
      if (type.precision > 0 && to != v.type)
        n = to.scale <= to.precision ? rescale(*n, v.type.scale, to) : std::nullopt;
      fits = n.has_value();
      text = unscaled_bytes(n.value_or(0));
      value = {v.type.scale, 0, text};
    } else if (v.type.is_fine_timestamp() || (type.scale > 3 && type.is_integer() && !v.type.is_integer())) {
      const FineTime time = v.type.is_fine_timestamp() ? load_fine_time(v.strings[row]) : FineTime{v.ints[row]};
      const Int128 units = Int128{time.millis} * (kNanosPerMilli / nanos_per_unit(type)) +
                           time.nanos / nanos_per_unit(type);
      fits = (value.whole = static_cast<int64_t>(units)) == units;
    } else if (v.type.is_string()) {
      value.bytes = v.strings[row];
      if (type.kind == AvroType::Kind::string && find_invalid_utf8(value.bytes) != text.npos)
        append_decoded(text, value.bytes), value.bytes = text;
    } else if (v.type.is_float()) {
      value.real = written_real(v, row);
    } else {
      value = {v.ints[row], static_cast<double>(v.ints[row])};
    }
    if (!append_avro_scalar(out, type, value) || !fits) refused = &put, refused_null = false;
  }

  /// `json` has the form of expr/collection.h.
  void append_element(const AvroPut& put, std::string_view json) {
    if (!begin(put, put.type && json == "null")) return;
    if (put.sql.is_collection()) return append_collection(put, json);
    for (const AvroPut& part : put.parts) append_element(part, map_value(json, part.name).value_or("null"));
    if (put.sql.kind == TypeKind::row) return;
    Arena arena(64);
    Vector value(put.sql, 1);
    store_element(json, value, 0, arena);
    if (value.null[0] && value.type.is_string()) return void(refused = &put);
    append_scalar(put, value, 0);
  }

  void append_collection(const AvroPut& put, std::string_view json) {
    Vector key(kString, 1);
    int64_t count = 0;
    for (Elements e(json); e.next();) ++count;
    if (count > 0) append_avro_long(out, count);
    for (Elements e(json); e.next();) {
      stop_if_overdue();
      if (put.sql.kind == TypeKind::map) {
        Arena arena(64);
        store_element(e.key(), key, 0, arena);
        schema::append_avro_bytes(out, key.strings[0]);
      }
      append_element(put.parts[0], e.value());
    }
    append_avro_long(out, 0);
  }

  void append_fields(const AvroPut& record, const std::vector<const Vector*>& values, size_t row) {
    for (const AvroPut& put : record.parts) {
      if (!begin(put, put.type && values[put.index]->null[row])) continue;
      const Vector& v = *values[put.index];
      if (v.type.kind == TypeKind::row)
        append_fields(put, v.fields, row);
      else if (v.type.is_collection())
        append_collection(put, v.strings[row]);
      else
        append_scalar(put, v, row);
    }
  }

  std::string& out;
  const AvroPut* refused = nullptr;
  bool refused_null = false;
};

class AvroWriter final : public RowEncoder {
 public:
  AvroWriter(const AvroFormat& format, const std::vector<RecordField>& fields)
      : events_(format.envelope != Envelope::none) {
    status_ = plan(format, avro_row(fields));
    // Otherwise the plan has checked NOT NULL, and every other value fits.
    may_refuse_ = !status_ || events_ || declared_ || (format.registry && has_nanos(root_));
  }

  Result<std::string> schema_text() const {
    TRY(status_);
    if (declared_) return declared_->text(false);
    TRY_ASSIGN(const schema::SchemaPtr parsed, schema::parse(schema::Kind::avro, derived_->text()));
    return parsed->text(false);
  }

  void append(std::string& out, const std::vector<const Vector*>& values, size_t row) const override {
    write(out, values, row, false);
  }
  void append_change(std::string& out, const std::vector<const Vector*>& values, size_t row,
                     RowKind kind) const override {
    write(out, values, row, kind == RowKind::update_before || kind == RowKind::deletion);
  }
  bool may_refuse() const override { return may_refuse_; }
  std::string refusal(const std::vector<const Vector*>& values, size_t row) const override {
    if (!status_) return status_.error().detail;
    std::string bytes;
    for (int deletes = 0; deletes <= int{events_}; ++deletes) {
      const AvroOutput output = write(bytes, values, row, deletes != 0);
      if (!output.refused) continue;
      return "the Avro schema has " + avro_type_name(*output.refused->type) + " for `" + output.refused->path +
             "`, which cannot hold " + (output.refused_null ? "NULL" : "this value") +
             "; change the query or the schema";
    }
    return {};
  }

 private:
  enum EventField : size_t { before, after, op };

  static bool has_nanos(const AvroPut& put) {
    return (put.sql.is_fine_timestamp() && put.sql.precision > 6) || std::ranges::any_of(put.parts, has_nanos);
  }

  Status plan(const AvroFormat& format, const TableColumn& row) {
    const TableColumn event{.type = kRow,
                            .fields = {{.name = "before", .type = kRow, .fields = row.fields},
                                       {.name = "after", .type = kRow, .fields = row.fields},
                                       {.name = "op", .type = kString}}};
    const TableColumn& whole = events_ ? event : row;
    if (!format.schema.empty()) {
      TRY_ASSIGN(declared_, schema::parse(schema::Kind::avro, format.schema));
    }
    const AvroType& type = declared_ ? avro_root(*declared_) : derived_.emplace(format, whole).root();
    size_t steps = 0;
    if (is_single_value(type, whole) &&
        std::ranges::all_of(type.branches, [&](const AvroType* b) { return is_single_value(*b, whole); })) {
      TRY_ASSIGN(root_.parts.emplace_back(), plan_put(type, row.fields[0], row.fields[0].name, steps));
      is_bare_ = is_bare_payload(type);
    } else {
      TRY_ASSIGN(root_, plan_put(type, whole, "", steps));
    }
    for (AvroPut& record : events_ ? std::span(root_.parts) : std::span(&root_, 1))
      for (AvroPut& put : record.parts)
        if (put.type) put.index = static_cast<size_t>(row.fields[put.index].number);
    return {};
  }

  AvroOutput write(std::string& out, const std::vector<const Vector*>& values, size_t row, bool deletes) const {
    AvroOutput output{out};
    const size_t start = out.size();
    output.begin(root_, false);
    if (!events_) {
      output.append_fields(root_, values, row);
      if (std::string_view bare; is_bare_ && schema::AvroInput(std::string_view(out).substr(start)).take_bytes(bare))
        out.erase(start, out.size() - start - bare.size());
      return output;
    }
    for (const AvroPut& put : root_.parts) {
      if (!output.begin(put, put.type && put.index == (deletes ? after : before))) continue;
      if (put.index != op)
        output.append_fields(put, values, row);
      else if (!append_avro_scalar(out, *put.type, {.bytes = deletes ? "d" : "c"}))
        output.refused = &put;
    }
    return output;
  }

  const bool events_;
  schema::SchemaPtr declared_;
  std::optional<DerivedAvro> derived_;
  AvroPut root_;
  Status status_;
  bool may_refuse_ = false, is_bare_ = false;
};

}  // namespace

std::unique_ptr<RowEncoder> make_avro_writer(const AvroFormat& format, const std::vector<RecordField>& fields) {
  return std::make_unique<AvroWriter>(format, fields);
}

Result<std::string> avro_writer_schema(const AvroFormat& format, const std::vector<RecordField>& fields) {
  return AvroWriter(format, fields).schema_text();
}

}  // namespace weir::processor
