#include "processor/sql/options/tuning_options.h"

#include <algorithm>
#include <set>

#include "processor/sql/options/file_table.h"
#include "processor/sql/options/jdbc_url.h"
#include "processor/sql/options/settings.h"
#include "processor/sql/syntax/parser.h"
#include "processor/table/no_effect.h"

namespace weir::processor {
namespace {

std::string connector_in(const std::vector<ast::Option>& options) {
  const auto found = std::ranges::find(options, "connector", &ast::Option::key);
  return found == options.end() ? "" : found->value;
}

/// The binders never see these options.
bool only_tunes(std::string_view connector, std::string_view key) {
  return find_no_effect(OptionPlace::any_table, key) ||
         (connector.ends_with("kafka") && find_no_effect(OptionPlace::kafka_table, key));
}

const NoEffect* idle_option(std::string_view connector, std::string_view key) {
  if (key == "properties.group.id" || key == "properties.auto.offset.reset" || key == "properties.isolation.level")
    return nullptr;
  std::vector<OptionPlace> places{OptionPlace::any_table, OptionPlace::format};
  if (connector.ends_with("kafka")) places.insert(places.end(), {OptionPlace::kafka_table, OptionPlace::kafka_client});
  if (connector == "jdbc") places.push_back(OptionPlace::jdbc_table);
  if (connector == "filesystem") places.push_back(OptionPlace::file_table);
  if (connector == "print") places.push_back(OptionPlace::print_table);
  for (const OptionPlace place : places)
    if (const NoEffect* found = find_no_effect(place, key)) return found;
  return nullptr;
}

std::string no_effect_note(const std::string& what, std::string_view reason) {
  return what + " has no effect here: " + std::string(reason);
}

}  // namespace

std::vector<ast::Option> effective_options(std::vector<ast::Option> options, const std::vector<ast::Option>& more,
                                           Dialect dialect) {
  for (const ast::Option& o : more) {
    const auto same = std::ranges::find(options, o.key, &ast::Option::key);
    (same == options.end() ? options.emplace_back() : *same) = o;
  }
  if (dialect < Dialect::v0_3) return options;
  rename_old_file_options(options);
  const std::string connector = connector_in(options);
  std::erase_if(options, [&](const ast::Option& o) { return only_tunes(connector, o.key); });
  return options;
}

std::vector<std::string> option_notes(std::string_view script) {
  const auto statements = parse_script(script);
  if (!statements) return {};
  std::vector<std::string> out;
  std::set<std::string> said;
  const auto note = [&](const ast::Option& o, const std::string& text) {
    if (said.insert(text).second) out.push_back(sql_error(o.key_at, text).detail);
  };
  for (const ast::Statement& statement : *statements) {
    if (const auto* set = std::get_if<ast::SetOption>(&statement))
      if (const NoEffect* idle = idle_setting(set->option.key))
        note(set->option, no_effect_note("'" + set->option.key + "'", idle->reason));
    const auto* table = std::get_if<ast::CreateTable>(&statement);
    if (!table) continue;
    const std::string connector = connector_in(table->options);
    std::set<std::string_view> keys;
    for (const ast::Option& o : table->options) {
      if (!keys.insert(o.key).second)
        note(o, "option '" + o.key + "' of `" + table->name.text + "` is set twice; the last value counts");
      if (const NoEffect* idle = idle_option(connector, o.key); idle && idle->noted)
        note(o, no_effect_note("option '" + o.key + "'", idle->reason));
      if (connector == "jdbc" && o.key == "url")
        for (const IdleParameter& p : idle_parameters(o.value)) note(o, no_effect_note(p.name + " in 'url'", p.reason));
      if (connector == "kafka" && o.key == "value.format" &&
          std::ranges::count(table->options, "format", &ast::Option::key) > 0)
        note(o, no_effect_note("option 'value.format'", "beside it, 'format' counts, as in Flink"));
      if (o.key == "scan.startup.mode" && o.value == "group-offsets")
        note(o,
             "reading begins at the offsets of the group, but unlike Flink, Weir commits none; a savepoint passes a "
             "job's position on");
    }
  }
  return out;
}

}  // namespace weir::processor
