#include "processor/sql/binders/datagen_binder.h"

#include <algorithm>
#include <cfloat>
#include <map>

#include <fmt/format.h>
#include <xxhash.h>

#include "processor/expr/decimal.h"
#include "processor/expr/text.h"
#include "processor/sql/binders/type_binder.h"
#include "processor/sql/options/table_options.h"
#include "processor/typing/exact_types.h"

namespace weir::processor {

namespace {

constexpr int64_t kGeneratedRowBytesMax = 1 << 20;
constexpr int64_t kGeneratedRateMax = 1'000'000'000;
constexpr int64_t kGeneratedPastMsMax = int64_t{1000} * 365 * 86'400'000;

/// About the most bytes that a value takes, but at most one more than a row may have.
int64_t generated_bytes(const GeneratedField& field) {
  int64_t bytes = 0;
  for (const GeneratedField& part : field.parts) bytes += generated_bytes(part);
  bytes = field.type.is_collection() ? bytes * field.length : bytes + field.length;
  return std::min(bytes + 8, kGeneratedRowBytesMax + 1);
}

/// Reads the options of a table. Each that it asks for is known, and any other is an error.
class DatagenOptions {
 public:
  explicit DatagenOptions(const std::vector<ast::Option>& options) : options_(options) {}

  const ast::Option* find(const std::string& key) {
    known_.push_back(key);
    const auto option = std::ranges::find(options_, key, &ast::Option::key);
    return option == options_.end() ? nullptr : &*option;
  }

  Result<int64_t> integer(const std::string& key, int64_t otherwise, int64_t min, int64_t max) {
    const ast::Option* o = find(key);
    if (!o) return otherwise;
    const auto value = parse_int(trim_blanks(o->value));
    if (!value || *value < min || *value > max)
      return refusal(*o, fmt::format("a whole number from {} to {}", min, max));
    return *value;
  }

  Result<double> real(const std::string& key, double otherwise, double min, double max) {
    const ast::Option* o = find(key);
    if (!o) return otherwise;
    const auto value = parse_double(trim_blanks(o->value));
    if (!value || !(*value >= min && *value <= max))
      return refusal(*o, fmt::format("a number from {} to {}", min, max));
    return *value;
  }

  /// `path` is what the field's options begin with.
  Result<GeneratedField> field(const std::string& name, const ast::TypeName& declared, const std::string& path) {
    GeneratedField out;
    out.name = name;
    TRY_ASSIGN(out.type, bind_type(declared));
    TRY_ASSIGN(out.null_rate, real(path + "null-rate", 0, 0, declared.not_null ? 0 : 1));
    if (out.type.is_integer() || out.type.is_decimal() || out.type.is_float()) {
      TRY(read_range(path, out));
      if (out.min > out.max || out.low > out.high || out.min_decimal > out.max_decimal)
        return sql_error(declared.at, "'" + path + "min' is greater than '" + path + "max'");
    } else if (out.type.is_text() || out.type.kind == TypeKind::bytes) {
      TRY(read_length(declared, path, out));
    } else if (const ast::Option* past = out.type.is_any_timestamp() ? find(path + "max-past") : nullptr) {
      out.past_ms = parse_duration_ms(past->value).value_or(INT64_MAX);
      if (out.past_ms > kGeneratedPastMsMax) return refusal(*past, "a duration such as '10 s', of up to 1,000 years");
    } else if (out.type.is_collection()) {
      TRY_ASSIGN(out.length, integer(path + "length", 3, 0, kGeneratedRowBytesMax));
      if (declared.name == "MULTISET") out.kind = GeneratedField::Kind::multiset;
    }
    for (size_t i = 0; i < declared.parts.size(); ++i) {
      const std::string part = declared.name == "ROW"   ? declared.field_names[i].text
                               : declared.name != "MAP" ? "element"
                               : i == 0                 ? "key"
                                                        : "value";
      ast::TypeName type = declared.parts[i];
      type.not_null = type.not_null || (out.type.kind == TypeKind::map && i == 0);
      TRY_ASSIGN(out.parts.emplace_back(), field(part, type, path + part + "."));
    }
    return out;
  }

  Result<GeneratedField> column(const ast::Column& declared, bool not_null) {
    const std::string path = "fields." + declared.name.text + ".";
    const ast::Option* kind = find(path + "kind");
    ast::TypeName type = declared.type;
    type.not_null = not_null;
    if (!kind || kind->value == "random") return field(declared.name.text, type, path);
    if (kind->value != "sequence") return refusal(*kind, "'random' or 'sequence'");
    GeneratedField out;
    out.name = declared.name.text;
    out.kind = GeneratedField::Kind::sequence;
    TRY_ASSIGN(out.type, bind_type(type));
    if (!out.type.is_numeric() && !out.type.is_decimal() && !out.type.is_text() && out.type.kind != TypeKind::bytes)
      return sql_error(kind->value_at, "a sequence gives numbers, texts or BYTES, not " + type_name(out.type));
    if (!find(path + "start") || !find(path + "end"))
      return sql_error(kind->value_at, "a sequence needs '" + path + "start' and '" + path + "end'");
    const int64_t greatest = greatest_integer(out.type);
    TRY_ASSIGN(out.min, integer(path + "start", 0, -greatest - 1, greatest));
    TRY_ASSIGN(out.max, integer(path + "end", 0, out.min, greatest));
    return out;
  }

