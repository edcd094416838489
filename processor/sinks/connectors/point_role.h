#pragma once
#include <algorithm>
#include <string>

#include "base/text/ascii.h"
#include "processor/expr/type.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// What a column is to the points of a table in InfluxDB or Prometheus.
enum class PointRole : uint8_t { tag, value, time, none };

inline bool takes_points(const OutsideTable& table) {
  return table.connector == "influxdb" || table.connector == "prometheus";
}

/// The table of an output. If it takes points and has no option `tags`, that names its STRINGs and the keys of its
/// GROUP BY, because rows that differ only in a field would overwrite each other.
Table with_keys_as_tags(const CompiledJob& job, size_t output);

/// The options `tags` and `time` name columns. By default, STRINGs are tags. Other event times are left out, and so is
/// all that Prometheus cannot store.
inline PointRole point_role(const OutsideTable& table, const std::string& column, Type type) {
  const std::string& tags = table.option("tags");
  if (column == table.option("time")) return PointRole::time;
  if (tags.empty() ? type.is_text() : (";" + tags + ";").find(";" + column + ";") != std::string::npos)
    return PointRole::tag;
  const bool stored = table.connector == "prometheus" ? type.is_numeric() || type.is_decimal() : !type.is_timestamp();
  return stored ? PointRole::value : PointRole::none;
}

/// The name of a metric or label, with `_` for each byte that remote write 1.0 does not allow.
inline std::string remote_write_name(std::string name, bool metric) {
  const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); };
  std::ranges::replace_if(
      name, [&](char c) { return !is_letter(c) && !is_digit(c) && !(metric && c == ':'); }, '_');
  return !name.empty() && is_digit(name[0]) ? "_" + name : name;
}

}  // namespace weir::processor
