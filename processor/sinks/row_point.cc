#include "processor/sinks/row_point.h"

#include <algorithm>
#include <charconv>
#include <chrono>

#include "processor/expr/time_parser.h"

namespace weir::processor {
namespace {

std::vector<std::string> split(const std::string& text) {
  std::vector<std::string> out;
  for (size_t from = 0; from < text.size();) {
    const size_t end = std::min(text.find(';', from), text.size());
    out.push_back(text.substr(from, end - from));
    from = end + 1;
  }
  return out;
}

bool has(const std::vector<std::string>& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

int64_t now_ms() {
  using namespace std::chrono;
  return duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
}

Result<int64_t> time_of(const JsonField& c) {
  int64_t ms = 0;
  if (c.kind == JsonField::Kind::number &&
      std::from_chars(c.text.data(), c.text.data() + c.text.size(), ms).ec == std::errc())
    return ms;
  for (const TimeLayout layout : {TimeLayout::sql, TimeLayout::sql_utc})
    if (const auto parsed = parse_timestamp(c.text, layout)) return *parsed;
  return Error(ErrorCode::invalid_record, "job", "`" + c.name + "` is no time: " + c.text);
}

}  // namespace

RowPoints::RowPoints(const Table& table)
    : time_(table.outside->option("time")), tags_(split(table.outside->option("tags"))) {
  const bool all_strings = tags_.empty();
  for (const RecordField& f : table.value_fields()) {
    if (f.column->type.is_timestamp()) times_.push_back(f.name);
    if (f.column->type == kString && all_strings) tags_.push_back(f.name);
  }
}

Result<RowPoint> RowPoints::of(const OutputRow& row) const {
  TRY_ASSIGN(std::vector<JsonField> columns, parse_flat_json(row.value));
  RowPoint out;
  out.time_ms = row.window_end_ms;
  for (JsonField& c : columns) {
    if (c.kind == JsonField::Kind::null) continue;
    if (c.name == time_) {
      TRY_ASSIGN(out.time_ms, time_of(c));
    } else if (has(tags_, c.name)) {
      if (!c.text.empty()) out.tags.emplace_back(c.name, c.text);
    } else if (!has(times_, c.name)) {
      out.values.push_back(std::move(c));
    }
  }
  if (out.time_ms <= 0) out.time_ms = now_ms();  // the row comes from no window
  return out;
}

}  // namespace weir::processor
