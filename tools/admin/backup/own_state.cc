#include "tools/admin/backup/own_state.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/printable.h"
#include "base/util/check.h"
#include "base/util/clock.h"
#include "base/wire/messages/alter_user_scram_credentials.h"
#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/init_producer_id.h"
#include "tools/admin/backup/backup_point.h"
#include "tools/admin/backup/own_logs.h"
#include "tools/admin/client/producer.h"
#include "tools/admin/manage/errors.h"

namespace weir::backup {
namespace {

using NoteLevel = copy::Note::Level;
using Credential = wire::UserScramCredentialRecord;

Result<service::SavedEntries> entries_of(const OwnPieces& pieces, size_t index) {
  if (index >= pieces.count) return service::SavedEntries();
  TRY_ASSIGN(const std::string piece, pieces.get(index));
  return parse_own_piece(piece);
}

Status check_entry_kinds(const service::SavedEntries& entries, const service::SavedStates& states) {
  for (const service::SavedEntry& entry : entries) {
    const auto owns = [&](const auto& state) { return state->owns(entry.kind); };
    if (entry.kind != "setting" && entry.kind != "user" && std::ranges::none_of(states, owns))
      return manage::failed("this release cannot restore a `" + printable(entry.kind) + "`; use a newer one");
  }
  return {};
}

/// Why a setting of the backup would harm this cluster; null if it would not.
const char* harm_of_setting(const service::SavedEntry& setting, bool has_topics, size_t nodes) {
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
Result<std::vector<Credential>> credentials_to_add(client::Client& client, const service::SavedEntries& entries,
                                                   bool is_origin, copy::Notes& notes) {
  std::map<std::string, std::vector<Credential>> wanted;
  for (const service::SavedEntry& entry : entries) {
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
  CHECK(!is_origin || lacking.empty(), "a password that was removed here does not come back");
  return lacking;
}

Result<manage::SettingsEdit> settings_to_add(client::Client& client, const service::SavedEntries& entries,
                                             const std::vector<manage::Setting>& present, copy::Notes& notes) {
  TRY_ASSIGN(const copy::Topics topics, copy::list_topics(client));
  manage::SettingsEdit edit;
  for (const service::SavedEntry& entry : entries) {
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

/// Lets each service add to its state logs what they lack.
class OwnLogsRestore final : service::StateRestore {
 public:
  OwnLogsRestore(client::Client& client, service::SavedStates states, const OwnPieces& pieces,
                 const OwnRestoreFacts& facts, copy::Notes& notes)
      : client_(client), present_(std::move(states)), pieces_(pieces), altered_(facts.altered), notes_(notes) {
    for (const auto& [tp, saved] : facts.manifest.partitions) ends_[{saved.topic_id, tp.partition}] = saved.end;
  }

  Status run(const service::SavedEntries& first) {
    const service::SavedStates& states = present_.states();
    TRY(catch_up());
    for (const service::SavedEntry& entry : first) {
      for (const auto& state : states)
        if (state->owns(entry.kind)) TRY(state->restore(entry, *this));
    }
    for (size_t left = states.size(); left > 0; --left) TRY(states[left - 1]->finish_restore(*this));
    return {};
  }

 private:
  const service::AlteredTopics& altered() const override { return altered_; }
  const service::OffsetsById& ends() const override { return ends_; }
  Status catch_up() override { return present_.catch_up(client_); }

  Status read_parts(const std::function<Status(service::SavedEntries)>& take) override {
    for (size_t piece = 1; piece < pieces_.count; ++piece) {
      TRY_ASSIGN(service::SavedEntries parts, entries_of(pieces_, piece));
      TRY(check_entry_kinds(parts, present_.states()));
      TRY(take(std::move(parts)));
    }
    return {};
  }

  void leave_out(const std::string& kind, const std::string& name, const char* why, bool is_missing) override {
    notes_.push_back({is_missing ? NoteLevel::missing : NoteLevel::differs, kind, name, why});
  }

  Result<ProducerId> new_producer_id() override {
    return client_.retry([this]() -> Result<ProducerId> {
      using Init = wire::InitProducerIdRequest;
      TRY_ASSIGN(const auto given,
                 (client_.call_any<Init, wire::InitProducerIdResponse>({.transactional_id = std::nullopt}, 4)));
      TRY(client::answered(given.error_code, "producer id"));
      return given.producer_id;
    });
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

  Status write(const std::string& topic, const std::vector<service::StateRecord>& records) override {
    CHECK(is_own_topic(topic), "a service restores only state logs", topic);
    TRY(client_.retry([&] { return ensure_topic(topic); }));
    std::vector<client::OutRecord> batch;
    for (const auto& [key, value, headers] : records) {
      batch.push_back({key, std::nullopt, wall_clock_ms(), {headers.begin(), headers.end()}});
      if (value) batch.back().value = as_string(*value);
      batch.back().headers.emplace_back("restored", "");  // leaders ignore some records unless they have a header
    }
    TRY(producer_.send({topic, 0}, batch));
    return {};
  }

  client::Client& client_;
  OwnLogs present_;
  const OwnPieces& pieces_;
  const service::AlteredTopics& altered_;
  copy::Notes& notes_;
  client::Producer producer_{client_, {}};
  service::OffsetsById ends_;
};

}  // namespace

Status foresee_own_restore(client::Client& client, service::MakeSavedStates services, const OwnPieces& pieces,
                           bool is_origin, copy::Notes& notes) {
  TRY_ASSIGN(const service::SavedEntries entries, entries_of(pieces, 0));
  TRY(check_entry_kinds(entries, services()));
  TRY(credentials_to_add(client, entries, is_origin, notes));
  TRY_ASSIGN(const auto present, read_broker_defaults(client));
  TRY(settings_to_add(client, entries, present, notes));
  return {};
}

Status begin_own_restore(client::Client& client, const OwnPieces& pieces, copy::Notes& notes) {
  constexpr manage::Resource kBrokers = manage::Resource::broker;
  TRY_ASSIGN(const service::SavedEntries entries, entries_of(pieces, 0));
  TRY_ASSIGN(const auto present, read_broker_defaults(client));
  TRY_ASSIGN(const manage::SettingsEdit edit, settings_to_add(client, entries, present, notes));
  if (edit.set.empty()) return {};
  return client.retry(
      [&] { return manage::alter_settings(client, kBrokers, "", edit, manage::diff_settings(present, edit)); });
}

Status restore_own_state(client::Client& client, service::MakeSavedStates services, const OwnPieces& pieces,
                         const OwnRestoreFacts& facts, copy::Notes& notes) {
  TRY_ASSIGN(service::SavedEntries entries, entries_of(pieces, 0));
  TRY_ASSIGN(const auto credentials, credentials_to_add(client, entries, facts.is_origin, notes));
  for (const Credential& credential : credentials) TRY(add_credential(client, credential));
  return OwnLogsRestore(client, services(), pieces, facts, notes).run(entries);
}

}  // namespace weir::backup
