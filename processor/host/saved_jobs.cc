#include "processor/host/saved_jobs.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/cluster/own_topics.h"
#include "base/cluster/topic_lineage.h"
#include "base/text/printable.h"
#include "base/util/check.h"
#include "base/util/open_file.h"
#include "base/util/rng.h"
#include "processor/host/homes/job_checkpoints.h"
#include "processor/host/table/job_table.h"
#include "processor/sql/stored_script.h"
#include "processor/state/forks.h"

namespace weir::processor::host {
namespace {

/// While its state is restored, a job moves in from a home that no node leads. So it keeps that state, and does not
/// run.
constexpr JobPlacement kBeingRestored{.from = INT32_MAX};

/// A checkpoint has the ids of its job's topics in plain, and those of a list or pattern after their names
/// (processor/state/format.md). A paused job may have an older id of the topic's lineage.
service::JobFacts::Use use_of_lineage(std::string_view checkpoint, const std::string& name, const Uuid& id) {
  using Use = service::JobFacts::Use;
  const size_t own_bytes = id.bytes.size() - lineage_bytes(id).size();
  Use use = Use::none;
  for (size_t at = own_bytes; (at = checkpoint.find(lineage_bytes(id), at)) != std::string_view::npos; ++at) {
    if (checkpoint.substr(0, at - own_bytes).ends_with(name)) return Use::among_several;
    use = Use::by_itself;
  }
  return use;
}

bool uses_topic(std::string_view checkpoint, const Uuid& topic) {
  return checkpoint.find(lineage_bytes(topic)) != std::string_view::npos;
}

/// Those of `offsets` that lie in the topics of a checkpoint.
OffsetsById offsets_used_by(std::string_view checkpoint, const OffsetsById& offsets) {
  OffsetsById used;
  for (auto first = offsets.begin(); first != offsets.end();) {
    const Uuid& topic = first->first.first;
    const auto end = offsets.upper_bound({topic, INT32_MAX});
    if (uses_topic(checkpoint, topic)) used.insert(first, end);
    first = end;
  }
  return used;
}

/// The original may have committed a transaction that the restore aborts, so the fork lies before that.
Result<std::string> forked_checkpoint(const service::SavedEntry& job, const OffsetsById& ends) {
  const std::string checkpoint = job.field("checkpoint"), stable = job.field("stable");
  StateReader in(as_bytes(stable));
  Fork fork{fmt::format("{:012x}", system_random_seed() >> 16), load_offsets(in)};
  for (const auto& [partition, end] : offsets_used_by(checkpoint, ends)) {
    Offset& fork_end = fork.ends.try_emplace(partition, end).first->second;
    fork_end = std::min(fork_end, end);
  }
  return with_fork(checkpoint, std::move(fork));
}

/// A job without a checkpoint begins again, so it must not number its rows under the original's id.
std::string restored_job_id(const JobDefinition& job, const JobTable::Job* known) {
  const bool is_restored = known && known->definition.created_ms == job.created_ms && known->definition.sql == job.sql;
  return is_restored ? known->definition.id : Uuid::from_random(system_random_seed(), system_random_seed()).to_string();
}

/// Leaves an entry out if its checkpoint does not fit the restored topics. Returns whether it has.
bool leave_out_if_altered(const service::SavedEntry& entry, std::string_view checkpoint,
                          service::StateRestore& cluster) {
  const auto uses = [&](service::Altered how) {
    return std::ranges::any_of(cluster.altered(), [&](const auto& topic) {
      return topic.second == how && uses_topic(checkpoint, topic.first);
    });
  };
  const bool is_ahead = uses(service::Altered::by_choice);
  if (!is_ahead && !uses(service::Altered::new_id)) return false;
  cluster.leave_out(entry.kind, entry.key,
                    is_ahead ? "left out, because its state is ahead of the restored records. Start its script as a "
                               "new job, or restore an older backup whole"
                             : "left out, because one of its topics was deleted in this cluster, and so has a new id. "
                               "Restore into a new cluster",
                    !is_ahead);
  return true;
}

/// Restored jobs and savepoints get `__weir_jobs` as their home.
class SavedJobs final : public service::SavedState {
 public:
  explicit SavedJobs(size_t memory_bytes) : memory_left_(memory_bytes) {}

  bool follows(const TopicPartition& log) const override {
    return log.topic == kJobsTopic || log.topic == kJobStateTopic;
  }