  Status check_known() const {
    for (const ast::Option& o : options_) {
      if (o.key == "connector" || std::ranges::count(known_, o.key) > 0) continue;
      const std::string near = nearest_name(o.key, known_);
      return sql_error(o.key_at, "option '" + o.key + "' has no effect on this table with 'connector' = 'datagen'; " +
                                     (near.empty() ? "remove it" : "did you mean '" + near + "'?"));
    }
    return {};
  }

 private:
  static Error refusal(const ast::Option& o, const std::string& takes) {
    return sql_error(o.value_at, "'" + o.value + "' is not a value of '" + o.key + "'; it takes " + takes);
  }

  static int64_t greatest_integer(Type type) {
    return type.kind == TypeKind::tinyint    ? INT8_MAX
           : type.kind == TypeKind::smallint ? INT16_MAX
           : type.kind == TypeKind::integer  ? INT32_MAX
                                             : INT64_MAX;
  }

  Status read_range(const std::string& path, GeneratedField& out) {
    if (out.type.is_integer()) {
      const int64_t greatest = greatest_integer(out.type), least = -greatest - 1;
      TRY_ASSIGN(out.min, integer(path + "min", least, least, greatest));
      TRY_ASSIGN(out.max, integer(path + "max", greatest, least, greatest));
    } else if (out.type.is_float()) {
      const double greatest = out.type.kind == TypeKind::float_ ? static_cast<double>(FLT_MAX) : DBL_MAX;
      TRY_ASSIGN(out.low, real(path + "min", 0, -greatest, greatest));
      TRY_ASSIGN(out.high, real(path + "max", greatest, -greatest, greatest));
    } else {
      Int128 greatest = 0;
      for (int digit = 0; digit < out.type.precision; ++digit) greatest = greatest * 10 + 9;
      out.min_decimal = decimal_bytes(0);
      out.max_decimal = decimal_bytes(greatest);
      for (const auto& [end, bound] : {std::pair("min", &out.min_decimal), std::pair("max", &out.max_decimal)}) {
        const ast::Option* o = find(path + end);
        if (!o) continue;
        const std::string_view text = trim_blanks(o->value);
        std::optional<Int128> value;
        if (!parse_decimal(text, out.type, value)) return refusal(*o, "a number");
        *bound = decimal_bytes(value.value_or(text.starts_with('-') ? -greatest : greatest));
      }
    }
    return {};
  }

  Status read_length(const ast::TypeName& declared, const std::string& path, GeneratedField& out) {
    const bool limited = !declared.arguments.empty() && declared.arguments[0] < INT32_MAX;
    if (declared.name == "CHAR" || declared.name == "BINARY") {
      out.length = limited ? declared.arguments[0] : 1;
      return {};
    }
    const int64_t most = limited ? declared.arguments[0] : kGeneratedRowBytesMax;
    TRY_ASSIGN(out.length, integer(path + "length", limited ? most : 100, 0, most));
    const ast::Option* varies = find(path + "var-len");
    if (!varies || equals_ignore_case(varies->value, "false")) return {};
    if (!equals_ignore_case(varies->value, "true")) return refusal(*varies, "'true' or 'false'");
    out.length_varies = out.length > 0;
    return {};
  }

