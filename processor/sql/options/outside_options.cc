#include "processor/sql/options/outside_options.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>
#include <xxhash.h>

#include "base/http/secret_parts.h"
#include "base/text/ascii.h"
#include "base/text/duration.h"
#include "processor/expr/diagnostic.h"
#include "processor/expr/text.h"
#include "processor/sql/options/file_table.h"
#include "processor/sql/options/format_options.h"
#include "processor/sql/options/jdbc_url.h"

namespace weir::processor {
namespace {

Status check_outside_value(const OutsideOption& known, const ast::Option& o) {
  using Form = OutsideOption::Form;
  const std::vector<std::string> values(known.values.begin(), known.values.end());
  if (!values.empty() && std::ranges::count(values, known.any_case ? ascii_upper(o.value) : o.value) == 0)
    return bad_value(o, values);
  if (known.form == Form::boolean) TRY(boolean_option(o));
  if (known.form == Form::number && !parse_int(o.value)) return bad_value(o, {"a whole number"});
  if (known.form == Form::count && parse_int(o.value).value_or(-1) < 0) return bad_value(o, {"a number from 0 on"});
  if (known.form == Form::duration && !parse_duration(o.value, DurationStyle::flink))
    return bad_value(o, {"a duration such as '10 s'"});
  return {};
}

/// What the list of a table's files depends on. Each input has a list of its own.
std::string identity_of_files(const Table& table, ptrdiff_t input) {
  std::string out = fmt::format("{} {}", input, table.time_column);
  for (const auto& [key, value] : table.outside->options)
    if (!value.empty()) out += '\0' + key + '\0' + value;
  return out;
}

}  // namespace

std::vector<std::string> parts_between(const std::string& text, char separator) {
  std::vector<std::string> out;
  for (size_t from = 0; from < text.size();) {
    const size_t end = std::min(text.find(separator, from), text.size());
    if (end > from) out.push_back(text.substr(from, end - from));
    from = end + 1;
  }
  return out;
}

Result<OutsideTable> bind_outside_options(const ast::Name& table, const OutsideConnector& connector,
                                          const std::vector<ast::Option>& options) {
  OutsideTable out{connector.name, {}};
  std::vector<std::string> names;
  for (const OutsideOption& o : connector.options) out.options[names.emplace_back(o.name)] = o.otherwise;
  for (const ast::Option& o : options) {
    if (o.key == "connector") continue;
    out.options[o.key] = o.value;
    if (out.connector == "filesystem" && is_file_format_option(o.key)) continue;
    const auto known = std::ranges::find(connector.options, o.key, &OutsideOption::name);
    if (known == connector.options.end()) {
      if (o.key.starts_with("s3.") || o.key.starts_with("fs.s3a."))
        return sql_error(o.key_at,
                         "unknown option '" + o.key +
                             "'; set AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY for each node");
      const std::string near = nearest_name(o.key, names);
      return sql_error(o.key_at, fmt::format("unknown option '{}' of 'connector' = '{}'{}", o.key, connector.name,
                                             near.empty() ? "" : "; did you mean '" + near + "'?"));
    }
    TRY(check_outside_value(*known, o));
  }
  for (const OutsideOption& o : connector.options)
    if (o.required && out.options[o.name].empty())
      return sql_error(table.at, "table `" + table.text + "` needs '" + o.name + "' = '…'");
  return out;
}

void plan_database_inputs(CompiledJob& job) {
  for (InputPlan& input : job.inputs) {
    Table& table = input.table;
    if (!table.outside) continue;
    if (std::ranges::any_of(job.outputs, [&](const OutputPlan& o) { return o.table.topic == table.topic; }))
      job.warnings.push_back("Table `" + table.name +
                             "` is read once, at the job's start, so the job does not see the rows that it writes "
                             "there. Read a view of their query instead.");
    std::string rows = url_identity(table.outside->option("url"));
    for (const char* option : {"table-name", "username", "scan.partition.column", "scan.partition.lower-bound",
                               "scan.partition.upper-bound"})
      rows += '\0' + table.outside->option(option);
    if (table.has_files()) rows = identity_of_files(table, &input - job.inputs.data());
    for (const RecordField& f : table.value_fields()) rows += '\0' + f.name + '\0' + type_name(f.column->type);
    table.topic += fmt::format(":{:08x}", XXH3_64bits(rows.data(), rows.size()) >> 32);
    table.upsert = false;
    table.key_format.reset();
    table.key_columns.clear();
    table.source.bounded = BoundedMode::latest;
    if (table.has_files()) plan_file_records(table);
  }
}

}  // namespace weir::processor
