#include "tools/admin/backup/own_state.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/text/printable.h"
#include "base/util/clock.h"
#include "base/util/rng.h"
#include "base/wire/messages/alter_user_scram_credentials.h"
#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/init_producer_id.h"
#include "processor/monitor/alerting/stored_alerts.h"
#include "tools/admin/backup/backup_point.h"
#include "tools/admin/backup/own_logs.h"
#include "tools/admin/client/producer.h"
#include "tools/admin/manage/errors.h"

namespace weir::backup {
namespace {

namespace host = processor::host;
using NoteLevel = copy::Note::Level;
using Credential = wire::UserScramCredentialRecord;

constexpr const char* kNameTaken = "the cluster has another one of this name, which stays";
constexpr const char* kAheadOfTopics =
    "left out, because its state is ahead of the restored records. Start its script as a new job, or restore an older "
    "backup whole";
constexpr const char* kTopicHasNewId =
    "left out, because one of its topics was deleted in this cluster, and so has a new id. Restore into a new cluster";

Result<OwnEntries> entries_of(const OwnPieces& pieces, size_t index) {
  if (index >= pieces.count) return OwnEntries();
  TRY_ASSIGN(const std::string piece, pieces.get(index));
  TRY_ASSIGN(OwnEntries entries, parse_own_piece(piece));
  const std::set<std::string_view> kinds{"setting", "user",       "job",        "savepoint",
                                         "part",    kAlertsTopic, kPanelsTopic, kTargetsTopic};
  for (const OwnEntry& entry : entries)
    if (!kinds.contains(entry.kind))
      return manage::failed("this release cannot restore a `" + printable(entry.kind) + "`; use a newer one");
  return entries;
}

/// Why a setting of the backup would harm this cluster; null if it would not.
const char* harm_of_setting(const OwnEntry& setting, bool has_topics, size_t nodes) {
  for (const char* prefix : {"listener", "ssl.", "sasl.", "max.connections.per.ip"})
    if (setting.key.starts_with(prefix)) return "it depends on the machines";
  if (has_topics && setting.key.starts_with("log.")) return "it would change the topics that the cluster has";
  const bool too_few = setting.key == "min.insync.replicas" && std::strtoul(setting.value.c_str(), nullptr, 10) > nodes;
  return too_few ? "the cluster has too few nodes" : nullptr;
}

Status add_credential(client::Client& client, const Credential& c) {
  using Change = wire::AlterUserScramCredentialsRequest;
  const Change change{{}, {{c.name, c.mechanism, c.iterations, c.salt, {}, c.stored_key, c.server_key}}};
  return client.retry([&]() -> Status {
    TRY_ASSIGN(const auto response, (client.call_any<Change, wire::AlterUserScramCredentialsResponse>(change)));
    for (const auto& result : response.results)
      TRY(client::answered(result.error_code, "user " + printable(c.name), result.error_message));
    return {};
  });
}

/// A user with another password gets no further mechanism either: the old password would open the new account.
Result<std::vector<Credential>> credentials_to_add(client::Client& client, const OwnEntries& entries, bool is_origin,
                                                   copy::Notes& notes) {
  std::map<std::string, std::vector<Credential>> wanted;
  for (const OwnEntry& entry : entries) {
    if (entry.kind != "user") continue;
    TRY_ASSIGN(const auto credential, wire::decode_versioned<Credential>(Buffer::copy_of(as_bytes(entry.value))));
    wanted[credential.name].push_back(credential);
  }
  TRY_ASSIGN(const auto present, read_credentials(client));
  for (const Credential& credential : present) {
    const auto user = wanted.find(credential.name);
    if (user == wanted.end() || std::erase(user->second, credential) > 0) continue;
    notes.push_back({NoteLevel::differs, "user", credential.name, "keeps the password that it has in this cluster"});
    wanted.erase(user);
  }
  std::vector<Credential> lacking;
  for (const auto& [name, credentials] : wanted) {
    if (is_origin && !credentials.empty()) {
      notes.push_back({NoteLevel::differs, "user", name, "its password was removed here, and stays removed"});
      continue;
    }
    lacking.insert(lacking.end(), credentials.begin(), credentials.end());
  }
  return lacking;
}

Result<manage::SettingsEdit> settings_to_add(client::Client& client, const OwnEntries& entries,
                                             const std::vector<manage::Setting>& present, copy::Notes& notes) {
  TRY_ASSIGN(const copy::Topics topics, copy::list_topics(client));
  manage::SettingsEdit edit;
  for (const OwnEntry& entry : entries) {
    if (entry.kind != "setting") continue;
    const auto known = std::ranges::find(present, entry.key, &manage::Setting::name);
    const bool is_set = known != present.end() && known->is_own;
    if (is_set && known->value == entry.value) continue;
    if (const char* why = is_set ? "the cluster has another value"
                                 : harm_of_setting(entry, !topics.empty(), client.brokers().size()))
      notes.push_back({NoteLevel::differs, "setting", entry.key, "not set to " + entry.value + ", because " + why});
    else
      edit.set[entry.key] = entry.value;
  }
  return edit;
}

Result<std::vector<manage::Setting>> read_broker_defaults(client::Client& client) {
  return client.retry([&] { return manage::describe_settings(client, manage::Resource::broker, ""); });
}

/// Adds to the state logs what they lack. Jobs and savepoints get `__weir_jobs` as their home.
class OwnLogsRestore {
 public:
  OwnLogsRestore(client::Client& client, const OwnRestoreFacts& facts, copy::Notes& notes)
      : client_(client), altered_(facts.altered), notes_(notes) {
    for (const auto& [tp, saved] : facts.manifest.partitions) ends_[{saved.topic_id, tp.partition}] = saved.end;
  }