  const std::vector<ast::Option>& options_;
  std::vector<std::string> known_;
};

GeneratedField field_of_call(const TableColumn& call) {
  GeneratedField out;
  out.name = call.name;
  out.type = call.type;
  if (call.type == kString) out.kind = GeneratedField::Kind::uuid;
  if (call.type == kBigint) out.kind = GeneratedField::Kind::unix_seconds;
  return out;
}

void describe_generated(std::string& out, const GeneratedField& field) {
  out += fmt::format("{} {} {} (", field.name, type_name(field.type), field.length);
  for (const GeneratedField& part : field.parts) describe_generated(out, part);
  out += ')';
}

}  // namespace

Status bind_datagen(const ast::Name& name, const std::vector<const ast::Column*>& columns,
                    const std::vector<ast::Option>& options, Table& table) {
  DatagenOptions reader(options);
  GeneratedTable out;
  TRY_ASSIGN(out.rows_per_second, reader.integer("rows-per-second", out.rows_per_second, 1, kGeneratedRateMax));
  TRY_ASSIGN(const int64_t rows, reader.integer("number-of-rows", -1, 0, INT64_MAX));
  if (rows >= 0) out.rows = rows;
  int64_t bytes = 0;
  for (const RecordField& f : table.value_fields()) {
    GeneratedField& field = out.fields.emplace_back(field_of_call(*f.column));
    if (const auto c = static_cast<size_t>(f.number); c < columns.size()) {
      TRY_ASSIGN(field, reader.column(*columns[c], f.column->not_null));
    } else {
      std::ranges::transform(f.column->fields, std::back_inserter(field.parts), field_of_call);
    }
    bytes += generated_bytes(field);
    if (field.kind == GeneratedField::Kind::sequence)
      out.rows = static_cast<int64_t>(
          std::min<Int128>(out.rows.value_or(INT64_MAX), Int128{field.max} - field.min + 1));
  }
  TRY(reader.check_known());
  if (bytes > kGeneratedRowBytesMax)
    return sql_error(name.at,
                     "a row of `" + name.text + "` would have more than 1 MiB; set a smaller 'fields.….length'");

  std::map<std::string, std::string> sorted;
  for (const ast::Option& o : options) sorted[o.key] = o.value;
  std::string description;
  for (const auto& [key, value] : sorted) description += key + '=' + value + ';';
  for (const GeneratedField& field : out.fields) describe_generated(description, field);
  table.topic = fmt::format("datagen:{}:{:08x}", table.name, XXH3_64bits(description.data(), description.size()) >> 32);
  if (out.rows) {
    table.source.bounded = BoundedMode::specific_offsets;
    table.source.bounded_offsets = {{0, *out.rows}};
  }
  table.generated = std::make_shared<const GeneratedTable>(std::move(out));
  return {};
}

std::vector<DocRow> datagen_option_docs() {
  return {
      {"rows-per-second", "1 to 1,000,000,000 (default: 10,000)", ""},
      {"number-of-rows", "after so many rows the table ends (default: never, or with its shortest sequence)", ""},
      {"fields.C.kind", "`random` (the default), or `sequence`: whole numbers from `fields.C.start` to `fields.C.end`",
       ""},
      {"fields.C.min", "the least random number (default: that of the type for integers, otherwise 0)", ""},
      {"fields.C.max", "the greatest one (default: that of the type)", ""},
      {"fields.C.length", "of a text or `BYTES` (default: that of the type, or 100), or of a collection (default: 3)",
       ""},
      {"fields.C.var-len", "`true`: a text or `BYTES` has any length from 1 up to that", ""},
      {"fields.C.max-past", "a `TIMESTAMP` is up to this much earlier than its row (default: `0`)", ""},
      {"fields.C.null-rate", "the share of NULLs, from 0 (the default) to 1", ""},
  };
}

TableColumn DatagenScope::hidden_column() {
  TableColumn out;
  out.name = "(generated)";
  out.type = kRow;
  return out;
}

ExprPtr DatagenScope::add_field(const std::string& function, Type type) {
  std::vector<TableColumn>& fields = table_.columns.back().fields;
  TableColumn& field = fields.emplace_back();
  field.name = function + '#' + std::to_string(fields.size());
  field.type = type;
  field.number = next_number_++;
  return make_column(field.number, type);
}

Result<ExprPtr> DatagenScope::resolve(const ast::Expr& e) {
  Result<ExprPtr> known = columns_.resolve(e);
  const bool bare = e.kind == ast::ExprKind::column && e.qualifier.empty() && !known;
  if (!bare && (e.kind != ast::ExprKind::call || !known)) return known;
  const std::string name = ascii_upper(e.text);
  if (name == "RAND_INTEGER" && e.args.size() == 1) {
    TRY_ASSIGN(ExprPtr bound, bind_expr(*e.args[0], *this));
    if (!bound->type.is_integer()) return sql_error(e.args[0]->at, "RAND_INTEGER takes a whole number");
    ExprPtr scaled = make_call(Op::mul, kDouble, {add_field(name, kDouble), make_call(Op::cast, kDouble, {bound})});
    return make_call(Op::cast, kInt, {std::move(scaled)});
  }
  if (!e.args.empty()) return known;
  if (!bare && name == "RAND") return add_field(name, kDouble);
  if (!bare && name == "UUID") return add_field(name, kString);
  if (!bare && name == "UNIX_TIMESTAMP") return add_field(name, kBigint);
  if (name == "CURRENT_TIMESTAMP" || (!bare && (name == "NOW" || name == "CURRENT_ROW_TIMESTAMP")))
    return add_field(name, kTimestampLtz3);
  const Type local = name == "LOCALTIMESTAMP"                        ? kTimestamp3
                     : name == "CURRENT_DATE"                        ? kDate
                     : name == "CURRENT_TIME" || name == "LOCALTIME" ? Type{TypeKind::time}
                                                                     : Type{};
  if (local.kind == TypeKind::null) return known;
  return exact_cast(add_field(name, kTimestampLtz3), local, false, e.at);
}

}  // namespace weir::processor
