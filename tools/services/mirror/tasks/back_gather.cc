#include "tools/services/mirror/tasks/back_gather.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/cluster/era.h"
#include "base/cluster/topic_lineage.h"
#include "base/text/json_fields.h"
#include "base/wire/messages/alter_share_group_offsets.h"
#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/describe_groups.h"
#include "base/wire/messages/incremental_alter_configs.h"
#include "base/wire/messages/list_transactions.h"
#include "base/wire/messages/produce.h"
#include "tools/admin/client/producer.h"
#include "tools/admin/client/registry_transport.h"
#include "tools/admin/copy/bulk_requests.h"
#include "tools/admin/copy/copies.h"
#include "tools/admin/copy/exposure.h"
#include "tools/admin/copy/faults.h"
#include "tools/admin/manage/errors.h"
#include "tools/services/mirror/tasks/back_plan.h"

namespace weir::mirror {
namespace {

/// `operations` is the bit field of KIP-430, which is negative if the source is too old to give it.
bool is_withheld(int32_t operations, auth::Operation operation) {
  return operations >= 0 && (operations & 1 << static_cast<int>(operation)) == 0;
}

/// The version of Kafka shows in its requests. ListTransactions came with 3.0, and version 10 of Produce with 3.7.
BackFacts::Source traits_of(const client::Connection& node) {
  return {.has_old_formats = !node.has_api(wire::ListTransactionsRequest::kApiKey),
          .caps_min_isr = node.has_api(wire::ProduceRequest::kApiKey, 10),
          .alters_settings = node.has_api(wire::IncrementalAlterConfigsRequest::kApiKey),
          .sets_share_offsets = node.has_api(wire::AlterShareGroupOffsetsRequest::kApiKey)};
}

/// A topic that was deleted and restored has its records at their old offsets, and new ones above all that it gave out.
bool continues_topic(const std::string& earlier_id, const Uuid& id) {
  const auto earlier = Uuid::parse(earlier_id);
  return earlier && (copy::faults().restored_topic_is_new ? *earlier == id : same_lineage(*earlier, id));
}

/// The records from the start of its era on were written here, so that start lies below the cut only after a loss.
Offset reused_from(const copy::CopyState& state, const BackFacts::Partition& partition) {
  if (state.era_start >= 0 && state.era_start < partition.cut) return state.era_start;
  return state.log_end < partition.at.here ? state.log_end : kNoOffset;
}

bool lacks_replicas_that_may_return(const BackFacts& facts) {
  for (const auto& [name, topic] : facts.topics) {
    for (const BackFacts::Partition& p : topic.partitions) {
      const int64_t needed = replicas_needed(facts.source, topic.there, p.replicas);
      if (p.pending.records > 0 && p.in_sync < needed && needed <= p.replicas) return true;
    }
  }
  return false;
}

}  // namespace

Result<BackFacts> BackGatherer::gather(const copy::Topics& ours, const copy::Groups& groups) {
  task_.progress("checking the source", 0, 0);
  TRY_ASSIGN(const GroupsToSet to_set, await_groups(ours, groups));
  BackFacts facts;
  TRY(read_topics(ours, facts));
  TRY(run_.persist([&] { return read_exposure(facts); }));
  TRY(run_.persist([&] { return read_schemas(facts); }));
  TRY(run_.persist([&] { return read_partitions(facts); }));
  TRY(read_groups(to_set, facts));
  for (const int64_t deadline = mono_clock_ms() + run_.timeout_ms();;) {
    TRY(ask_source("the source does not describe its topics", [&] { return read_rights_and_replicas(facts); }));
    if (run_.options.dry_run || !lacks_replicas_that_may_return(facts) || mono_clock_ms() >= deadline) break;
    task_.progress("waiting for the source's replicas to be in sync", 0, 0);
    TRY(task_.pause(500));
  }
  TRY(ask_source("the source gives out no producer id", [&]() -> Status {
    const auto id = client::Producer(task_.source(), {}).id();
    facts.denies_producer_id = auth::is_denial(id.code());
    return id || facts.denies_producer_id ? Status() : id.error();
  }));
  facts.now = wall_clock_ms();
  return facts;
}

Status BackGatherer::ask_source(const char* what, const std::function<Status()>& attempt) {
  const Status done = run_.persist(attempt);
  return done ? done : source_error(what, done.error());
}

Status BackGatherer::read_topics(const copy::Topics& ours, BackFacts& facts) {
  TRY_ASSIGN(copy::Topics theirs, run_.topics(task_.source(), [&](const auto& name) { return ours.contains(name); }));
  TRY(ask_source("the source does not describe its topics", [&]() -> Status {
    TRY_ASSIGN(const client::Connection* const node, task_.source().any());
    facts.source = traits_of(*node);
    if (!facts.source.has_old_formats) return {};
    const auto take = [&](const std::string& name, const copy::DescribedSettings& settings) {
      theirs.at(name).inherited = settings.inherited;  // the format may be the broker's default
    };
    TRY(copy::describe_many(task_.source(), manage::Resource::topic, copy::names_in(theirs), take));
    return {};
  }));

  WallMillis first_cut_ms = wall_clock_ms();
  for (const auto& [name, state] : task_.state().topics)
    if (state.cut_ms > 0) first_cut_ms = std::min(first_cut_ms, state.cut_ms);
  int32_t replicas = -1;
  for (const auto& [name, here] : ours) {
    BackFacts::Topic& topic = facts.topics[name];
    const bool was_cut = task_.state().notes.contains(cut_key(name));
    topic.here = here;
    topic.exists = theirs.contains(name);
    if (topic.exists) topic.there = theirs.at(name);
    topic.deleted_there = was_cut && !(topic.exists && run_.is_original(name, topic.there));
    topic.resumed = run_.phase(name) == Phase::returning;
    topic.cut_ms = was_cut && run_.phase(name) ? task_.state().topics.at(name).cut_ms : first_cut_ms;
    topic.partitions.resize(static_cast<size_t>(here.partitions));
    if (!topic.exists) continue;
    replicas = std::max(replicas, topic.there.replication_factor);
    if (topic.there.partitions >= here.partitions) continue;
    TRY(ask_source("the source does not check the new partitions", [&]() -> Status {
      const Status tried = manage::add_partitions(task_.source(), {{name, here.partitions}}, true);
      // The source may have got them since its topics were listed.
      if (tried || tried.code() == ErrorCode::invalid_partitions) return {};
      if (error_is_retriable(tried.code())) return tried;
      topic.refusal = tried.error();
      return {};
    }));
  }
  return ask_source("the source does not check the new topics", [&] { return try_new_topics(replicas, facts); });
}

Status BackGatherer::try_new_topics(int32_t replicas, BackFacts& facts) {
  std::vector<wire::CreateTopicsRequest::CreatableTopic> missing;
  manage::SettingValues defaults;  // for a source that does not say which settings a new topic gets
  for (const auto& [name, topic] : facts.topics)
    if (topic.exists) defaults.insert(topic.there.inherited.begin(), topic.there.inherited.end());
  for (auto& [name, topic] : facts.topics) {
    if (topic.exists) continue;
    const manage::NewTopic wanted = topic_for_source(name, topic.here, replicas);
    topic.there = {.partitions = wanted.partitions,
                   .replication_factor = replicas,
                   .settings = wanted.settings,
                   .inherited = defaults};
    missing.push_back({name, wanted.partitions, static_cast<int16_t>(replicas)});
    for (const auto& [key, value] : wanted.settings) missing.back().configs.push_back({key, value});
  }
  for (const auto some : copy::chunks_of(missing)) {
    const wire::CreateTopicsRequest request{.topics = {some.begin(), some.end()},
                                            .timeout_ms = task_.source().options().connection.request_timeout_ms,
                                            .validate_only = true};
    TRY_ASSIGN(const auto response,
               (task_.source().call_any<wire::CreateTopicsRequest, wire::CreateTopicsResponse>(request)));
    for (const auto& result : response.topics) {
      if (!facts.topics.contains(result.name)) continue;
      BackFacts::Topic& topic = facts.topics.at(result.name);
      const Status tried = client::answered(result.error_code, result.name, result.error_message);
      if (!tried && error_is_retriable(tried.code())) return tried;
      // An earlier run may have created the topic a moment ago.
      if (!tried && tried.code() != ErrorCode::topic_already_exists) topic.refusal = tried.error();
      if (result.replication_factor > 0) topic.there.replication_factor = result.replication_factor;
      if (!result.configs) continue;
      for (const auto& setting : *result.configs)
        if (setting.value) topic.there.inherited[setting.name] = *setting.value;
    }
  }
  return {};
}

/// A mirror may have been started with a user who may only read.
Status BackGatherer::read_rights_and_replicas(BackFacts& facts) {
  using auth::Operation;
  TRY_ASSIGN(client::Connection* const node, task_.source().any());
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.include_topic_authorized_operations = node->has_api(wire::MetadataRequest::kApiKey, 8);
  for (const auto& [name, topic] : facts.topics) request.topics->emplace_back().name = name;
  TRY_ASSIGN(const auto response, (node->call<wire::MetadataRequest, wire::MetadataResponse>(request, 12)));
  for (const auto& described : response.topics) {
    const auto found = facts.topics.find(described.name.value_or(""));
    if (found == facts.topics.end()) continue;
    BackFacts::Topic& topic = found->second;
    const bool is_hidden = auth::is_denial(static_cast<ErrorCode>(described.error_code));
    for (const Operation operation :
         {Operation::read, Operation::write, Operation::describe_configs, Operation::alter_configs}) {
      if (is_hidden || is_withheld(described.topic_authorized_operations, operation)) topic.denied.insert(operation);
    }
    for (const auto& partition : described.partitions) {
      if (partition.partition_index < 0 || partition.partition_index >= topic.here.partitions) continue;
      BackFacts::Partition& known = topic.partitions[static_cast<size_t>(partition.partition_index)];
      known.replicas = static_cast<int32_t>(partition.replica_nodes.size());
      known.in_sync = static_cast<int32_t>(partition.isr_nodes.size());
    }
  }
  return {};
}

Status BackGatherer::read_exposure(BackFacts& facts) {
  if (run_.options.allow_public) return {};
  copy::Notes unread;
  TRY_ASSIGN(const copy::Access here, copy::read_access(task_.local(), unread));
  if (!here.acls && !here.acls_hidden) return {};
  TRY_ASSIGN(const copy::Access there, copy::read_access(task_.source(), unread));
  const copy::Exposure exposure(here, there);
  for (auto& [name, topic] : facts.topics) topic.exposure = exposure.of(name);
  return {};
}

Status BackGatherer::read_schemas(BackFacts& facts) {
  copy::Notes notes;
  TRY_ASSIGN(schemas_,
             copy::read_schemas(schema::RegistryClient(client::registry_transport(task_.local().options())), notes));
  copy::keep_schemas_of(schemas_, [&](const std::string& topic) { return facts.topics.contains(topic); });
  schemas_.erase("");
  if (schemas_.empty()) return {};

  const schema::Transport named = task_.source_registry();
  const schema::Transport transport = named ? named : client::registry_transport(task_.source().options());
  const schema::RegistryClient registry(transport);
  if (!schemas_there_) {
    auto present = copy::read_schemas(registry, notes);
    if (!present) return source_error("the source's registry cannot be read", present.error());
    schemas_there_ = std::move(*present);
  }
  facts.registry = {.is_missing = !named && schemas_there_->empty()};
  if (facts.registry.is_missing) return {};
  registry_ = transport;
  copy::drop_unfit_schemas(schemas_, *schemas_there_, notes);
  facts.registry.notes = std::move(notes);
  for (const auto& [name, subject] : schemas_) {
    const auto there = schemas_there_->find(name);
    for (const auto& [number, version] : subject.versions)
      if (there == schemas_there_->end() || !there->second.versions.contains(number)) ++facts.registry.new_versions;
  }
  // The mode READONLY is no obstacle, because a subject gets a mode of its own for the import. Not all have modes.
  std::string mode;
  if (const auto body = registry.call({"GET", "/mode"}))
    (void)JsonFields::parse(*body, JsonFields::Check::none, [&](JsonFields& in) { in.field("mode", mode); });
  facts.registry.is_locked = mode == "READONLY_OVERRIDE";
  return {};
}

Result<ReturnJob> BackGatherer::job_of(const TopicPartition& tp, const copy::Topic& here) const {
  ReturnJob job{.tp = tp, .rules = {.compacted = has_policy(here, "compact"), .force = run_.options.force}};
  ReturnProgress& progress = job.progress;
  TRY_ASSIGN(progress, read_note<ReturnProgress>(task_.state(), return_key(tp)));
  if (progress.landmarks.empty()) {
    TRY_ASSIGN(const auto cut, read_note<CutoverNote>(task_.state(), cut_key(tp.topic)));
    progress.topic_id = cut.topic_id;
    progress.at = {run_.cut_of(tp), run_.cut_of(tp)};
    progress.landmarks = {progress.at};
  }
  if (!continues_topic(std::exchange(progress.topic_id, here.id.to_string()), here.id)) {
    progress.at.here = 0;
    progress.landmarks = {progress.at};
    for (ReturnProgress::Batch& batch : progress.sent) batch.end = 0;
  }
  return job;
}

Status BackGatherer::read_partitions(BackFacts& facts) {
  std::vector<ReturnJob> jobs;
  std::vector<TopicPartition> partitions;
  manage::Offsets known_there;
  for (auto& [name, topic] : facts.topics) {
    TRY_ASSIGN(const auto cut, read_note<CutoverNote>(task_.state(), cut_key(name)));
    topic.recreated_here = !cut.topic_id.empty() && !continues_topic(cut.topic_id, topic.here.id);
    for (PartitionId partition = 0; partition < topic.here.partitions; ++partition) {
      partitions.push_back({name, partition});
      TRY_ASSIGN(jobs.emplace_back(), job_of(partitions.back(), topic.here));
      if (topic.exists && partition < topic.there.partitions)
        known_there[partitions.back()] = jobs.back().progress.at.source;
    }
  }
  const auto facts_of = [&](const TopicPartition& tp) -> BackFacts::Partition& {
    return facts.topics.at(tp.topic).partitions.at(static_cast<size_t>(tp.partition));
  };

  ClientLogSet source(task_.source(), kAtSource), here(task_.local(), kHere);
  if (const Status asked = source.expect(known_there); !asked)
    return source_error("the source does not give the ends of its partitions", asked.error());
  TRY_ASSIGN(manage::Offsets starts, task_.local().list_offsets(partitions, -2));
  TRY_ASSIGN(manage::Offsets ends, task_.local().list_offsets(partitions, -1));
  manage::Offsets unread;
  int64_t total = 0, done = 0;
  for (ReturnJob& job : jobs) {
    job.rules.force = true;
    job.rules.save = [&](const ReturnProgress&) { return task_.save({}); };  // only proves that this run still leads
    PartitionReturn partition(source.log(job.tp), here.log(job.tp), job.progress, job.rules);
    if (const Status read = known_there.contains(job.tp) ? partition.catch_up() : Status(); !read)
      return source_error(job.tp.to_string() + " cannot be checked", read.error());
    facts_of(job.tp) = {.at = job.progress.at,
                        .cut = job.progress.landmarks.front().here,
                        .start = starts[job.tp],
                        .foreign_change = partition.foreign_change()};
    unread[job.tp] = surveys_.try_emplace(job.tp, RecordSurvey{.end = job.progress.at.here}).first->second.end;
    total += std::max<int64_t>(0, ends[job.tp] - unread[job.tp]);
  }

  TRY_ASSIGN(const auto states, copy::copy_states(task_.local(), partitions));
  for (size_t i = 0; i < states.size(); ++i) {
    facts_of(partitions[i]).reused_from = reused_from(states[i], facts_of(partitions[i]));
    BackFacts::Topic& topic = facts.topics.at(partitions[i].topic);
    topic.refilled_here |= topic.recreated_here && era_of(states[i].leader_epoch) > 0 &&
                           !copy::faults().restored_topic_is_new;
  }

  TRY(here.expect(unread));
  for (const auto& [tp, from] : unread) {
    task_.progress("checking the records", done, total);
    const SizeLimit limit = size_limit_of(facts.topics.at(tp.topic).there);
    TRY_ASSIGN(surveys_.at(tp), survey_records(here.log(tp), surveys_.at(tp), ends[tp], limit));
    facts_of(tp).pending = surveys_.at(tp);
    done += surveys_.at(tp).end - from;
  }
  return {};
}

Result<BackGatherer::GroupsToSet> BackGatherer::await_groups(const copy::Topics& ours, const copy::Groups& here) {
  std::map<std::string, CutoverNote> cuts;
  for (const auto& [topic, unused] : ours) {
    TRY_ASSIGN(cuts[topic], read_note<CutoverNote>(task_.state(), cut_key(topic)));
  }
  for (const int64_t deadline = mono_clock_ms() + run_.timeout_ms();;) {
    TRY_ASSIGN(copy::Groups there, run_.groups(task_.source(), ours, false));
    GroupsToSet out;
    std::set<std::string> occupied;
    for (auto [name, group] : here) {
      const auto hashes = position_hashes(name, group);
      const copy::Group& theirs = there[name];
      std::erase_if(group.offsets, [&](const auto& entry) {
        const TopicPartition& tp = entry.first;
        if (!ours.contains(tp.topic) || tp.partition >= ours.at(tp.topic).partitions) return true;
        return (theirs.active || theirs.offsets.contains(tp)) &&
               std::ranges::binary_search(cuts[tp.topic].positions, hashes.at(tp.topic));
      });
      if (group.offsets.empty()) continue;
      if (!theirs.type.empty()) group.settings.clear();
      if (theirs.active) occupied.insert(name);
      out.wanted[name] = std::move(group);
      out.there[name] = theirs;
    }
    if (occupied.empty() || run_.options.dry_run || mono_clock_ms() >= deadline) return out;
    task_.progress("waiting for members to leave groups at the source: " + some_of(occupied), 0, 0);
    TRY(task_.pause(1'000));
  }
}

Status BackGatherer::read_groups(const GroupsToSet& groups, BackFacts& facts) {
  ClientLogSet source(task_.source(), kAtSource), here(task_.local(), kHere);
  for (const auto& [name, group] : groups.wanted) {
    const copy::Group& theirs = groups.there.at(name);
    BackFacts::Group& known = facts.groups[name];
    known = {.type = group.type, .type_there = theirs.type, .occupied = theirs.active};
    for (const auto& entry : group.offsets) {
      const TopicPartition& tp = entry.first;
      const BackFacts::Topic& topic = facts.topics.at(tp.topic);
      const BackFacts::Partition& partition = topic.partitions.at(static_cast<size_t>(tp.partition));
      known.topics.insert(tp.topic);
      if (entry.second.offset <= partition.cut || entry.second.offset >= partition.at.here) continue;
      TRY(run_.persist([&]() -> Status {
        TRY_ASSIGN(ReturnJob job, job_of(tp, topic.here));
        PartitionReturn earlier(source.log(tp), here.log(tp), job.progress, job.rules);
        TRY(earlier.translate(entry.second.offset));
        known.inexact |= earlier.inexact();
        return {};
      }));
    }
  }

  const auto ask = [&](client::Connection& node, copy::Names names, copy::Failures& failures) -> Status {
    using Request = wire::DescribeGroupsRequest;
    const Request request{{names.begin(), names.end()}, node.has_api(Request::kApiKey, 3)};
    // Up to version 5, a group that is missing or of a newer type is no error, and so has its operations.
    TRY_ASSIGN(const auto response, (node.call<Request, wire::DescribeGroupsResponse>(request, 5)));
    for (const auto& group : response.groups) {
      if (group.error_code != 0)
        failures.emplace(group.group_id, static_cast<ErrorCode>(group.error_code));
      else if (is_withheld(group.authorized_operations, auth::Operation::read))
        failures.emplace(group.group_id, ErrorCode::group_authorization_failed);
    }
    return {};
  };
  return ask_source("the source does not describe its groups", [&]() -> Status {
    for (const auto& [name, error] : copy::at_coordinators(task_.source(), copy::names_in(facts.groups), ask)) {
      if (error_is_retriable(error.code)) return error;
      if (error.code == ErrorCode::group_authorization_failed && facts.groups.contains(name))
        facts.groups.at(name).denied = true;
    }
    return {};
  });
}

}  // namespace weir::mirror
