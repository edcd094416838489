#include "processor/host/job_store.h"

#include <algorithm>
#include <charconv>

#include "base/util/gather.h"
#include "processor/host/faults.h"

namespace weir::processor::host {
namespace {

constexpr Duration kShrinkInterval = std::chrono::minutes(1);  // between two times because of dropped jobs
constexpr size_t kDroppedBytesMin = 64 << 10;

service::StateRecord writer_record(const std::string& job_id, const WriterId& w) {
  return {"writer/" + job_id, Buffer::copy_of(as_bytes(std::to_string(w.producer_id) + "/" + std::to_string(w.epoch)))};
}

std::optional<WriterId> parse_writer(std::string_view text) {
  WriterId w;
  const char* end = text.data() + text.size();
  auto id = std::from_chars(text.data(), end, w.producer_id);
  if (id.ec != std::errc() || id.ptr == end || *id.ptr != '/') return std::nullopt;
  auto epoch = std::from_chars(id.ptr + 1, end, w.epoch);
  return epoch.ec == std::errc() && epoch.ptr == end ? std::optional(w) : std::nullopt;
}

}  // namespace

Status JobStore::replay(std::string_view kind, const std::string& name, const wire::RecordView& record) {
  const std::optional<ConstBytes>& value = record.value;
  if (as_string(*record.key) == ExemptJobs::kKey) {
    exempt_.replay(value ? as_string(*value) : "");
  } else if (kind == "checkpoint") {
    checkpoints_.apply(name, value);
  } else if (kind == "part") {
    checkpoints_.apply_part(name, record.offset, value ? value->size() : 0);
  } else if (kind == "savepoint" && value) {
    TRY_ASSIGN(JobSavepoint savepoint, JobSavepoint::parse(as_string(*value)));
    checkpoints_.apply_savepoint(name, std::move(savepoint));
  } else if (kind == "savepoint") {
    checkpoints_.apply_savepoint(name, std::nullopt);
  } else if (kind == "writer" && !log_.leads()) {  // once jobs run here, this node itself has written these records
    if (!value) return writers_.erase(name), Status();
    const auto writer = parse_writer(as_string(*value));
    if (!writer) return Error(ErrorCode::malformed, "writer", "PRODUCER/EPOCH is expected");
    writers_[name] = *writer;
  }
  return {};
}

void JobStore::clear() {
  checkpoints_.clear();
  writers_.clear();
  exempt_ = {};
  term_.renew();
}

void JobStore::forget(const std::string& job_id) {
  writers_.erase(job_id);
  log_.write({{"checkpoint/" + job_id, std::nullopt}, {"writer/" + job_id, std::nullopt}}, [](const Status&) {});
}

void JobStore::take_over() {
  tick();
  std::set<std::string> ids;
  for (const auto& [id, bytes] : checkpoints_.all()) ids.insert(id);
  for (const auto& part : checkpoints_.parts()) ids.insert(part.job_id);
  for (const auto& [name, savepoint] : checkpoints_.savepoints()) ids.erase(savepoint.job_id);
  for (const auto& [id, writer] : writers_) ids.insert(id);
  for (const auto& [name, job] : table_.jobs()) ids.erase(job.definition.id);
  for (const std::string& id : ids) forget(id);
}

void JobStore::tick() {
  if (const auto record = exempt_record()) {
    log_.write({*record}, term_.guard([this](const Status& written) {
      if (!written) exempt_.rewrite();
    }));
  }
  // The log is shrunk soon after jobs were dropped whose state was larger than what is left to copy: the next node
  // that runs the jobs need not read it.
  if (checkpoints_.dropped_bytes() > std::max(kDroppedBytesMin, checkpoints_.part_bytes()) &&
      node_.runtime.now() >= shrunk_ + kShrinkInterval)
    log_.shrink();
}

/// The list of exempt jobs, unless the last record of its key is right.
std::optional<service::StateRecord> JobStore::exempt_record() {
  if (!lists_exempt_ || !log_.leads()) return std::nullopt;
  // If its record was deleted, the next host would take every job for an exempt one.
  const Offset log_start = log_.log_start_offset();
  if (std::exchange(exempt_log_start_, log_start) != log_start) exempt_.rewrite();
  std::vector<const JobDefinition*> definitions;
  for (const auto& [name, job] : table_.jobs()) definitions.push_back(&job.definition);
  const std::optional<std::string> value = exempt_.update(definitions);
  if (!value) return std::nullopt;
  return service::StateRecord{ExemptJobs::kKey, Buffer::copy_of(as_bytes(*value))};
}

void JobStore::write_checkpoint(const std::string& job_id, Buffer bytes, std::function<void(Status)> done) {
  log_.write({{"checkpoint/" + job_id, bytes.empty() ? std::nullopt : std::optional(bytes)}}, std::move(done));
  // At once: the job's next checkpoint may not need the parts of this one.
  if (!bytes.empty()) write_savepoints(job_id, bytes);
}

void JobStore::take_savepoints(const std::function<bool(const std::string& job)>& checkpoint) {
  for (const auto& [name, savepoint] : table_.savepoints()) {
    const auto wanted = savepoint.wanted();
    if (!wanted) continue;
    const JobTable::Job* job = table_.find(wanted->job);
    const bool there = job && job->definition.id == wanted->job_id;
    if (there && checkpoint(wanted->job)) continue;
    if (const auto last = checkpoints_.last(wanted->job_id); there && last) {
      write_savepoints(wanted->job_id, *last);
    } else {
      JobSavepoint refused = savepoint;
      refused.next_job = refused.next_job_id = "";
      refused.error = there ? "the job has no state yet" : "there is no such job";
      log_.write({record_of(name, refused, node_.weir_version())}, [](const Status&) {});
    }
  }
}

void JobStore::write_savepoints(const std::string& job_id, ConstBytes checkpoint) {
  for (const auto& [name, savepoint] : table_.savepoints()) {
    const auto wanted = savepoint.wanted();
    const JobTable::Job* job = wanted && wanted->job_id == job_id ? table_.find(wanted->job) : nullptr;
    if (!job) continue;
    JobSavepoint taken = *wanted;
    taken.sql = job->definition.sql;
    taken.owner = job->definition.owner;
    taken.checkpoint = as_string(checkpoint);
    taken.taken_ms = node_.runtime.wall_now();
    log_.write({record_of(name, taken, node_.weir_version())}, [](const Status&) {});
  }
}

Result<processor::StoredSavepoint> JobStore::savepoint(const std::string& name, const auth::Rights& rights) {
  const auto found = table_.savepoints().find(name);
  if (found == table_.savepoints().end() || found->second.checkpoint.empty()) return ErrorCode::not_found;
  const JobSavepoint& s = found->second;
  if (!s.owner && !rights.unlimited())
    return Error(ErrorCode::cluster_authorization_failed, "job",
                 "savepoint `" + name + "` belongs to the cluster, so only a super user's job may start from it");
  if (s.owner) {  // its script is compiled, and errors quote it
    const service::Access& had = s.owner->access;
    const auto sees = [&](const std::string& topic) {
      return rights.may(auth::Operation::describe, auth::ResourceType::topic, topic);
    };
    if (!service::Access{.reads = had.reads}.lacking(rights).empty() || !std::ranges::all_of(had.writes, sees))
      return ErrorCode::not_found;
    TRY(service::Access{.uses = had.uses}.require(rights));
  }
  return processor::StoredSavepoint{s.job_id, s.sql, Buffer::copy_of(as_bytes(s.checkpoint))};
}

void JobStore::next_writer(const std::string& job_id, std::function<void(Result<WriterId>)> done) {
  auto give = [this, term = term_.watch(), job_id, done](WriterId writer) {
    if (!term || !log_.leads()) return done(ErrorCode::not_leader_or_follower);
    writers_[job_id] = writer;  // even if the write fails: it may be in the log
    log_.write({writer_record(job_id, writer)}, [writer, done](const Status& written) {
      done(written ? Result<WriterId>(writer) : Result<WriterId>(written.error()));
    });
  };
  const auto last = writers_.find(job_id);
  if (last != writers_.end() && last->second.epoch < INT16_MAX && !faults().deposed_host_writes)
    return give({last->second.producer_id, static_cast<ProducerEpoch>(last->second.epoch + 1)});
  node_.next_producer_id([give, done = std::move(done)](const Result<ProducerId>& id) {
    if (!id) return done(id.error());
    give({*id, 0});
  });
}

void JobStore::write_part(const std::string& job_id, uint64_t part, Buffer bytes, std::function<void(Status)> done) {
  log_.write({{JobCheckpoints::key_of({job_id, part}), std::move(bytes)}}, std::move(done), wire::Compression::none);
}

void JobStore::read_part(const std::string& job_id, uint64_t part, std::function<void(Result<Buffer>)> done) {
  if (!log_.leads()) return done(ErrorCode::not_leader_or_follower);
  const JobCheckpoints::PartName name{job_id, part};
  if (const auto at = checkpoints_.offset_of(name)) return log_.read(*at, std::move(done));
  done(Error(ErrorCode::not_found, "checkpoint",
             "there is no record `" + JobCheckpoints::key_of(name) + "` in " + kJobsTopic));
}

void JobStore::write_state(std::vector<service::StateRecord> records, const std::function<void(Status)>& done) {
  shrunk_ = node_.runtime.now();
  exempt_.rewrite();
  if (auto exempt = exempt_record()) records.insert(records.begin(), std::move(*exempt));
  for (const auto& [id, bytes] : checkpoints_.all()) records.push_back({"checkpoint/" + id, bytes});
  for (const auto& [name, savepoint] : table_.savepoints())
    records.push_back(record_of(name, savepoint, node_.weir_version()));
  for (const auto& [id, writer] : writers_) records.push_back(writer_record(id, writer));
  // One batch each: two large records together could exceed max.message.bytes.
  const Gather<Status> all(done);
  for (const service::StateRecord& record : records) log_.write({record}, status_part(all));
  copy_parts(checkpoints_.parts(), status_part(all));
  all.seal();
}

/// Appends the parts once more, one by one, unless they are no longer needed when their turn comes.
void JobStore::copy_parts(std::vector<JobCheckpoints::PartName> parts, const std::function<void(Status)>& done) {
  while (!parts.empty() && !checkpoints_.offset_of(parts.back())) parts.pop_back();
  if (parts.empty()) return done({});
  const JobCheckpoints::PartName name = std::move(parts.back());
  parts.pop_back();
  const Lifetime::Watch term = term_.watch();
  read_part(name.job_id, name.part, [this, term, name, parts = std::move(parts), done](Result<Buffer> part) mutable {
    if (!term) return;
    if (!part) return done(part.error());
    write_part(name.job_id, name.part, std::move(*part),
               [this, term, parts = std::move(parts), done](const Status& written) mutable {
                 if (!written || !term) return done(written);
                 copy_parts(std::move(parts), done);
               });
  });
}

}  // namespace weir::processor::host
