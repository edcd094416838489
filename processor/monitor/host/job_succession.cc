#include "processor/monitor/host/job_succession.h"

#include <xxhash.h>

#include <algorithm>

namespace weir::processor::monitor {
namespace {

uint64_t hash_of_job(std::string_view id) { return XXH3_64bits(id.data(), id.size()); }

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
  WallMillis replaced_after_ms = INT64_MAX;
  for (auto later = job + 1; later != jobs.end(); ++later)
    replaced_after_ms = std::min(replaced_after_ms, later->after_ms);
  Verdict verdict{.counts = row.end_ms <= replaced_after_ms};
  if (job != jobs.begin()) {
    verdict.after_ms = row.previous_end_ms;
    verdict.until_ms = std::min(job->after_ms, replaced_after_ms);
  }
  job->after_ms = std::min(job->after_ms, row.previous_end_ms);
  return verdict;
}

}  // namespace weir::processor::monitor
