// The connectors that post HTTP requests.
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/text/name_hint.h"
#include "processor/sinks/connectors/connectors.h"
#include "processor/sinks/connectors/point_role.h"
#include "processor/sql/options/outside_options.h"

namespace weir::processor {
namespace {

std::string points_refusal(const Table& table) {
  const OutsideTable& outside = *table.outside;
  const bool prometheus = outside.connector == "prometheus";
  std::vector<std::string> columns, named = parts_between(outside.option("tags"), ';');
  std::map<std::string, std::string> labels{{"__name__", "__name__"}}, metrics;  // the columns, by their names there
  for (const RecordField& f : table.value_fields()) {
    columns.push_back(f.name);
    const Type type = f.column->type;
    const PointRole role = point_role(outside, f.name, type);
    if (role == PointRole::time && !type.is_any_timestamp() && !type.is_numeric() && !type.is_decimal() &&
        !type.is_text())
      return fmt::format("'time' names `{}`, which is {}; it takes a TIMESTAMP or milliseconds", f.name,
                         type_name(type));
    if (role != PointRole::tag && role != PointRole::value) continue;
    if (!prometheus && f.name == "time")
      return "InfluxDB has no tag or field `time`; rename the column, or set 'time' = 'time'";
    const bool value = role == PointRole::value;
    const std::string name = prometheus ? remote_write_name((value ? table.name + "_" : "") + f.name, value) : f.name;
    const auto [first, added] = (value ? metrics : labels).emplace(name, f.name);
    if (!added && prometheus)
      return fmt::format("`{}` and `{}` would both be `{}` in Prometheus; rename one", first->second, f.name, name);
  }
  if (!outside.option("time").empty()) named.push_back(outside.option("time"));
  for (const std::string& name : named)
    if (std::ranges::count(columns, name) == 0)
      return "'tags' or 'time' names `" + name + "`, which is not a column" + name_hint(name, columns);
  if (metrics.empty()) return "no column is a value, so nothing would be written; add a number";
  const std::string& measurement = outside.option("measurement").empty() ? table.name : outside.option("measurement");
  if (!prometheus && measurement.starts_with('#')) return "a line that begins with # is a comment; set 'measurement'";
  return {};
}

}  // namespace

OutsideConnector http_connector() {
  return {
      .name = "http",
      .text = "POST requests with up to 1,000 rows. After a failure, rows may come again; they have the same ids",
      .options = {{.name = "url", .text = "`http://…` or `https://…`", .required = true},
                  {.name = "format",
                   .text = "`json`: an array of rows; `cloudevents`: a batch of CloudEvents 1.0 whose `data` are rows",
                   .otherwise = "json",
                   .values = {"json", "cloudevents"}}},
      .takes_requests = true,
      .may_refuse_rows = true};
}

OutsideConnector influxdb_connector() {
  return {.name = "influxdb",
          .text = "points in line protocol: numbers and BOOLEANs are fields. A point that comes again replaces itself",
          .options =
              {{.name = "url",
                .text = "the server, `http://HOST:8086`, perhaps with a path; [more](#influxdb)",
                .required = true},
               {.name = "bucket", .text = "the bucket, or the database of InfluxDB 1", .required = true},
               {.name = "org", .text = "the organization"},
               {.name = "measurement", .text = "default: the table's name"},
               {.name = "tags",
                .text = "the columns that are tags: `'service;host'` (default: all STRINGs, and the keys of GROUP BY)"},
               {.name = "time",
                .text = "the column with the time (default: the end of the window, or else the time of writing)"},
               {.name = "integers",
                .text = "the type of the fields of integer columns: `integer` (the default) or `float`",
                .values = {"integer", "float"}},
               {.name = "line-breaks",
                .text = "`keep` (the default), or `space`: each becomes a space",
                .values = {"keep", "space"}}},
          .refusal = points_refusal,
          .typed_rows = for_all_options,
          .takes_requests = true,
          .may_refuse_rows = true};
}

OutsideConnector prometheus_connector() {
  return {
      .name = "prometheus",
      .text =
          "series of Prometheus, or of whatever takes its remote-write requests: `TABLE_COLUMN` for each number. See "
          "[below](#prometheus) for the order of samples",
      .options =
          {{.name = "url", .text = "`http://HOST:9090/api/v1/write`", .required = true},
           {.name = "tags",
            .text = "the columns that are labels: `'service;host'` (default: all STRINGs, and the keys of GROUP BY)"},
           {.name = "time",
            .text = "the column with the time (default: the end of the window, or else the time of writing)"}},
      .refusal = points_refusal,
      .typed_rows = for_all_options,
      .takes_requests = true,
      .may_refuse_rows = true};
}

}  // namespace weir::processor
