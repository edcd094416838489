#include "processor/sql/options/file_table.h"

#include <algorithm>
#include <map>

#include <re2/re2.h>

#include "base/text/ascii.h"
#include "processor/formats/parquet/parquet_options.h"
#include "processor/sql/options/format_options.h"
#include "processor/table/file_options.h"

namespace weir::processor {

void rename_old_file_options(std::vector<ast::Option>& options) {
  const auto find = [&](std::string_view key) { return std::ranges::find(options, key, &ast::Option::key); };
  const auto type = find("connector.type");
  if (type == options.end() || type->value != "filesystem" || find("connector") != options.end()) return;
  const Position at = type->key_at;
  static const std::map<std::string, const char*> kRenamed = {{"connector.type", "connector"},
                                                              {"connector.path", "path"},
                                                              {"format.type", "format"},
                                                              {"format.field-delimiter", "csv.field-delimiter"},
                                                              {"format.quote-character", "csv.quote-character"},
                                                              {"format.ignore-first-line", "csv.header"}};
  std::erase_if(options, [](const ast::Option& o) {
    return o.key == "format.derive-schema" || o.key.ends_with(".property-version");
  });
  for (ast::Option& o : options)
    if (const auto renamed = kRenamed.find(o.key); renamed != kRenamed.end()) o.key = renamed->second;
  if (find("format") != options.end() && find("format")->value == "csv" && find("csv.quote-character") == options.end())
    options.push_back({"csv.disable-quote-character", "true", at, at});
}

bool is_file_format_option(std::string_view key) {
  return key.starts_with("json.") || key.starts_with("csv.") || key.starts_with("parquet.");
}

Result<Format> bind_file_format(const std::vector<ast::Option>& options, Dialect dialect) {
  const auto given = std::ranges::find(options, "format", &ast::Option::key);
  const std::string name = given == options.end() ? "json" : given->value;
  std::vector<ast::Option> own{{"format", name == "csv" ? "csv" : "json", {}, {}}};
  for (const ast::Option& o : options) {
    const bool is_url = o.key == "path" && (local_path(o.value) != o.value || !s3_url(o.value).empty());
    const bool names_host = !o.value.starts_with("file:///") && local_path(o.value).starts_with("//");
    if (dialect >= Dialect::v0_3 && o.key == "path" && (!is_url || names_host) &&
        o.value.find("://") != std::string::npos)
      return sql_error(
          o.value_at,
          "'path' is a local path, file:///… or s3://…; mount other file systems, or use their interface for S3");
    if (!is_file_format_option(o.key)) continue;
    if (!o.key.starts_with(name + "."))
      return sql_error(o.key_at, "option '" + o.key + "' has no effect: the format is '" + name + "'");
    if (name == "parquet") continue;
    std::vector<std::string> names;
    const KnownOption* known = find_format_option(o.key, names);
    if (known && known->refusal)
      return sql_error(o.key_at, "option '" + o.key + "' is not supported: " + known->refusal);
    if (!known) {
      const std::string near = o.key == "csv.ignore-first-line" ? "csv.header" : nearest_name(o.key, names);
      return sql_error(o.key_at,
                       "unknown option '" + o.key + "'" + (near.empty() ? "" : "; did you mean '" + near + "'?"));
    }
    own.push_back(o);
  }
  TRY_ASSIGN(std::optional<Format> format, bind_format(own, "value.", dialect));
  if (auto* csv = std::get_if<CsvFormat>(&*format)) csv->of_file = true;
  return *format;
}

Status bind_partition_columns(const std::vector<ast::Name>& names, Table& table) {
  if (names.empty()) return {};
  if (!table.has_files())
    return sql_error(names[0].at,
                     "PARTITIONED BY names the folders of 'connector' = 'filesystem'; a topic has its own partitions, "
                     "which 'key.fields' chooses");
  std::vector<std::string> columns;
  std::ranges::transform(table.columns, std::back_inserter(columns), &TableColumn::name);
  for (const ast::Name& name : names) {
    const auto column = std::ranges::find(table.columns, name.text, &TableColumn::name);
    if (column == table.columns.end()) return unknown_column_error(name.at, name.text, name_hint(name.text, columns));
    if (column->computed || column->metadata != Metadata::none)
      return sql_error(name.at, "PARTITIONED BY takes plain columns; declare `" + name.text +
                                    "` with a type, and let the INSERT compute it");
    if (std::ranges::count(table.partition_columns, name.text) > 0)
      return sql_error(name.at, "column `" + name.text + "` is there twice");
    table.partition_columns.push_back(name.text);
  }
  return {};
}

std::string file_columns_refusal(const Table& table) {
  if (table.outside->option("format") == "parquet")
    if (const auto parquet = parquet_options(table.outside->options, table.file_fields()); !parquet)
      return parquet.error().detail;
  return file_table_refusal(table);
}

std::string file_read_refusal(const Table& table) {
  const OutsideTable& files = *table.outside;
  if (files.option("format") == "parquet")
    return "Weir writes Parquet, but does not read it; query the files with DuckDB or Spark, or convert them to CSV or "
           "JSON";
  if (!files.option("source.monitor-interval").empty())
    return "'source.monitor-interval' is not supported, as a job reads the files that are there at its start; remove "
           "it, and send later files to a topic with `weir produce`";
  const RE2 pattern(files.option("source.path.regex-pattern"), RE2::Quiet);
  return pattern.ok() ? "" : "'source.path.regex-pattern' takes a regular expression: " + pattern.error();
}

void plan_file_records(Table& table) {
  table.key_columns = table.partition_columns;
  for (const TableColumn& column : table.columns)
    if (column.metadata != Metadata::none) table.key_columns.push_back(column.name);
  if (!table.key_columns.empty()) table.key_format = JsonFormat{};
  table.value_has_key = false;
}

void warn_of_uncommitted_partitions(CompiledJob& job) {
  if (job.bounded() ||
      std::ranges::any_of(job.inputs, [](const InputPlan& in) { return in.table.watermark != nullptr; }))
    return;
  for (const OutputPlan& out : job.outputs)
    if (out.table.has_files() &&
        equals_ignore_case(out.table.outside->option("sink.partition-commit.trigger"), "partition-time"))
      job.warnings.push_back("The partitions of `" + out.table.name +
                             "` get no success file, because 'partition-time' waits for a watermark. Add a WATERMARK "
                             "to the table that the job reads.");
}

}  // namespace weir::processor
