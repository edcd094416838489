#include "processor/sql/samples/topic_sample.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/ascii.h"
#include "processor/expr/text.h"
#include "processor/formats/json/json_reader.h"
#include "processor/formats/json/json_repair.h"
#include "processor/sql/syntax/table_names.h"

namespace weir::processor {
namespace {

using SampledKind = SampledField::Kind;
constexpr size_t kComputedRowBytesMax = 50'000;  // a longer expression might have too many parts

bool is_one_object(std::string_view text) {
  JsonReader whole(text);
  return find_invalid_utf8(text) == std::string_view::npos && JsonReader(text).accept('{') && whole.skip_value() &&
         whole.at_end();
}

/// Whether numbers would lose something of these texts, as of the postal code 02134 or of the versions 1.1 and 1.10.
bool looks_like_names(const SampledField& field) {
  std::map<double, std::string_view> spellings;
  return std::ranges::any_of(field.scalars, [&](const SampledField::Scalar& value) {
    const std::string& text = value.text;
    const std::optional<double> number = text.empty() || !is_digit(text.back()) ? std::nullopt : parse_double(text);
    if (!number || *number == 0) return false;
    return (text[0] == '0' && is_digit(text[1])) || spellings.try_emplace(*number, text).first->second != text;
  });
}

/// Whether a DOUBLE would round one of the field's integers, as it does a long id.
bool has_long_integers(const SampledField& field) {
  constexpr int64_t kExactMax = int64_t{1} << 53;
  return std::ranges::any_of(field.scalars, [](const SampledField::Scalar& value) {
    const int64_t integer = parse_int(value.text).value_or(0);
    return integer > kExactMax || integer < -kExactMax;
  });
}

/// Gives sampled fields their types for one query.
class FieldTypes {
 public:
  explicit FieldTypes(const ColumnUses& uses) : uses_(uses) {}

  /// `name` is what the query calls the field, or the array that it is an element of.
  std::string type(const SampledField& field, const std::string& name) {
    if (!field.type.empty()) return field.type;
    const SampledKind kind = choose(field, name);
    if (kind == SampledKind::boolean) return "BOOLEAN";
    if (kind == SampledKind::number) return field.has_fractions ? "DOUBLE" : "BIGINT";
    if (kind == SampledKind::array) return "ARRAY<" + type(field.element[0], name) + ">";
    if (kind == SampledKind::text) return "STRING";
    std::vector<std::string> fields;
    fields.reserve(field.fields.size());
    for (const SampledField& part : field.fields)
      fields.push_back(quoted_name(part.name) + " " + type(part, part.name));
    return fmt::format("ROW<{}>", fmt::join(fields, ", "));
  }

  struct Computed {
    std::string expression, type;
  };
  /// Computes a field from the column `text`, which holds the whole record. Empty if no JSON path can name it.
  /// A value of another type fails the record. `misfits` are the conditions, each after an OR, under which a value
  /// around the field is not an object.
  Computed computed(const SampledField& field, const std::string& text, const std::string& parent,
                    const std::string& misfits = "") {
    if (field.name.find_first_of("'\"\\[]") != std::string::npos) return {};
    const bool plain = std::ranges::all_of(field.name, [](unsigned char c) { return std::isalnum(c) || c == '_'; });
    const std::string path = parent + (plain ? "." + field.name : "[''" + field.name + "'']");
    const std::string scalar = fmt::format("JSON_VALUE({}, '{}')", text, path);
    const std::string exists = fmt::format("JSON_EXISTS({}, '{}'){}", text, path, misfits);
    const SampledKind kind = choose(field, field.name);
    if (kind == SampledKind::object) {
      std::vector<std::string> values, types;
      const std::string no_object = fmt::format("{} OR {} IS NOT NULL OR JSON_EXISTS({}, '{}[0]')", misfits, scalar,
                                                text, path);
      for (const SampledField& part : field.fields) {
        Computed inner = computed(part, text, path, no_object);
        if (inner.type.empty()) continue;
        values.push_back(std::move(inner.expression));
        types.push_back(quoted_name(part.name) + " " + inner.type);
      }
      const std::string row_type = fmt::format("ROW<{}>", fmt::join(types, ", "));
      const std::string row = fmt::format("CASE WHEN {} THEN CAST(ROW({}) AS {}) END", exists, fmt::join(values, ", "),
                                          row_type);
      if (!values.empty() && row.size() <= kComputedRowBytesMax) return {row, row_type};
    }
    const std::string as = kind == SampledKind::object || kind == SampledKind::array ? "STRING"
                                                                                     : type(field, field.name);
    const std::string strict = fmt::format("CASE WHEN {} THEN JSON_VALUE({}, '{}' RETURNING {} ERROR ON ERROR) END",
                                           exists, text, path, as);
    if (as != "STRING") return {strict, as};
    return {fmt::format("COALESCE(JSON_QUERY({}, '{}'), {})", text, path, misfits.empty() ? scalar : strict), as};
  }

