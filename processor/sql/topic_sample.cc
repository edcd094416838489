#include "processor/sql/topic_sample.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/printable.h"
#include "processor/expr/text.h"
#include "processor/formats/json/json_reader.h"
#include "processor/sql/table_names.h"

namespace weir::processor {
namespace {

using SampledKind = TopicSample::Shape::Kind;
constexpr size_t kSampledNameBytesMax = 200;
constexpr size_t kComputedRowBytesMax = 50'000;  // a longer expression might have too many parts

SampledKind sampled_kind(const JsonReader::Value& value) {
  switch (value.kind) {
    case JsonReader::Kind::null:
      return SampledKind::unknown;
    case JsonReader::Kind::boolean:
      return SampledKind::boolean;
    case JsonReader::Kind::integer:
      return parse_int(value.text) ? SampledKind::integer : SampledKind::text;  // which keeps all digits
    case JsonReader::Kind::real:
      return SampledKind::real;
    case JsonReader::Kind::string:
      return SampledKind::text;
    case JsonReader::Kind::object:
      return SampledKind::object;
    default:
      return SampledKind::array;
  }
}

SampledKind common_kind(SampledKind a, SampledKind b) {
  if (a > b) std::swap(a, b);
  if (a == SampledKind::unknown || a == b || (a == SampledKind::integer && b == SampledKind::real)) return b;
  return b <= SampledKind::text ? SampledKind::text : SampledKind::mixed;
}

bool is_one_object(std::string_view text) {
  JsonReader whole(text);
  return find_invalid_utf8(text) == std::string_view::npos && JsonReader(text).accept('{') && whole.skip_value() &&
         whole.at_end();
}

/// The text of the next value.
std::string_view next_json(JsonReader& in, std::string_view json) {
  const size_t from = in.position();
  in.skip_value();
  return json.substr(from, in.position() - from);
}

std::string sampled_type(const TopicSample::Shape& shape) {
  if (!shape.type.empty()) return shape.type;
  if (shape.kind == SampledKind::boolean) return "BOOLEAN";
  if (shape.kind == SampledKind::integer) return "BIGINT";
  if (shape.kind == SampledKind::real) return "DOUBLE";
  if (shape.kind == SampledKind::array) return "ARRAY<" + sampled_type(shape.parts[0]) + ">";
  if (shape.kind != SampledKind::object || shape.parts.empty()) return "STRING";
  std::vector<std::string> fields;
  fields.reserve(shape.parts.size());
  for (const TopicSample::Shape& field : shape.parts)
    fields.push_back(quoted_name(field.name) + " " + sampled_type(field));
  return fmt::format("ROW<{}>", fmt::join(fields, ", "));
}

struct ComputedField {
  std::string expression, type;
};

/// Computes a field from the column `text`, which holds the whole record. Empty if no JSON path can name it.
/// A value of another type fails the record. `misfits` are the conditions, each after an OR, under which a value around
/// the field is not an object.
ComputedField computed_field(const TopicSample::Shape& shape, const std::string& text, const std::string& parent,
                             const std::string& misfits = "") {
  if (shape.name.find_first_of("'\"\\[]") != std::string::npos) return {};
  const bool plain = std::ranges::all_of(shape.name, [](unsigned char c) { return std::isalnum(c) || c == '_'; });
  const std::string path = parent + (plain ? "." + shape.name : "[''" + shape.name + "'']");
  const std::string scalar = fmt::format("JSON_VALUE({}, '{}')", text, path);
  if (shape.kind == SampledKind::object) {
    std::vector<std::string> values, types;
    const std::string no_object = fmt::format("{} OR {} IS NOT NULL OR JSON_EXISTS({}, '{}[0]')", misfits, scalar, text,
                                              path);
    for (const TopicSample::Shape& part : shape.parts) {
      ComputedField field = computed_field(part, text, path, no_object);
      if (field.type.empty()) continue;
      values.push_back(std::move(field.expression));
      types.push_back(quoted_name(part.name) + " " + field.type);
    }
    const std::string type = fmt::format("ROW<{}>", fmt::join(types, ", "));
    const std::string row = fmt::format("CAST(ROW({}) AS {})", fmt::join(values, ", "), type);
    if (!values.empty() && row.size() <= kComputedRowBytesMax) return {row, type};
  }
  const std::string type = shape.kind > SampledKind::text ? "STRING" : sampled_type(shape);
  const std::string strict = fmt::format(
      "CASE WHEN JSON_EXISTS({0}, '{1}'){2} THEN JSON_VALUE({0}, '{1}' RETURNING {3} ERROR ON ERROR) END", text, path,
      misfits, type);
  if (type != "STRING") return {strict, type};
  return {fmt::format("COALESCE(JSON_QUERY({}, '{}'), {})", text, path, misfits.empty() ? scalar : strict), type};
}

/// A line of options, or nothing.
std::string schema_option(std::string_view part, const SchemaColumns& of) {
  if (of.reader_schema.empty()) return {};
  std::string literal;
  for (const char c : of.reader_schema) literal.append(c == '\'' ? 2 : 1, c);
  return fmt::format("  '{}.{}.schema' = '{}',\n", part, of.format, literal);
}

/// No record of the sample would be late.
const char* watermark_delay_for(int64_t disorder_ms) {
  if (disorder_ms < 5000) return "'5' SECOND";
  if (disorder_ms < 60'000) return "'1' MINUTE";
  return disorder_ms < 3'600'000 ? "'1' HOUR" : "'1' DAY";
}

}  // namespace

void TopicSample::add(std::optional<std::string_view> value, int64_t timestamp_ms) {
  ++records_;
  newest_ms_ = std::max(newest_ms_, timestamp_ms);
  if (timestamp_ms >= 0) disorder_ms_ = std::max(disorder_ms_, newest_ms_ - timestamp_ms);
  if (!value || trim_blanks(*value).empty())
    has_blanks_ = true;
  else if (!is_one_object(*value) || !merge_fields(top_, *value, 0))
    only_objects_ = false;
}

void TopicSample::merge(Shape& shape, std::string_view json, int depth) {
  JsonReader::Value value;
  JsonReader(json).value(value);
  const SampledKind kind = sampled_kind(value);
  shape.kind = common_kind(shape.kind, kind);
  if (kind != shape.kind || kind < SampledKind::object) return;
  if (depth == kDepthMax || (kind == SampledKind::object && !merge_fields(shape, json, depth))) {
    shape.kind = SampledKind::mixed;
  } else if (kind == SampledKind::array) {
    shape.parts.resize(1);
    JsonReader in(json);
    for (in.accept('['); !in.accept(']'); in.accept(',')) merge(shape.parts[0], next_json(in, json), depth + 1);
  }
}

bool TopicSample::merge_fields(Shape& object, std::string_view json, int depth) {
  bool all = true;
  JsonReader in(json);
  for (in.accept('{'); !in.accept('}'); in.accept(',')) {
    std::string name;
    in.name(name);
    const std::string_view value = next_json(in, json);
    const auto at = static_cast<size_t>(std::ranges::find(object.parts, name, &Shape::name) - object.parts.begin());
    if (at == object.parts.size()) {
      if (at == kFieldsMax || fields_ == kAllFieldsMax || name.empty() || name.size() > kSampledNameBytesMax ||
          printable(name) != name) {
        all = false;
        continue;
      }
      object.parts.push_back({name});
      ++fields_;
    }
    merge(object.parts[at], value, depth + 1);
  }
  return all;
}

std::string TopicSample::free_name(std::string name) const {
  while (std::ranges::count(top_.parts, name, &Shape::name) > 0) name.insert(0, "record_");
  return name;
}

void TopicSample::use_schemas(const SchemaColumns& values, SchemaColumns keys) {
  top_.parts.clear();
  for (const auto& [name, type] : values.columns)
    top_.parts.push_back({.name = name.empty() ? "value" : name, .type = type});
  only_objects_ = true;
  has_blanks_ = false;
  format_ = values.format;
  schema_option_ = schema_option("value", values);
  keys_ = std::move(keys);
  // 'key.fields' could not name these.
  std::erase_if(keys_.columns, [](const auto& column) { return column.name.find_first_of(";'") != std::string::npos; });
}

std::string TopicSample::declare_key(std::string& fields) const {
  const SchemaColumns key = keys_.columns.empty() ? SchemaColumns{"raw", {{"", "STRING"}}} : keys_;
  const bool has_fields = !key.columns[0].name.empty();
  std::string prefix = has_fields ? "key_" : "key", names;
  const auto is_taken = [&](const auto& column) { return free_name(prefix + column.name) != prefix + column.name; };
  while (std::ranges::any_of(key.columns, is_taken)) prefix.insert(0, "record_");
  for (const auto& [name, type] : key.columns) {
    fields += fmt::format("  {} {},\n", quoted_name(prefix + name), type);
    names += (names.empty() ? "" : ";") + prefix + name;
  }
  return fmt::format("'key.format' = '{}', 'key.fields' = '{}'{}", key.format, names,
                     has_fields ? ", 'key.fields-prefix' = '" + prefix + "'" : "");
}

std::string TopicSample::declaration(const std::string& topic, bool names_value) const {
  const bool shows_blanks = has_blanks_ && names_value && free_name("value") == "value";
  const bool json = only_objects_ && !shows_blanks && !top_.parts.empty();
  const std::string value = quoted_name(free_name("value"));
  std::string fields;
  for (const Shape& field : top_.parts) {
    const std::string definition = json ? sampled_type(field) : computed_field(field, value, "$").expression;
    if (!definition.empty())
      fields += fmt::format("  {} {}{},\n", quoted_name(field.name), json ? "" : "AS ", definition);
  }
  if (!json) fields += "  " + value + " STRING,\n";
  const auto metadata = [this](const std::string& name, const char* type) {
    const std::string column = free_name(name);
    return fmt::format("  `{}` {} METADATA {}VIRTUAL,\n", column, type, column == name ? "" : "FROM '" + name + "' ");
  };
  const std::string key = declare_key(fields);
  fields += metadata("partition", "INT") + metadata("offset", "BIGINT") + metadata("timestamp", "TIMESTAMP_LTZ(3)");
  return fmt::format(
      "CREATE TABLE `{0}` (\n{1}  WATERMARK FOR `{2}` AS `{2}` - INTERVAL {3}\n) WITH (\n"
      "  'connector' = 'kafka', 'topic' = '{0}', 'value.format' = '{4}',\n"
      "  {5}, 'value.fields-include' = 'EXCEPT_KEY',\n{6}{7}"
      "  'scan.watermark.idle-timeout' = '10 s'\n);",
      topic, fields, time_column(), watermark_delay_for(disorder_ms_), json ? format_ : "raw", key,
      keys_.columns.empty() ? "" : schema_option("key", keys_), schema_option_);
}

}  // namespace weir::processor