  Status run(const OwnEntries& first, const OwnPieces& pieces) {
    TRY(present_.catch_up(client_));
    for (const OwnEntry& entry : first) {
      if (entry.kind == "job") TRY(add_job(entry));
      if (entry.kind == "savepoint") TRY(add_savepoint(entry));
      if (is_own_topic(entry.kind)) TRY(add_record(entry));
    }
    if (std::ranges::count(first, kAlertsTopic, &OwnEntry::kind) > 0)
      TRY(write(kAlertsTopic, {{processor::monitor::kRestoredKey}}));
    for (size_t piece = 1; piece < pieces.count && !with_parts_.empty(); ++piece) {
      TRY_ASSIGN(OwnEntries parts, entries_of(pieces, piece));
      std::vector<client::OutRecord> records;
      for (OwnEntry& part : parts)
        if (with_parts_.contains(part.field("job"))) records.push_back({part.key, std::move(part.value)});
      if (!records.empty()) TRY(write(kJobsTopic, std::move(records)));
    }
    TRY(present_.catch_up(client_));
    for (const auto& [name, id] : waiting_) {
      if (const auto* job = present_.jobs().find(name); job && job->definition.id == id) {
        TRY(write(kJobsTopic, {placed(id, {.number = 1})}));
      } else {
        notes_.push_back({NoteLevel::missing, "job", name, "it was dropped in this cluster; restore into a new one"});
      }
    }
    return {};
  }

 private:
  static client::OutRecord placed(const std::string& job_id, const host::JobPlacement& placement) {
    const service::StateRecord record = host::record_of(job_id, std::optional(placement));
    return {record.key, std::string(as_string(*record.value))};
  }

  bool uses(std::string_view checkpoint, Altered how) const {
    return std::ranges::any_of(
        altered_, [&](const auto& topic) { return topic.second == how && uses_topic(checkpoint, topic.first); });
  }

  Status leave_out(const OwnEntry& entry, const char* why, NoteLevel level = NoteLevel::differs) {
    notes_.push_back({level, entry.kind, entry.key, why});
    return {};
  }