  std::set<std::string> notes;
  bool has_misfits = false;

 private:
  /// The majority decides, with two exceptions. Numbers in quotes may be names, and long integers among fractions would
  /// be rounded, so they stay text unless the query needs their size. And a field with any text stays text for a query
  /// that treats it so.
  SampledKind choose(const SampledField& field, const std::string& name) {
    SampledKind kind = field.kind();
    const bool has_text = field.quoted + field.texts + field.placeholders > 0;
    if (kind == SampledKind::object && field.fields.empty()) kind = SampledKind::text;
    const bool is_ordered = uses_.ordered.contains(name);
    if (kind == SampledKind::number && field.quoted >= field.numbers && !uses_.as_number.contains(name) &&
        (!is_ordered || looks_like_names(field)))
      kind = SampledKind::text;
    if (kind == SampledKind::number && field.has_fractions && !uses_.as_number.contains(name) && !is_ordered &&
        has_long_integers(field))
      kind = SampledKind::text;
    if (has_text && uses_.as_text.contains(name)) kind = SampledKind::text;
    if (kind == SampledKind::text && field.numbers + field.quoted > 0 && is_ordered)
      notes.insert(
          fmt::format("{0} is compared as text, in which '9' comes after '10', because {1}. TRY_CAST({0} AS "
                      "DOUBLE) gives its numbers.",
                      quoted_name(name),
                      uses_.as_text.contains(name) ? "the query also treats it as text"
                                                   : "not all of its values seem to be numbers"));
    has_misfits |= field.misfits(kind) > 0;
    return kind;
  }

