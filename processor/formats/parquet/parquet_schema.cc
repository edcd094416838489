#include "processor/formats/parquet/parquet_schema.h"

#include <cmath>
#include <optional>

#include <fmt/format.h>

#include "base/text/characters.h"
#include "base/text/json_text.h"
#include "processor/formats/parquet/parquet_writer.h"
#include "processor/formats/parquet/thrift_struct.h"
#include "processor/table/table.h"

namespace weir::processor {
namespace {

/// Builds the schema depth first, as LogicalTypes.md of apache/parquet-format lays out lists and maps.
class ParquetSchemaBuilder {
 public:
  ParquetSchema build(const std::vector<RecordField>& fields, const ParquetOptions& options) {
    out_.options = options;
    out_.elements.push_back(ThriftStruct().binary(4, "schema").i32(5, fields.size()).bytes());
    std::vector<TableColumn> columns;
    for (const RecordField& field : fields) columns.emplace_back(*field.column).name = field.name;
    const std::string spark = add_fields(columns, {}, out_.columns);
    if (tells_spark_) out_.spark_schema = spark;
    return std::move(out_);
  }

 private:
  using Physical = ParquetLeaf::Physical;
  using Unit = ParquetOptions::Timestamps;
  // FieldRepetitionType, ConvertedType and the fields of LogicalType in parquet.thrift.
  enum class Occurs : uint8_t { required, optional, repeated };
  enum class Converted : uint8_t {
    utf8 = 0,
    map = 1,
    list = 3,
    decimal = 5,
    date = 6,
    millis = 9,
    micros = 10,
    int8 = 15,
    int16 = 16
  };
  enum class Logical : uint8_t { none, string, map, list, decimal = 5, date, time, timestamp, integer = 10 };

  struct Annotation {
    std::optional<Converted> converted{};  // for old readers
    Logical logical{};
    ThriftStruct details{};
  };
  struct Form {
    Physical physical;
    size_t width;
    std::string spark;
    Annotation annotation{};
  };

  static ThriftStruct time_details(bool is_instant, Unit unit) {
    return ThriftStruct().flag(1, is_instant).nested(2, ThriftStruct().nested(static_cast<int>(unit), {}));
  }

  /// Only INT96 holds the nanoseconds of all years, and Spark reads it as a timestamp.
  Unit unit_of(Type type) const {
    if (out_.options.timestamps != Unit::by_precision) return out_.options.timestamps;
    return type.precision <= 3 ? Unit::millis : type.precision <= 6 ? Unit::micros : Unit::int96;
  }

  Form timestamp_form(Type type) {
    const Unit unit = unit_of(type);
    if (unit == Unit::int96) return {Physical::int96, 12, "timestamp"};
    Annotation annotation{{}, Logical::timestamp, time_details(type.is_instant(), unit)};
    if (unit == Unit::nanos) {
      tells_spark_ = true;
      return {Physical::int64, 8, "long", annotation};
    }
    annotation.converted = unit == Unit::millis ? Converted::millis : Converted::micros;
    return {Physical::int64, 8, type.is_instant() ? "timestamp" : "timestamp_ntz", annotation};
  }

  Form form_of(Type type) {
    switch (type.kind) {
      case TypeKind::boolean:
        return {Physical::boolean, 1, "boolean"};
      case TypeKind::tinyint:
        return {Physical::int32, 4, "byte", {Converted::int8, Logical::integer, ThriftStruct().i8(1, 8).flag(2, true)}};
      case TypeKind::smallint:
        return {
            Physical::int32, 4, "short", {Converted::int16, Logical::integer, ThriftStruct().i8(1, 16).flag(2, true)}};
      case TypeKind::integer:
        return {Physical::int32, 4, "integer"};
      case TypeKind::float_:
        return {Physical::float32, 4, "float"};
      case TypeKind::double_:
        return {Physical::float64, 8, "double"};
      case TypeKind::string:
        return {Physical::bytes, 0, "string", {Converted::utf8, Logical::string}};
      case TypeKind::bytes:
        return {Physical::bytes, 0, "binary"};
      case TypeKind::date:
        return {Physical::int32, 4, "date", {Converted::date, Logical::date}};
      case TypeKind::time:
        tells_spark_ = true;
        return {Physical::int32, 4, "integer", {{}, Logical::time, time_details(false, Unit::millis)}};
      case TypeKind::decimal:
        return {Physical::fixed,
                static_cast<size_t>(std::ceil((type.precision * std::log2(10.0) + 1) / 8)),
                fmt::format("decimal({},{})", type.precision, type.scale),
                {Converted::decimal, Logical::decimal, ThriftStruct().i32(1, type.scale).i32(2, type.precision)}};
      default:
        return type.is_any_timestamp() ? timestamp_form(type) : Form{Physical::int64, 8, "long"};
    }
  }

