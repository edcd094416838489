#include "processor/sql/tuning_options.h"

#include <algorithm>
#include <array>
#include <set>

#include "processor/sql/file_table.h"
#include "processor/sql/outside_options.h"
#include "processor/sql/parser.h"

namespace weir::processor {
namespace {

std::string connector_in(const std::vector<ast::Option>& options) {
  const auto found = std::ranges::find(options, "connector", &ast::Option::key);
  return found == options.end() ? "" : found->value;
}

bool only_tunes(std::string_view connector, std::string_view key) {
  constexpr auto kOfAll = std::to_array<std::string_view>(
      {"scan.parallelism", "sink.parallelism", "source.parallelism", "scan.watermark.alignment.group",
       "scan.watermark.alignment.max-drift", "scan.watermark.alignment.update-interval"});
  constexpr auto kOfKafka = std::to_array<std::string_view>(
      {"sink.buffer-flush.max-rows", "sink.buffer-flush.interval", "sink.transaction-naming-strategy"});
  return std::ranges::count(kOfAll, key) > 0 || (connector.ends_with("kafka") && std::ranges::count(kOfKafka, key) > 0);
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
    if (const auto* set = std::get_if<ast::SetOption>(&statement);
        set && set->option.key.ends_with("-idle-state-retention"))
      note(set->option,
           "'" + set->option.key + "' has no effect, as in Flink 2; state expires with 'table.exec.state.ttl'");
    const auto* table = std::get_if<ast::CreateTable>(&statement);
    if (!table) continue;
    const std::string connector = connector_in(table->options);
    std::set<std::string_view> keys;
    for (const ast::Option& o : table->options) {
      if (!keys.insert(o.key).second)
        note(o, "option '" + o.key + "' of `" + table->name.text + "` is set twice; the last value counts");
      if (only_tunes(connector, o.key) || is_outside_tuning(connector, o.key))
        note(o, "option '" + o.key + "' tunes Flink, and has no effect here");
      if (o.key == "scan.startup.mode" && o.value == "group-offsets")
        note(o,
             "reading begins at the offsets of the group, but unlike Flink, Weir commits none; a savepoint passes a "
             "job's position on");
    }
  }
  return out;
}

}  // namespace weir::processor
