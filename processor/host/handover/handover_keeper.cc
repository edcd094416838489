#include "processor/host/handover/handover_keeper.h"

#include "base/text/diag.h"

namespace weir::processor::host {
namespace {

/// This many dropped jobs keep their record, for the fence.
constexpr size_t kDroppedHandoversMax = 1000;

}  // namespace

const JobHandover& HandoverKeeper::latest(const std::string& job_id) const {
  const auto found = pending_.find(job_id);
  return found == pending_.end() ? table_.handover(job_id) : found->second;
}

Status HandoverKeeper::on_request(const std::string& job_id, ConstBytes value) {
  TRY_ASSIGN(const JobHandover wanted, JobHandover::parse(as_string(value)));
  const std::string_view tagged = table_.tagged(wanted.tag());
  if (!log_.leads() || !table_.has(wanted.job, job_id) || (!tagged.empty() && tagged != job_id)) return {};
  if (latest(job_id).leads_to(wanted))
    decide(job_id, wanted);
  else if (latest(job_id).attempt == wanted.attempt)
    renewed_.erase(job_id);  // the next tick begins a new lease
  return {};
}

void HandoverKeeper::decide(const std::string& job_id, JobHandover next) {
  if (!log_.leads()) return;
  WEIR_INFO("job {}: its handover to Flink is {}", next.job, next.is_held() ? "under way" : name_of(next.state));
  next.time_ms = loop_.wall_now();
  renewed_.erase(job_id);
  pending_[job_id] = next;
  log_.write({record_of(job_id, next)}, [](const Status&) {});
}

void HandoverKeeper::tick() {
  if (!log_.leads()) return;
  std::erase_if(pending_, [this](const auto& written) { return table_.handover(written.first) == written.second; });
  std::vector<service::StateRecord> records;
  records.reserve(pending_.size());
  for (const auto& [id, handover] : pending_) records.push_back(record_of(id, handover));
  std::map<std::string, JobHandover> ended;
  std::multimap<WallMillis, const std::string*> dropped;
  for (const auto& [id, handover] : table_.handovers()) {
    if (pending_.contains(id)) continue;
    const bool exists = table_.has(handover.job, id);
    if (handover.is_held()) {
      const MonoTime renewed = renewed_.try_emplace(id, loop_.now()).first->second;
      if (!exists || loop_.now() >= renewed + kLease)
        ended[id] = {handover.attempt, HandoverState::aborted, handover.job};
    } else if (!exists) {
      dropped.emplace(handover.time_ms, &id);
    }
  }
  for (; dropped.size() > kDroppedHandoversMax; dropped.erase(dropped.begin()))
    records.push_back({"handover/" + *dropped.begin()->second, std::nullopt});
  log_.write(records, [](const Status&) {});
  for (const auto& [id, handover] : ended) decide(id, handover);
}

}  // namespace weir::processor::host
