#include "processor/formats/avro/avro_types.h"

#include <algorithm>

#include "base/text/json_writer.h"
#include "processor/expr/decimal.h"
#include "processor/formats/avro/avro_format.h"

namespace weir::processor {

using schema::AvroType;

namespace {

AvroType::Kind avro_kind_of(Type sql) {
  using enum AvroType::Kind;
  if (sql.kind == TypeKind::row) return record;
  if (sql.is_collection()) return sql.kind == TypeKind::map ? map : array;
  if (sql.is_float()) return sql.kind == TypeKind::float_ ? float_ : double_;
  if (sql.is_any_timestamp() || sql.kind == TypeKind::bigint || sql.kind == TypeKind::interval) return long_;
  if (sql.is_string()) return sql.is_text() ? string : bytes;
  return sql.is_boolean() ? boolean : int_;
}

/// Without the type of a collection's elements.
Type sql_type_of(const AvroType& type) {
  using enum AvroType::Logical;
  if (type.logical == decimal && type.scale <= kDecimalDigitsMax)
    return {TypeKind::decimal, std::min(type.precision, kDecimalDigitsMax), type.scale};
  if (type.logical == date) return kDate;
  if (type.logical == time) return {TypeKind::time, 3};
  if (type.logical == instant)
    return {type.scale > 3 ? TypeKind::fine_timestamp_ltz : TypeKind::timestamp_ltz, type.scale};
  if (type.logical == local_timestamp)
    return {type.scale > 3 ? TypeKind::fine_timestamp : TypeKind::timestamp, type.scale};
  if (type.logical != none) return kString;
  for (const Type sql : {kBoolean, kInt, kBigint, Type{TypeKind::float_}, kDouble, kBytes, kRow, Type{TypeKind::array},
                         Type{TypeKind::map}})
    if (avro_kind_of(sql) == type.kind) return sql;
  return type.kind == AvroType::Kind::fixed ? kBytes : kString;
}

void write_derived(weir::JsonWriter& out, const AvroType& type) {
  if (!type.branches.empty()) {
    write_derived(out.begin_array().value("null"), type.without_null());
    out.end_array();
    return;
  }
  out.begin_object().field("type", avro_kind_name(type.kind));
  if (type.logical != AvroType::Logical::none) out.field("logicalType", avro_type_name(type));
  if (type.is_decimal()) out.field("precision", type.precision).field("scale", type.scale);
  if (type.element) write_derived(out.key(type.kind == AvroType::Kind::map ? "values" : "items"), *type.element);
  if (type.is_named()) {
    out.field("name", type.name).key("fields").begin_array();
    for (const AvroType::Field& field : type.fields) {
      write_derived(out.begin_object().field("name", field.name).key("type"), *field.type);
      if (!field.type->branches.empty()) out.key("default").null();
      out.end_object();
    }
    out.end_array();
  }
  out.end_object();
}

}  // namespace

TableColumn avro_column(const std::string& name, const AvroType& declared, InferredRows& rows) {
  const AvroType& type = declared.without_null();
  const Type sql = sql_type_of(type);
  if (sql != kRow && !sql.is_collection()) return {name, sql};
  if (!rows.enter(&type, type.element ? 1 : type.fields.size())) return {name, kString};
  std::vector<TableColumn> fields;
  fields.reserve(type.fields.size());
  for (const AvroType::Field& field : type.fields) fields.push_back(avro_column(field.name, *field.type, rows));
  TableColumn out = type.element ? inferred_collection(sql.kind, avro_column("", *type.element, rows))
                                 : inferred_row(fields);
  rows.leave();
  out.name = name;
  return out;
}

TableColumn avro_row(const std::vector<RecordField>& fields) {
  TableColumn row{.type = kRow, .not_null = true};
  for (const RecordField& field : fields) {
    TableColumn& column = row.fields.emplace_back(*field.column);
    column.name = field.name;
    column.number = field.number;
  }
  return row;
}

bool is_single_value(const AvroType& root, const TableColumn& row) {
  return row.fields.size() == 1 && (root.kind != AvroType::Kind::record || root.is_decimal());
}

bool corresponds(const AvroType& type, Type sql) {
  using enum AvroType::Kind;
  const bool plain = type.logical == AvroType::Logical::none, binary = type.kind == bytes || type.kind == fixed;
  if (sql.is_integer()) return type.is_integer() || type.is_real();
  if (sql.is_float()) return type.is_real();
  if (sql.is_any_timestamp()) return type.is_timestamp() || (plain && type.kind == long_);
  if (sql == kDate || sql.kind == TypeKind::time) return plain ? type.is_integer() : sql_type_of(type).kind == sql.kind;
  if (sql.is_decimal()) return type.is_decimal() || (plain && type.kind == bytes);
  if (sql.is_text()) return type.kind == string || type.kind == enum_ || (plain && binary);
  return sql.kind == TypeKind::bytes ? binary : type.kind == avro_kind_of(sql);
}

std::string avro_type_name(const AvroType& type) {
  if (type.is_decimal()) return "decimal";
  return avro_time_name(type).empty() ? type.name : std::string(avro_time_name(type));
}

DerivedAvro::DerivedAvro(const AvroFormat& format, const TableColumn& column)
    : legacy_timestamps_(format.legacy_timestamps), root_(derive(column, "org.apache.flink.avro.generated.record")) {}

AvroType& DerivedAvro::add(AvroType::Kind kind) {
  return types_.emplace_back(AvroType{.kind = kind, .name = std::string(avro_kind_name(kind))});
}

const AvroType* DerivedAvro::derive(const TableColumn& column, const std::string& name) {
  using enum AvroType::Logical;
  const Type sql = column.type;
  AvroType& type = add(avro_kind_of(sql));
  if (sql.is_decimal()) {
    type.logical = decimal;
    type.precision = sql.precision;
    type.scale = sql.scale;
  }
  if (sql == kDate) type.logical = date;
  if (sql.kind == TypeKind::time) {
    type.logical = time;
    type.scale = 3;
  }
  if (sql.is_any_timestamp()) {
    type.logical = sql.is_instant() || (legacy_timestamps_ && sql.is_timestamp()) ? instant : local_timestamp;
    type.scale = sql.is_timestamp() ? 3 : sql.precision > 6 ? 9 : 6;
  }
  if (sql.is_collection()) type.element = derive(column.element_column(), name);
  if (type.is_named())
    for (type.name = name; !names_.insert(type.name).second;) type.name += '_';  // `a`.`b` and `a_b`
  for (const TableColumn& field : column.fields) {
    type.positions[field.name] = type.fields.size();
    type.fields.push_back({field.name, derive(field, name + '_' + field.name)});
  }
  if (column.not_null) return &type;
  AvroType& nullable = add(AvroType::Kind::union_);
  nullable.branches = {&add(AvroType::Kind::null), &type};
  return &nullable;
}

std::string DerivedAvro::text() const {
  weir::JsonWriter out;
  write_derived(out, *root_);
  return out.take();
}

}  // namespace weir::processor