  const ColumnUses& uses_;
};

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

bool is_structured(std::string_view value) {
  if (value.size() > 5 && value[0] == 0 && value[1] == 0) return true;
  std::string converted;
  if (to_utf8(value, converted)) value = converted;
  JsonReader whole(value), first(value);
  first.accept('[');
  return first.accept('{') && whole.skip_value() && whole.at_end();
}

void TopicSample::add(std::optional<std::string_view> value, int64_t timestamp_ms) {
  if (!value || !is_one_object(*value)) return add_other(value.value_or(""), timestamp_ms);
  records_.push_back({timestamp_ms, std::exchange(begins_run_, false)});
  needs_value_ |= !top_.add(*value, records_.size() - 1, fields_);
}

void TopicSample::add_other(std::string_view value, int64_t timestamp_ms) {
  constexpr size_t kShownBytes = 80;
  records_.push_back({timestamp_ms, std::exchange(begins_run_, false)});
  needs_value_ = true;
  if (!trim_blanks(value).empty() && others_++ == 0) first_other_ = value.substr(0, kShownBytes);
}

void TopicSample::use_lines(std::string options) {
  format_ = "log";
  schema_option_ = std::move(options);
}

void TopicSample::add_as_read(std::optional<std::string_view> value, int64_t timestamp_ms) {
  constexpr int kElementsMax = 100;
  std::string text;
  if (value && !to_utf8(*value, text)) text = *value;
  text = repaired_json(text);
  const std::string_view first = JsonReader(text).raw_value();
  if (first.starts_with('{')) return add(first, timestamp_ms);
  JsonReader elements(first);
  if (!elements.accept('[') || !JsonReader(elements).accept('{')) return add(value, timestamp_ms);
  ++arrays_;
  for (int n = 0; n < kElementsMax && !elements.accept(']'); ++n) {
    if (const std::string_view element = elements.raw_value(); element != "null") add(element, timestamp_ms);
    elements.accept(',');
  }
}

int64_t TopicSample::disorder_ms() const {
  int64_t newest_ms = 0, longest_ms = 0;
  for (const Record& record : records_) {
    newest_ms = std::max(record.begins_run ? 0 : newest_ms, record.timestamp_ms);
    if (record.timestamp_ms >= 0) longest_ms = std::max(longest_ms, newest_ms - record.timestamp_ms);
  }
  return longest_ms;
}

std::string TopicSample::free_name(std::string name) const {
  while (std::ranges::count(top_.fields, name, &SampledField::name) > 0) name.insert(0, "record_");
  return name;
}

void TopicSample::use_schemas(const SchemaColumns& values, SchemaColumns keys) {
  top_ = {};
  for (const auto& [name, type] : values.columns)
    top_.fields.push_back({.name = name.empty() ? "value" : name, .type = type});
  needs_value_ = false;
  others_ = 0;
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

std::string TopicSample::format_options() const { return "  'value.format' = '" + format_ + "',\n" + schema_option_; }

TopicSample::Declaration TopicSample::declaration(const std::string& topic, const ColumnUses& uses) const {
  const bool shows_value = needs_value_ && uses.named.contains(free_name("value"));
  const bool json = has_lines() || (!top_.fields.empty() && top_.objects >= others_ && !shows_value);
  const std::string value = quoted_name(free_name("value"));
  FieldTypes types(uses);
  std::string fields;
  for (const SampledField& field : top_.fields) {
    const std::string definition = json ? types.type(field, field.name) : types.computed(field, value, "$").expression;
    if (definition.empty()) continue;
    const bool hides_numbers = definition == "STRING" && field.kind() == SampledKind::number;
    fields += fmt::format("  {} {}{},{}\n", quoted_name(field.name), json ? "" : "AS ", definition,
                          hides_numbers ? "  -- holds numbers: make it a DOUBLE to compare them by size" : "");
  }
  if (!json) fields += "  " + value + " STRING,\n";
  if (has_lines()) fields += "  " + value + " AS `line`,\n";
  const auto metadata = [this](const std::string& name, const char* type) {
    const std::string column = free_name(name);
    return fmt::format("  `{}` {} METADATA {}VIRTUAL,\n", column, type, column == name ? "" : "FROM '" + name + "' ");
  };
  const std::string key = declare_key(fields);
  fields += metadata("partition", "INT") + metadata("offset", "BIGINT") + metadata("timestamp", "TIMESTAMP_LTZ(3)");
  const bool is_dirty = has_lines() || (json && (types.has_misfits || others_ > 0));
  std::string sql = fmt::format(
      "CREATE TABLE `{0}` (\n{1}  WATERMARK FOR `{2}` AS `{2}` - INTERVAL {3}\n) WITH (\n"
      "  'connector' = 'kafka', 'topic' = '{0}', 'value.format' = '{4}',\n"
      "  {5}, 'value.fields-include' = 'EXCEPT_KEY',\n{6}{7}{8}"
      "  'scan.watermark.idle-timeout' = '10 s'\n);",
      topic, fields, time_column(), watermark_delay_for(disorder_ms()), json ? format_ : "raw", key,
      keys_.columns.empty() ? "" : schema_option("key", keys_), schema_option_,
      is_dirty ? fmt::format("  'value.{}.ignore-parse-errors' = 'true',\n", has_lines() ? format_ : "json") : "");
  return {std::move(sql), {types.notes.begin(), types.notes.end()}};
}

}  // namespace weir::processor
