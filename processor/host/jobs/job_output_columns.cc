#include "processor/host/jobs/job_output_columns.h"

#include "processor/expr/time_parser.h"
#include "processor/plan/output_shape.h"

namespace weir::processor::host {
namespace {

/// The time of a window's column, however the output's options write it; 0 if it is none.
int64_t time_of(std::string_view text) {
  using processor::TimeLayout;
  if (text.empty()) return 0;
  for (TimeLayout layout : {TimeLayout::sql, TimeLayout::sql_utc, TimeLayout::iso, TimeLayout::iso_utc}) {
    if (auto time = processor::parse_timestamp(text, layout)) return *time;
  }
  return 0;
}

}  // namespace

std::vector<size_t> series_outputs(const processor::CompiledJob& job) {
  std::vector<size_t> out;
  for (size_t o = 0; o < job.outputs.size(); ++o)
    if (job.outputs[o].is_insert() && !job.outputs[o].table.outside && processor::shape_of(job, o).windowed)
      out.push_back(o);
  return out;
}

OutputColumns output_columns(const processor::CompiledJob& job, size_t output) {
  using processor::ColumnRole;
  OutputColumns c;
  const processor::OutputShape shape = processor::shape_of(job, output);
  c.window_ms = shape.window_ms;
  const auto& columns = job.outputs[output].table.columns;
  for (size_t i = 0; i < columns.size(); ++i) {
    switch (shape.roles[i]) {
      case ColumnRole::key:
        c.keys.push_back(columns[i].name);
        break;
      case ColumnRole::window_start:
        c.window_start = columns[i].name;
        break;
      case ColumnRole::window_end:
        c.window_end = columns[i].name;
        break;
      case ColumnRole::value:
        if (columns[i].type.is_numeric()) c.metrics.push_back(columns[i].name);
        break;
      case ColumnRole::none:
        break;
    }
  }
  // Without that column, the time of a row is guessed from its start, and long sessions are then out of order.
  c.by_window_end = shape.by_window_end && !c.window_end.empty();
  return c;
}

OutputColumns::Window OutputColumns::window_of(std::span<const JsonField> row, WallMillis written_ms) const {
  std::string_view start, end;
  for (const processor::JsonField& f : row) {
    if (f.name == window_start) start = f.text;
    if (f.name == window_end) end = f.text;
  }
  Window w{time_of(start), time_of(end)};
  if (window_end.empty()) w.end_ms = window_start.empty() ? written_ms : w.start_ms + window_ms;
  if (window_start.empty()) w.start_ms = w.end_ms - window_ms;
  return w;
}

}  // namespace weir::processor::host
