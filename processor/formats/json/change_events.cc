#include "processor/formats/json/change_events.h"

#include <algorithm>
#include <map>
#include <utility>

#include <re2/re2.h>

#include "processor/expr/text.h"
#include "processor/expr/time_range.h"
#include "processor/formats/debezium_rule.h"

namespace weir::processor {

namespace {

constexpr size_t kEventSchemasMax = 16, kEventSchemaBytesMax = 1 << 20;  // that a decoder remembers

/// The objects of a well-formed array; nothing if the text is anything else.
std::optional<std::vector<std::string_view>> json_objects(std::string_view text) {
  JsonReader in(text);
  if (!in.accept('[')) return std::nullopt;
  std::vector<std::string_view> out;
  while (!in.accept(']')) {
    in.accept(',');
    if (!out.emplace_back(in.raw_value()).starts_with('{')) return std::nullopt;
  }
  return out;
}

JsonReader::Value json_value_of(std::string_view text) {
  JsonReader::Value value;
  return JsonReader(text).value(value) ? value : JsonReader::Value();
}

}  // namespace

std::vector<EventMetadata> event_metadata(Envelope envelope) {
  constexpr Type kTexts{TypeKind::map, 0, 0, TypeKind::string};
  std::vector<EventMetadata> all = {
      {Envelope::debezium, "ingestion-timestamp", "", "ts_ms", kTimestampLtz3},
      {Envelope::debezium, "source.timestamp", "source", "ts_ms", kTimestampLtz3},
      {Envelope::debezium, "source.database", "source", "db", kString},
      {Envelope::debezium, "source.schema", "source", "schema", kString},
      {Envelope::debezium, "source.table", "source", "table", kString},
      {Envelope::debezium, "source.properties", "", "source", kTexts},
      {Envelope::debezium, "schema", "", "schema", kString},
      {Envelope::canal, "database", "", "database", kString},
      {Envelope::canal, "table", "", "table", kString},
      {Envelope::canal, "sql-type", "", "sqlType", {TypeKind::map, 0, 0, TypeKind::integer}},
      {Envelope::canal, "pk-names", "", "pkNames", {TypeKind::array, 0, 0, TypeKind::string}},
      {Envelope::canal, "ingestion-timestamp", "", "ts", kTimestampLtz3},
      {Envelope::canal, "event-timestamp", "", "es", kTimestampLtz3},
  };
  std::erase_if(all, [&](const EventMetadata& m) { return m.envelope != envelope; });
  return all;
}

/// The members of a JSON object, each as the text of its value.
struct ChangeDecoder::Members {
  /// Most of an event is its schema. One that is `known` is only compared.
  explicit Members(std::string_view text, std::span<const KnownSchema> known = {}) {
    constexpr std::string_view kFirst = R"({"schema":)";
    for (const KnownSchema& schema : known) {
      if (!text.starts_with(kFirst) || !text.substr(kFirst.size()).starts_with(schema.text)) continue;
      all["schema"] = schema.text;
      text.remove_prefix(kFirst.size() + schema.text.size());
      break;
    }
    JsonReader in(text);
    if (all.empty() && !in.accept('{')) return;
    std::string name;
    while (!(is_object = in.accept('}'))) {
      if ((!all.empty() && !in.accept(',')) || !in.name(name)) return;
      if ((all[name] = in.raw_value()).empty()) return;
    }
  }
  /// Empty if there is none.
  std::string_view operator[](std::string_view name) const {
    const auto member = all.find(name);
    return member == all.end() ? std::string_view() : member->second;
  }