  /// The original may have committed a transaction that the restore aborts, so the fork lies before that.
  Result<std::string> forked_checkpoint(const OwnEntry& job) const {
    const std::string checkpoint = job.field("checkpoint"), stable = job.field("stable");
    StateReader in(as_bytes(stable));
    processor::Fork fork{fmt::format("{:012x}", system_random_seed() >> 16), processor::load_offsets(in)};
    for (const auto& [partition, end] : used_by(checkpoint, ends_)) {
      Offset& fork_end = fork.ends.try_emplace(partition, end).first->second;
      fork_end = std::min(fork_end, end);
    }
    return processor::with_fork(checkpoint, std::move(fork));
  }

  /// A job without a checkpoint begins anew, so it must not number its rows under the original's id.
  static std::string new_job_id(const host::JobDefinition& job, const host::JobTable::Job* known) {
    const bool is_restored = known && known->definition.created_ms == job.created_ms &&
                             known->definition.sql == job.sql;
    return is_restored ? known->definition.id
                       : Uuid::from_random(system_random_seed(), system_random_seed()).to_string();
  }

  Status add_job(const OwnEntry& entry) {
    TRY_ASSIGN(auto job, host::JobDefinition::parse(entry.value));
    const host::JobTable::Job* known = present_.jobs().find(entry.key);
    const std::string checkpoint = entry.field("checkpoint");
    if (checkpoint.empty()) job.id = new_job_id(job, known);
    job.skip_lost_drafts = false;  // nobody has given up the rows that the restore may lack
    if (known && known->definition.id != job.id) return leave_out(entry, kNameTaken, NoteLevel::missing);
    if (known && present_.jobs().placement(known->definition) != kBeingRestored) return {};
    if (uses(checkpoint, Altered::by_choice)) return leave_out(entry, kAheadOfTopics);
    if (uses(checkpoint, Altered::new_id)) return leave_out(entry, kTopicHasNewId, NoteLevel::missing);
    waiting_[entry.key] = job.id;
    with_parts_.insert(job.id);
    std::vector<client::OutRecord> records{placed(job.id, kBeingRestored),
                                           {"job/" + entry.key, job.to_json(kLevel0_3)}};
    if (entry.fields.contains("handover") && present_.jobs().handover(job.id).attempt.empty())
      records.push_back({"handover/" + job.id, entry.field("handover")});
    if (entry.fields.contains("status")) {
      TRY_ASSIGN(auto status, host::JobStatus::parse(entry.field("status")));
      status.id = job.id;
      records.push_back({"status/" + entry.key, status.to_json()});
    }
    if (!checkpoint.empty()) {
      // The old id may be taken here. That there was an earlier writer tells outside systems to expect repeated rows.
      TRY_ASSIGN(const ProducerId writer, client_.retry([this] { return new_producer_id(); }));
      records.push_back({"writer/" + job.id, std::to_string(writer) + "/0"});
      TRY_ASSIGN(std::string forked, forked_checkpoint(entry));
      records.push_back({"checkpoint/" + job.id, std::move(forked)});
    }
    return write(kJobsTopic, std::move(records));
  }

  Status add_savepoint(const OwnEntry& entry) {
    TRY_ASSIGN(const auto savepoint, host::JobSavepoint::parse(entry.value));
    const auto& known = present_.jobs().savepoints();
    if (known.contains(entry.key) && known.at(entry.key).checkpoint != savepoint.checkpoint)
      return leave_out(entry, kNameTaken);
    if (uses(savepoint.checkpoint, Altered::by_choice)) return leave_out(entry, kAheadOfTopics);
    if (uses(savepoint.checkpoint, Altered::new_id)) return leave_out(entry, kTopicHasNewId, NoteLevel::missing);
    with_parts_.insert(savepoint.job_id);
    return known.contains(entry.key) ? Status() : write(kJobsTopic, {{"savepoint/" + entry.key, entry.value}});
  }

