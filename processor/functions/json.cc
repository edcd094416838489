#include <map>

#include "processor/expr/cast.h"
#include "processor/expr/text.h"
#include "processor/formats/json/json_values.h"
#include "processor/functions/each_row.h"
#include "processor/functions/json_text.h"
#include "processor/functions/registry.h"

namespace weir::processor {

namespace {

using Text = std::string_view;

/// What a JSON text has at a path.
struct Found {
  bool error = false;         // in strict mode: no value, or no valid JSON
  std::optional<Text> value;  // none: NULL
};

Found find_at(Row& row, Text json, Text path_text, std::string& buffer) {
  const JsonPath* path = row.compiled<JsonPath>(1, path_text);
  auto document = first_json_value(json);
  std::optional<Text> value;
  bool null = document && json_kind(*document) == JsonKind::null;  // an error in both modes
  if (path && document && !null) value = path->find(*document, buffer);
  if (!value) return {!path || null || !path->lax(), std::nullopt};
  if (json_kind(*value) == JsonKind::null) return {!path->lax(), std::nullopt};
  return {false, value};
}

bool is_scalar(Text value) { return json_kind(value) != JsonKind::array && json_kind(value) != JsonKind::object; }
bool is_lax(Row& row, Text path) {
  const JsonPath* p = row.compiled<JsonPath>(1, path);
  return p && p->lax();
}

/// Whether the conversion of a scalar would cut off its fraction, or make a BOOLEAN of something else.
bool is_changed_by(Type type, Text scalar) {
  if (type.is_boolean()) return scalar != "true" && scalar != "false";
  const size_t point = scalar.find('.');
  return type.is_integer() && point != Text::npos && scalar.find_first_not_of('0', point + 1) != Text::npos;
}

/// Arguments: the text, the path, then for ON EMPTY and ON ERROR a word (NULL, ERROR, DEFAULT) and the default.
void json_value(FunctionCall& c) {
  Row row(c);
  std::string buffer, text;
  c.rows.each([&](size_t i) {
    row.index = i;
    auto arg = [&](size_t k) { return c.in[k]->null[i] ? std::nullopt : std::optional(c.in[k]->strings[i]); };
    auto set = [&](Text value) {
      c.out.null[i] = 0;
      if (!c.out.type.is_text()) return parse_value(c.out, value, i);
      c.out.strings[i] = row.keep(value);
      return true;
    };
    c.out.null[i] = 1;
    if (!arg(0) || !arg(1)) return;
    Found found = find_at(row, *arg(0), *arg(1), buffer);
    bool empty = !found.error && !found.value;
    if (found.value && !is_scalar(*found.value)) (is_lax(row, *arg(1)) ? empty : found.error) = true;
    if (!empty && !found.error) {
      text.clear();
      append_json_scalar(text, *found.value);
      const bool exact = *arg(4) == "ERROR";
      if (!(exact && is_changed_by(c.out.type, text)) && set(text)) return;
    }
    size_t behaviour = empty ? 2 : 4;
    c.out.null[i] = 1;
    if (*arg(behaviour) == "ERROR")
      row.fail("JSON_VALUE found no " + type_name(c.out.type) + " at " + std::string(*arg(1)) +
               (found.value ? ": " + std::string(found.value->substr(0, 60)) : ""));
    auto other = arg(behaviour + 1);
    if (*arg(behaviour) != "DEFAULT" || !other || set(*other)) return;
    c.out.null[i] = 1;
    row.fail("the default of JSON_VALUE is not " + type_name(c.out.type));
  });
}

Result<ExprPtr> bind_json_value(CallSite& site) {
  if (site.returning && site.returning->kind > TypeKind::interval)
    return sql_error(site.at, "JSON_VALUE does not return " + type_name(*site.returning) + " yet; use CAST");
  for (size_t k : {3u, 5u}) {
    ExprPtr& value = site.args[k];
    bool boolean = value->type.is_boolean();
    if (value->type.kind == TypeKind::null)
      value = make_null(kString);
    else if (!value->type.is_text())
      value = make_call(Op::cast, kString, {value});
    if (boolean) value = make_call(*find_function("LOWER"), kString, {value});
  }
  return make_call(*find_function("JSON_VALUE"), site.returning.value_or(kString), std::move(site.args));
}

/// WITH CONDITIONAL WRAPPER wraps whatever is not an array, as in Flink also objects.
std::optional<Text> json_query(Row& row, Text json, Text path, Text wrapper, Text on_empty, Text on_error) {
  std::string buffer;
  Found found = find_at(row, json, path, buffer);
  bool empty = !found.error && !found.value;
  bool wrap = found.value &&
              (wrapper == "UNCONDITIONAL" || (wrapper == "CONDITIONAL" && json_kind(*found.value) != JsonKind::array));
  if (found.value && !wrap && is_scalar(*found.value)) (is_lax(row, path) ? empty : found.error) = true;
  std::string& out = row.buffer();
  if (!empty && !found.error) {
    if (wrap) out += '[';
    append_json(out, *found.value);
    if (wrap) out += ']';
    return row.keep(out);
  }
  Text behaviour = empty ? on_empty : on_error;
  if (behaviour == "ERROR") row.fail("JSON_QUERY found no object or array at " + std::string(path));
  if (behaviour == "EMPTY ARRAY") return "[]";
  if (behaviour == "EMPTY OBJECT") return "{}";
  return std::nullopt;
}

std::optional<bool> json_exists(Row& row, Text json, Text path, Text on_error) {
  std::string buffer;
  Found found = find_at(row, json, path, buffer);
  if (!found.error) return found.value.has_value();
  if (on_error == "ERROR") row.fail("JSON_EXISTS found nothing at " + std::string(path));
  if (on_error == "UNKNOWN") return std::nullopt;
  return on_error == "TRUE";
}

bool is_json(Text text, Text kind) {
  auto value = first_json_value(text);
  if (!value) return false;
  JsonKind is = json_kind(*value);
  return kind == "VALUE" || (kind == "ARRAY" && is == JsonKind::array) ||
         (kind == "OBJECT" && is == JsonKind::object) || (kind == "SCALAR" && is_scalar(*value));
}

void test_json(FunctionCall& c) {
  each_row<is_json>(c);
  c.rows.each([&](size_t i) {
    if (c.in[0]->null[i]) c.out.null[i] = 0, c.out.ints[i] = 0;
  });
}

void json_string(FunctionCall& c) {
  const Vector& in = *c.in[0];
  c.rows.each([&](size_t i) {
    c.out.null[i] = in.null[i];
    if (!in.null[i]) c.out.strings[i] = c.context.arena.copy(json_of(in, i));
  });
}

/// JSON_OBJECT and JSON_ARRAY. Arguments: a letter for each value, 'j' if it is JSON already, then a word for ON NULL
/// (NULL or ABSENT), and the values, for an object each behind its key.
void make_json_array(FunctionCall& c) {
  c.rows.each([&](size_t i) {
    const Text is_json = c.in[0]->strings[i];
    const bool keeps_null = c.in[1]->strings[i] == "NULL";
    std::string out = "[";
    for (size_t k = 2; k < c.in.size(); ++k) {
      const Vector& value = *c.in[k];
      if (value.null[i] && !keeps_null) continue;
      if (out.size() > 1) out += ',';
      out += value.null[i] ? "null" : is_json[k - 2] == 'j' ? std::string(value.strings[i]) : json_of(value, i);
    }
    c.out.null[i] = 0;
    c.out.strings[i] = c.context.arena.copy(out + "]");
  });
}

void make_json_object(FunctionCall& c) {
  std::map<Text, std::string> members;  // Flink sorts them
  c.rows.each([&](size_t i) {
    const Text is_json = c.in[0]->strings[i];
    const bool keeps_null = c.in[1]->strings[i] == "NULL";
    members.clear();
    for (size_t k = 3; k < c.in.size(); k += 2) {
      const Vector &key = *c.in[k - 1], &value = *c.in[k];
      if (key.null[i]) return c.context.fail(i, "a key of JSON_OBJECT is NULL");
      if (value.null[i] && !keeps_null) continue;
      members[key.strings[i]] = value.null[i]           ? "null"
                                : is_json[k - 2] == 'j' ? std::string(value.strings[i])
                                                        : json_of(value, i);
    }
    std::string out = "{";
    for (const auto& [key, value] : members) {
      if (out.size() > 1) out += ',';
      append_json_string(out, key);
      out += ':' + value;
    }
    c.out.null[i] = 0;
    c.out.strings[i] = c.context.arena.copy(out + "}");
  });
}

/// Whether a call makes JSON, which another one then takes as it is.
bool makes_json(const Expr& e) {
  return e.op == Op::row ||
         (e.op == Op::call && (e.function->name == Text("JSON_OBJECT") || e.function->name == Text("JSON_ARRAY")));
}

/// A ROW as the object of its fields; any other value as it is.
ExprPtr as_object(const ExprPtr& value) {
  if (value->op != Op::row) return value;
  std::string is_json;
  std::vector<ExprPtr> arguments = {nullptr, make_string("NULL")};
  for (size_t f = 0; f < value->names.size(); ++f) {
    const ExprPtr& field = value->args[f + 1];
    is_json += 'v';
    is_json += makes_json(*field) ? 'j' : 'v';
    arguments.push_back(make_string(value->names[f]));
    arguments.push_back(as_object(field));
  }
  arguments[0] = make_string(is_json);
  ExprPtr object = make_call(*find_function("JSON_OBJECT"), kString, std::move(arguments));
  ExprPtr missing = make_call(Op::is_null, kBoolean, {value->args[0]});
  return make_call(Op::case_, kString, {std::move(missing), make_null(kString), std::move(object)});
}

Status check_json_value(const CallSite& site, size_t k) {
  const TypeKind kind = site.args[k]->type.kind;
  if (kind != TypeKind::date && kind != TypeKind::time && kind != TypeKind::interval) return {};
  return sql_error(site.args_at[k], site.name + " takes no " + type_name(site.args[k]->type) +
                                        ", as in Flink; CAST the value to STRING");
}

Result<ExprPtr> bind_make_json(CallSite& site) {
  std::string is_json;
  for (size_t k = 1; k < site.args.size(); ++k) {
    ExprPtr& value = site.args[k];
    TRY(check_json_value(site, k));
    if (site.name == "JSON_OBJECT" && k % 2 == 1 && !value->type.is_text())
      return sql_error(site.args_at[k], "the keys of JSON_OBJECT are texts");
    is_json += makes_json(*value) ? 'j' : 'v';
    value = as_object(value);
  }
  site.args.insert(site.args.begin(), make_string(is_json));
  return make_call(*find_function(site.name), kString, std::move(site.args));
}

Result<ExprPtr> bind_json_string(CallSite& site) {
  TRY(check_json_value(site, 0));
  if (site.args[0]->op == Op::row) return as_object(site.args[0]);
  return make_call(*find_function(site.name), kString, std::move(site.args));
}

Status check_path(const CallSite& site) {
  const Expr& path = *site.args[1];
  if (path.op != Op::literal || path.null || JsonPath::compile(path.text)) return {};
  return sql_error(site.args_at[1], "'" + path.text + "' is not a supported JSON path; expected one such as " +
                                        "'$.a[0].b', 'lax $.a' or '$.items[*].id'");
}

}  // namespace

const std::vector<Function>& json_functions() {
  static const std::vector<Function> rows = {
      {.name = "JSON_VALUE",
       .parameters = "STRING, STRING, STRING, ANY, STRING, ANY",
       .eval = json_value,
       .check = check_path,
       .bind = bind_json_value,
       .text =
           "The scalar at a path. Without `lax` before the path, a missing value or `null` is an error and not empty.",
       .examples = {{"JSON_VALUE('{\"a\": [1, 2.50]}', '$.a[1]')", "2.50"},
                    {"JSON_VALUE('{\"a\": 1}', 'lax $.b' RETURNING INT DEFAULT 7 ON EMPTY)", "7"}},
       .usage = "JSON_VALUE(STRING, path [RETURNING type] [{NULL | ERROR | DEFAULT value} ON EMPTY] [… ON ERROR])"},
      {.name = "JSON_QUERY",
       .parameters = "STRING, STRING, STRING, STRING, STRING",
       .result = kString,
       .eval = each_row<json_query>,
       .check = check_path,
       .text = "The object or array at a path, as text.",
       .examples = {{"JSON_QUERY('{\"a\": [1, {\"b\": 2}]}', '$.a')", "[1,{\"b\":2}]"},
                    {"JSON_QUERY('{\"a\": 1}', '$.a' WITH WRAPPER)", "[1]"}},
       .usage = "JSON_QUERY(STRING, path [WITH [CONDITIONAL] WRAPPER] [{NULL | EMPTY ARRAY | EMPTY OBJECT | ERROR} ON "
                "EMPTY] [… ON ERROR])"},
      {.name = "JSON_EXISTS",
       .parameters = "STRING, STRING, STRING",
       .result = kBoolean,
       .eval = each_row<json_exists>,
       .check = check_path,
       .text = "Whether there is a value at a path.",
       .examples = {{"JSON_EXISTS('{\"a\": true}', '$.b')", "FALSE"}},
       .usage = "JSON_EXISTS(STRING, path [{TRUE | FALSE | UNKNOWN | ERROR} ON ERROR])"},
      {.name = "IS JSON",
       .parameters = "STRING, STRING",
       .result = kBoolean,
       .eval = test_json,
       .text = "Whether the text is JSON, and of that kind; FALSE for NULL.",
       .examples = {{"'[1, 2]' IS JSON ARRAY", "TRUE"}, {"'abc' IS NOT JSON", "TRUE"}},
       .usage = "STRING IS [NOT] JSON [VALUE | SCALAR | ARRAY | OBJECT]"},
      {.name = "JSON_OBJECT",
       .parameters = "STRING, ANY, …",
       .eval = make_json_object,
       .bind = bind_make_json,
       .text = "An object, with sorted keys. What `JSON_OBJECT` and `JSON_ARRAY` make becomes part of it.",
       .examples = {{"JSON_OBJECT('a' VALUE 1, 'b' VALUE JSON_ARRAY('x', 2))", "{\"a\":1,\"b\":[\"x\",2]}"}},
       .usage = "JSON_OBJECT([KEY] STRING VALUE ANY, … [{NULL | ABSENT} ON NULL])"},
      {.name = "JSON_ARRAY",
       .parameters = "STRING, ANY, …",
       .eval = make_json_array,
       .bind = bind_make_json,
       .text = "An array. NULLs are left out unless `NULL ON NULL` says otherwise.",
       .examples = {{"JSON_ARRAY(1, 'a', TRUE)", "[1,\"a\",true]"}},
       .usage = "JSON_ARRAY(ANY, … [{NULL | ABSENT} ON NULL])"},
      {.name = "JSON_STRING",
       .parameters = "ANY",
       .result = kString,
       .eval = json_string,
       .bind = bind_json_string,
       .text = "A value as JSON; a ROW becomes an object. The keys of objects are sorted, as in Flink.",
       .examples = {{"JSON_STRING('a\"b')", "\"a\\\"b\""}, {"JSON_STRING(TRUE)", "true"}}},
  };
  return rows;
}

}  // namespace weir::processor
