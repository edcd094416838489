#include "processor/host/run/job_trends.h"

#include <algorithm>

#include "base/util/time_marks.h"

namespace weir::processor::host {
namespace {

/// A stretch of late rows goes on while one in so many is late, and ends when the job has done better for this long.
constexpr int64_t kLateOneIn = 4, kLatePauseMs = 10'000;

void follow_late_rows(const JobStatus& before, const JobStatus& status, WallMillis now, service::JobTrendsView& t) {
  const int64_t rows = std::max<int64_t>(0, status.rows_in.value_or(0) - before.rows_in.value_or(0));
  const int64_t late = std::max<int64_t>(0, status.late.value_or(0) - before.late.value_or(0));
  // A WHERE takes rows away before they can be late, so their share means little in a job that has nothing to show.
  const bool has_results = status.rows_out != before.rows_out || status.keys > 0;
  const bool many = late > 0 && (late * kLateOneIn >= rows || !has_results);
  const int64_t pause_ms = rows > 0 && !many ? kLatePauseMs : service::kLateStretchMs;
  if (t.late_last_ms && now - *t.late_last_ms > pause_ms) {
    t.late_since_ms = t.late_last_ms = std::nullopt;
    t.late_rows = t.late_of_rows = 0;
  }
  if (many) {
    t.late_since_ms = t.late_since_ms.value_or(now);
    t.late_last_ms = now;
  }
  if (!t.late_since_ms) return;
  t.late_rows += late;
  t.late_of_rows = std::max(t.late_of_rows + rows, t.late_rows);
}

void follow_skipped_rows(const JobStatus& before, const JobStatus& status, WallMillis now, service::JobTrendsView& t) {
  const int64_t read = status.rows_in.value_or(0) - before.rows_in.value_or(0);
  const int64_t skipped = status.skipped.value_or(0) - before.skipped.value_or(0);
  const bool ended = 9 * read > skipped;
  if (ended || (t.skipped_last_ms && now - *t.skipped_last_ms > service::kLateStretchMs)) {
    t.skipped_since_ms = t.skipped_last_ms = std::nullopt;
    t.skipped_rows = t.skipped_of_rows = 0;
  }
  if (ended || skipped <= 0) return;
  t.skipped_since_ms = t.skipped_since_ms.value_or(now);
  t.skipped_last_ms = now;
  t.skipped_rows += skipped;
  t.skipped_of_rows += skipped + read;
}

}  // namespace

service::JobTrendsView job_trends(const JobStatus& before, const JobStatus& status, WallMillis now) {
  const bool same_job = before.id == status.id && before.attempt == status.attempt;
  service::JobTrendsView t = same_job ? before.trends : service::JobTrendsView();
  for (std::optional<WallMillis>* mark : {&t.waiting_since_ms, &t.lagging_since_ms, &t.input_ms, &t.refused_ms,
                                          &t.late_since_ms, &t.late_last_ms, &t.skipped_since_ms, &t.skipped_last_ms})
    if (*mark) pull_back(**mark, now);
  const auto while_true = [now](bool holds, std::optional<WallMillis>& since) {
    since = holds ? std::optional(since.value_or(now)) : std::nullopt;
  };
  if (before.rows_in == 0 && status.rows_in > 0) t.waiting_since_ms.reset();  // until now, its input was merely quiet
  while_true(status.wait.has_value(), t.waiting_since_ms);
  while_true(status.state == "running" && status.lag() > 0, t.lagging_since_ms);
  const bool ran = same_job && before.state == "running" && status.state == "running";
  const bool moved = !std::ranges::equal(before.inputs, status.inputs, {}, &JobStatus::Input::position,
                                         &JobStatus::Input::position);
  if (!t.input_ms || moved || before.state != status.state) t.input_ms = now;
  if (!ran) return t;
  if (status.refused_rows() > before.refused_rows()) t.refused_ms = now;
  follow_late_rows(before, status, now, t);
  follow_skipped_rows(before, status, now, t);
  return t;
}

}  // namespace weir::processor::host
