#include "processor/host/run/job_trends.h"

#include <algorithm>

#include "base/cluster/time_marks.h"

namespace weir::processor::host {

service::JobTrendsView job_trends(const JobStatus& before, const JobStatus& status, WallMillis now) {
  const bool same_job = before.id == status.id && before.attempt == status.attempt;
  service::JobTrendsView t = same_job ? before.trends : service::JobTrendsView();
  for (std::optional<WallMillis>* mark : {&t.waiting_since_ms, &t.lagging_since_ms, &t.input_ms, &t.refused_ms})
    if (*mark) pull_back(**mark, now);
  const auto while_true = [now](bool holds, std::optional<WallMillis>& since) {
    since = holds ? std::optional(since.value_or(now)) : std::nullopt;
  };
  if (before.rows_in == 0 && status.rows_in > 0) t.waiting_since_ms.reset();  // until now, its input was merely quiet
  while_true(status.wait.has_value(), t.waiting_since_ms);
  while_true(status.state == JobState::running && status.lag() > 0, t.lagging_since_ms);
  const bool ran = same_job && before.state == JobState::running && status.state == JobState::running;
  const bool moved = !std::ranges::equal(before.inputs, status.inputs, {}, &JobStatus::Input::position,
                                         &JobStatus::Input::position);
  if (!t.input_ms || moved || before.state != status.state) t.input_ms = now;
  if (ran && status.refused_rows() > before.refused_rows()) t.refused_ms = now;
  return t;
}

}  // namespace weir::processor::host