  bool is_object = false;
  std::map<std::string, std::string_view, std::less<>> all;
};

ChangeDecoder::ChangeDecoder(const Table& table, size_t value_count, const std::vector<int>& wanted)
    : format_(std::get<JsonFormat>(table.format)),
      key_(table.source.gives_old_rows ? std::vector<std::string>() : table.primary_key),
      finds_old_rows_(!table.primary_key.empty() && !format_.plain_events),
      rows_(format_, table.value_fields(), value_count, wanted),
      values_(format_),
      columns_(rows_.columns()) {
  for (const RecordField& field : table.value_fields()) row_.fields.push_back(*field.column);
  if (format_.databases) databases_ = std::make_unique<RE2>(*format_.databases);
  if (format_.tables) tables_ = std::make_unique<RE2>(*format_.tables);
  for (const int number : wanted) {
    const auto n = static_cast<size_t>(number);
    if (n >= table.columns.size()) continue;
    for (const EventMetadata& m : event_metadata(format_.envelope)) {
      if (table.columns[n].event_key != m.key) continue;
      metadata_.push_back(std::make_unique<EventColumn>(EventColumn{m, Vector(m.type), {}}));
      columns_[n] = &metadata_.back()->values;
    }
  }
}

ChangeDecoder::~ChangeDecoder() = default;

void ChangeDecoder::clear() {
  rows_.clear();
  values_.arena().clear();
}

RecordDecoder::Outcome ChangeDecoder::decode(std::string_view value, size_t /*readable*/, size_t row) {
  changes_.clear();
  next_ = 0;
  if (value.empty()) return Outcome::skipped;
  std::string converted;
  failure_ = read_event(to_utf8(value, converted) ? converted : value);
  // Later rows are tried first, so that an update never loses one of its halves.
  for (size_t i = changes_.size(); i-- > 0 && failure_.empty();) {
    next_ = i;
    if (decode_next(row) != Outcome::decoded) failure_ = rows_.failure();
  }
  if (failure_.empty()) return changes_.empty() ? Outcome::skipped : Outcome::decoded;
  changes_.clear();
  return format_.ignore_parse_errors ? Outcome::dropped : Outcome::failed;
}

RecordDecoder::Outcome ChangeDecoder::decode_next(size_t row) {
  for (const auto& column : metadata_) {
    Vector& out = column->values;
    if (out.type.is_timestamp()) {
      out.ints[row] = parse_int(column->value.text).value_or(INT64_MIN);
      out.null[row] = !is_valid_time(out.ints[row]);
    } else if (!values_.store(column->value, out, row)) {
      out.null[row] = 1;
    }
  }
  // Without room behind the text, the decoder works on a copy, which lasts as long as the row.
  const std::string& text = changes_[next_++].row;
  return rows_.decode(text, text.size(), row);
}

std::string ChangeDecoder::read_event(std::string_view text) {
  Members event(text, schemas_);
  if (!event.is_object) return "the record is not a JSON object";
  const bool detects = format_.envelope == Envelope::debezium && !format_.plain_events;
  const std::string_view schema = event["schema"];
  if (detects && event["payload"] == "null" && event["op"].empty()) return {};  // a tombstone of old converters
  if (format_.schema_included || (detects && event["op"].empty() && event["payload"].starts_with('{'))) {
    event = Members(event["payload"]);
    if (!event.is_object) return "the record has no `payload`; remove 'debezium-json.schema-include'";
    event.all["schema"] = schema;
  }
  for (const auto& column : metadata_) {
    const EventMetadata& m = column->source;
    column->value = json_value_of(m.object.empty() ? event[m.member] : Members(event[m.object])[m.member]);
  }
  return format_.envelope == Envelope::debezium ? read_debezium(event, detects ? schema : "") : read_canal(event);
}

const ConnectTypes& ChangeDecoder::types_of(std::string_view schema) {
  size_t bytes = schema.size();
  for (const KnownSchema& known : schemas_) {
    if (known.text.data() == schema.data() || known.text == schema) return known.types;
    bytes += known.text.size();
  }
  if (schemas_.size() == kEventSchemasMax || bytes > kEventSchemaBytesMax) schemas_.clear();
  schemas_.push_back({std::string(schema), ConnectTypes::of_event(schema, row_, format_.timestamps)});
  return schemas_.back().types;
}

std::string ChangeDecoder::read_debezium(const Members& event, std::string_view schema) {
  const std::string op = json_value_of(event["op"]).text;
  const std::string_view before = event["before"], after = event["after"];
  if (format_.plain_events && op.empty() && !event["payload"].empty())
    return "the change event comes with its schema; set 'debezium-json.schema-include' = 'true'";
  const DebeziumRule rule(op, before.starts_with('{'), after.starts_with('{'), finds_old_rows_);
  if (!rule.problem.empty()) return rule.problem;
  if (format_.plain_events && op == "m") return "the change event is a message";
  lacks_old_row_ = rule.lacks_old_row;
  if (rule.takes_back && rule.inserts)
    add_update(before, after);
  else if (rule.takes_back || rule.inserts)
    changes_.push_back({std::string(rule.inserts ? after : before), rule.takes_back});
  if (changes_.empty() || !schema.starts_with('{')) return {};
  const ConnectTypes& types = types_of(schema);
  for (Change& change : changes_) types.append(change.row, std::exchange(change.row, {}));
  return {};
}

std::string ChangeDecoder::read_canal(const Members& event) {
  if (databases_ && !RE2::FullMatch(json_value_of(event["database"]).text, *databases_)) return {};
  if (tables_ && !RE2::FullMatch(json_value_of(event["table"]).text, *tables_)) return {};
  const std::string type = json_value_of(event["type"]).text;
  if (type == "CREATE") return {};  // The event creates a table, and has no rows.
  if (type != "INSERT" && type != "UPDATE" && type != "DELETE")
    return "the change event's `type` is not INSERT, UPDATE, DELETE or CREATE: " +
           std::string(event["type"].substr(0, 60));
  const auto rows = json_objects(event["data"]);
  if (!rows) return "the change event has no array of rows in `data`";
  if (type != "UPDATE") {
    for (const std::string_view row : *rows) changes_.push_back({std::string(row), type == "DELETE"});
    return {};
  }
  const auto old = json_objects(event["old"]);
  if (!old || old->size() < rows->size()) return "the change event lacks the old values of a row in `old`";
  for (size_t i = 0; i < rows->size(); ++i) {
    Members before((*old)[i]);  // only the columns that have changed
    before.all.merge(Members((*rows)[i]).all);
    std::string text = "{";
    for (const auto& [name, value] : before.all) {
      if (text.size() > 1) text += ',';
      append_json_string(text, name);
      text.append(":").append(value);
    }
    add_update(text + '}', (*rows)[i]);
  }
  return {};
}

void ChangeDecoder::add_update(std::string_view before, std::string_view after) {
  auto keeps_key = [&] {
    const Members old_row(before), new_row(after);
    return std::ranges::all_of(key_, [&](const std::string& column) { return old_row[column] == new_row[column]; });
  };
  if (key_.empty() || !keeps_key()) changes_.push_back({std::string(before), true});
  changes_.push_back({std::string(after), false});
}

void ChangeWriter::append_change(std::string& out, const std::vector<const Vector*>& values, size_t row,
                                 RowKind kind) const {
  const bool deletes = kind == RowKind::update_before || kind == RowKind::deletion;
  const bool nulls = !format_.ignore_null_fields;
  if (format_.envelope == Envelope::canal)
    out += R"({"data":[)";
  else
    out += deletes ? R"({"before":)" : nulls ? R"({"before":null,"after":)" : R"({"after":)";
  rows_.append(out, values, row);
  if (format_.envelope == Envelope::canal)
    out += deletes ? R"(],"type":"DELETE"})" : R"(],"type":"INSERT"})";
  else
    out += !deletes ? R"(,"op":"c"})" : nulls ? R"(,"after":null,"op":"d"})" : R"(,"op":"d"})";
}

}  // namespace weir::processor
