#include "processor/monitor/host/job_succession.h"

#include <xxhash.h>

#include <algorithm>

namespace weir::processor::monitor {
namespace {

uint64_t hash_of_job(std::string_view id) { return XXH3_64bits(id.data(), id.size()); }

using WindowSpan = JobSuccession::Span;

bool replaces_window(const JobSuccession::Job& job, WallMillis end_ms) {
  return end_ms > job.after_ms || std::ranges::any_of(job.strays, [&](const WindowSpan& s) { return s.has(end_ms); });
}

void take_away(std::vector<WindowSpan>& spans, const WindowSpan& taken) {
  std::vector<WindowSpan> left;
  for (const WindowSpan& s : spans) {
    if (s.after_ms < taken.after_ms) left.push_back({s.after_ms, std::min(s.until_ms, taken.after_ms)});
    if (s.until_ms > taken.until_ms) left.push_back({std::max(s.after_ms, taken.until_ms), s.until_ms});
  }
  spans = std::move(left);
}

void take_away(std::vector<WindowSpan>& spans, const JobSuccession::Job& job) {
  take_away(spans, WindowSpan{job.after_ms, INT64_MAX});
  for (const WindowSpan& stray : job.strays) take_away(spans, stray);
}

/// The row's window, together with the job's strays that no long gap separates from it.
WindowSpan stretch_around(const JobSuccession::Row& row, const JobSuccession::Job& job) {
  WindowSpan out{row.previous_end_ms, row.end_ms};
  for (const WindowSpan& s : job.strays)
    if (s.after_ms - row.end_ms <= row.gap_ms && row.previous_end_ms - s.until_ms <= row.gap_ms)
      out = {std::min(out.after_ms, s.after_ms), std::max(out.until_ms, s.until_ms)};
  return out;
}

}  // namespace

void JobSuccession::set_current(std::string_view job_id, WallMillis created_ms) {
  const uint64_t id = hash_of_job(job_id);
  if (!jobs.empty() && jobs.back().id == id) return;
  // Its first rows may have come before its definition did. They are read again.
  std::erase_if(jobs, [id](const Job& job) { return job.id == id; });
  if (jobs.size() >= kJobsMax) jobs.erase(jobs.begin());
  jobs.push_back({id, created_ms});
}

JobSuccession::Verdict JobSuccession::admit(const Row& row) {
  const uint64_t id = hash_of_job(row.job_id);
  auto job = std::ranges::find(jobs, id, &Job::id);
  if (job == jobs.end()) {
    if (jobs.size() >= kJobsMax) jobs.erase(jobs.begin());
    const auto is_later = [&](const Job& other) { return other.began_ms > row.written_ms; };
    job = jobs.insert(std::find_if(jobs.begin(), jobs.end() - 1, is_later), {id, row.written_ms});
  }
  job->last_end_ms = std::max(job->last_end_ms, row.end_ms);
  Verdict verdict{
      .counts = std::none_of(job + 1, jobs.end(), [&](const Job& j) { return replaces_window(j, row.end_ms); })};
  if (row.previous_end_ms >= job->after_ms) return verdict;

  constexpr size_t kStretchesMax = 256;
  const bool has_earlier = job != jobs.begin();
  const WallMillis earlier_end_ms = has_earlier ? std::ranges::max_element(jobs.begin(), job, {}, &Job::last_end_ms)
                                                      ->last_end_ms
                                                : INT64_MIN;
  WindowSpan stretch = stretch_around(row, *job);
  const int64_t behind_ms = std::min({job->after_ms, job->began_ms,
                                      earlier_end_ms == INT64_MIN ? INT64_MAX : earlier_end_ms}) -
                            stretch.until_ms;
  if (behind_ms <= kAncientMs && !replaces_window(*job, row.end_ms)) ++job->stray_windows;
  const bool is_stray = row.may_stray && behind_ms > row.gap_ms && job->strays.size() < kStretchesMax &&
                        (behind_ms > kAncientMs || job->stray_windows <= kStrayWindowsMax);
  if (!is_stray) stretch.until_ms = INT64_MAX;
  if (has_earlier) {
    verdict.is_stray = is_stray;
    verdict.replaced = {stretch};
    for (auto own_or_later = job; own_or_later != jobs.end(); ++own_or_later)
      take_away(verdict.replaced, *own_or_later);
  }
  take_away(job->strays, stretch);
  if (is_stray) {
    job->strays.push_back(stretch);
  } else {
    job->after_ms = stretch.after_ms;
    job->stray_windows = 0;
  }
  return verdict;
}

}  // namespace weir::processor::monitor
