#include <algorithm>
#include <charconv>

#include "base/util/diag.h"
#include "base/wire/record_batch.h"
#include "processor/host/faults.h"
#include "processor/host/job_host.h"

/// The records of `__weir_jobs`: what they mean to a host, and which ones it writes.
namespace weir::processor::host {
namespace {

constexpr Duration kShrinkInterval = std::chrono::minutes(1);  // between two times because of dropped jobs
constexpr size_t kDroppedBytesMin = 64 << 10;

std::string writer_text(const WriterId& w) { return std::to_string(w.producer_id) + "/" + std::to_string(w.epoch); }

std::optional<WriterId> parse_writer(std::string_view text) {
  WriterId w;
  const char* end = text.data() + text.size();
  auto id = std::from_chars(text.data(), end, w.producer_id);
  if (id.ec != std::errc() || id.ptr == end || *id.ptr != '/') return std::nullopt;
  auto epoch = std::from_chars(id.ptr + 1, end, w.epoch);
  return epoch.ec == std::errc() && epoch.ptr == end ? std::optional(w) : std::nullopt;
}

/// The headers of a record that drops the job with this id; none if it is empty.
std::vector<std::pair<std::string, std::string>> dropped_header(const std::string& id) {
  if (id.empty()) return {};
  return {{kDroppedJobHeader, id}};
}

}  // namespace

Status JobHost::replay(const wire::RecordView& record, bool again) {
  const std::string_view key = as_string(*record.key);
  size_t slash = key.find('/');
  if (slash == std::string_view::npos) return {};
  std::string_view kind = key.substr(0, slash);
  std::string name(key.substr(slash + 1));
  const std::optional<ConstBytes>& value = record.value;
  if (kind == "job" && !again) return apply_definition(name, record);
  if (kind == "status" && !again) {
    auto it = jobs_.find(name);
    // A running job is ahead of its written status; a status with another id belongs to an earlier job of this name.
    if (it == jobs_.end() || it->second.running || !value) return {};
    JobOutcome outcome = read_outcome(as_string(*value));
    if (outcome.id == it->second.definition.id && outcome.attempt >= it->second.definition.attempt)
      it->second.status = std::string(as_string(*value));
  } else if (key == ExemptJobs::kKey && leading_) {
    exempt_.replay(value ? as_string(*value) : "");
  } else if (kind == "checkpoint" && leading_) {
    checkpoints_.apply(name, value);
  } else if (kind == "savepoint" && leading_) {
    auto savepoint = value ? JobSavepoint::parse(as_string(*value)) : Result<JobSavepoint>(ErrorCode::not_found);
    checkpoints_.apply_savepoint(name, savepoint ? std::optional(std::move(*savepoint)) : std::nullopt);
    savepoints_changed_ = true;
  } else if (kind == "part" && leading_) {
    checkpoints_.apply_part(name, record.offset, value ? value->size() : 0);
  } else if (kind == "writer" && leading_ && !log_->leads()) {
    // Once jobs run here, this node itself has written these records.
    auto writer = value ? parse_writer(as_string(*value)) : std::nullopt;
    if (writer)
      writers_[name] = *writer;
    else
      writers_.erase(name);
  }
  return {};
}

/// Records that come too late to count (job_definition.h), or make no sense, change nothing here.
Status JobHost::apply_definition(const std::string& name, const wire::RecordView& record) {
  auto it = jobs_.find(name);
  const JobDefinition* now = it == jobs_.end() ? nullptr : &it->second.definition;
  std::optional<JobDefinition> definition;
  std::string id;
  bool counts = false;
  Status readable;
  if (!record.value) {
    id = dropped_job(record);
    counts = !now || id.empty() || id == now->id;
    if (!id.empty()) ended_ids_.insert(id);
  } else if (auto parsed = JobDefinition::parse(as_string(*record.value))) {
    definition = std::move(*parsed);
    definition->name = name;
    id = definition->id;
    counts = !ended_ids_.contains(id) && !(now && definition->older_than(*now));
  } else {
    readable = parsed.error();
  }
  if (counts) {
    outdated_.erase(name);
    define(name, std::move(definition));
    return {};
  }
  outdated_[name] = id;
  if (log_->leads()) correct(name);
  return readable;
}

/// Writes the current state of a name once more, because readers of the topic take the last record of a key.
void JobHost::correct(const std::string& name) {
  auto it = jobs_.find(name);
  if (it != jobs_.end())
    return append("job/" + name, Buffer::copy_of(as_bytes(it->second.definition.to_json())), false, [](Status) {});
  const std::string& id = outdated_.at(name);
  append(
      "job/" + name, std::nullopt, false, [](Status) {}, id);
}

/// Deletes the records of a job that no longer exists.
void JobHost::forget(const std::string& id) {
  if (!log_->leads()) return;  // replaying: they were deleted back then
  writers_.erase(id);
  write_checkpoint(id, Buffer(), [](Status) {});
  append("writer/" + id, std::nullopt, false, [](Status) {});
}

/// Deletes the records of jobs whose last host died before it could.
void JobHost::forget_leftovers() {
  std::set<std::string> ids;
  for (const auto& [id, bytes] : checkpoints_.all()) ids.insert(id);
  for (const auto& part : checkpoints_.parts()) ids.insert(part.job_id);
  for (const auto& [name, savepoint] : checkpoints_.savepoints()) ids.erase(savepoint.job_id);
  for (const auto& [id, writer] : writers_) ids.insert(id);
  for (const auto& [name, job] : jobs_) ids.erase(job.definition.id);
  for (const std::string& id : ids) forget(id);
}

void JobHost::status_changed(const std::string& name, const std::string& id, std::string status) {
  auto it = jobs_.find(name);
  if (it == jobs_.end() || it->second.definition.id != id || !leading_) return;
  it->second.status = status;
  it->second.written_status = status;
  append("status/" + name, Buffer::copy_of(as_bytes(status)), false, [](Status) {});
}

void JobHost::append(const std::string& key, std::optional<Buffer> value, bool compress,
                     std::function<void(Status)> done, const std::string& dropped_id) {
  log_->write({{key, std::move(value), dropped_header(dropped_id)}}, std::move(done),
              compress ? wire::Compression::zstd : wire::Compression::none);
}

void JobHost::write_checkpoint(const std::string& job_id, Buffer bytes, std::function<void(Status)> done) {
  append("checkpoint/" + job_id, bytes.empty() ? std::nullopt : std::optional(bytes), true, std::move(done));
  // At once: the job's next checkpoint may not need the parts of this one.
  if (!bytes.empty()) write_savepoints(job_id, bytes);
}

void JobHost::write_savepoints(const std::string& job_id, ConstBytes checkpoint) {
  for (const auto& [name, wanted] : checkpoints_.savepoints()) {
    auto it = jobs_.find(wanted.job);
    if (!wanted.wanted() || wanted.job_id != job_id || it == jobs_.end()) continue;
    JobSavepoint taken = wanted;
    taken.sql = it->second.definition.sql;
    taken.checkpoint = as_string(checkpoint);
    taken.taken_ms = runtime_.wall_now();
    append("savepoint/" + name, Buffer::copy_of(as_bytes(taken.to_json())), true, [](Status) {});
  }
}

Result<processor::StoredSavepoint> JobHost::savepoint(const std::string& name) {
  auto it = checkpoints_.savepoints().find(name);
  if (it == checkpoints_.savepoints().end() || it->second.checkpoint.empty()) return ErrorCode::not_found;
  const JobSavepoint& s = it->second;
  return processor::StoredSavepoint{s.job_id, s.sql, Buffer::copy_of(as_bytes(s.checkpoint))};
}

void JobHost::next_writer(const std::string& job_id, std::function<void(Result<WriterId>)> done) {
  auto give = [this, alive = alive_, job_id, done](WriterId writer) {
    if (!*alive || !leading_) return done(ErrorCode::not_leader_or_follower);
    writers_[job_id] = writer;  // even if the write fails: it may be in the log
    append("writer/" + job_id, Buffer::copy_of(as_bytes(writer_text(writer))), false, [writer, done](Status written) {
      done(written ? Result<WriterId>(writer) : Result<WriterId>(written.error()));
    });
  };
  auto it = writers_.find(job_id);
  if (it != writers_.end() && it->second.epoch < INT16_MAX && !faults().deposed_host_writes)
    return give({it->second.producer_id, static_cast<ProducerEpoch>(it->second.epoch + 1)});
  node_.next_producer_id([give, done](Result<ProducerId> id) {
    if (!id) return done(id.error());
    give({*id, 0});
  });
}

void JobHost::write_part(const std::string& job_id, uint64_t part, Buffer bytes, std::function<void(Status)> done) {
  append(JobCheckpoints::key_of({job_id, part}), std::move(bytes), false, std::move(done));
}

void JobHost::read_part(const std::string& job_id, uint64_t part, std::function<void(Result<Buffer>)> done) {
  if (!log_->leads()) return done(ErrorCode::not_leader_or_follower);
  const JobCheckpoints::PartName name{job_id, part};
  auto at = checkpoints_.offset_of(name);
  if (!at)
    return done(Error(ErrorCode::not_found, "checkpoint",
                      "there is no record `" + JobCheckpoints::key_of(name) + "` in " + kJobsTopic));
  log_->read(*at, std::move(done));
}

/// Writes the list of exempt jobs unless the last record of its key is right.
void JobHost::update_exempt_jobs(std::function<void(Status)> done) {
  if (!file_access_) return done({});
  // If its record was deleted, the next host would take every job for an exempt one.
  const Offset log_start = log_->log_start_offset();
  if (std::exchange(exempt_log_start_, log_start) != log_start) exempt_.rewrite();
  std::vector<const JobDefinition*> definitions;
  for (const auto& [name, job] : jobs_) definitions.push_back(&job.definition);
  const std::optional<std::string> value = exempt_.update(definitions);
  if (!value) return done({});
  append(ExemptJobs::kKey, Buffer::copy_of(as_bytes(*value)), false,
         [this, alive = alive_, done = std::move(done)](Status written) {
           if (!written && *alive) exempt_.rewrite();
           done(written);
         });
}

/// The log is shrunk soon after jobs were dropped whose state was larger than what is left to copy: the next node that
/// runs the jobs need not read it.
void JobHost::shrink_after_drops() {
  if (checkpoints_.dropped_bytes() > std::max(kDroppedBytesMin, checkpoints_.part_bytes()) &&
      runtime_.now() >= shrunk_ + kShrinkInterval)
    log_->shrink();
}

void JobHost::write_state(std::function<void(Status)> done) {
  shrunk_ = runtime_.now();
  auto open = std::make_shared<size_t>(1);
  auto finish = [open, all = std::make_shared<Status>(), done = std::move(done)](Status written) {
    if (!written) *all = std::move(written);
    if (--*open == 0) done(*all);
  };
  ++*open;
  exempt_.rewrite();
  update_exempt_jobs(finish);
  for (const auto& [name, job] : jobs_) {
    ++*open;
    append("job/" + name, Buffer::copy_of(as_bytes(job.definition.to_json())), false, finish);
    if (!job.status.empty()) {
      ++*open;
      append("status/" + name, Buffer::copy_of(as_bytes(job.status)), false, finish);
    }
  }
  for (const auto& [id, bytes] : checkpoints_.all()) {
    ++*open;
    append("checkpoint/" + id, bytes, true, finish);
  }
  for (const auto& [name, savepoint] : checkpoints_.savepoints()) {
    ++*open;
    append("savepoint/" + name, Buffer::copy_of(as_bytes(savepoint.to_json())), true, finish);
  }
  ++*open;
  copy_parts(checkpoints_.parts(), finish);
  for (const auto& [id, writer] : writers_) {
    ++*open;
    append("writer/" + id, Buffer::copy_of(as_bytes(writer_text(writer))), false, finish);
  }
  finish({});
}

/// Appends the parts once more, one by one, unless they are no longer needed when their turn comes.
void JobHost::copy_parts(std::vector<JobCheckpoints::PartName> parts, std::function<void(Status)> done) {
  while (!parts.empty() && !checkpoints_.offset_of(parts.back())) parts.pop_back();
  if (parts.empty()) return done({});
  JobCheckpoints::PartName name = std::move(parts.back());
  parts.pop_back();
  read_part(
      name.job_id, name.part,
      [this, alive = alive_, name, parts = std::move(parts), done = std::move(done)](Result<Buffer> part) mutable {
        if (!*alive) return;
        if (!part) return done(part.error());
        write_part(name.job_id, name.part, std::move(*part),
                   [this, alive, parts = std::move(parts), done = std::move(done)](Status written) mutable {
                     if (!written || !*alive) return done(written);
                     copy_parts(std::move(parts), std::move(done));
                   });
      });
}

void JobHost::command(const JobCommand& command, std::function<void(Result<std::string>)> done) {
  auto it = jobs_.find(command.name);
  if (it == jobs_.end()) return done(Error(ErrorCode::not_found, "job", "there is no job " + command.name));
  JobDefinition d = it->second.definition;
  std::optional<Buffer> value;
  std::string said = "Job " + d.name + " is dropped.";
  if (command.kind == JobCommand::Kind::resume_job) {
    auto again = resumed(d, read_outcome(it->second.status), command.resume);
    if (!again) return done(again.error());
    value = Buffer::copy_of(as_bytes(again->to_json()));
    said = "Job " + d.name + " runs again.";
  } else if (command.kind == JobCommand::Kind::pause_job) {
    value = Buffer::copy_of(as_bytes(paused(d).to_json()));
    said = "Job " + d.name + " is pausing.";
  }
  const auto headers = dropped_header(value ? "" : d.id);
  log_->request({"job/" + d.name, std::move(value), headers}, [said, done = std::move(done)](Status written) {
    done(written ? Result<std::string>(said) : Result<std::string>(written.error()));
  });
}

}  // namespace weir::processor::host
