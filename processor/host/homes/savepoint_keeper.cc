#include "processor/host/homes/savepoint_keeper.h"

#include <algorithm>

#include <fmt/format.h>

#include "processor/state/checkpoint_parts.h"

namespace weir::processor::host {

void SavepointKeeper::clear() {
  pinning_.clear();
  publishing_.clear();
  unused_since_.clear();
}

const JobSavepoint* SavepointKeeper::pin_for(const JobSavepoint& request) const {
  if (home_ == kMainHome) return nullptr;
  for (const auto& [name, pin] : checkpoints_.savepoints())
    if (pin.request == request.offset && pin.job_id == request.wanted()->job_id) return &pin;
  return nullptr;
}

void SavepointKeeper::answer(const std::function<bool(const std::string& job)>& checkpoint) {
  for (const auto& [name, savepoint] : table_.savepoints()) {
    const auto wanted = savepoint.wanted();
    if (!wanted || !log_.leads()) continue;
    const JobTable::Job* job = table_.find(wanted->job);
    if (const JobSavepoint* pin = pin_for(savepoint)) {
      publish(name, *pin);
    } else if (!job || job->definition.id != wanted->job_id) {
      if (home_ == kMainHome) refuse(name, savepoint, "there is no such job");
    } else if (table_.holder(job->definition) == home_ && !checkpoint(wanted->job)) {
      const auto last = checkpoints_.last(wanted->job_id);
      last ? on_checkpoint(wanted->job_id, *last) : refuse(name, savepoint, "the job has no state yet");
    }
  }
}

void SavepointKeeper::on_checkpoint(const std::string& job_id, ConstBytes checkpoint) {
  for (const auto& [name, savepoint] : table_.savepoints()) {
    const auto wanted = savepoint.wanted();
    const JobTable::Job* job = wanted && wanted->job_id == job_id ? table_.find(wanted->job) : nullptr;
    if (!job || pin_for(savepoint)) continue;
    JobSavepoint taken = *wanted;
    const bool is_of_replaced = replacements_before(checkpoint) < job->definition.replacements;
    taken.sql = is_of_replaced ? job->definition.replaced_sql : job->definition.sql;
    taken.owner = job->definition.owner;
    taken.checkpoint = as_string(checkpoint);
    taken.taken_ms = node_.runtime.wall_now();
    taken.home = home_;
    if (home_ == kMainHome) {
      publish(name, taken);
    } else if (pinning_.insert(savepoint.offset).second) {
      taken.request = savepoint.offset;
      const std::string pin = fmt::format("{:x}", node_.runtime.random().next());
      log_.write({record_of(pin, taken)}, [](const Status&) {});
    }
  }
}

void SavepointKeeper::refuse(const std::string& name, JobSavepoint request, const char* why) {
  request.next_job = request.next_job_id = "";
  request.error = why;
  if (home_ != kMainHome) request.request = request.offset;
  publish(name, request);
}

void SavepointKeeper::publish(const std::string& name, const JobSavepoint& answer) {
  service::StateRecord record = record_of(name, answer);
  if (home_ == kMainHome) return log_.write({record}, [](const Status&) {});
  record.key = "taken/" + name;
  if (publishing_.insert(answer.request).second) main_log_.request(std::move(record), [](const Status&) {});
}

Status SavepointKeeper::accept(const std::string& name, ConstBytes value) {
  TRY_ASSIGN(JobSavepoint answer, JobSavepoint::parse(as_string(value)));
  const Offset request = std::exchange(answer.request, kNoOffset);
  const auto asked = table_.savepoints().find(name);
  if (asked != table_.savepoints().end() && asked->second.offset == request && publishing_.insert(request).second)
    publish(name, answer);
  return {};
}

void SavepointKeeper::tick() {
  auto before = std::exchange(unused_since_, {});
  clear();
  if (home_ == kMainHome) return;
  const MonoTime now = node_.runtime.now();
  std::vector<service::StateRecord> deletions;
  for (const auto& named : checkpoints_.savepoints()) {
    const JobSavepoint& pin = named.second;
    const auto needs_pin = [&](const auto& other) {
      const JobSavepoint& s = other.second;
      return s.offset == pin.request || (s.home == home_ && s.taken_ms == pin.taken_ms && s.job_id == pin.job_id);
    };
    if (std::ranges::any_of(table_.savepoints(), needs_pin)) continue;
    const MonoTime since = before.try_emplace(named.first, now).first->second;
    if (now < since + kPinGrace)
      unused_since_[named.first] = since;
    else
      deletions.push_back({"savepoint/" + named.first, std::nullopt});
  }
  log_.write(deletions, [](const Status&) {});
}

}  // namespace weir::processor::host
