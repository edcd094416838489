#include "processor/host/table/job_table.h"

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/util/check.h"
#include "processor/sql/stored_script.h"
#include "processor/sql/syntax/passwords.h"

namespace weir::processor::host {

service::StateRecord record_of(const JobDefinition& job) {
  return {"job/" + job.name, Buffer::copy_of(as_bytes(job.to_json()))};
}

service::StateRecord record_of(const JobStatus& status) {
  return {"status/" + status.name, Buffer::copy_of(as_bytes(status.to_json()))};
}

service::StateRecord record_of(const std::string& name, const JobSavepoint& savepoint) {
  return {"savepoint/" + name, Buffer::copy_of(as_bytes(savepoint.to_json()))};
}

service::StateRecord record_of(const std::string& job_id, const std::optional<JobPlacement>& placement) {
  if (!placement) return {"home/" + job_id, std::nullopt};
  return {"home/" + job_id, Buffer::copy_of(as_bytes(JsonWriter().value(*placement).take()))};
}

service::StateRecord record_of(const std::string& job_id, const JobMove& move) {
  return {"move/" + job_id, Buffer::copy_of(as_bytes(JsonWriter().value(move).take()))};
}

service::StateRecord record_of(const std::string& job_id, const JobHandover& handover) {
  return {"handover/" + job_id, Buffer::copy_of(as_bytes(handover.to_json()))};
}

service::StateRecord request_for(const std::string& job_id, const JobHandover& wanted) {
  return {"hold/" + job_id, record_of(job_id, wanted).value};
}

std::pair<std::string_view, std::string> split_job_key(const wire::RecordView& record) {
  const std::string_view key = as_string(*record.key);
  const size_t slash = key.find('/');
  if (slash == std::string_view::npos) return {};
  return {key.substr(0, slash), std::string(key.substr(slash + 1))};
}

service::StateRecord drop_record(const std::string& name, const std::string& id) {
  service::StateRecord record{"job/" + name, std::nullopt};
  if (!id.empty()) record.headers.emplace_back(kDroppedJobHeader, id);
  return record;
}

Status JobTable::apply_definition(const std::string& name, const wire::RecordView& record) {
  const Job* now = find(name);
  std::optional<JobDefinition> definition;
  std::string id;
  bool counts = false;
  Status readable;
  if (!record.value) {
    id = dropped_job(record);
    counts = !now || id.empty() || id == now->definition.id;
    if (!id.empty()) ended_ids_.insert(id);
  } else if (auto parsed = JobDefinition::parse(as_string(*record.value))) {
    definition = std::move(*parsed);
    definition->name = name;
    id = definition->id;
    counts = !ended_ids_.contains(id) && !(now && definition->older_than(now->definition));
  } else {
    readable = parsed.error();
  }
  if (counts) {
    define(name, std::move(definition));
    outdated_.erase(name);
  } else {
    outdated_[name] = id;
  }
  return readable;
}

void JobTable::define(const std::string& name, std::optional<JobDefinition> definition) {
  if (const auto old = jobs_.find(name);
      old != jobs_.end() && (!definition || definition->id != old->second.definition.id)) {
    const std::string id = old->second.definition.id;
    ended_ids_.insert(id);
    moves_.erase(id);
    if (status(name).id == id) statuses_.erase(name);
    ended_.push_back(std::move(old->second.definition));
    jobs_.erase(old);
  }
  if (!definition) return;
  if (const Job* known = find(name); !known || known->definition.whole_sql() != definition->whole_sql()) {
    const std::string_view script = processor::script_as_written(definition->sql);
    jobs_[name] = {{}, processor::hide_passwords(script), ++scripts_};
  }
  jobs_[name].definition = std::move(*definition);
}

Status JobTable::apply_status(const std::string& name, const std::optional<ConstBytes>& value, bool hosts) {
  if (!value) {
    if (!hosts) statuses_.erase(name);
    return {};
  }
  TRY_ASSIGN(JobStatus next, JobStatus::parse(as_string(*value)));
  if ((hosts && !next.culprit) || ended_ids_.contains(next.id)) return {};
  const JobStatus& known = status(name);
  const bool late = next.attempt < known.attempt || (next.attempt == known.attempt && known.culprit);
  const Job* job = find(name);
  if (next.id == known.id ? late : job && job->definition.id == known.id) return {};
  next.name = name;
  if (next.error) next.error = processor::hide_url_passwords(*next.error);  // a stored error may have one
  set_status(next);
  return {};
}

Status JobTable::apply_savepoint(const std::string& name, const wire::RecordView& record) {
  if (!record.value) {
    savepoints_.erase(name);
    return Status();
  }
  TRY_ASSIGN(JobSavepoint savepoint, JobSavepoint::parse(as_string(*record.value)));
  savepoint.offset = record.offset;
  savepoints_[name] = std::move(savepoint);
  return {};
}

Status JobTable::apply_placement(const std::string& job_id, const std::optional<ConstBytes>& value) {
  if (!value) {
    placements_.erase(job_id);
    moves_.erase(job_id);
    return Status();
  }
  TRY_ASSIGN(const auto next, JsonFields::parse<JobPlacement>(as_string(*value), JsonFields::Check::types));
  if (std::min(next.home, next.holder()) < kMainHome || next.from == next.home || !std::in_range<uint32_t>(next.number))
    return Error(ErrorCode::malformed, "placement", "it is not one");
  if (std::exchange(placements_[job_id], next) != next) moves_.erase(job_id);
  return {};
}

Status JobTable::apply_move(const std::string& job_id, ConstBytes value) {
  TRY_ASSIGN(const auto next, JsonFields::parse<JobMove>(as_string(value), JsonFields::Check::types));
  if (next.stage < JobMove::kWanted || next.stage > JobMove::kArrived || next.home < kMainHome)
    return Error(ErrorCode::malformed, "move", "it is not one");
  const auto job = std::ranges::find_if(jobs_, [&](const auto& named) { return named.second.definition.id == job_id; });
  const auto now = job == jobs_.end() ? std::nullopt : placement(job->second.definition);
  if (now && next.fits(*now)) moves_[job_id][next.stage] = next;
  return {};
}

Status JobTable::apply_handover(const std::string& job_id, const std::optional<ConstBytes>& value) {
  TRY_ASSIGN(const JobHandover next, value ? JobHandover::parse(as_string(*value)) : JobHandover());
  tagged_.erase(std::string(handover(job_id).tag()));
  if (!value) {
    handovers_.erase(job_id);
    return Status();
  }
  tagged_[std::string(next.tag())] = job_id;
  handovers_[job_id] = next;
  return {};
}

const JobHandover& JobTable::handover(const std::string& job_id) const {
  static const JobHandover none;
  const auto found = handovers_.find(job_id);
  return found == handovers_.end() ? none : found->second;
}

std::string_view JobTable::tagged(std::string_view tag) const {
  const auto found = tagged_.find(tag);
  return found == tagged_.end() ? std::string_view() : found->second;
}

JobStatus JobTable::shown_status(const JobDefinition& job) const {
  const JobHandover& latest = handover(job.id);
  return latest.is_committed() ? handed_over_status(job, status(job.name), latest) : status(job.name);
}

std::optional<JobPlacement> JobTable::placement(const JobDefinition& job) const {
  if (const auto found = placements_.find(job.id); found != placements_.end()) return found->second;
  return job.spread ? std::nullopt : std::optional(JobPlacement());
}

std::optional<HomeId> JobTable::holder(const JobDefinition& job) const {
  const auto placed = placement(job);
  return placed ? std::optional(placed->holder()) : std::nullopt;
}

const JobMove* JobTable::move(const std::string& job_id, int32_t stage) const {
  const auto found = moves_.find(job_id);
  return found != moves_.end() && found->second.contains(stage) ? &found->second.at(stage) : nullptr;
}

void JobTable::clear() {
  const uint64_t scripts = scripts_;
  *this = {};
  scripts_ = scripts;
}

std::vector<service::StateRecord> JobTable::corrections() const {
  std::vector<service::StateRecord> records;
  for (const auto& [name, id] : outdated_) {
    const Job* job = find(name);
    records.push_back(job ? record_of(job->definition) : drop_record(name, id));
  }
  return records;
}

const JobTable::Job* JobTable::find(const std::string& name) const {
  const auto found = jobs_.find(name);
  return found == jobs_.end() ? nullptr : &found->second;
}

const JobStatus& JobTable::status(const std::string& name) const {
  static const JobStatus none;
  const auto found = statuses_.find(name);
  return found == statuses_.end() ? none : found->second;
}

void JobTable::check_invariants() const {
  for (const auto& [name, job] : jobs_) CHECK(job.definition.name == name, "a job lies under its own name", name);
  for (const auto& [job_id, stages] : moves_) {
    const auto placed = placements_.find(job_id);
    for (const auto& [stage, move] : stages)
      CHECK(placed == placements_.end() || move.fits(placed->second), "no move outlives its placement", job_id, stage);
  }
  for (const auto& [tag, job_id] : tagged_)
    CHECK(handovers_.contains(job_id) && handover(job_id).tag() == tag, "a tag names a job's present attempt", job_id);
}

}  // namespace weir::processor::host
