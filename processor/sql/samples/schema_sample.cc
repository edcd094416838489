#include "processor/sql/samples/schema_sample.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/schema/avro_binary.h"
#include "base/text/printable.h"
#include "processor/formats/avro/avro_reader_schema.h"
#include "processor/formats/json/json_schema_columns.h"
#include "processor/formats/protobuf/protobuf_format.h"
#include "processor/sql/syntax/table_names.h"

namespace weir::processor {
namespace {

constexpr size_t kSampledIdsMax = 64;       // the most frequent ones are looked up
constexpr size_t kSampledMessagesMax = 32;  // The limit is for each schema.

bool has_plain_names(const TableColumn& column) {
  const auto is_plain = [](const TableColumn& field) { return !field.name.empty() && has_plain_names(field); };
  return printable(column.name) == column.name && std::ranges::all_of(column.fields, is_plain) &&
         (!column.element || has_plain_names(*column.element));
}

std::string type_to_declare(const TableColumn& column) {
  if (column.type.is_collection())
    return (column.type.kind == TypeKind::map ? "MAP<STRING, " : "ARRAY<") + type_to_declare(column.element_column()) +
           ">";
  std::vector<std::string> fields;
  fields.reserve(column.fields.size());
  for (const TableColumn& f : column.fields) fields.push_back(quoted_name(f.name) + " " + type_to_declare(f));
  return fields.empty() ? type_name(column.type) : fmt::format("ROW<{}>", fmt::join(fields, ", "));
}

/// The bytes that name the message if the payload is Protobuf: a count, and that many indexes.
std::string message_indexes(std::string_view payload) {
  schema::AvroInput in(payload);  // whose numbers have the same encoding
  int64_t left = 0;
  if (!in.take_long(left) || left > schema::kDepthMax) return {};
  for (int64_t index = 0; left > 0 && in.take_long(index);) --left;
  return std::string(payload.substr(0, payload.size() - in.bytes_left()));
}

/// The schemas of a topic's records. They are added from the newest, which decides the format, to the oldest.
class TopicSchemas {
 public:
  void add(const schema::SchemaPtr& one, const std::vector<std::string_view>& payloads) {
    if (!newest_.empty() && one->kind() != newest_[0]->kind()) return;
    const bool is_older = std::ranges::any_of(newest_, [&](const auto& newer) { return replaces(*newer, *one); });
    (is_older ? older_ : newest_).push_back(one);
    if (one->kind() == schema::Kind::json && !is_older) add_columns(json_schema_columns(*one));
    if (one->kind() != schema::Kind::protobuf) return;
    for (const std::string_view payload : payloads)
      if (messages_.insert(message_indexes(payload)).second || !is_older) add_columns(protobuf_columns(*one, payload));
  }

  SchemaColumns columns() const {
    if (newest_.empty()) return {};
    const schema::Kind kind = newest_[0]->kind();
    if (kind != schema::Kind::avro) return {kind == schema::Kind::json ? "json-registry" : "protobuf", declared(own_)};
    AvroReading reading = avro_reading(newest_, older_);
    return {"avro-confluent", declared(reading.columns), std::move(reading.schema)};
  }

 private:
  /// Whether the two are versions of one type of record.
  static bool replaces(const schema::Schema& newer, const schema::Schema& older) {
    return (newer.kind() == schema::Kind::avro && avro_root(newer).name == avro_root(older).name) ||
           newer.obstacles_to_reading(older).empty();
  }

  static std::vector<SchemaColumns::Column> declared(const std::vector<TableColumn>& columns) {
    std::vector<SchemaColumns::Column> out;
    for (const TableColumn& column : columns)
      if (has_plain_names(column)) out.push_back({column.name, type_to_declare(column)});
    return out;
  }

  void add_columns(const std::vector<TableColumn>& columns) {
    for (const TableColumn& column : columns)
      if (!column.name.empty() && names_.insert(column.name).second) own_.push_back(column);
  }

  std::vector<schema::SchemaPtr> newest_, older_;
  // These three are for Protobuf and JSON Schema.
  std::vector<TableColumn> own_;
  std::set<std::string> names_, messages_;
};

}  // namespace

void SchemaSample::add(std::string_view bytes) {
  ++count_;
  const auto id = schema::id_in_prefix(bytes);
  if (!id || *id <= 0) return;  // small numbers of eight bytes begin with five zeros
  ++with_id_;
  Seen& seen = ids_[*id];
  ++seen.count;
  const std::string_view payload = bytes.substr(schema::kPrefixBytes);
  if (seen.payloads.size() < kSampledMessagesMax) seen.payloads.try_emplace(message_indexes(payload), payload);
}

std::vector<schema::SchemaId> SchemaSample::ids_by_age(schema::Registry& registry, const std::string& subject) const {
  std::vector<schema::SchemaId> ids;
  ids.reserve(ids_.size());
  for (const auto& [id, seen] : ids_) ids.push_back(id);
  std::ranges::sort(ids, std::greater(), [this](schema::SchemaId id) { return std::pair(ids_.at(id).count, id); });
  ids.resize(std::min(ids.size(), kSampledIdsMax));
  // The last version has a lower id than the others if another subject had its schema first.
  schema::SchemaId last = 0;
  if (ids.size() > 1)
    if (const auto version = registry.latest(subject)) last = version->id;
  std::ranges::sort(ids, std::greater(), [&](schema::SchemaId id) { return std::pair(id == last, id); });
  return ids;
}

Result<SchemaColumns> SchemaSample::columns(schema::Registry& registry, const std::string& subject) const {
  TopicSchemas schemas;
  if (count_ == 0) {
    if (const auto last = registry.latest(subject)) schemas.add(last->schema, {""});
    return schemas.columns();
  }
  if (2 * with_id_ < count_) return SchemaColumns();
  for (const schema::SchemaId id : ids_by_age(registry, subject)) {
    const auto found = registry.by_id(id);
    std::vector<std::string_view> payloads;
    for (const auto& [message, payload] : ids_.at(id).payloads)
      if (found && (*found)->to_json(payload)) payloads.emplace_back(payload);
    if (!payloads.empty()) schemas.add(*found, payloads);
    if (found || found.code() == ErrorCode::not_found || found.code() == ErrorCode::topic_authorization_failed)
      continue;
    return Error::complete(
        ErrorCode::request_timed_out, "sql",
        fmt::format("the columns are those of schema {}, which cannot be read now: {}", id, found.error().message()));
  }
  return schemas.columns();
}

}  // namespace weir::processor
