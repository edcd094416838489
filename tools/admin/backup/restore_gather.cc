#include "tools/admin/backup/restore_gather.h"

#include <algorithm>

#include "base/cluster/own_topics.h"
#include "base/text/json_fields.h"
#include "base/util/check.h"
#include "base/util/clock.h"
#include "tools/admin/backup/history.h"
#include "tools/admin/backup/own_logs.h"
#include "tools/admin/backup/restore_choice.h"
#include "tools/admin/client/registry_transport.h"
#include "tools/admin/client/route_call.h"

namespace weir::backup {
namespace {

/// Producers that outlive their cluster may have got their ids after its last backup.
constexpr ProducerId kIdsSinceBackup = 1 << 24;
constexpr int kStatusPatienceMs = 10'000;

/// The room grows with time, so that a later restore of the same backup stays above an earlier one. Databases let
/// only the job with the highest id write.
ProducerId room_for_ids(const Manifest& manifest) {
  constexpr int64_t kIdsPerMs = 16, kAgeMsMax = int64_t{1} << 38;
  return kIdsSinceBackup + kIdsPerMs * std::clamp<int64_t>(wall_clock_ms() - manifest.time_ms, 0, kAgeMsMax);
}

void stay_above(const Manifest& manifest, RestoreFacts& facts) {
  copy::SourceNumbers& highest = facts.highest;
  const ProducerId room = room_for_ids(manifest);
  highest.producer_id = std::max(highest.producer_id, std::min(manifest.next_producer_id, INT64_MAX - room) + room);
  for (const auto& [tp, saved] : manifest.partitions)
    highest.leader_epoch = std::max(highest.leader_epoch, saved.leader_epoch);
  if (const auto catalog = catalog_of(manifest))
    facts.highest_schema_id = std::max(facts.highest_schema_id, copy::highest_schema_id(catalog->schemas));
}

/// A backup whose history cannot be read must not keep another from being restored.
void add_given_offsets(Repository& repository, const Manifest& manifest, RestoreFacts& facts) {
  for (const auto& [tp, saved] : manifest.partitions) facts.given.push_back({tp, saved.topic_id, saved.end, true});
  if (const auto breaks = history_of(repository, manifest))
    for (const copy::Break& at : *breaks) facts.given.push_back({at.tp, at.topic_id, at.end});
}

/// A leader tells the end of a deleted partition with its next heartbeat.
Status gather_deleted_ends(client::Client& client, const RestoreOptions& options, RestoreFacts& facts) {
  const auto is_needed = [&](const std::string& name) {
    return (facts.catalog.topics.contains(name) && options.topics.matches(name) && !options.renames.contains(name)) ||
           std::ranges::count(options.renames, name, &Renames::value_type::second) > 0;
  };
  const auto is_awaited = [](const GivenOffsets& given) { return given.is_last && given.end < 0; };
  std::vector<GivenOffsets> ends;
  client::Patience patience(kStatusPatienceMs, 200, client.options().stop);
  do {
    TRY_ASSIGN(const auto histories, copy::read_histories(client));
    if (!histories) return {};
    ends.clear();
    std::set<std::string> seen;
    for (auto topic = histories->rbegin(); topic != histories->rend(); ++topic) {
      if (!topic->deleted || !is_needed(topic->name)) continue;
      const bool is_last = seen.insert(topic->name).second;
      for (PartitionId p = 0; const wire::PartitionHistory& partition : topic->partitions)
        ends.push_back({{topic->name, p++}, topic->id, partition.end, is_last});
    }
  } while (std::ranges::any_of(ends, is_awaited) && patience.pause());
  facts.given.insert(facts.given.end(), ends.begin(), ends.end());
  return {};
}

/// An earlier restore of this backup may have given out ids that no backup knows. So each restore begins higher than
/// the one before it, by one id for each second.
schema::SchemaId above_earlier_restores(schema::SchemaId highest, int64_t age_ms) {
  constexpr int64_t kRaisedIdMax = INT32_MAX / 2;
  return static_cast<schema::SchemaId>(std::max<int64_t>(highest, std::min(highest + age_ms / 1000, kRaisedIdMax)));
}

/// A list of all topics omits those that the user may not see, so this asks for them by name.
Result<bool> hides_any_topic(client::Client& client, const std::vector<std::string>& names) {
  TRY_ASSIGN(const auto named, client.metadata(names));
  return std::ranges::any_of(
      named.topics, [](const auto& topic) { return auth::is_denial(static_cast<ErrorCode>(topic.error_code)); });
}

Status gather_identity(client::Client& client, RestoreFacts& facts) {
  TRY_ASSIGN(const auto cluster, client.metadata(std::nullopt));
  facts.cluster_id = cluster.cluster_id.value_or("");
  if (facts.cluster_id != facts.manifest.cluster_id) return {};
  for (const auto& topic : cluster.topics)
    if (is_internal_topic(topic.name.value_or(""))) facts.internal_topic_ids.push_back(topic.topic_id.to_string());
  TRY_ASSIGN(facts.hides_internal_topics, hides_any_topic(client, {kOffsetsTopic, kJobsTopic, kMirrorsTopic}));
  TRY_ASSIGN(const std::string json, client::call_route(client, kMirrorsTopic, {"GET", "/v1/mirrors"}));
  std::optional<WallMillis> last_ms;
  TRY(JsonFields::parse(json, JsonFields::Check::none, [&](JsonFields& in) { in.field("last_backup_ms", last_ms); }));
  facts.remembers_a_backup = last_ms > 0;
  return {};
}

/// Empty if the first piece is damaged, which gather_contents() reports.
Result<service::SavedEntries> first_own_entries(Repository& repository, const Manifest& manifest) {
  if (manifest.own_state.empty()) return service::SavedEntries();
  const auto piece = repository.get(manifest.own_state[0]);
  if (is_damage(piece.code())) return service::SavedEntries();
  return piece ? parse_own_piece(*piece) : piece.error();
}

Status gather_topic_settings(client::Client& client, const RestoreOptions& options, RestoreFacts& facts) {
  copy::Topics needed = facts.topics;
  std::erase_if(needed, [&](const auto& topic) {
    const std::string& name = topic.first;
    return !(facts.catalog.topics.contains(name) && options.topics.matches(name)) && name != kFinishingTopic &&
           std::ranges::count(options.renames, name, &Renames::value_type::second) == 0;
  });
  copy::Notes notes;
  TRY(copy::read_settings(client, needed, notes));
  for (auto& [name, topic] : needed) facts.topics[name] = std::move(topic);
  return copy::refuse_notes(notes);
}

/// With the defaults that a whole restore gives to a cluster without topics.
Status gather_destination(client::Client& client, const service::SavedEntries& entries, RestoreFacts& facts) {
  TRY_ASSIGN(facts.destination, copy::read_destination(client));
  if (entries.empty() || !facts.topics.empty()) return {};
  TRY_ASSIGN(manage::SettingValues settings, copy::read_node_settings(client));
  for (const service::SavedEntry& entry : entries)
    if (entry.kind == "setting" && entry.key.starts_with("log.")) settings[entry.key] = entry.value;
  facts.destination.defaults = copy::destination_with(settings).defaults;
  return {};
}

Status gather_jobs(client::Client& client, OwnLogs& logs, RestoreFacts& facts) {
  TRY_ASSIGN(const bool are_hidden, hides_any_topic(client, {kJobsTopic, kJobStateTopic}));
  // A status from before the deletion of a topic may be behind what the job has read.
  const auto is_behind = [&](const service::JobFacts& job) {
    return std::ranges::any_of(job.reading, [&](const std::string& topic) {
      return facts.catalog.topics.contains(topic) && !facts.topics.contains(topic);
    });
  };
  client::Patience patience(std::max(kStatusPatienceMs, client.options().time_for(0)), 200, client.options().stop);
  do {
    facts.jobs.clear();
    const Status read = logs.catch_up(client);
    facts.hides_jobs = are_hidden || auth::is_denial(read.code());
    if (facts.hides_jobs) return {};
    if (!read) return read.error();
    for (const auto& state : logs.states()) state->add_present_jobs(facts.jobs);
  } while (std::ranges::any_of(facts.jobs, is_behind) && patience.pause());
  return {};
}

ExtentTimes times_of_batches(ConstBytes batches) {
  ExtentTimes times;
  wire::BatchIterator all(batches);
  while (const auto batch = all.next()) {
    if (times.first_ms < 0) times.first_ms = batch->max_timestamp();
    times.newest_ms = std::max(times.newest_ms, batch->max_timestamp());
  }
  return times;
}

bool needs_records(Repository& repository, const RestorePlan& plan, const RestoreOptions& options) {
  if (options.until || options.salvage || (!options.single_pass && plan.begun.empty())) return true;
  if (plan.may_expire && !options.accepted.contains(kExpiredRecords)) return true;
  const auto contents = contents_of_packs(plan.manifest);
  for (size_t i = 0; i < contents.size(); ++i)
    if (!contents[i].empty() && !repository.find(plan.manifest.packs[i])) return true;
  return false;
}

}  // namespace

Result<RestoreFacts> gather_restore(client::Client& client, Repository& repository, service::MakeSavedStates services,
                                    const RestoreOptions& options) {
  RestoreFacts facts{.now_ms = wall_clock_ms()};
  TRY_ASSIGN(facts.topics, copy::list_topics(client));
  TRY_ASSIGN(facts.manifest, choose_backup(repository, options, facts.topics, facts.warnings));
  TRY_ASSIGN(facts.catalog, catalog_of(facts.manifest));
  // Clients remember the numbers of later backups, too.
  stay_above(facts.manifest, facts);
  add_given_offsets(repository, facts.manifest, facts);
  // The newest has the history of all between. It may be damaged, which is a reason to restore another.
  for (auto at = repository.numbers().rbegin(); *at != facts.manifest.number; ++at) {
    const auto newest = repository.manifest(*at);
    if (!newest) continue;
    stay_above(*newest, facts);
    add_given_offsets(repository, *newest, facts);
    break;
  }
  facts.highest_schema_id = above_earlier_restores(facts.highest_schema_id, facts.now_ms - facts.manifest.time_ms);
  CHECK(facts.highest.producer_id >= facts.manifest.next_producer_id, "no producer id is given out twice");
  CHECK(facts.highest_schema_id >= copy::highest_schema_id(facts.catalog.schemas), "no schema id is given out twice");
  TRY_ASSIGN(const service::SavedEntries entries,
             options.is_whole() ? first_own_entries(repository, facts.manifest) : service::SavedEntries());
  OwnLogs logs(services());
  for (const service::SavedEntry& entry : entries) {
    for (const auto& state : logs.states()) {
      if (!state->owns(entry.kind)) continue;
      TRY(state->add_saved_job(entry, facts.saved_jobs));
    }
  }

  copy::Notes unused;  // the plan finds out what it lacks
  TRY(gather_identity(client, facts));
  TRY(gather_deleted_ends(client, options, facts));
  TRY(gather_topic_settings(client, options, facts));
  TRY(gather_destination(client, entries, facts));
  TRY_ASSIGN(facts.access, copy::read_access(client, unused));
  TRY_ASSIGN(facts.schemas,
             copy::read_schemas(schema::RegistryClient(client::registry_transport(client.options())), unused));
  TRY_ASSIGN(facts.groups, copy::read_groups(client, {}, unused));
  TRY(gather_jobs(client, logs, facts));
  return facts;
}

Result<BackupContents> gather_contents(Repository& repository, const RestorePlan& plan, const RestoreOptions& options) {
  CHECK(options.is_whole() || plan.manifest.own_state.empty(), "a restore of some topics adds no users or jobs");
  BackupContents contents;
  for (size_t i = 0; i < plan.manifest.own_state.size(); ++i) {
    const auto piece = repository.get(plan.manifest.own_state[i]);
    if (piece) continue;
    if (!is_damage(piece.code())) return piece.error();
    contents.damage.push_back(piece.error().detail);
    contents.lost_pieces.insert(i);
  }
  if (options.until) contents.until.emplace(*options.until);
  if (!needs_records(repository, plan, options)) return contents;
  TRY(read_packs(repository, plan.manifest, "Checking the backup", {}, [&](const PackPieces& pack) -> Status {
    if (!pack.damage) contents.damage.push_back(pack.damage.error().detail);
    for (const PackPieces::Piece& piece : pack.pieces) {
      contents.salvage.scan(piece.tp, piece.batches, piece.lost);
      contents.times[piece.tp][piece.extent.base] = times_of_batches(piece.batches);
      if (contents.until) TRY(contents.until->scan(piece.tp, piece.batches));
    }
    return {};
  }));
  return contents;
}

OwnPieces own_pieces_of(Repository& repository, const Manifest& manifest, const BackupContents& contents) {
  return {manifest.own_state.size(), [&](size_t i) -> Result<std::string> {
            if (contents.lost_pieces.contains(i)) return own_piece({});
            return repository.get(manifest.own_state[i]);
          }};
}

}  // namespace weir::backup
