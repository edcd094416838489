#include "processor/formats/protobuf/protobuf_binding.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/name_hint.h"

namespace weir::processor::protobuf {

namespace {

bool scalar_fits(const Field& field, Type type, bool exactly) {
  // Integers, booleans and enums can replace each other, and so can strings and bytes.
  const bool changed = !exactly && (type.is_integer() || type.is_boolean() || type.is_text() || type.is_decimal());
  switch (field.cpp_type()) {
    case Field::CPPTYPE_INT32:
      return changed || (type.is_integer() && type != kBigint);
    case Field::CPPTYPE_UINT32:
      return changed || type.is_integer();
    case Field::CPPTYPE_INT64:
      return changed || type == kBigint;
    case Field::CPPTYPE_UINT64:
      return changed || type == kBigint || (type.is_decimal() && type.scale == 0);
    case Field::CPPTYPE_BOOL:
      return changed || type.is_boolean();
    case Field::CPPTYPE_ENUM:
      return changed || type.is_integer() || type.is_text();
    case Field::CPPTYPE_FLOAT:
      return type.kind == TypeKind::float_ || (!exactly && type == kDouble);
    case Field::CPPTYPE_DOUBLE:
      return type == kDouble;
    default:
      return exactly ? type == (field.type() == Field::TYPE_STRING ? kString : kBytes)
                     : type == kString || type == kBytes;
  }
}

Meaning meaning_for(Type type) {
  if (type.is_any_timestamp()) return Meaning::timestamp;
  return type.is_decimal()             ? Meaning::decimal
         : type == kDate               ? Meaning::date
         : type.kind == TypeKind::time ? Meaning::time
                                       : Meaning::none;
}

struct FieldBinder {
  const RenamedField* renamed;  // null: exactly

  Result<Binding> record(const Message& message, const std::vector<RecordField>& fields) const {
    Binding out{.type = kRow, .message = &message};
    TRY(row(out, fields));
    if (!fields.empty() && std::ranges::none_of(out.parts, &Binding::field))
      return misfit("the message " + std::string(message.full_name()) + " has none of the table's columns");
    return out;
  }

  Status row(Binding& out, const std::vector<RecordField>& fields) const {
    const Message& message = *out.message;
    std::vector<std::string> names;
    for (int i = 0; i < message.field_count(); ++i) {
      names.push_back(std::string(message.field(i)->name()));
      if (message.field(i)->is_required()) out.required.push_back(message.field(i));
    }
    for (const RecordField& f : fields) {
      const Binding absent = lacking(f, out);
      Binding& part = out.parts.emplace_back(absent);
      if (const Field* field = message.FindFieldByName(f.name))
        TRY(value(part, *f.column, *field, field->is_repeated()));
      else if (!renamed)
        return misfit(fmt::format("the message {} has no field for `{}`{}", message.full_name(), part.path,
                                  name_hint(f.name, names)));
      else if (const Field* other = (*renamed)(message, f.name);
               other && std::ranges::count(fields, other->name(), &RecordField::name) == 0 &&
               !value(part, *f.column, *other, other->is_repeated()))
        part = absent;
    }
    for (const Binding& part : out.parts) {
      for (int i = 0; !part.field && i < message.field_count(); ++i) {
        const Field* field = message.field(i);
        if (equals_ignore_case(field->name(), part.name) && std::ranges::count(out.parts, field, &Binding::field) == 0)
          return misfit(fmt::format("the message {} has `{}` instead of `{}`; write the column's name in that case",
                                    message.full_name(), field->name(), part.path));
      }
    }
    return {};
  }

  static Binding lacking(const RecordField& f, const Binding& outer) {
    Binding out{f.name, (outer.path.empty() ? "" : outer.path + ".") + f.name, f.column->type,
                static_cast<size_t>(f.number), outer.parts.size()};
    for (const TableColumn& inner : f.column->fields)
      out.parts.push_back(lacking({inner.name, &inner, inner.number}, out));
    return out;
  }

  Status inner(Binding& outer, const TableColumn& column, const Field& field) const {
    if (column.type.is_collection())
      return misfit("`" + outer.path + "` has collections as elements, and Protobuf has not; put them into a ROW");
    return value(outer.parts.emplace_back(Binding{{}, outer.path, column.type}), column, field, false);
  }

  Status value(Binding& out, const TableColumn& column, const Field& field, bool repeated) const {
    const Type type = column.type;
    const auto wrong = [&] {
      return misfit(fmt::format("`{}` is {}, but the field {} is {}{}; change the type in the table", out.path,
                                type_name(type), field.full_name(), schema::protobuf::label_text(field),
                                schema::protobuf::type_text(field)));
    };
    out.field = &field;
    out.message = field.message_type();
    out.parts.clear();
    if (field.is_map() != (type.kind == TypeKind::map) || (!renamed && repeated != type.is_collection()))
      return wrong();
    if (type.is_collection())
      return inner(out, column.element_column(), field.is_map() ? *out.message->map_value() : field);
    if (!out.message) return scalar_fits(field, type, !renamed) ? Status() : wrong();
    if (type.kind == TypeKind::row) return row(out, fields_of_row(column));
    const Meaning meaning = schema::protobuf::meaning_of(*out.message);
    out.meaning = meaning == Meaning::wrapper ? meaning : meaning_for(type);
    if (meaning == Meaning::wrapper) return inner(out, column, *out.message->field(0));
    return (out.meaning == Meaning::none ? type.is_text() : out.meaning == meaning) ? Status() : wrong();
  }
};

}  // namespace

Error misfit(const std::string& why) { return Error::complete(ErrorCode::invalid_argument, "Protobuf", why); }

std::vector<RecordField> fields_of_row(const TableColumn& row) {
  std::vector<RecordField> out;
  out.reserve(row.fields.size());
  for (const TableColumn& f : row.fields) out.push_back({f.name, &f, f.number});
  return out;
}

Result<Binding> bind_exactly(const schema::Schema& schema, const std::string& message,
                             const std::vector<RecordField>& fields) {
  const File* file = schema::protobuf::file_of(schema);
  if (!file) return misfit("the schema is not Protobuf's; change the table's 'format'");
  TRY_ASSIGN(const Message* found, schema::protobuf::find_message(*file, message));
  return FieldBinder{nullptr}.record(*found, fields);
}

Result<Binding> bind_version(const Message& message, const std::vector<RecordField>& fields,
                             const RenamedField& renamed) {
  return FieldBinder{&renamed}.record(message, fields);
}

}  // namespace weir::processor::protobuf
