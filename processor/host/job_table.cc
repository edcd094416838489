#include "processor/host/job_table.h"

#include "processor/sql/passwords.h"
#include "processor/sql/stored_script.h"

namespace weir::processor::host {
namespace {

/// Commands of releases 0.1.0 and 0.1.1 pause and resume a job by copying the fields that they know. Returns whether
/// `copy` had lost its dialect or owner that way.
bool restore_fields(JobDefinition& copy, const JobDefinition& known) {
  if (copy.had_fields || copy.id != known.id || !known.sql.starts_with(copy.sql)) return false;
  if (copy.sql == known.sql && copy.owner == known.owner) return false;
  copy.sql = known.sql;
  copy.owner = known.owner;
  return true;
}

}  // namespace

service::StateRecord record_of(const JobDefinition& job, WeirVersion level) {
  return {"job/" + job.name, Buffer::copy_of(as_bytes(job.to_json(level)))};
}

service::StateRecord record_of(const JobStatus& status) {
  return {"status/" + status.name, Buffer::copy_of(as_bytes(status.to_json()))};
}

service::StateRecord record_of(const std::string& name, const JobSavepoint& savepoint, WeirVersion level) {
  return {"savepoint/" + name, Buffer::copy_of(as_bytes(savepoint.to_json(level)))};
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
  bool counts = false, restored = false;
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
    restored = now && restore_fields(*definition, now->definition);
  } else {
    readable = parsed.error();
  }
  if (counts) define(name, std::move(definition));
  if (counts && !restored)
    outdated_.erase(name);
  else
    outdated_[name] = id;
  return readable;
}

void JobTable::define(const std::string& name, std::optional<JobDefinition> definition) {
  if (const auto old = jobs_.find(name);
      old != jobs_.end() && (!definition || definition->id != old->second.definition.id)) {
    const std::string id = old->second.definition.id;
    ended_ids_.insert(id);
    if (status(name).id == id) statuses_.erase(name);
    ended_.push_back(std::move(old->second.definition));
    jobs_.erase(old);
  }
  if (!definition) return;
  if (const Job* known = find(name); !known || known->definition.sql != definition->sql)
    jobs_[name] = {{}, processor::hide_passwords(processor::script_as_written(definition->sql)), ++scripts_};
  jobs_[name].definition = std::move(*definition);
}

Status JobTable::apply_status(const std::string& name, const std::optional<ConstBytes>& value, bool leads) {
  if (!value) {
    if (!leads) statuses_.erase(name);
    return {};
  }
  TRY_ASSIGN(JobStatus next, JobStatus::parse(as_string(*value)));
  if ((leads && !next.culprit) || ended_ids_.contains(next.id)) return {};
  const JobStatus& known = status(name);
  const bool late = next.attempt < known.attempt || (next.attempt == known.attempt && known.culprit);
  const Job* job = find(name);
  if (next.id == known.id ? late : job && job->definition.id == known.id) return {};
  next.name = name;
  if (next.error) next.error = processor::hide_url_passwords(*next.error);  // released nodes did not
  set_status(next);
  return {};
}

Status JobTable::apply_savepoint(const std::string& name, const std::optional<ConstBytes>& value) {
  if (!value) return savepoints_.erase(name), Status();
  TRY_ASSIGN(JobSavepoint savepoint, JobSavepoint::parse(as_string(*value)));
  savepoints_[name] = std::move(savepoint);
  return {};
}

void JobTable::clear() {
  const uint64_t scripts = scripts_;
  *this = {};
  scripts_ = scripts;
}

std::vector<service::StateRecord> JobTable::corrections(WeirVersion level) const {
  std::vector<service::StateRecord> records;
  for (const auto& [name, id] : outdated_) {
    const Job* job = find(name);
    records.push_back(job ? record_of(job->definition, level) : drop_record(name, id));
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

}  // namespace weir::processor::host
