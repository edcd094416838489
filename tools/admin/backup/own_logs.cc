#include "tools/admin/backup/own_logs.h"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "base/text/printable.h"
#include "base/util/topic_lineage.h"
#include "processor/state/checkpoint_parts.h"
#include "tools/admin/client/consumer.h"
#include "tools/admin/manage/errors.h"

namespace weir::backup {
namespace {

namespace host = processor::host;

constexpr size_t kOwnPieceBytes = 128 << 10;  // a larger part is a piece of its own, which later backups can share

Error temporary_file_error() {
  return manage::failed(std::string("cannot keep the jobs' state in a temporary file: ") + std::strerror(errno) +
                        "; set TMPDIR to a directory with room for it");
}

/// Alerts and notifications are not among them: they follow from the new cluster's metrics.
bool is_kept_of_alerts(std::string_view key) {
  return key == "notifications" || key.starts_with("rules/") || key.starts_with("silence/") ||
         key.starts_with("failed/") || key.starts_with("disabled/");
}

}  // namespace

bool uses_topic(std::string_view checkpoint, const Uuid& topic) {
  return checkpoint.find(lineage_bytes(topic)) != std::string_view::npos;
}

processor::OffsetsById used_by(std::string_view checkpoint, const processor::OffsetsById& offsets) {
  processor::OffsetsById used;
  for (auto first = offsets.begin(); first != offsets.end();) {
    const Uuid& topic = first->first.first;
    const auto end = offsets.upper_bound({topic, INT32_MAX});
    if (uses_topic(checkpoint, topic)) used.insert(first, end);
    first = end;
  }
  return used;
}

bool OwnLogs::follows(std::string_view topic) {
  return topic == kJobsTopic || topic == kJobStateTopic || topic == kAlertsTopic || topic == kPanelsTopic ||
         topic == kTargetsTopic;
}

Status OwnLogs::catch_up(client::Client& client) {
  return client.retry([&]() -> Status {
    TRY_ASSIGN(const auto cluster, client.metadata(std::nullopt));
    std::vector<TopicPartition> partitions;
    for (const auto& topic : cluster.topics)
      if (follows(topic.name.value_or("")))
        for (const auto& partition : topic.partitions) partitions.push_back({*topic.name, partition.partition_index});
    TRY_ASSIGN(const auto starts, client.list_offsets(partitions, -2));
    TRY_ASSIGN(auto ends, client.list_offsets(partitions, -1));
    for (const auto& [tp, start] : starts) {
      if (logs_[tp].next >= start && logs_[tp].next <= ends[tp]) continue;
      logs_[tp] = {.next = start};  // what is left of a log that has shrunk holds the whole state
      if (tp.topic == kJobsTopic) jobs_.clear();
    }
    return read_to(client, ends, false);
  });
}

Status OwnLogs::read_to(client::Client& client, const std::map<TopicPartition, Offset>& ends, bool every_record) {
  const Error overtaken = manage::failed("a state log has shrunk while it was read", ErrorCode::offset_not_available);
  client::Consumer consumer(client, {.read_committed = false});
  for (const auto& [tp, end] : ends) {
    if (!follows(tp.topic)) continue;
    Log& log = logs_[tp];
    Status taken;
    const auto take = [&, last = end - 1](const TopicPartition& from, const wire::RecordView& record) {
      if (record.offset > last) return false;
      taken = every_record && record.offset != log.next ? Status(overtaken) : replay(from, record);
      if (taken) log.next = record.offset + 1;
      return taken.ok();
    };
    consumer.assign(tp, log.next);
    for (const auto& at = consumer.positions().at(tp); at.next < end;) {
      const auto polled = consumer.poll(take);
      if (!polled) return polled.code() == ErrorCode::offset_out_of_range ? overtaken : polled.error();
      if (!taken) return taken;
      if (at.end >= 0 && at.end < end) return overtaken;
    }
    consumer.unassign(tp);
    if (every_record && log.next != end) return overtaken;
    log.next = end;
  }
  return {};
}

Status OwnLogs::replay(const TopicPartition& tp, const wire::RecordView& record) {
  if (!record.key) return {};
  Log& log = logs_[tp];
  if (tp.topic == kJobsTopic || tp.topic == kJobStateTopic) return replay_job(log, tp.topic == kJobsTopic, record);
  const std::string key(as_string(*record.key));
  log.records.erase(key);
  if (!record.value || (tp.topic == kAlertsTopic && !is_kept_of_alerts(key))) return {};
  OwnEntry& entry = log.records[key] = {tp.topic, key, std::string(as_string(*record.value))};
  for (const wire::RecordHeaderView& header : record.headers())
    if (header.value) entry.fields.emplace(header.key, as_string(*header.value));
  return {};
}

Status OwnLogs::replay_job(Log& log, bool is_main, const wire::RecordView& record) {
  const auto [kind, name] = host::split_job_key(record);
  const std::string_view value = as_string(record.value.value_or(ConstBytes()));
  if (kind == "part") {
    log.checkpoints.apply_part(name, record.offset, value.size());
    return keep(log.parts[record.offset], value);
  }
  if (kind == "checkpoint") log.checkpoints.apply(name, record.value);
  if (kind == "savepoint" && !record.value) {
    log.checkpoints.apply_savepoint(name, std::nullopt);
  } else if (kind == "savepoint") {
    if (const auto savepoint = host::JobSavepoint::parse(value)) log.checkpoints.apply_savepoint(name, *savepoint);
  }
  if (!is_main) return {};
  if (kind == "job") (void)jobs_.apply_definition(name, record);
  if (kind == "status") (void)jobs_.apply_status(name, record.value, false);
  if (kind == "handover") (void)jobs_.apply_handover(name, record.value);
  if (kind == "home") (void)jobs_.apply_placement(name, record.value);
  if (kind == "savepoint") (void)jobs_.apply_savepoint(name, record);
  return {};
}

Status OwnLogs::keep(Part& part, std::string_view bytes) {
  if (bytes.size() <= memory_left_) {
    memory_left_ -= bytes.size();
    part.bytes = bytes;
    return {};
  }
  if (!file_) {
    const char* folder = std::getenv("TMPDIR");
    std::string path = std::string(folder ? folder : "/tmp") + "/weir-backup-XXXXXX";
    const int fd = mkstemp(path.data());
    std::FILE* file = fd >= 0 && unlink(path.c_str()) == 0 ? fdopen(fd, "w+") : nullptr;
    if (!file) return temporary_file_error();
    file_.reset(file, std::fclose);
  }
  part = {.file_position = ftello(file_.get()), .file_bytes = bytes.size()};
  const bool written = std::fwrite(bytes.data(), bytes.size(), 1, file_.get()) == 1 && std::fflush(file_.get()) == 0;
  return written ? Status() : temporary_file_error();
}

const OwnEntry* OwnLogs::find(const std::string& topic, const std::string& key) const {
  const auto log = logs_.find({topic, 0});
  return log != logs_.end() && log->second.records.contains(key) ? &log->second.records.at(key) : nullptr;
}

std::string OwnLogs::checkpoint(const host::JobDefinition& job) const {
  const std::optional<Buffer> last = home(jobs_.holder(job).value_or(host::kMainHome)).checkpoints.last(job.id);
  return last ? std::string(as_string(*last)) : "";
}

const OwnLogs::Log& OwnLogs::home(host::HomeId id) const {
  static const Log empty{};
  const auto log = logs_.find(host::partition_of_home(id));
  return log == logs_.end() ? empty : log->second;
}

Status OwnLogs::save(OwnEntries first, const std::function<Status(std::string_view)>& put,
                     const processor::OffsetsById& unstable) const {
  std::map<PartName, const Part*> parts;
  // If the cluster has lost a part, the restored job fails with that reason, as the original would.
  const auto need = [&](const Log& log, const std::string& job_id, const std::vector<uint64_t>& ids) {
    for (const uint64_t id : ids)
      if (const auto at = log.checkpoints.offset_of({job_id, id})) parts[{job_id, id}] = &log.parts.at(*at);
  };
  for (const auto& [name, job] : jobs_.jobs()) {
    const host::JobDefinition& definition = job.definition;
    if (jobs_.placement(definition) == kBeingRestored)
      return manage::failed("job " + printable(name) + " is being restored; finish `weir restore`, or drop the job");
    OwnEntry& entry = first.emplace_back(OwnEntry{"job", name, definition.to_json(kLevel0_3)});
    if (definition.has_ended(jobs_.status(name))) entry.fields["status"] = jobs_.status(name).to_json();
    if (host::JobHandover handover = jobs_.handover(definition.id); !handover.attempt.empty()) {
      if (handover.is_held()) handover.state = host::JobHandover::kAborted;
      entry.fields["handover"] = handover.to_json();
    }
    const Log& log = home(jobs_.holder(definition).value_or(host::kMainHome));
    const std::optional<Buffer> checkpoint = log.checkpoints.last(definition.id);
    if (!checkpoint) continue;
    entry.fields["checkpoint"] = as_string(*checkpoint);
    if (const auto stable = used_by(as_string(*checkpoint), unstable); !stable.empty()) {
      StateWriter out;
      processor::save_offsets(stable, out);
      entry.fields["stable"] = as_string(out.bytes());
    }
    need(log, definition.id, processor::named_parts(*checkpoint));
    need(log, definition.id, log.checkpoints.journal(definition.id));
  }
  for (const auto& [name, stored] : jobs_.savepoints()) {
    if (stored.checkpoint.empty()) continue;
    need(home(stored.home), stored.job_id, processor::named_parts(as_bytes(stored.checkpoint)));
    host::JobSavepoint savepoint = stored;
    savepoint.home = host::kMainHome;
    savepoint.next_job = savepoint.next_job_id = "";
    first.push_back({"savepoint", name, savepoint.to_json(kLevel0_3)});
  }
  for (const auto& [tp, log] : logs_)
    for (const auto& [key, entry] : log.records) first.push_back(entry);
  TRY(put(own_piece(first)));
  return save_parts(parts, put);
}

Status OwnLogs::save_parts(const std::map<PartName, const Part*>& parts,
                           const std::function<Status(std::string_view)>& put) const {
  OwnEntries small;
  size_t small_bytes = 0;
  for (const auto& [name, part] : parts) {
    OwnEntry entry{"part", host::JobCheckpoints::key_of(name), part->bytes, {{"job", name.job_id}}};
    if (part->file_bytes > 0) {
      entry.value.resize(part->file_bytes);
      if (pread(fileno(file_.get()), entry.value.data(), part->file_bytes, part->file_position) !=
          std::ssize(entry.value))
        return temporary_file_error();
    }
    if (entry.value.size() >= kOwnPieceBytes) {
      TRY(put(own_piece({entry})));
      continue;
    }
    small_bytes += entry.value.size();
    small.push_back(std::move(entry));
    if (small_bytes < kOwnPieceBytes) continue;
    TRY(put(own_piece(std::exchange(small, {}))));
    small_bytes = 0;
  }
  return small.empty() ? Status() : put(own_piece(small));
}

}  // namespace weir::backup