  Status replay(const TopicPartition& log, const wire::RecordView& record) override {
    Home& home = homes_[log];
    const auto [kind, name] = split_job_key(record);
    const std::string_view value = as_string(record.value.value_or(ConstBytes()));
    if (kind == "part") {
      home.checkpoints.apply_part(name, record.offset, value.size());
      return keep(home.parts[record.offset], value);
    }
    if (kind == "checkpoint") home.checkpoints.apply(name, record.value);
    if (kind == "savepoint" && !record.value) {
      home.checkpoints.apply_savepoint(name, std::nullopt);
    } else if (kind == "savepoint") {
      if (const auto savepoint = JobSavepoint::parse(value)) home.checkpoints.apply_savepoint(name, *savepoint);
    }
    if (log.topic != kJobsTopic) return {};
    if (kind == "job") (void)jobs_.apply_definition(name, record);
    if (kind == "status") (void)jobs_.apply_status(name, record.value, false);
    if (kind == "handover") (void)jobs_.apply_handover(name, record.value);
    if (kind == "home") (void)jobs_.apply_placement(name, record.value);
    if (kind == "savepoint") (void)jobs_.apply_savepoint(name, record);
    return {};
  }

  void forget(const TopicPartition& log) override {
    homes_.erase(log);
    if (log.topic == kJobsTopic) jobs_.clear();
  }

  Status save(const OffsetsById& unstable, service::SavedEntries& entries) override {
    needed_parts_.clear();
    for (const auto& [name, job] : jobs_.jobs()) {
      if (jobs_.placement(job.definition) == kBeingRestored)
        return failure("job " + printable(name) + " is being restored; finish `weir restore`, or drop the job");
      entries.push_back(save_job(name, job.definition, unstable));
    }
    for (const auto& [name, stored] : jobs_.savepoints()) {
      if (stored.checkpoint.empty()) continue;
      need_parts(home(stored.home), stored.job_id, named_parts(as_bytes(stored.checkpoint)));
      JobSavepoint savepoint = stored;
      savepoint.home = kMainHome;
      savepoint.next_job = savepoint.next_job_id = "";
      entries.push_back({"savepoint", name, savepoint.to_json()});
    }
    return {};
  }

  Status save_parts(const std::function<Status(service::SavedEntry)>& put) const override {
    for (const auto& [name, part] : needed_parts_) {
      service::SavedEntry entry{"part", JobCheckpoints::key_of(name), part->bytes, {{"job", name.job_id}}};
      if (part->file_bytes > 0) {
        entry.value.resize(part->file_bytes);
        if (!file_.read_at(part->file_position, entry.value) || entry.value.size() != part->file_bytes)
          return temporary_file_error();
      }
      TRY(put(std::move(entry)));
    }
    return {};
  }

  bool owns(std::string_view kind) const override { return kind == "job" || kind == "savepoint" || kind == "part"; }

  Status restore(const service::SavedEntry& entry, service::StateRestore& cluster) override {
    if (entry.kind == "job") return restore_job(entry, cluster);
    return entry.kind == "savepoint" ? restore_savepoint(entry, cluster) : Status();
  }

  /// Writes the parts, and only then lets the jobs run.
  Status finish_restore(service::StateRestore& cluster) override {
    const auto write_parts = [&](const service::SavedEntries& parts) {
      std::vector<service::StateRecord> records;
      for (const service::SavedEntry& part : parts)
        if (with_parts_.contains(part.field("job"))) records.push_back(text_record(part.key, part.value));
      return records.empty() ? Status() : cluster.write(kJobsTopic, records);
    };
    if (!with_parts_.empty()) TRY(cluster.read_parts(write_parts));
    TRY(cluster.catch_up());
    for (const auto& [name, id] : waiting_) {
      CHECK(with_parts_.contains(id), "no job starts without its parts", name);
      if (jobs_.has(name, id))
        TRY(cluster.write(kJobsTopic, {record_of(id, JobPlacement{.number = 1})}));
      else
        cluster.leave_out("job", name, "it was dropped in this cluster; restore into a new one", true);
    }
    return {};
  }

