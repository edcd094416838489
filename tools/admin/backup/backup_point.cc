#include "tools/admin/backup/backup_point.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/auth/scram.h"
#include "base/cluster/copy_mark.h"
#include "base/cluster/own_topics.h"
#include "base/util/clock.h"
#include "tools/admin/backup/own_logs.h"
#include "tools/admin/client/registry_transport.h"
#include "tools/admin/manage/errors.h"

namespace weir::backup {
namespace {

using BarrierRequest = wire::WeirBackupRequest;

constexpr int32_t kFirstLeaseMs = 2000;
constexpr int kPointPatienceMs = 60'000, kPointPauseMsMax = 2000, kLeaderPatienceMs = 30'000;

Result<wire::WeirBackupResponse> ask_for_point(client::Client& client, const BarrierRequest& request) {
  TRY_ASSIGN(client::Connection * node, client.any());
  if (!node->has_api(BarrierRequest::kApiKey)) {
    return manage::failed(
        "this cluster is not Weir, or runs a release without backups; upgrade it, or copy it with "
        "`weir mirror`",
        ErrorCode::unsupported_version);
  }
  TRY_ASSIGN(auto response, (node->call<BarrierRequest, wire::WeirBackupResponse>(request)));
  const auto code = static_cast<ErrorCode>(response.error_code);
  if (auth::is_denial(code)) {
    return manage::failed(
        "a backup holds all records and secrets, so this needs a super user (the nodes' super.users), or with an "
        "authorizer All (which includes ClusterAction) on the cluster and on the topic and group `*`. Without logins, "
        "point -b to the listener that the nodes use, or run it on the machine of a single node; "
        "super.users=User:ANONYMOUS allows it to everybody",
        code);
  }
  if (code != ErrorCode::none) return manage::failed(response.error_message, code);
  return response;
}

/// Its error is never request_timed_out, which asks for a longer lease.
Status complete_for_now(const copy::Notes& notes) {
  const Status complete = copy::refuse_notes(notes, copy::Note::Level::missing);
  return complete.code() != ErrorCode::request_timed_out
             ? complete
             : manage::failed(complete.error().detail, ErrorCode::coordinator_not_available);
}

bool has_topic(const copy::Topics& topics, const std::string& name, const Uuid& id) {
  const auto topic = topics.find(name);
  return topic != topics.end() && topic->second.id == id;
}

/// The topics of the point that still exist. What is created or deleted meanwhile does not concern the others.
Status add_topics(client::Client& client, BackupPoint& point, const wire::WeirBackupResponse& ends) {
  copy::Notes unread;
  TRY_ASSIGN(copy::Topics described, copy::read_topics(client, {}, unread));
  std::optional<std::set<Uuid>> present;
  for (const auto& p : ends.partitions) {
    if (p.partition != 0 || point.catalog.topics.contains(p.topic)) continue;
    if (is_internal_topic(p.topic)) {
      point.catalog.internal_topic_ids.push_back(p.topic_id.to_string());
      continue;
    }
    if (has_topic(described, p.topic, p.topic_id)) {
      point.catalog.topics.insert(described.extract(p.topic)).position->second.partitions = 0;
      continue;
    }
    if (!present) {
      TRY_ASSIGN(present, topics_of_any_node(client));
    }
    if (!present->contains(p.topic_id)) {
      point.deleted.insert(p.topic);
    } else {
      std::erase_if(unread, [&](const copy::Note& note) { return note.name != p.topic; });
      TRY(complete_for_now(unread));
      return manage::failed("topic " + p.topic + " is not known to all nodes", ErrorCode::inconsistent_topic_id);
    }
  }
  return {};
}

void add_ranges(BackupPoint& point, const wire::WeirBackupResponse& ends) {
  for (const auto& p : ends.partitions) {
    const auto topic = point.catalog.topics.find(p.topic);
    // Every node lists a partition without a leader.
    if (topic == point.catalog.topics.end() || point.partitions.contains({p.topic, p.partition})) continue;
    ++topic->second.partitions;
    point.partitions[{p.topic, p.partition}] = {p.start, p.last_stable, p.end, p.leader_epoch};
  }
  for (auto& [name, group] : point.catalog.groups) {
    std::erase_if(group.offsets, [&](const auto& offset) { return !point.partitions.contains(offset.first); });
    for (auto& [tp, position] : group.offsets)
      if (point.partitions.at(tp).has_leader())
        position.offset = std::min(position.offset, point.partitions.at(tp).end);
  }
  std::vector<std::string> mirrored;
  for (const auto& [name, topic] : point.catalog.topics)
    if (is_inbound_copy(topic.mark) && !topic.mark.starts_with(kRestoreMark)) mirrored.push_back(name);
  if (!mirrored.empty())
    point.notes.push_back(
        {copy::Note::Level::differs, "topic",
         mirrored.front() + (mirrored.size() > 1 ? fmt::format(" and {} more", mirrored.size() - 1) : ""),
         "it is still being copied, so a transaction may have reached only some of its partitions"});
}

Result<BackupPoint> try_point(client::Client& client, OwnLogs& logs, int32_t lease_ms, bool allows_leaderless) {
  BackupPoint point;
  TRY(logs.catch_up(client));
  // A trial, so that no transaction waits for connections, or for a point that will fail.
  copy::Notes trial;
  TRY_ASSIGN(const copy::Groups known, copy::read_groups(client, {}, trial));
  TRY(complete_for_now(trial));

  const auto id = load_be<int64_t>(as_bytes(auth::secret_bytes(8)).data());
  TRY(ask_for_point(client, {BarrierRequest::kHold, id, lease_ms, 0, allows_leaderless}));
  auto groups = copy::read_groups(client, {.known = &known}, point.notes);
  TRY_ASSIGN(const auto taken, ask_for_point(client, {BarrierRequest::kCut, id, lease_ms, 0, allows_leaderless}));
  TRY_ASSIGN(point.catalog.groups, std::move(groups));
  point.time_ms = taken.time_ms;
  point.next_producer_id = taken.next_producer_id;

  std::map<TopicPartition, Offset> ends;
  for (const auto& p : taken.partitions) ends[{p.topic, p.partition}] = p.end;
  TRY(logs.read_to(client, ends, true));
  TRY(complete_for_now(point.notes));
  TRY(add_topics(client, point, taken));
  add_ranges(point, taken);
  return point;
}

Result<BackupPoint> take_point_patiently(client::Client& client, OwnLogs& logs, Leaderless leaderless) {
  client::Patience patience(std::max(kPointPatienceMs, client.options().retry_ms), kPointPauseMsMax,
                            client.options().stop);
  const int64_t awaited_until_ms = mono_clock_ms() + kLeaderPatienceMs;
  for (int32_t lease_ms = kFirstLeaseMs;; client.forget_leaders()) {
    if (leaderless == Leaderless::is_awaited && mono_clock_ms() >= awaited_until_ms)
      leaderless = Leaderless::is_passed_over;
    Result<BackupPoint> point = try_point(client, logs, lease_ms, leaderless == Leaderless::is_passed_over);
    if (point || !error_is_retriable(point.code())) return point;
    if (!patience.pause()) {
      return manage::failed("no consistent state could be read: " + manage::explain(point.error()) +
                            "; see `weir health`");
    }
    if (point.code() == ErrorCode::request_timed_out) lease_ms = std::min(2 * lease_ms, BarrierRequest::kLeaseMsMax);
  }
}

}  // namespace

Result<std::set<Uuid>> topics_of_any_node(client::Client& client) {
  TRY_ASSIGN(const auto first, client.retry([&] { return client.metadata(std::nullopt); }));
  std::set<Uuid> ids;
  for (const auto& topic : first.topics) ids.insert(topic.topic_id);
  for (const auto& node : first.brokers) {
    const wire::MetadataRequest request{.topics = std::nullopt, .allow_auto_topic_creation = false};
    const auto known = client.call_node<wire::MetadataRequest, wire::MetadataResponse>(node.node_id, request, 12);
    if (!known) continue;
    for (const auto& topic : known->topics) ids.insert(topic.topic_id);
  }
  return ids;
}

void BackupPoint::leave_out(const std::string& topic) {
  const auto is_in_topic = [&](const auto& entry) { return entry.first.topic == topic; };
  std::erase_if(partitions, is_in_topic);
  for (auto& [name, group] : catalog.groups) std::erase_if(group.offsets, is_in_topic);
  catalog.topics.erase(topic);
}

Result<std::vector<wire::UserScramCredentialRecord>> read_credentials(client::Client& client) {
  TRY_ASSIGN(auto response, client.retry([&] { return ask_for_point(client, {BarrierRequest::kUsers}); }));
  return std::move(response.users);
}

Result<BackupPoint> take_point(client::Client& client, service::MakeSavedStates services, Leaderless leaderless) {
  TRY_ASSIGN(const auto credentials, read_credentials(client));
  const auto logs = std::make_shared<OwnLogs>(services());
  TRY(logs->catch_up(client));  // little is then left to read after the point, when a log may shrink at any time
  TRY_ASSIGN(BackupPoint point, take_point_patiently(client, *logs, leaderless));
  // A schema is registered before its records are written, so a later list lacks none.
  const schema::RegistryClient registry(client::registry_transport(client.options()));
  TRY_ASSIGN(point.catalog.schemas, copy::read_schemas(registry, point.notes));
  TRY_ASSIGN(point.catalog.access, copy::read_access(client, point.notes));
  TRY(copy::refuse_notes(point.notes, copy::Note::Level::missing));

  TRY_ASSIGN(const auto settings,
             client.retry([&] { return manage::describe_settings(client, manage::Resource::broker, ""); }));
  service::SavedEntries entries;
  for (const manage::Setting& setting : settings)
    if (setting.is_own && setting.value) entries.push_back({"setting", setting.name, *setting.value});
  for (const auto& credential : credentials)
    entries.push_back({"user", credential.name, std::string(as_string(wire::encode_versioned(credential, 0)))});
  service::OffsetsById unstable;
  for (const auto& [tp, range] : point.partitions)
    if (range.last_stable < range.end)
      unstable[{point.catalog.topics.at(tp.topic).id, tp.partition}] = range.last_stable;
  point.own.save = [logs, entries, unstable](const OwnState::Put& put) { return logs->save(entries, put, unstable); };
  return point;
}

}  // namespace weir::backup
