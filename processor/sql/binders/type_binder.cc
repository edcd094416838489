#include "processor/sql/binders/type_binder.h"

#include <algorithm>
#include <functional>

#include "processor/expr/decimal.h"
#include "processor/expr/text.h"
#include "processor/sql/binders/expr_binder.h"
#include "processor/sql/syntax/other_dialects.h"
#include "processor/typing/coercion.h"
#include "processor/typing/exact_types.h"

namespace weir::processor {

namespace {

constexpr int64_t kMillisDigits = 3, kNanosDigits = 9;

Result<Type> bind_decimal(const ast::TypeName& t) {
  int64_t precision = t.arguments.empty() ? 10 : t.arguments[0], scale = t.arguments.size() > 1 ? t.arguments[1] : 0;
  if (precision < 1 || precision > kDecimalDigitsMax || scale > precision || t.arguments.size() > 2)
    return sql_error(t.at, "DECIMAL(precision, scale) has 1 to 38 digits, of which `scale` stand behind the point");
  return Type{TypeKind::decimal, static_cast<int32_t>(precision), static_cast<int32_t>(scale)};
}

Result<Type> bind_time(const ast::TypeName& t, TypeKind kind, int64_t precision) {
  if (!t.arguments.empty()) precision = t.arguments[0];
  if (kind == TypeKind::time && precision > kMillisDigits)
    return sql_error(t.at, "TIME(" + std::to_string(precision) + ") is not supported; write TIME(3), milliseconds");
  if (precision > kNanosDigits) return sql_error(t.at, t.name + " has at most 9 digits, nanoseconds");
  if (precision > kMillisDigits)
    kind = kind == TypeKind::timestamp ? TypeKind::fine_timestamp : TypeKind::fine_timestamp_ltz;
  return Type{kind, static_cast<int32_t>(precision)};
}

/// ARRAY<T>, MAP<STRING, T>
Result<Type> bind_collection(const ast::TypeName& t) {
  bool map = t.name == "MAP";
  if (t.parts.size() != (map ? 2u : 1u))
    return sql_error(t.at, map ? "MAP is written MAP<STRING, type>" : "ARRAY is written ARRAY<type>");
  if (map) {
    TRY_ASSIGN(Type key, bind_type(t.parts[0]));
    if (!key.is_text()) return sql_error(t.parts[0].at, "the keys of a MAP are STRING, as in JSON");
  }
  TRY_ASSIGN(Type element, bind_type(t.parts.back()));
  return Type::collection_of(map ? TypeKind::map : TypeKind::array, element.is_nested() ? Type{element.kind} : element);
}

/// An expression that gives the same JSON as a value of whatever type is wanted.
using JsonAs = std::function<ExprPtr(Type)>;

/// The value in some JSON: for a ROW, all its fields.
ExprPtr value_in_json(const JsonAs& json, const TableColumn& shape) {
  if (shape.type.kind != TypeKind::row) {
    auto value = std::make_shared<Expr>(*json(shape.type));
    value->element = shape.element;
    return value;
  }
  std::vector<std::string> names;
  std::vector<ExprPtr> fields;
  for (const TableColumn& f : shape.fields) {
    names.push_back(f.name);
    JsonAs field = [&](Type type) {
      ExprPtr object = json(Type::collection_of(TypeKind::map, type));
      return make_call(Op::item, type, {std::move(object), make_string(f.name)});
    };
    fields.push_back(value_in_json(field, f));
  }
  return make_row(json(kRow), std::move(names), std::move(fields));
}

TableColumn shape_of_element(const Expr& collection) {
  TableColumn column;
  column.type = collection.type, column.element = collection.element;
  return column.element_column();
}

}  // namespace

Result<Type> bind_type(const ast::TypeName& t) {
  const std::string& n = t.name;
  auto plain = [&](TypeKind k) -> Result<Type> {
    if (!t.arguments.empty()) return sql_error(t.at, n + " takes no argument");
    return Type{k};
  };
  if (!t.parts.empty() && n != "ROW" && n != "ARRAY" && n != "MAP" && n != "MULTISET")
    return sql_error(t.at, n + " has no parts in angle brackets");
  if (n == "BIGINT") return plain(TypeKind::bigint);
  if (n == "INT" || n == "INTEGER") return plain(TypeKind::integer);
  if (n == "SMALLINT") return plain(TypeKind::smallint);
  if (n == "TINYINT") return plain(TypeKind::tinyint);
  if (n == "DOUBLE") return plain(TypeKind::double_);
  if (n == "FLOAT" || n == "REAL") return plain(TypeKind::float_);
  if (n == "BOOLEAN") return plain(TypeKind::boolean);
  if (n == "STRING") return plain(TypeKind::string);
  if (n == "VARCHAR" || n == "CHAR") return kString;  // the length is not enforced, as in Flink's JSON format
  if (n == "BYTES") return plain(TypeKind::bytes);
  if (n == "VARBINARY" || n == "BINARY") return kBytes;  // likewise
  if (n == "DATE") return plain(TypeKind::date);
  if (n == "TIME") return bind_time(t, TypeKind::time, 0);
  if (n == "TIMESTAMP") return bind_time(t, TypeKind::timestamp, 6);
  if (n == "TIMESTAMP_LTZ") return bind_time(t, TypeKind::timestamp_ltz, 6);
  if (n == "DECIMAL" || n == "NUMERIC" || n == "DEC") return bind_decimal(t);
  if (n == "ROW") return plain(TypeKind::row);
  if (n == "ARRAY" || n == "MAP") return bind_collection(t);
  if (n == "MULTISET") {
    if (t.parts.size() != 1) return sql_error(t.at, "MULTISET is written MULTISET<STRING>");
    TRY_ASSIGN(Type element, bind_type(t.parts[0]));
    if (!element.is_text())
      return sql_error(t.parts[0].at, "the elements of a MULTISET are STRING, as the keys of JSON");
    return Type::collection_of(TypeKind::map, kInt);
  }
  if (const std::string_view instead = instead_of_type(n); !instead.empty())
    return sql_error(t.at, "unknown type `" + n + "`; Flink SQL has " + std::string(instead));
  return sql_error(t.at, "unknown type `" + n + "`" +
                             name_hint(n, {"BIGINT", "INT", "SMALLINT", "TINYINT", "DOUBLE", "FLOAT", "BOOLEAN",
                                           "STRING", "VARCHAR", "BYTES", "DATE", "TIME", "DECIMAL", "TIMESTAMP",
                                           "TIMESTAMP_LTZ", "ROW", "ARRAY", "MAP"}));
}

Result<TableColumn> bind_column(const ast::Name& name, const ast::TypeName& type, int& next_number) {
  TableColumn out;
  out.name = name.text;
  TRY_ASSIGN(out.type, bind_type(type));
  out.not_null = type.not_null;
  out.elements_not_null = out.type.is_collection() && !type.parts.empty() && type.parts.back().not_null;
  for (size_t i = 0; i < type.field_names.size(); ++i) {
    const ast::Name& field = type.field_names[i];
    for (const TableColumn& other : out.fields)
      if (other.name == field.text) return sql_error(field.at, "field `" + field.text + "` is there twice");
    int number = next_number++;
    TRY_ASSIGN(TableColumn inner, bind_column(field, type.parts[i], next_number));
    inner.number = number;
    out.fields.push_back(std::move(inner));
  }
  if (out.type.is_collection() && out.type.element_type().is_nested()) {
    int next_inside = 1;
    TRY_ASSIGN(TableColumn element, bind_column({"", name.at}, type.parts.back(), next_inside));
    element.number = 0;
    out.element = std::make_shared<const TableColumn>(std::move(element));
  }
  return out;
}

namespace {

/// KafkaDynamicSource.ReadableMetadata
constexpr struct {
  const char* key;
  Metadata metadata;
  Type type;
} kMetadata[] = {{"topic", Metadata::topic, kString},
                 {"partition", Metadata::partition, kInt},
                 {"headers", Metadata::headers, {TypeKind::map, 0, 0, TypeKind::bytes}},
                 {"leader-epoch", Metadata::leader_epoch, kInt},
                 {"offset", Metadata::offset, kBigint},
                 {"timestamp", Metadata::timestamp, kTimestampLtz3},
                 {"timestamp-type", Metadata::timestamp_type, kString}};

}  // namespace

Status bind_metadata(const ast::Name& key, TableColumn& column) {
  std::vector<std::string> keys;
  for (const auto& m : kMetadata) {
    keys.push_back(m.key);
    if (key.text != m.key) continue;
    column.metadata = m.metadata;
    if (m.metadata != Metadata::headers) {
      auto value = exact_cast(make_column(0, m.type), column.type, false, key.at);
      if (value) return {};
    } else if (column.type.kind == TypeKind::map &&
               (column.type.element == TypeKind::bytes || column.type.element == TypeKind::string)) {
      return {};
    }
    return sql_error(key.at,
                     "the metadata '" + key.text + "' is " + type_name(m.type) + ", not " + type_name(column.type));
  }
  std::string list;
  for (const std::string& k : keys) list += (list.empty() ? "'" : ", '") + k + "'";
  return sql_error(key.at, "records have no metadata '" + key.text + "'; there are " + list);
}

ExprPtr column_value(const TableColumn& column, int number) {
  for (const auto& m : kMetadata)
    if (column.metadata == m.metadata && m.metadata != Metadata::headers)
      return *exact_cast(make_column(number, m.type), column.type, false, {});  // bind_metadata() has tried it
  if (column.type.kind != TypeKind::row) {
    Expr value = *make_column(number, column.type);
    value.element = column.element;
    return std::make_shared<Expr>(std::move(value));
  }
  std::vector<std::string> names;
  std::vector<ExprPtr> fields;
  for (const TableColumn& f : column.fields) {
    names.push_back(f.name);
    fields.push_back(column_value(f, f.number));
  }
  return make_row(make_column(number, column.type), std::move(names), std::move(fields));
}

ExprPtr null_like(const Expr& value) {
  if (value.op != Op::row) return make_null(value.type);
  std::vector<ExprPtr> fields;
  for (size_t f = 1; f < value.args.size(); ++f) fields.push_back(null_like(*value.args[f]));
  return make_row(make_null(kRow), value.names, std::move(fields));
}

ExprPtr unnested_value(const Expr& collection, int column, Type& type) {
  const TableColumn shape = shape_of_element(collection);
  if (shape.type.kind == TypeKind::row) type = Type::collection_of(TypeKind::map, kString);
  auto json = [&](Type as) {
    ExprPtr value = make_column(column, as);
    if (as != kRow) return value;
    ExprPtr missing = make_call(Op::is_null, kBoolean, {make_column(column, type)});
    return make_call(Op::case_, kRow, {std::move(missing), make_null(kRow), make_integer(0, kRow)});
  };
  return value_in_json(json, shape);
}

Result<ExprPtr> field_of(const Expr& value, const std::string& name, Position at) {
  if (value.op != Op::row) return sql_error(at, "`." + name + "` needs a ROW, found " + type_name(value.type));
  for (size_t i = 0; i < value.names.size(); ++i)
    if (value.names[i] == name) return value.args[i + 1];
  return sql_error(at, "the ROW has no field `" + name + "`" + name_hint(name, value.names));
}

Result<ExprPtr> item_of(const ExprPtr& value, ExprPtr key, Position at) {
  bool array = value->type.kind == TypeKind::array;
  if (!array && value->type.kind != TypeKind::map)
    return sql_error(at, "[…] needs an ARRAY or a MAP, found " + type_name(value->type));
  if (array ? !key->type.is_integer() : !key->type.is_text())
    return sql_error(at, array ? "an ARRAY is read by position: a[1]" : "a MAP is read by key: m['key']");
  if (array && key->op == Op::literal && key->integer < 1)
    return sql_error(at, "the positions of an ARRAY begin with 1");
  return value_in_json([&](Type as) { return make_call(Op::item, as, {value, key}); }, shape_of_element(*value));
}

}  // namespace weir::processor