  void add_present_jobs(std::vector<service::JobFacts>& jobs) const override {
    for (const auto& [name, job] : jobs_.jobs()) {
      const JobDefinition& definition = job.definition;
      service::JobFacts& facts = jobs.emplace_back(service::JobFacts{"job", name, definition.id});
      if (const JobStatus& last = jobs_.status(name); last.state == JobState::running && !last.wait)
        for (const auto& input : last.inputs) facts.reading.insert(input.topic);
      const JobStatus status = jobs_.shown_status(definition);
      const bool may_read = !definition.has_ended(status) || status.state == JobState::failed;
      const std::optional<Buffer> checkpoint = home_of(definition).checkpoints.last(definition.id);
      add_topic_uses(facts, definition.sql, may_read && checkpoint ? std::string(as_string(*checkpoint)) : "");
      if (!may_read || status.id != definition.id) continue;
      for (const auto& input : status.inputs) {
        Offset& reached = facts.reached[{input.topic, input.partition}];
        reached = std::max(reached, input.position.value_or(0) + input.lag.value_or(0));
      }
    }
  }

  Status add_saved_job(const service::SavedEntry& entry, std::vector<service::JobFacts>& jobs) const override {
    if (entry.kind == "job") {
      TRY_ASSIGN(const auto job, JobDefinition::parse(entry.value));
      jobs.push_back({entry.kind, entry.key, job.id});
      add_topic_uses(jobs.back(), job.sql, entry.field("checkpoint"));
    } else if (entry.kind == "savepoint") {
      TRY_ASSIGN(const auto savepoint, JobSavepoint::parse(entry.value));
      jobs.push_back({entry.kind, entry.key, savepoint.job_id});
      add_topic_uses(jobs.back(), "", savepoint.checkpoint);
    }
    return {};
  }

 private:
  struct Part {
    std::string bytes{};
    int64_t file_position = 0;
    size_t file_bytes = 0;
  };
  struct Home {
    JobCheckpoints checkpoints;
    std::map<Offset, Part> parts;
  };

  static Error failure(std::string text) {
    return Error::complete(ErrorCode::unknown_server_error, "backup", std::move(text));
  }
  static Error temporary_file_error() {
    return failure(std::string("cannot keep the jobs' state in a temporary file: ") + std::strerror(errno) +
                   "; set TMPDIR to a directory with room for it");
  }
  static service::StateRecord text_record(std::string key, std::string_view value) {
    return {std::move(key), Buffer::copy_of(as_bytes(value))};
  }

  const Home& home(HomeId id) const {
    static const Home empty{};
    const auto found = homes_.find(partition_of_home(id));
    return found == homes_.end() ? empty : found->second;
  }
  const Home& home_of(const JobDefinition& job) const { return home(jobs_.holder(job).value_or(kMainHome)); }

  Status keep(Part& part, std::string_view bytes) {
    if (bytes.size() <= memory_left_) {
      memory_left_ -= bytes.size();
      part.bytes = bytes;
      return {};
    }
    if (file_.get() < 0) {
      const char* folder = std::getenv("TMPDIR");
      std::string path = std::string(folder ? folder : "/tmp") + "/weir-backup-XXXXXX";
      if (!file_.reset(::mkstemp(path.data())) || ::unlink(path.c_str()) != 0) return temporary_file_error();
    }
    part = {.file_position = file_end_, .file_bytes = bytes.size()};
    file_end_ += std::ssize(bytes);
    return file_.write_at(part.file_position, bytes) ? Status() : temporary_file_error();
  }

  /// If the cluster has lost a part, the restored job fails with that reason, as the original would.
  void need_parts(const Home& home, const std::string& job_id, const std::vector<uint64_t>& ids) {
    for (const uint64_t id : ids)
      if (const auto at = home.checkpoints.offset_of({job_id, id})) needed_parts_[{job_id, id}] = &home.parts.at(*at);
  }

  service::SavedEntry save_job(const std::string& name, const JobDefinition& job, const OffsetsById& unstable) {
    service::SavedEntry entry{"job", name, job.to_json()};
    if (job.has_ended(jobs_.status(name))) entry.fields["status"] = jobs_.status(name).to_json();
    if (JobHandover handover = jobs_.handover(job.id); !handover.attempt.empty()) {
      if (handover.is_held()) handover.state = HandoverState::aborted;
      entry.fields["handover"] = handover.to_json();
    }
    const Home& home = home_of(job);
    const std::optional<Buffer> checkpoint = home.checkpoints.last(job.id);
    if (!checkpoint) return entry;
    entry.fields["checkpoint"] = as_string(*checkpoint);
    if (const auto stable = offsets_used_by(as_string(*checkpoint), unstable); !stable.empty()) {
      StateWriter out;
      save_offsets(stable, out);
      entry.fields["stable"] = as_string(out.bytes());
    }
    need_parts(home, job.id, named_parts(*checkpoint));
    need_parts(home, job.id, home.checkpoints.journal(job.id));
    return entry;
  }

