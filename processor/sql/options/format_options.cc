#include "processor/sql/options/format_options.h"

#include <algorithm>

#include <re2/re2.h>

#include "base/schema/schema.h"
#include "processor/expr/text.h"
#include "processor/formats/avro/avro_format.h"
#include "processor/formats/lines/line_splitter.h"
#include "processor/formats/protobuf/protobuf_format.h"
#include "processor/formats/raw/raw_format.h"
#include "processor/formats/tables/registered_writer.h"
#include "processor/sql/options/registry_options.h"
#include "processor/sql/options/table_options.h"

namespace weir::processor {

namespace {

constexpr const char* kNoNullKeys = "has no effect: a NULL as the key of a MAP fails the job";
constexpr const char* kNoArrays = "there are no ARRAY or ROW columns in CSV";
/// Options of the formats. Each may also begin with `key.` or `value.`.
constexpr KnownOption kFormatOptions[] = {
    {"json.ignore-parse-errors", nullptr, "broken records are skipped, and values of the wrong type become NULL"},
    {"json.fail-on-missing-field", nullptr, "every record must have every column"},
    {kJsonRepair, nullptr,
     "bytes that are not UTF-8 become U+FFFD, unknown escapes are accepted, and a value such as `NaN` or `007` is a "
     "text. Not in Flink"},
    {"json.timestamp-format.standard", nullptr, "`SQL`, `ISO-8601`"},
    {"json.encode.ignore-null-fields", nullptr, "NULLs are omitted from the result"},
    {"json.encode.decimal-as-plain-number", nullptr, "`100000` instead of `1E+5`"},
    {"json.decode.json-parser.enabled", nullptr, "`true`"},
    {"json.map-null-key.mode", nullptr, kNoNullKeys},
    {"json.map-null-key.literal", nullptr, kNoNullKeys},
    {"log.lines", nullptr,
     "`combined`, `syslog`, `logfmt`, `csv`, `json`, `two-line` or `text` (the default): [how a line is "
     "split](../monitor/log-formats.md). Not in Flink"},
    {"log.pattern", nullptr, "instead: a regular expression, each of whose named groups is a field"},
    {"log.header", nullptr, "for `csv`: the line with the names"},
    {"log.in", nullptr, "the line is the text in this field of the record"},
    {"log.has-times", nullptr, "a line without a time belongs to the line before it"},
    {"log.ignore-parse-errors", nullptr,
     "every record is a row: one that does not fit has only `line`, and values of the wrong type become NULL"},
    {"debezium-json.schema-include", nullptr,
     "`true`: the events lie in `payload`, beside their schema; only for reading"},
    {"canal-json.database.include", nullptr, "a regular expression; events of other databases are skipped"},
    {"canal-json.table.include", nullptr, "the same for tables"},
    {"csv.field-delimiter", nullptr, "one character (default: `,`)"},
    {"csv.quote-character", nullptr, "one character (default: `\"`)"},
    {"csv.disable-quote-character", nullptr, "quotes have no meaning"},
    {"csv.escape-character", nullptr, "one character (default: none)"},
    {"csv.null-literal", nullptr, "what stands for NULL"},
    {"csv.allow-comments", nullptr, "records that begin with `#` are skipped"},
    {"csv.ignore-parse-errors", nullptr, "as for JSON"},
    {"csv.header", nullptr,
     "without it, a record that lists the names of the columns is skipped; `false` reads it as a row, as Flink does. "
     "[More](file-reads.md#headers)"},
    {"csv.trim-spaces", nullptr, "blanks around fields are dropped"},
    {"csv.empty-string-as-null", nullptr, "an empty field is NULL"},
    {"csv.allow-trailing-comma", nullptr, "a record may end with one more delimiter (default: `true`)"},
    {"csv.ignore-trailing-unmappable", nullptr, "fields beyond the columns are ignored"},
    {"csv.fail-on-missing-columns", nullptr, "`csv.ignore-parse-errors` skips a record with too few fields"},
    {"csv.write-bigdecimal-in-scientific-notation", nullptr,
     "`1E+5` instead of `100000.00` (default: `false`, which is what Flink does, whatever its manual says)"},
    {"csv.array-element-delimiter", kNoArrays},
    {"avro.encoding", nullptr, "`binary`"},
    {"avro.timestamp_mapping.legacy", nullptr,
     "`false`: `TIMESTAMP` is Avro's local-timestamp and `TIMESTAMP_LTZ` its timestamp, in milliseconds, "
     "microseconds or nanoseconds by their precision (default: `true`, where only `TIMESTAMP(3)` has a form, "
     "timestamp-millis)"},
    {"avro.codec", nullptr, "has no effect: it belongs to Avro files"},
    {"protobuf.message-class-name", nullptr,
     "the message, by its name or that of its class; records are then written without the registry's prefix, as by "
     "Flink. [More options](formats.md#options)"},
    {"protobuf.ignore-parse-errors", nullptr, "broken records are skipped"},
    {"protobuf.read-default-values", nullptr, "a field that is not set has its default value instead of NULL"},
    {"protobuf.write-null-string-literal", nullptr, "what is written for a NULL in an ARRAY or MAP of strings"},
    {"protobuf.write-schema-id", nullptr, "whether records begin with the registry's prefix. Not in Flink"},
    {"raw.charset", nullptr, "`UTF-8`"},
    {"raw.endianness", nullptr, "`big-endian`, `little-endian`"},
};

/// The option without `key.` or `value.`, if it belongs to a format; otherwise "".
std::string_view format_option(std::string_view key) {
  for (std::string_view part : {"key.", "value."})
    if (key.substr(0, part.size()) == part) key.remove_prefix(part.size());
  for (std::string_view format : {"json.", "debezium-json.", "canal-json.", "csv.", "avro.", "raw.", "avro-confluent.",
                                  "debezium-avro-confluent.", "protobuf.", "json-registry.", "log."})
    if (key.substr(0, format.size()) == format) return key;
  return {};
}

/// The option of 'json' that this one of another format of JSON stands for; otherwise the option itself.
std::string_view as_json_option(std::string_view key) {
  if (key == "json-registry.ignore-parse-errors") return "json.ignore-parse-errors";
  if (key == "json-registry.timestamp-format.standard") return "json.timestamp-format.standard";
  if (!key.starts_with("debezium-json.") && !key.starts_with("canal-json.")) return key;
  const std::string_view json = key.substr(key.find("json."));
  const bool shared = json == "json.ignore-parse-errors" || json == "json.timestamp-format.standard" ||
                      json.starts_with("json.encode.") || json.starts_with("json.map-null-key.");
  return shared ? json : key;
}

Result<char> character(const ast::Option& o) {
  if (o.value == "\\t") return '\t';
  if (o.value.size() != 1) return sql_error(o.value_at, "'" + o.key + "' takes one character");
  return o.value[0];
}

Status apply_json(const ast::Option& o, std::string_view key, JsonFormat& f) {
  if (key == "json.ignore-parse-errors") {
    TRY_ASSIGN(f.ignore_parse_errors, boolean_option(o));
  } else if (key == "json.fail-on-missing-field") {
    TRY_ASSIGN(f.fail_on_missing_field, boolean_option(o));
  } else if (key == kJsonRepair) {
    TRY_ASSIGN(f.repairs, boolean_option(o));
  } else if (key == "json.encode.ignore-null-fields") {
    TRY_ASSIGN(f.ignore_null_fields, boolean_option(o));
  } else if (key == "json.encode.decimal-as-plain-number") {
    TRY_ASSIGN(f.plain_decimals, boolean_option(o));
  } else if (key == "debezium-json.schema-include") {
    TRY_ASSIGN(f.schema_included, boolean_option(o));
  } else if (key.ends_with(".include")) {
    if (const RE2 pattern(o.value, RE2::Quiet); !pattern.ok())
      return sql_error(o.value_at, "'" + o.key + "' takes a regular expression: " + pattern.error());
    (key == "canal-json.table.include" ? f.tables : f.databases) = o.value;
  } else if (key == "json.decode.json-parser.enabled") {
    if (!equals_ignore_case(o.value, "true")) return bad_value(o, {"true"});
  } else if (o.value == "SQL") {  // json.timestamp-format.standard
    f.timestamps = TimestampFormat::sql;
  } else if (o.value == "ISO-8601") {
    f.timestamps = TimestampFormat::iso_8601;
  } else {
    return bad_value(o, {"SQL", "ISO-8601"});
  }
  return {};
}

Status apply_log(const ast::Option& o, std::string_view key, JsonFormat& f, LineFormat& lines) {
  const bool names_kind = key == "log.lines" || key == "log.pattern";
  if (names_kind && lines.kind != LineFormat::Kind::text)
    return sql_error(o.key_at, "'log.lines' and 'log.pattern' exclude each other");
  if (key == "log.lines") {
    const std::optional<LineFormat::Kind> kind = LineFormat::kind_named(o.value);
    if (!kind) return bad_value(o, {std::begin(LineFormat::kKindNames), std::end(LineFormat::kKindNames)});
    lines.kind = *kind;
  } else if (key == "log.pattern") {
    lines.kind = LineFormat::Kind::pattern;
    lines.pattern = o.value;
  } else if (key == "log.header" || key == "log.in") {
    (key == "log.in" ? lines.in : lines.header) = o.value;
  } else {
    bool& flag = key == "log.has-times" ? lines.has_times : f.ignore_parse_errors;
    TRY_ASSIGN(flag, boolean_option(o));
  }
  return {};
}

Status apply_csv(const ast::Option& o, std::string_view key, CsvFormat& f) {
  if (key == "csv.field-delimiter") {
    TRY_ASSIGN(f.delimiter, character(o));
  } else if (key == "csv.quote-character") {
    TRY_ASSIGN(f.quote, character(o));
  } else if (key == "csv.escape-character") {
    TRY_ASSIGN(f.escape, character(o));
  } else if (key == "csv.disable-quote-character") {
    TRY_ASSIGN(bool disabled, boolean_option(o));
    if (disabled) f.quote.reset();
  } else if (key == "csv.null-literal") {
    f.null_literal = o.value;
  }
  const std::pair<std::string_view, bool*> flags[] = {
      {"csv.allow-comments", &f.allow_comments},
      {"csv.ignore-parse-errors", &f.ignore_parse_errors},
      {"csv.header", &f.header},
      {"csv.trim-spaces", &f.trim_spaces},
      {"csv.empty-string-as-null", &f.empty_is_null},
      {"csv.allow-trailing-comma", &f.allow_trailing_delimiter},
      {"csv.ignore-trailing-unmappable", &f.ignore_more_fields},
      {"csv.fail-on-missing-columns", &f.needs_all_fields},
      {"csv.write-bigdecimal-in-scientific-notation", &f.short_decimals}};
  for (const auto& [name, flag] : flags) {
    if (key != name) continue;
    TRY_ASSIGN(*flag, boolean_option(o));
  }
  if (key == "csv.header") f.no_header = !f.header;
  return {};
}

Status apply_raw(const ast::Option& o, std::string_view key, RawFormat& f) {
  if (key == "raw.charset") {
    if (!equals_ignore_case(o.value, "UTF-8")) return bad_value(o, {"UTF-8"});
  } else if (o.value == "big-endian" || o.value == "little-endian") {  // raw.endianness
    f.little_endian = o.value == "little-endian";
  } else {
    return bad_value(o, {"big-endian", "little-endian"});
  }
  return {};
}

Status apply_avro(const ast::Option& o, std::string_view key, AvroFormat& f) {
  if (f.registry) return apply_registry_option(o, key.substr(key.find('.') + 1), *f.registry, f.schema);
  if (key == "avro.timestamp_mapping.legacy") {
    TRY_ASSIGN(f.legacy_timestamps, boolean_option(o));
  } else if (o.value != "binary") {  // avro.encoding
    return bad_value(o, {"binary"});
  }
  return {};
}

Status apply_protobuf(const ast::Option& o, std::string_view key, ProtobufFormat& f) {
  if (key == "protobuf.message-class-name") {
    f.message = o.value;
  } else if (key == "protobuf.write-null-string-literal") {
    f.null_literal = o.value;
  } else if (key == "protobuf.ignore-parse-errors") {
    TRY_ASSIGN(f.ignore_parse_errors, boolean_option(o));
  } else if (key == "protobuf.read-default-values") {
    TRY_ASSIGN(f.read_default_values, boolean_option(o));
  } else if (key == "protobuf.write-schema-id") {
    TRY_ASSIGN(f.prefixed, boolean_option(o));
  } else {
    return apply_registry_option(o, key.substr(key.find('.') + 1), f.registry, f.schema);
  }
  return {};
}

Result<Format> named_format(const ast::Option& o, bool of_key, Dialect dialect) {
  const bool first = dialect == Dialect::v0_1, older = dialect < Dialect::v0_3;
  const Format formats[] = {JsonFormat{},
                            CsvFormat{.short_decimals = first, .quotes_decimals = first},
                            AvroFormat{.refuses_prefix = !older},
                            RawFormat{},
                            JsonFormat{.envelope = Envelope::debezium, .plain_events = older},
                            JsonFormat{.envelope = Envelope::canal},
                            AvroFormat{.registry = RegistryOptions{}},
                            AvroFormat{.registry = RegistryOptions{}, .envelope = Envelope::debezium},
                            ProtobufFormat{},
                            JsonFormat{.prefixed = true},
                            JsonFormat{.repairs = true, .lines = LineFormat{}}};
  std::vector<std::string> names;
  for (const Format& format : formats) {
    const bool is_for_values = Table{.format = format}.envelope() != Envelope::none ||
                               format_name(format) == kLogFormat;
    if (of_key && is_for_values) continue;
    if (names.emplace_back(format_name(format)) == o.value) return format;
  }
  Error unknown = bad_value(o, names);
  if (!of_key) unknown.detail += ". For another format, read 'raw', or run Flink on Weir's topics";
  return unknown;
}

}  // namespace

Error bad_value(const ast::Option& o, const std::vector<std::string>& allowed) {
  std::string list;
  for (const std::string& a : allowed) list += (list.empty() ? "'" : ", '") + a + "'";
  return sql_error(o.value_at, "'" + o.value + "' is not a value of '" + o.key + "'; it takes " + list);
}

Result<bool> boolean_option(const ast::Option& o) {
  if (equals_ignore_case(o.value, "true")) return true;
  if (equals_ignore_case(o.value, "false")) return false;
  return bad_value(o, {"true", "false"});
}

std::span<const KnownOption> format_options() { return kFormatOptions; }

const KnownOption* find_format_option(std::string_view key, std::vector<std::string>& names) {
  const std::string_view format = format_option(key);
  const std::string part(format.empty() ? "" : key.substr(0, key.size() - format.size()));
  for (const KnownOption& k : kFormatOptions) {
    if (as_json_option(format) == k.name) return &k;
    if (!k.refusal) names.push_back(part + k.name);
  }
  const size_t dot = format.find('.') + 1;
  if (format.starts_with("protobuf.") || format.substr(0, dot).ends_with("avro-confluent.")) {
    static constexpr KnownOption kOfRegistry{""};
    if (is_registry_option(format.substr(dot), part + std::string(format.substr(0, dot)), names)) return &kOfRegistry;
  }
  return nullptr;
}

Status drop_second_format(std::vector<ast::Option>& options) {
  const auto find = [&](std::string_view key) { return std::ranges::find(options, key, &ast::Option::key); };
  const auto connector = find("connector"), kept = find("format"), dropped = find("value.format");
  if (connector == options.end() || connector->value != "kafka" || kept == options.end() || dropped == options.end())
    return {};
  const auto is_of_dropped = [&](const ast::Option& o) {
    return o.key.starts_with(dropped->value + ".") || o.key.starts_with("value." + dropped->value + ".");
  };
  // Flink refuses the options of the dropped format.
  if (kept->value != dropped->value && (dropped > kept || std::ranges::any_of(options, is_of_dropped)))
    return sql_error(dropped->key_at, "'format' = '" + kept->value + "' and 'value.format' = '" + dropped->value +
                                          "' are both set; remove the one that the records do not have");
  options.erase(dropped);
  return {};
}

Result<std::optional<Format>> bind_format(const std::vector<ast::Option>& options, std::string_view part,
                                          Dialect dialect) {
  std::optional<Format> out;
  std::string name;
  for (const ast::Option& o : options) {
    if (o.key != std::string(part) + "format" && !(part == "value." && o.key == "format")) continue;
    name = o.value;
    TRY_ASSIGN(out, named_format(o, part == "key.", dialect));
  }
  auto* protobuf = out ? std::get_if<ProtobufFormat>(&*out) : nullptr;
  bool chose_prefix = false;
  for (const ast::Option& o : options) {
    std::string_view key = format_option(o.key);
    if (key.empty()) continue;
    std::string_view of = std::string_view(o.key).substr(0, o.key.size() - key.size());
    if (of != part && !(part == "value." && of.empty())) continue;
    if (key.substr(0, key.find('.')) != name)
      return sql_error(o.key_at, "option '" + o.key + "' has no effect: the format is " +
                                     (name.empty() ? "not set" : "'" + name + "'"));
    if (key == "avro.codec" || as_json_option(key).starts_with("json.map-null-key.")) {
      if (dialect != Dialect::v0_1) continue;  // compile_stored() tells the first release by this refusal
      return sql_error(o.key_at, "option '" + o.key + "' has no effect");
    }
    if (auto* json = std::get_if<JsonFormat>(&*out))
      TRY(json->lines ? apply_log(o, key, *json, *json->lines) : apply_json(o, as_json_option(key), *json));
    if (auto* csv = std::get_if<CsvFormat>(&*out)) TRY(apply_csv(o, key, *csv));
    if (auto* avro = std::get_if<AvroFormat>(&*out)) TRY(apply_avro(o, key, *avro));
    if (auto* raw = std::get_if<RawFormat>(&*out)) TRY(apply_raw(o, key, *raw));
    if (protobuf) TRY(apply_protobuf(o, key, *protobuf));
    chose_prefix = chose_prefix || key == "protobuf.write-schema-id";
    if (!key.ends_with(".schema") || key.find(".properties.") != std::string_view::npos) continue;
    const auto parsed = schema::parse(protobuf ? schema::Kind::protobuf : schema::Kind::avro, o.value);
    if (!parsed) return sql_error(o.value_at, "'" + o.key + "' is not a valid schema: " + parsed.error().detail);
  }
  if (protobuf && !chose_prefix) protobuf->prefixed = protobuf->message.empty() || !protobuf->registry.url.empty();
  return out;
}

Status check_format(const ast::Name& name, const Format& format, const std::vector<RecordField>& fields) {
  if (std::holds_alternative<RawFormat>(format)) {
    if (fields.size() != 1 || !raw_holds(fields[0].column->type))
      return sql_error(name.at, "the format 'raw' holds one column, a STRING, BYTES, BOOLEAN or a number");
  }
  if (const auto* json = std::get_if<JsonFormat>(&format); json && json->lines) {
    if (const Status usable = LineSplitter::check(*json->lines); !usable)
      return sql_error(name.at, "the format 'log': " + usable.error().detail);
  }
  if (const auto* avro = std::get_if<AvroFormat>(&format)) {
    for (const RecordField& f : fields) {
      const std::string why = avro_refusal(*avro, f.name, *f.column);
      if (!why.empty()) return sql_error(name.at, "the format '" + std::string(format_name(format)) + "' " + why);
    }
  }
  if (!std::holds_alternative<CsvFormat>(format)) return {};
  for (const RecordField& f : fields) {
    TypeKind kind = f.column->type.kind;
    if (kind == TypeKind::row || kind == TypeKind::array || kind == TypeKind::map)
      return sql_error(name.at, "the format 'csv' cannot hold column `" + f.name + "`, " + type_name(f.column->type));
  }
  return {};
}

std::string format_write_refusal(const Table& table) {
  const auto refusal = [](const Format& format, const std::vector<RecordField>& fields) -> std::string {
    const auto* json = std::get_if<JsonFormat>(&format);
    if (json && json->schema_included)
      return "change events are written without a schema; remove 'debezium-json.schema-include'";
    if (json && json->lines) return "'log' is only for reading; write 'json', 'csv' or 'raw'";
    if (json && json->prefixed)
      return "'json-registry' is only for reading; write 'json', 'avro-confluent' or 'protobuf'";
    if (!registry_of(format)) return {};
    const Result<std::string> schema = written_schema(format, fields);
    return schema ? "" : schema.error().detail;
  };
  const std::string why = refusal(table.format, table.value_fields());
  return why.empty() && table.key_format ? refusal(*table.key_format, table.key_fields()) : why;
}

}  // namespace weir::processor