  Status add_record(const OwnEntry& entry) {
    if (const OwnEntry* known = present_.find(entry.kind, entry.key))
      return known->value == entry.value ? Status() : leave_out(entry, kNameTaken);
    // The mark of a crash must not switch off what the cluster has under the same name.
    const std::string marked = entry.key.substr(entry.key.find('/') + 1), file = marked.substr(0, marked.find('/'));
    if (entry.key.starts_with("failed/") &&
        (present_.find(entry.kind, "rules/" + file) || present_.find(entry.kind, file)))
      return {};
    if (entry.key.starts_with("disabled/") && present_.find(entry.kind, "notifications")) return {};
    return write(entry.kind, {{entry.key, entry.value, 0, {entry.fields.begin(), entry.fields.end()}}});
  }

  Result<ProducerId> new_producer_id() {
    using Init = wire::InitProducerIdRequest;
    TRY_ASSIGN(const auto given,
               (client_.call_any<Init, wire::InitProducerIdResponse>({.transactional_id = std::nullopt}, 4)));
    TRY(client::answered(given.error_code, "producer id"));
    return given.producer_id;
  }

  /// The controller adds replicas if further nodes come.
  Status ensure_topic(const std::string& name) {
    if (const auto known = client_.topic(name); known.code() != ErrorCode::unknown_topic_or_partition)
      return known ? Status() : known.error();
    wire::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = 1;
    topic.replication_factor = static_cast<int16_t>(std::min<size_t>(3, client_.brokers().size()));
    for (const auto& [key, value] : own_topic_settings(name)) topic.configs.push_back({key, value});
    TRY_ASSIGN(const auto response, (client_.call_any<decltype(request), wire::CreateTopicsResponse>(request)));
    for (const auto& made : response.topics)
      if (static_cast<ErrorCode>(made.error_code) != ErrorCode::topic_already_exists)
        TRY(client::answered(made.error_code, name, made.error_message));
    return Error(ErrorCode::leader_not_available, "restore", name);  // until the metadata has it
  }

  /// As one batch. Leaders ignore some records unless they have a header.
  Status write(const std::string& topic, std::vector<client::OutRecord> records) {
    TRY(client_.retry([&] { return ensure_topic(topic); }));
    for (client::OutRecord& record : records) {
      record.timestamp = wall_clock_ms();
      record.headers.emplace_back("restored", "");
    }
    TRY(producer_.send({topic, 0}, records));
    return {};
  }

  client::Client& client_;
  const AlteredTopics& altered_;
  copy::Notes& notes_;
  client::Producer producer_{client_, {}};
  OwnLogs present_;
  processor::OffsetsById ends_;                 // The restored partitions end here.
  std::set<std::string> with_parts_;            // job ids
  std::map<std::string, std::string> waiting_;  // the ids of the jobs that are yet to start, by name
};

}  // namespace

Status foresee_own_restore(client::Client& client, const OwnPieces& pieces, bool is_origin, copy::Notes& notes) {
  TRY_ASSIGN(const OwnEntries entries, entries_of(pieces, 0));
  TRY(credentials_to_add(client, entries, is_origin, notes));
  TRY_ASSIGN(const auto present, read_broker_defaults(client));
  TRY(settings_to_add(client, entries, present, notes));
  return {};
}

Status begin_own_restore(client::Client& client, const OwnPieces& pieces, copy::Notes& notes) {
  constexpr manage::Resource kBrokers = manage::Resource::broker;
  TRY_ASSIGN(const OwnEntries entries, entries_of(pieces, 0));
  TRY_ASSIGN(const auto present, read_broker_defaults(client));
  TRY_ASSIGN(const manage::SettingsEdit edit, settings_to_add(client, entries, present, notes));
  if (edit.set.empty()) return {};
  return client.retry(
      [&] { return manage::alter_settings(client, kBrokers, "", edit, manage::diff_settings(present, edit)); });
}

Status restore_own_state(client::Client& client, const OwnPieces& pieces, const OwnRestoreFacts& facts,
                         copy::Notes& notes) {
  TRY_ASSIGN(const OwnEntries entries, entries_of(pieces, 0));
  TRY_ASSIGN(const auto credentials, credentials_to_add(client, entries, facts.is_origin, notes));
  for (const Credential& credential : credentials) TRY(add_credential(client, credential));
  return OwnLogsRestore(client, facts, notes).run(entries, pieces);
}

}  // namespace weir::backup