  Status restore_job(const service::SavedEntry& entry, service::StateRestore& cluster) {
    TRY_ASSIGN(auto job, JobDefinition::parse(entry.value));
    const JobTable::Job* known = jobs_.find(entry.key);
    const std::string checkpoint = entry.field("checkpoint");
    if (checkpoint.empty()) job.id = restored_job_id(job, known);
    job.skip_lost_drafts = false;  // nobody has given up the rows that the restore may lack
    if (known && known->definition.id != job.id) {
      cluster.leave_out(entry.kind, entry.key, service::StateRestore::kNameTaken, true);
      return {};
    }
    if (known && jobs_.placement(known->definition) != kBeingRestored) return {};
    if (leave_out_if_altered(entry, checkpoint, cluster)) return {};
    waiting_[entry.key] = job.id;
    with_parts_.insert(job.id);
    std::vector records{record_of(job.id, kBeingRestored), text_record("job/" + entry.key, job.to_json())};
    if (entry.fields.contains("handover") && jobs_.handover(job.id).attempt.empty())
      records.push_back(text_record("handover/" + job.id, entry.field("handover")));
    if (entry.fields.contains("status")) {
      TRY_ASSIGN(auto status, JobStatus::parse(entry.field("status")));
      status.id = job.id;
      records.push_back(text_record("status/" + entry.key, status.to_json()));
    }
    if (!checkpoint.empty()) {
      // The old id may be taken here. That there was an earlier writer tells outside systems to expect repeated rows.
      TRY_ASSIGN(const ProducerId writer, cluster.new_producer_id());
      records.push_back(text_record("writer/" + job.id, std::to_string(writer) + "/0"));
      TRY_ASSIGN(const std::string forked, forked_checkpoint(entry, cluster.ends()));
      records.push_back(text_record("checkpoint/" + job.id, forked));
    }
    return cluster.write(kJobsTopic, records);
  }

  Status restore_savepoint(const service::SavedEntry& entry, service::StateRestore& cluster) {
    TRY_ASSIGN(const auto savepoint, JobSavepoint::parse(entry.value));
    const auto& known = jobs_.savepoints();
    if (known.contains(entry.key) && known.at(entry.key).checkpoint != savepoint.checkpoint) {
      cluster.leave_out(entry.kind, entry.key, service::StateRestore::kNameTaken, false);
      return {};
    }
    if (leave_out_if_altered(entry, savepoint.checkpoint, cluster)) return {};
    with_parts_.insert(savepoint.job_id);
    if (known.contains(entry.key)) return {};
    return cluster.write(kJobsTopic, {text_record("savepoint/" + entry.key, entry.value)});
  }

  JobTable jobs_;
  std::map<TopicPartition, Home> homes_;
  size_t memory_left_;
  OpenFile file_;
  int64_t file_end_ = 0;
  std::map<JobCheckpoints::PartName, const Part*> needed_parts_;  // by the last save()
  std::set<std::string> with_parts_;                              // the ids of the jobs whose parts are restored
  std::map<std::string, std::string> waiting_;                    // the ids of the jobs that are yet to start, by name
};

}  // namespace

std::unique_ptr<service::SavedState> make_saved_jobs(size_t memory_bytes) {
  return std::make_unique<SavedJobs>(memory_bytes);
}

void add_topic_uses(service::JobFacts& job, const std::string& sql, const std::string& checkpoint) {
  job.has_checkpoint = !checkpoint.empty();
  job.use_of = [checkpoint](const std::string& topic, const Uuid& id) { return use_of_lineage(checkpoint, topic, id); };
  job.has_pattern_for = [sql](const std::string& topic) {
    static const RE2 option(R"('topic-pattern'\s*=\s*'([^']*)')");
    re2::StringPiece rest(sql);
    for (std::string pattern; RE2::FindAndConsume(&rest, option, &pattern);)
      if (RE2::FullMatch(topic, RE2(pattern, RE2::Quiet))) return true;
    return false;
  };
}

}  // namespace weir::processor::host
