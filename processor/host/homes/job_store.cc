#include "processor/host/homes/job_store.h"

#include <algorithm>
#include <charconv>

#include "base/util/gather.h"
#include "processor/host/table/faults.h"
#include "processor/state/checkpoint_parts.h"

namespace weir::processor::host {
namespace {

constexpr Duration kShrinkInterval = std::chrono::minutes(1);  // between two times because of dropped jobs
constexpr size_t kDroppedBytesMin = 64 << 10;
constexpr size_t kChurnBytesMin = 4 << 20, kChurnRatio = 4;
constexpr Duration kChurnGrace = std::chrono::seconds(5);
constexpr size_t kSmallRecordBytes = 64 << 10;
constexpr size_t kJournalRecordBytes = 128;  // besides its value
constexpr int64_t kMovedPartsMax = 1 << 24;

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
  if (value && (kind == "status" || kind == "checkpoint")) churn_bytes_ += value->size();
  if (as_string(*record.key) == ExemptJobs::kKey) {
    exempt_.replay(value ? as_string(*value) : "");
  } else if (kind == "mark" && settling_.contains(name)) {
    node_.runtime.defer(term_.guard([this, name] { on_settled(name, {}); }));
  } else if (kind == "checkpoint") {
    checkpoints_.apply(name, value);
  } else if (kind == "part") {
    const size_t bytes = value ? value->size() : 0;
    if (checkpoints_.apply_part(name, record.offset, bytes)) journal_bytes_ += bytes + kJournalRecordBytes;
  } else if (kind == "savepoint" && value) {
    TRY_ASSIGN(JobSavepoint savepoint, JobSavepoint::parse(as_string(*value)));
    checkpoints_.apply_savepoint(name, std::move(savepoint));
  } else if (kind == "savepoint") {
    checkpoints_.apply_savepoint(name, std::nullopt);
  } else if (kind == "writer" && (!log_.leads() || record.header_count > 0)) {
    // Once jobs run here, this node itself has written these records. Those of a restore have a header.
    if (!value) {
      writers_.erase(name);
      return Status();
    }
    const auto writer = parse_writer(as_string(*value));
    if (!writer) return Error(ErrorCode::malformed, "writer", "PRODUCER/EPOCH is expected");
    writers_[name] = *writer;
  }
  return {};
}

void JobStore::clear() {
  checkpoints_.clear();
  writers_.clear();
  savepoints_.clear();
  settling_.clear();
  forgetting_.clear();
  churn_bytes_ = journal_bytes_ = 0;
  held_.reset();
  exempt_ = {};
  term_.renew();
}

void JobStore::keep_only(const std::set<std::string_view>& ids) {
  std::set<std::string> known = checkpoints_.jobs_with_parts();
  for (const auto& [name, savepoint] : checkpoints_.savepoints()) known.erase(savepoint.job_id);
  for (const auto& [id, bytes] : checkpoints_.all()) known.insert(id);
  for (const auto& [id, writer] : writers_) known.insert(id);
  for (const std::string& id : known) {
    if (ids.contains(id) || !forgetting_.insert(id).second) continue;
    writers_.erase(id);
    log_.write({{"checkpoint/" + id, std::nullopt}, {"writer/" + id, std::nullopt}},
               term_.guard([this, id](const Status&) { forgetting_.erase(id); }));
  }
}

std::string JobStore::writer_text(const std::string& job_id) const {
  const auto found = writers_.find(job_id);
  return found == writers_.end() ? "" : std::string(as_string(*writer_record(job_id, found->second).value));
}

std::vector<uint64_t> JobStore::missing_parts(const std::string& job_id, ConstBytes checkpoint,
                                              int64_t journal_parts) const {
  std::vector<uint64_t> parts = processor::named_parts(checkpoint);
  const auto start = journal_start(checkpoint);
  for (int64_t n = 0; start && n < std::min(journal_parts, kMovedPartsMax); ++n)
    parts.push_back(*start + static_cast<uint64_t>(n));
  std::erase_if(parts, [&](uint64_t part) { return checkpoints_.offset_of({job_id, part}).has_value(); });
  return parts;
}

void JobStore::settle(std::function<void(Status)> done) {
  const std::string mark = std::to_string(node_.runtime.random().next());
  settling_[mark] = std::move(done);
  log_.write({{"mark/" + mark, Buffer()}}, term_.guard([this, mark](const Status& written) {
    if (!written) on_settled(mark, written);
  }));
}

void JobStore::on_settled(const std::string& mark, const Status& status) {
  if (const auto waiting = settling_.extract(mark)) waiting.mapped()(status);
}

void JobStore::adopt(const std::string& job_id, const Buffer& checkpoint, const std::string& writer,
                     std::function<void(Status)> done) {
  std::vector<service::StateRecord> records{
      {"checkpoint/" + job_id, checkpoint.empty() ? std::nullopt : std::optional(checkpoint)}};
  if (const auto id = parse_writer(writer)) records.push_back(writer_record(job_id, writers_[job_id] = *id));
  log_.write(records, term_.guard([this, done = std::move(done)](const Status& written) {
    written ? settle(done) : done(written);
  }));
}

void JobStore::tick() {
  savepoints_.tick();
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
  // Jobs wait while a node replays the log, and small records take the most time for their size.
  if (churn_bytes_ > std::max(kChurnBytesMin, kChurnRatio * (state_bytes_ + checkpoints_.part_bytes())) &&
      node_.topic(kJobStateTopic))
    log_.shrink(kChurnGrace);
  if (journal_bytes_ > std::max(kChurnBytesMin, kChurnRatio * (state_bytes_ + checkpoints_.part_bytes())))
    shrink_journals();
}

/// The log shrinks only while no write is in flight, which busy journals would never allow.
void JobStore::shrink_journals() {
  if (held_ || !log_.leads()) return;
  held_.emplace();
  // In another turn, so that the mark follows the statuses of this tick.
  node_.runtime.post(term_.guard([this] {
    settle([this](const Status&) {
      const auto held = std::exchange(held_, std::nullopt);
      log_.shrink(kChurnGrace);
      for (const auto& write : *held) write();
    });
  }));
}

void JobStore::list_journal(const std::string& job_id, std::function<void(Result<std::vector<uint64_t>>)> done) {
  if (held_) return held_->push_back([=, this] { list_journal(job_id, done); });
  settle([this, job_id, done = std::move(done)](const Status& settled) {
    settled ? done(checkpoints_.journal(job_id)) : done(settled.error());
  });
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
  // A savepoint waits for the checkpoint that follows when the files are published.
  if (!bytes.empty() && !processor::has_drafts(bytes)) savepoints_.on_checkpoint(job_id, bytes);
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
  node_.next_producer_id([this, term = term_.watch(), job_id, before = writer_text(job_id), give,
                          done = std::move(done)](const Result<ProducerId>& id) {
    if (!id) return done(id.error());
    // Another run has got a writer meanwhile, which a new producer id would not fence.
    if (term && writer_text(job_id) != before) return done(ErrorCode::not_leader_or_follower);
    give({*id, 0});
  });
}

void JobStore::write_part(const std::string& job_id, uint64_t part, Buffer bytes, std::function<void(Status)> done) {
  if (held_) return held_->push_back([=, this] { write_part(job_id, part, bytes, done); });
  log_.write({{JobCheckpoints::key_of({job_id, part}), std::move(bytes)}}, std::move(done), wire::Compression::none);
}

void JobStore::read_part(const std::string& job_id, uint64_t part, std::function<void(Result<Buffer>)> done) {
  if (!log_.leads()) return done(ErrorCode::not_leader_or_follower);
  const JobCheckpoints::PartName name{job_id, part};
  if (const auto at = checkpoints_.offset_of(name)) return log_.read(*at, std::move(done));
  for (const auto& [savepoint_name, s] : table_.savepoints())
    if (s.job_id == job_id && s.home != home_ &&
        std::ranges::count(processor::named_parts(as_bytes(s.checkpoint)), part) > 0)
      return foreign_.read(s.home, JobCheckpoints::key_of(name), done);
  done(Error(ErrorCode::not_found, "checkpoint",
             "there is no record `" + JobCheckpoints::key_of(name) + "` in " + partition_of_home(home_).topic));
}

void JobStore::write_state(std::vector<service::StateRecord> records, const std::function<void(Status)>& done) {
  shrunk_ = node_.runtime.now();
  exempt_.rewrite();
  if (auto exempt = exempt_record()) records.insert(records.begin(), std::move(*exempt));
  for (const auto& [name, savepoint] : checkpoints_.savepoints()) records.push_back(record_of(name, savepoint));
  for (const auto& [id, bytes] : checkpoints_.all()) records.push_back({"checkpoint/" + id, bytes});
  for (const auto& [id, writer] : writers_) records.push_back(writer_record(id, writer));
  churn_bytes_ = journal_bytes_ = state_bytes_ = 0;
  const Gather<Status> all(done);
  std::vector<service::StateRecord> small;
  for (service::StateRecord& record : records) {
    state_bytes_ += record.value->size();
    if (record.value->size() < kSmallRecordBytes) {
      small.push_back(std::move(record));
    } else {  // with others, it could exceed max.message.bytes
      log_.write(std::exchange(small, {}), status_part(all));
      log_.write({record}, status_part(all));
    }
  }
  log_.write(small, status_part(all));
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
