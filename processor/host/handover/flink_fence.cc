#include "processor/host/handover/flink_fence.h"

#include <cstdlib>

#include <fmt/format.h>

#include "base/service/flink_clients.h"

namespace weir::processor::host {
namespace {

constexpr size_t kForeignTagsMax = 1000, kTagsInDoubtMax = 16;
constexpr int64_t kLeftOverAfterMs = 10'000, kLeftOverForMs = 30'000;

}  // namespace

bool FlinkFence::may_write(std::string_view client_id) {
  const std::string_view attempt = client_id.substr(service::kFlinkClientPrefix.size(), kAttemptBytes);
  const std::string_view tag = attempt.substr(0, kAttemptTagBytes);
  const std::string job_id(table_.tagged(tag));
  if (job_id.empty()) return is_foreign(std::string(tag));
  const JobHandover& latest = table_.handover(job_id);
  if (latest.attempt == attempt && latest.state != HandoverState::aborted) return latest.is_committed();
  const WallMillis now = loop_.wall_now();
  std::erase_if(refusals_,
                [now](const auto& of_job) { return std::abs(now - of_job.second.last_ms) > kLeftOverForMs; });
  Refusals& refused = refusals_.try_emplace(job_id, Refusals{now}).first->second;
  refused = {refused.first_ms, now, refused.count + 1, std::string(attempt)};
  return false;
}

/// The job was dropped long ago, or belongs to the cluster that this one has replaced. Flink starts only after its
/// attempt is in the log, so a table that has caught up since the first write can tell.
bool FlinkFence::is_foreign(const std::string& tag) {
  if (!foreign_.contains(tag) && in_doubt_.size() < kTagsInDoubtMax && in_doubt_.insert(tag).second) {
    catch_up_([this, tag](bool current) {
      in_doubt_.erase(tag);
      if (foreign_.size() >= kForeignTagsMax) foreign_.clear();
      if (current && table_.tagged(tag).empty()) foreign_.insert(tag);
    });
  }
  return foreign_.contains(tag);
}

void FlinkFence::add_findings(service::Findings& out) const {
  for (const auto& [job_id, refused] : refusals_) {
    if (refused.last_ms - refused.first_ms < kLeftOverAfterMs ||
        std::abs(loop_.wall_now() - refused.last_ms) > kLeftOverForMs)
      continue;
    const std::string& name = table_.handover(job_id).job;
    const bool exists = table_.has(name, job_id);  // the right to see a dropped job's name cannot be checked
    out.found.push_back(
        {.kind = "flink_job_left_over",
         .subject = exists ? name : "(dropped)",
         .detail = fmt::format("Cancel it in Flink. Its client id is {}.", flink_client_id(refused.attempt)),
         .since_ms = refused.first_ms,
         .count = refused.count,
         .about = {.job = exists ? name : ""},
         .next = "weir client ls"});
  }
}

}  // namespace weir::processor::host
