#include "processor/sinks/connectors/point_role.h"

#include <memory>

#include "processor/plan/output_shape.h"

namespace weir::processor {

Table with_keys_as_tags(const CompiledJob& job, size_t output) {
  Table table = job.outputs[output].table;
  // The series of a job from release 0.1.1 continue as they are.
  if (!table.outside || !takes_points(*table.outside) || !table.outside->option("tags").empty() || job.released)
    return table;
  const OutputShape shape = shape_of(job, output);
  std::string tags;
  bool has_value = false;
  for (size_t c = 0; c < table.columns.size(); ++c) {
    const TableColumn& column = table.columns[c];
    const PointRole role = point_role(*table.outside, column.name, column.type);
    // A time as a tag would begin new series without end.
    const bool is_key = shape.roles[c] == ColumnRole::key && !column.type.is_any_timestamp();
    if (role == PointRole::tag || (is_key && role != PointRole::time))
      tags.append(tags.empty() ? "" : ";").append(column.name);
    else if (role == PointRole::value)
      has_value = true;
  }
  if (!has_value) return table;  // a point needs a field
  auto outside = std::make_shared<OutsideTable>(*table.outside);
  outside->options["tags"] = std::move(tags);
  table.outside = std::move(outside);
  return table;
}

}  // namespace weir::processor
