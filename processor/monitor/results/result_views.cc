#include "processor/monitor/results/result_views.h"

#include <algorithm>

#include <fmt/format.h>

#include "processor/monitor/results/result_series.h"
#include "processor/plan/output_shape.h"
#include "processor/sinks/connectors/point_role.h"

namespace weir::processor::monitor {
namespace {

/// Empty if the column is a key, a number or the time of the samples.
std::string why_left_out(const TableColumn& column, ColumnRole role) {
  const bool is_number = column.type.is_numeric() || column.type.is_decimal();
  if (role == ColumnRole::none)
    return fmt::format("`{}` is not a metric, because the INSERT never fills it.", column.name);
  if (role == ColumnRole::of_window && is_number)
    return fmt::format("`{}` is not a metric, because it only describes the window.", column.name);
  if (role != ColumnRole::value || is_number) return {};
  return fmt::format("`{}` is not a metric, because it is {}; CAST it to a number, or add it to GROUP BY for a label.",
                     column.name, type_name(column.type));
}

void describe_outside(const Table& table, const OutputShape& shape, service::JobResultView& view) {
  view.left_out.push_back(fmt::format(
      "`{}` has no charts or metrics here, because its connector is '{}'; also INSERT its rows into a topic.",
      table.name, table.outside->connector));
  if (!takes_points(*table.outside)) return;
  for (const size_t c : shape.keys) {
    const TableColumn& column = table.columns[c];
    const PointRole role = point_role(*table.outside, column.name, column.type);
    if (shape.roles[c] == ColumnRole::key && role != PointRole::tag && role != PointRole::time)
      view.left_out.push_back(fmt::format(
          "The key `{}` is not a tag, so rows that differ only in it overwrite each other; add it to 'tags'.",
          column.name));
  }
}

void describe_columns(const Table& table, const OutputShape& shape, service::JobResultView& view) {
  for (const size_t c : shape.keys) view.keys.push_back(table.columns[c].name);
  for (const size_t c : shape.numbers) {
    const std::string& column = table.columns[c].name;
    std::string metric = result_metric(table.name, column);
    if (const auto same = std::ranges::find(view.metrics, metric); same != view.metrics.end())
      view.left_out.push_back(fmt::format("`{}` and `{}` overwrite each other in the metric {}; rename one.",
                                          view.columns[static_cast<size_t>(same - view.metrics.begin())], column,
                                          metric));
    view.columns.push_back(column);
    view.metrics.push_back(std::move(metric));
  }
  for (size_t c = 0; c < table.columns.size(); ++c)
    if (std::string why = why_left_out(table.columns[c], shape.roles[c]); !why.empty())
      view.left_out.push_back(std::move(why));
  if (shape.numbers.empty())
    view.left_out.push_back(
        fmt::format("`{}` has no charts or metrics, because it has no number; add one, such as COUNT(*).", table.name));
}

}  // namespace

std::vector<service::JobResultView> describe_results(const CompiledJob& job,
                                                     const std::vector<std::string>& metric_topics) {
  std::vector<service::JobResultView> out;
  for (size_t o = 0; o < job.outputs.size(); ++o) {
    if (!job.outputs[o].is_insert()) continue;
    const OutputShape shape = shape_of(job, o);
    if (!shape.windowed) continue;
    const Table table = with_keys_as_tags(job, o);
    service::JobResultView& view = out.emplace_back();
    view.table = table.name;
    if (table.outside)
      describe_outside(table, shape, view);
    else if (std::ranges::count(metric_topics, table.topic) > 0)
      view.left_out.push_back(
          fmt::format("The columns of `{}` are not metrics, because each record of topic `{}` is one sample.",
                      table.name, table.topic));
    else
      describe_columns(table, shape, view);
  }
  return out;
}

}  // namespace weir::processor::monitor
