#include "processor/sql/flink_script.h"

#include <algorithm>
#include <vector>

#include "processor/sql/options/table_options.h"
#include "processor/sql/syntax/parser.h"

namespace weir::processor {

namespace {

/// The offset after the string literal that begins at `i`; a quote inside is doubled.
size_t end_of_literal(std::string_view text, size_t i) {
  for (++i; i < text.size(); ++i) {
    if (text[i] != '\'') continue;
    if (i + 1 == text.size() || text[i + 1] != '\'') return i + 1;
    ++i;
  }
  return i;
}

struct Edit {
  size_t from, end;
  std::string text;
};

const ast::Option* connector_of(const ast::CreateTable& table) {
  for (const ast::Option& o : table.options)
    if (o.key == "connector") return &o;
  return nullptr;
}

/// Takes out the options that Flink would refuse. Returns the first one that stays.
const ast::Option* drop_own(const std::vector<ast::Option>& options, std::string_view script,
                            std::vector<Edit>& edits) {
  const ast::Option *first = nullptr, *last = nullptr;
  for (const ast::Option& o : options) {
    if (!is_flink_option(o.key)) continue;
    if (!first) first = &o;
    // A comma stays before each option but the first.
    size_t from = last ? end_of_literal(script, offset_of(script, last->value_at))
                       : offset_of(script, options[0].key_at);
    if (last ? last + 1 != &o : first != &options[0])
      edits.push_back({from, offset_of(script, o.key_at), last ? ", " : ""});
    last = &o;
  }
  if (last && last != &options.back())
    edits.push_back({end_of_literal(script, offset_of(script, last->value_at)),
                     end_of_literal(script, offset_of(script, options.back().value_at)), ""});
  return first;
}

/// Flink's JDBC connector takes a user and a password, or neither, and reads no password from a file.
std::string missing_login(const ast::CreateTable& table) {
  const auto has = [&](const char* key) { return std::ranges::count(table.options, key, &ast::Option::key) > 0; };
  if (has("password")) return has("username") ? "" : "'username' = '***' /* fill in */, ";
  if (!has("password-file")) return has("username") ? "'password' = '', " : "";
  return std::string(has("username") ? "" : "'username' = '***', ") + "'password' = '***' /* fill in */, ";
}

/// Flink has to be told where the cluster's own schema registry is.
std::string missing_registries(const ast::CreateTable& table, const std::string& bootstrap) {
  std::string out;
  for (const std::string& key : missing_registry_urls(table.options))
    out += "'" + key + "' = " + sql_literal(guessed_registry_url(bootstrap)) + " /* check: a node's HTTP listener */, ";
  return out;
}

void complete(const ast::CreateTable& table, std::string_view script, const std::string& bootstrap,
              std::vector<Edit>& edits) {
  const std::pair<const char*, std::string> wanted[] = {{"properties.bootstrap.servers", bootstrap},
                                                        {"scan.startup.mode", "earliest-offset"},
                                                        {"scan.watermark.emit.strategy", "on-event"}};
  const bool upsert = std::any_of(table.options.begin(), table.options.end(),
                                  [](const auto& o) { return o.key == "connector" && o.value == "upsert-kafka"; });
  const ast::Option* connector = connector_of(table);
  const bool outside = connector ? connector->value == "datagen" || find_outside_connector(connector->value)
                                 : std::ranges::count(table.options, "connector.type", &ast::Option::key) > 0;
  const bool resets = std::ranges::count(table.options, "properties.auto.offset.reset", &ast::Option::key) > 0;
  std::string missing = connector && connector->value == "jdbc" ? missing_login(table)
                                                                : missing_registries(table, bootstrap);
  for (const auto& [key, value] : wanted) {
    if (outside) break;
    if (upsert && std::string_view(key) == "scan.startup.mode") continue;  // it begins with the first record anyway
    if (resets && std::string_view(key) == "scan.startup.mode") continue;
    auto has = std::find_if(table.options.begin(), table.options.end(), [&](const auto& o) { return o.key == key; });
    if (has == table.options.end()) {
      missing += sql_literal(key) + " = " + sql_literal(value) + ", ";
    } else if (value == bootstrap) {
      size_t from = offset_of(script, has->value_at);
      edits.push_back({from, end_of_literal(script, from), sql_literal(value)});
    }
  }
  const ast::Option* option = drop_own(table.options, script, edits);
  if (!option) return;
  size_t first = offset_of(script, option->key_at);
  edits.push_back({first, first, missing});
}

}  // namespace

std::string sql_literal(std::string_view text) {
  std::string out = "'";
  for (char c : text) out += c == '\'' ? "''" : std::string(1, c);
  return out + "'";
}

bool is_flink_option(std::string_view key) {
  return key != kUnreadableTopic && key != kLateTopic && key != kErrorTolerance && key != kScanDelay &&
         key != kMaxWait && key != kLateMaxAge && key != kHoldBacklog && !key.ends_with(kJsonRepair) &&
         key != "password-file" && key != "timeout";
}

std::vector<std::string> missing_registry_urls(const std::vector<ast::Option>& options) {
  std::vector<std::string> keys;
  for (const ast::Option& format : options) {
    if (!format.key.ends_with("format") || !format.value.ends_with("avro-confluent")) continue;
    const std::string prefix = format.key.substr(0, format.key.rfind("format")) + format.value;
    const auto is_url = [&](const ast::Option& o) { return o.key.starts_with(prefix) && o.key.ends_with(".url"); };
    if (std::ranges::none_of(options, is_url)) keys.push_back(prefix + ".url");
  }
  return keys;
}

std::string guessed_registry_url(const std::string& bootstrap) {
  return "http://" + bootstrap.substr(0, bootstrap.rfind(':', bootstrap.find(','))) + ":8081";
}

Result<std::string> flink_script(std::string_view script, const std::string& bootstrap) {
  TRY_ASSIGN(auto statements, parse_script(script));
  std::vector<Edit> edits;
  bool has_zone = false, has_keys = false;
  for (const ast::Statement& s : statements) {
    if (const auto* table = std::get_if<ast::CreateTable>(&s)) {
      const ast::Option* connector = connector_of(*table);
      const OutsideConnector* outside = connector ? find_outside_connector(connector->value) : nullptr;
      if (outside && !outside->in_flink)
        return sql_error(connector->value_at, "Flink has no connector '" + connector->value + "' of its own");
      for (const ast::Option& o : table->options)
        if (o.key.ends_with("csv.header"))
          return sql_error(
              o.key_at, "Flink has no option '" + o.key + "'; " +
                            (connector && connector->value == "filesystem" ? "remove the header from the files"
                                                                           : "produce the lines without their header"));
      complete(*table, script, bootstrap, edits);
      has_keys = has_keys || !table->primary_key.empty();
    }
    const auto* set = std::get_if<ast::SetOption>(&s);
    has_zone = has_zone || (set && set->option.key == "table.local-time-zone");
  }
  std::sort(edits.begin(), edits.end(), [](const Edit& a, const Edit& b) { return a.from < b.from; });
  std::string out = has_zone ? "" : "SET 'table.local-time-zone' = 'UTC';\n";
  // Otherwise Flink demands ON CONFLICT wherever the key of a table is not that of its query.
  if (has_keys) out += "SET 'table.exec.sink.require-on-conflict' = 'false';\n";
  size_t done = 0;
  for (const Edit& e : edits) {
    out.append(script.substr(done, e.from - done)).append(e.text);
    done = e.end;
  }
  return out.append(script.substr(done));
}

}  // namespace weir::processor