  /// `place` has the path and the levels of a group, and gets those of its member.
  static void descend(ParquetLeaf& place, std::string_view name, Occurs occurs) {
    CHECK(place.definition_max < UINT8_MAX, "parquet_options() limits the depth of types");
    append_decoded(place.path.emplace_back(), name);
    place.definition_max += occurs != Occurs::required;
    place.repetition_max += occurs == Occurs::repeated;
  }

  void add_element(const ParquetLeaf& place, Occurs occurs, size_t members, const Annotation& annotation, Type type) {
    ThriftStruct element;
    if (members == 0) element.i32(1, place.physical);
    if (type.is_decimal()) element.i32(2, place.width);
    element.i32(3, occurs).binary(4, place.path.back());
    if (members > 0) element.i32(5, members);
    if (annotation.converted) element.i32(6, *annotation.converted);
    if (type.is_decimal()) element.i32(7, type.scale).i32(8, type.precision);
    if (annotation.logical != Logical::none)
      element.nested(10, ThriftStruct().nested(static_cast<int>(annotation.logical), annotation.details));
    out_.elements.push_back(element.bytes());
  }

  /// Returns the type in Spark's JSON, as the next two do.
  std::string add_fields(const std::vector<TableColumn>& fields, const ParquetLeaf& place,
                         std::vector<ParquetNode>& nodes) {
    std::string spark;
    for (const TableColumn& field : fields)
      spark += fmt::format(R"(,{{"name":{},"type":{},"nullable":true,"metadata":{{}}}})", json_text(field.name),
                           add(field.name, field, place, nodes));
    return R"({"type":"struct","fields":[)" + spark.substr(1) + "]}";
  }

  std::string add_collection(const TableColumn& column, ParquetLeaf& place, std::vector<ParquetNode>& nodes) {
    const bool is_map = column.type.kind == TypeKind::map;
    add_element(place, Occurs::optional, 1,
                is_map ? Annotation{Converted::map, Logical::map} : Annotation{Converted::list, Logical::list},
                column.type);
    descend(place, is_map ? "key_value" : "list", Occurs::repeated);
    add_element(place, Occurs::repeated, is_map ? 2 : 1, {}, column.type);
    if (is_map) add("key", {.type = kString}, place, nodes, Occurs::required);
    return (is_map ? R"({"type":"map","keyType":"string","valueContainsNull":true,"valueType":)"
                   : R"({"type":"array","containsNull":true,"elementType":)") +
           add(is_map ? "value" : "element", column.element_column(), place, nodes) + '}';
  }

  std::string add(const std::string& name, const TableColumn& column, ParquetLeaf place,
                  std::vector<ParquetNode>& nodes, Occurs occurs = Occurs::optional) {
    descend(place, name, occurs);
    ParquetNode node{column.type, name, place.definition_max, place.repetition_max, out_.leaves.size()};
    std::string spark;
    if (column.type.is_collection()) {
      spark = add_collection(column, place, node.parts);
    } else if (column.type.kind == TypeKind::row) {
      add_element(place, occurs, column.fields.size(), {}, column.type);
      spark = add_fields(column.fields, place, node.parts);
    } else {
      const Form form = form_of(column.type);
      place.physical = form.physical;
      place.width = form.width;
      place.is_text = column.type.is_text();
      place.unit = unit_of(column.type);
      add_element(place, occurs, 0, form.annotation, column.type);
      out_.leaves.push_back(std::move(place));
      spark = json_text(form.spark);
    }
    node.end_leaf = out_.leaves.size();
    nodes.push_back(std::move(node));
    return spark;
  }

  ParquetSchema out_;
  bool tells_spark_ = false;
};

}  // namespace

std::shared_ptr<const ParquetSchema> make_parquet_schema(const std::vector<RecordField>& fields,
                                                         const ParquetOptions& options) {
  return std::make_shared<const ParquetSchema>(ParquetSchemaBuilder().build(fields, options));
}

}  // namespace weir::processor
