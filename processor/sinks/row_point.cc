#include "processor/sinks/row_point.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <thread>

#include "base/cluster/time_marks.h"
#include "base/util/clock.h"
#include "processor/expr/text.h"
#include "processor/expr/time_parser.h"
#include "processor/plan/output_shape.h"

namespace weir::processor {

RowPoints::RowPoints(const TargetSetup& setup, std::chrono::nanoseconds step)
    : job_(setup.job), step_(step), row_(setup.table.value_fields()) {
  for (const TypedValue& v : row_.values()) roles_.push_back(point_role(*setup.table.outside, v.name, v.type()));
}

void RowPoints::begin(std::span<const OutputRow> rows) {
  if (by_row_.contains({rows.front().lane, rows.front().sequence})) return;
  by_row_.clear();
  const WallMillis now = wall_clock_ms();
  if (lies_ahead(now_ / std::chrono::milliseconds(1), now)) {
    by_tags_.clear();
    newest_ = {};
  }
  now_ = std::chrono::milliseconds(now);
  std::erase_if(by_tags_, [this](const auto& last) { return last.second < now_; });
}

Result<RowPoint> RowPoints::of(const OutputRow& row) {
  TRY(row_.read(row.value));
  RowPoint out;
  const TypedValue* time = nullptr;
  for (size_t c = 0; c < roles_.size(); ++c) {
    const TypedValue& value = row_.values()[c];
    if (value.is_null()) continue;
    if (roles_[c] == PointRole::time) time = &value;
    if (roles_[c] == PointRole::value) out.values.push_back(&value);
    if (roles_[c] != PointRole::tag) continue;
    if (std::string text = value.text(); !text.empty()) out.tags.emplace_back(value.name, std::move(text));
  }
  by_row_.try_emplace({row.lane, row.sequence});
  if (time) {
    TRY_ASSIGN(out.time, time_in(*time));
  } else if (row.window_end_ms > 0) {
    out.time = {window_instant(job_.local_windows && !job_.released ? job_.zone.get() : nullptr, row.window_end_ms), 0};
  } else {
    out.time = time_of_writing(row, out);
  }
  return out;
}

Result<FineTime> RowPoints::time_in(const TypedValue& value) const {
  const Type type = value.type();
  if (type.is_integer()) return FineTime{value.vector.ints[0], 0};
  FineTime time;
  bool local = !type.is_instant();
  if (type.is_timestamp()) {
    time.millis = truncate_millis(value.vector.ints[0], type.precision);
  } else if (type.is_fine_timestamp()) {
    time = load_fine_time(value.vector.strings[0]);
  } else {
    const std::string text = value.text();
    if (const auto ms = parse_double(text); !type.is_text() && ms && std::isfinite(*ms))
      return FineTime{saturating_int(*ms), 0};
    local = !text.ends_with('Z');
    const auto parsed = parse_timestamp(text, local ? TimeLayout::sql : TimeLayout::sql_utc, &time.nanos);
    if (!parsed)
      return Error::complete(ErrorCode::invalid_record, "job", "`" + value.name + "` is not a time: " + text);
    time.millis = *parsed;
  }
  if (job_.released) return FineTime{time.millis, 0};  // its series continue where they are
  if (local && job_.zone) time.millis = job_.zone->to_utc(time.millis);
  return time;
}

FineTime RowPoints::time_of_writing(const OutputRow& row, const RowPoint& point) {
  WallNanos& time = by_row_[{row.lane, row.sequence}];
  if (time == WallNanos{}) {
    std::string series;
    for (const auto& [name, text] : point.tags) series.append(name).append(1, '\xFF').append(text).append(1, '\xFF');
    WallNanos& last = by_tags_[series];
    time = last = std::max(now_, last + step_);
    newest_ = std::max(newest_, time);
  }
  return {time.count() / kNanosPerMilli, time.count() % kNanosPerMilli};
}

void RowPoints::await_clock() const {
  const WallNanos ahead = newest_ - std::chrono::milliseconds(wall_clock_ms());
  std::this_thread::sleep_for(std::min<WallNanos>(ahead, std::chrono::seconds(1)));
}

void RowPoints::make_readable(OutputRow& row) { row_.make_json(row.value); }

}  // namespace weir::processor
