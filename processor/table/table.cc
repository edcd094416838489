#include "processor/table/table.h"

#include <algorithm>
#include <utility>

#include "base/util/check.h"

namespace weir::processor {

namespace {

void add_types(const std::vector<TableColumn>& fields, std::vector<Type>& out) {
  for (const TableColumn& f : fields) {
    CHECK(f.number >= 0, "a field of a ROW has no number", f.name);
    auto n = static_cast<size_t>(f.number);
    if (out.size() <= n) out.resize(n + 1);
    out[n] = f.type;
    add_types(f.fields, out);
  }
}

/// The type in which a column is read. A METADATA column may be declared with another type, to which it is cast.
Type metadata_type(const TableColumn& column) {
  switch (column.metadata) {
    case Metadata::topic:
    case Metadata::timestamp_type:
      return kString;
    case Metadata::partition:
    case Metadata::leader_epoch:
      return kInt;
    case Metadata::offset:
      return kBigint;
    case Metadata::timestamp:
      return kTimestampLtz3;
    default:
      return column.type;
  }
}

std::vector<RecordField> fields_named(const std::vector<TableColumn>& columns, const std::vector<std::string>& names,
                                      size_t prefix_size) {
  std::vector<RecordField> out;
  for (const std::string& name : names)
    for (size_t c = 0; c < columns.size(); ++c)
      if (columns[c].name == name) out.push_back({name.substr(prefix_size), &columns[c], static_cast<int>(c)});
  return out;
}

}  // namespace

bool same_shape(const TableColumn& a, const TableColumn& b) {
  if (a.type != b.type || a.fields.size() != b.fields.size() || !a.element != !b.element) return false;
  for (size_t f = 0; f < a.fields.size(); ++f)
    if (a.fields[f].name != b.fields[f].name || !same_shape(a.fields[f], b.fields[f])) return false;
  return !a.element || same_shape(*a.element, *b.element);
}

TableColumn TableColumn::element_column() const {
  if (element) return *element;
  TableColumn out;
  out.type = type.element_type();
  out.not_null = elements_not_null;
  return out;
}

const RegistryOptions* registry_of(const Format& format) {
  if (const auto* protobuf = std::get_if<ProtobufFormat>(&format)) return &protobuf->registry;
  const auto* avro = std::get_if<AvroFormat>(&format);
  return avro && avro->registry ? &*avro->registry : nullptr;
}

RegistryOptions* registry_of(Format& format) {
  return const_cast<RegistryOptions*>(registry_of(std::as_const(format)));
}

const char* format_name(const Format& format) {
  if (const auto* json = std::get_if<JsonFormat>(&format))
    return json->lines                         ? "log"
           : json->envelope == Envelope::none  ? (json->prefixed ? "json-registry" : "json")
           : json->envelope == Envelope::canal ? "canal-json"
                                               : "debezium-json";
  if (const auto* avro = std::get_if<AvroFormat>(&format))
    return !avro->registry ? "avro" : avro->envelope == Envelope::none ? "avro-confluent" : "debezium-avro-confluent";
  if (std::holds_alternative<ProtobufFormat>(format)) return "protobuf";
  return std::holds_alternative<CsvFormat>(format) ? "csv" : "raw";
}

Envelope Table::envelope() const {
  if (const auto* avro = std::get_if<AvroFormat>(&format)) return avro->envelope;
  const auto* json = std::get_if<JsonFormat>(&format);
  return json ? json->envelope : Envelope::none;
}

bool Table::continues_lines() const {
  const auto* json = std::get_if<JsonFormat>(&format);
  return joins_lines() || (json && json->lines && json->lines->has_times);
}

bool Table::joins_lines() const {
  const auto* json = std::get_if<JsonFormat>(&format);
  return json && json->lines && json->lines->kind == LineFormat::Kind::two_line;
}

bool Table::logs_changes() const {
  return !upsert && (envelope() != Envelope::none || has_connector("print") || has_connector("blackhole"));
}

std::vector<RecordField> Table::value_fields() const {
  std::vector<RecordField> out;
  for (size_t c = 0; c < columns.size(); ++c)
    if (!columns[c].computed && columns[c].metadata == Metadata::none &&
        (value_has_key || std::find(key_columns.begin(), key_columns.end(), columns[c].name) == key_columns.end()))
      out.push_back({columns[c].name, &columns[c], static_cast<int>(c)});
  return out;
}

std::vector<RecordField> Table::key_fields() const { return fields_named(columns, key_columns, key_prefix.size()); }

std::vector<RecordField> Table::primary_key_fields() const { return fields_named(columns, primary_key, 0); }

std::vector<RecordField> Table::partition_fields() const { return fields_named(columns, partition_columns, 0); }

std::vector<RecordField> Table::file_fields() const {
  std::vector<RecordField> out = value_fields();
  std::erase_if(out, [this](const RecordField& f) { return std::ranges::count(partition_columns, f.name) > 0; });
  return out;
}

std::vector<Type> Table::value_types() const {
  std::vector<Type> out;
  for (const TableColumn& c : columns) out.push_back(metadata_type(c));
  for (const TableColumn& c : columns) add_types(c.fields, out);
  return out;
}

}  // namespace weir::processor
