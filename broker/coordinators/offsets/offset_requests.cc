#include "broker/coordinators/offsets/offset_requests.h"

#include "base/cluster/copy_mark.h"
#include "base/util/gather.h"
#include "base/wire/records/group_metadata_key.h"
#include "base/wire/records/offset_commit_key.h"
#include "broker/context/faults.h"
#include "broker/coordinators/txn/txn_participant.h"

namespace weir::broker {
namespace {

using FetchedGroup = wire::OffsetFetchResponse::OffsetFetchResponseGroup;

// Only this version has a field for a commit's own retention, which OffsetCommit v2-4 may request.
constexpr int16_t kExpiringOffsetValueVersion = 1;

/// A commit, in a transaction or not.
struct Commit {
  struct Partition {
    const replication::TopicImage* topic;  // null: unknown
    PartitionId index;
    wire::OffsetCommitValue value;
    ErrorCode error = ErrorCode::none;
  };
  std::string group, member;
  std::optional<std::string> instance;
  int32_t epoch = -1;
  bool knows_member_epochs = true;  // OffsetCommit v9 and later
  ProducerIdAndEpoch producer{};
  int64_t retention_ms = -1;
  bool by_id = false;                   // OffsetCommit v10, TxnOffsetCommit v6
  std::vector<Partition> partitions{};  // in the order of the request
  std::string client_id{};

  bool transactional() const { return producer.id != kNoProducerId; }
  /// `code`, or what stands for it in the versions that lack it.
  ErrorCode fenced(ErrorCode code) const {
    return (transactional() ? by_id : knows_member_epochs) ? code : ErrorCode::illegal_generation;
  }
  template <class Topic>
  void add(const replication::MetadataImage& image, const Topic& from) {
    const replication::TopicImage* topic = by_id ? image.topic(from.topic_id) : image.topic(from.name);
    for (const auto& p : from.partitions) {
      const bool exists = topic && static_cast<size_t>(p.partition_index) < topic->partitions.size();
      partitions.push_back({topic,
                            p.partition_index,
                            {.offset = p.committed_offset,
                             .leader_epoch = p.committed_leader_epoch,
                             .metadata = p.committed_metadata.value_or("")},
                            exists            ? ErrorCode::none
                            : topic || !by_id ? ErrorCode::unknown_topic_or_partition
                                              : ErrorCode::unknown_topic_id});
    }
  }
};

/// Tools may commit for an empty group, and old producers do not say which member they commit for.
bool needs_no_member(const Group& group, const Commit& commit) {
  return commit.epoch < 0 && (group.empty() || (commit.transactional() && commit.member.empty() && !commit.instance));
}

ErrorCode check_streams_member(const StreamsGroup& group, const Commit& commit) {
  const auto found = group.find(commit.member);
  if (!found) return found.code();
  if (!commit.knows_member_epochs) return ErrorCode::unsupported_version;
  std::set<TopicIdPartition> checked;  // each takes a pass over the topology
  auto had = [&](const Commit::Partition& p) {
    return p.error != ErrorCode::none || !checked.insert({p.topic->id, p.index}).second ||
           group.had_partition(**found, {p.topic->name, p.index}, commit.epoch);
  };
  const int32_t epoch = (*found)->current.epoch;
  if (commit.epoch == epoch || (commit.epoch < epoch && std::ranges::all_of(commit.partitions, had)))
    return ErrorCode::none;
  return commit.fenced(ErrorCode::stale_member_epoch);
}

ErrorCode check_consumer(const ConsumerGroup& group, const Commit& commit) {
  const auto found = group.find(commit.member, std::nullopt);
  if (!found) return found.code();
  const ConsumerGroup::Member& member = **found;
  if (!member.classic() && !commit.knows_member_epochs) return ErrorCode::unsupported_version;
  auto had = [&](const Commit::Partition& p) {
    return p.error != ErrorCode::none || ConsumerGroup::had_partition(member, {p.topic->id, p.index}, commit.epoch);
  };
  if (commit.epoch == member.current.epoch ||
      (commit.epoch < member.current.epoch && std::ranges::all_of(commit.partitions, had)))
    return ErrorCode::none;
  return member.classic() ? ErrorCode::illegal_generation : commit.fenced(ErrorCode::stale_member_epoch);
}

/// Whether the sender may commit for the group.
ErrorCode check_sender(LedGroups& led, const Commit& commit) {
  Group* group = led.find(commit.group);
  if (!group && commit.epoch < 0) return ErrorCode::none;
  if (!group) return commit.fenced(ErrorCode::group_id_not_found);
  if (const auto* consumer = group->as<ConsumerGroup>())
    return needs_no_member(*group, commit) ? ErrorCode::none : check_consumer(*consumer, commit);
  if (const auto* streams = group->as<StreamsGroup>())
    return needs_no_member(*group, commit) ? ErrorCode::none : check_streams_member(*streams, commit);
  auto* classic = group->as<ClassicGroup>();
  if (!classic) return ErrorCode::group_id_not_found;
  if (commit.transactional()) return classic->check_transactional_commit(commit.member, commit.instance, commit.epoch);
  const ErrorCode code = classic->check_commit(commit.member, commit.instance, commit.epoch, led.node().runtime.now());
  led.stepped(commit.group, "");
  return code;
}

/// Writes the offsets, and replies with an error code for each partition of the request.
template <class Response>
void run(const Result<LedGroups*>& led, Commit commit, Response response, Reply<Response> reply) {
  const ErrorCode refusal = led ? check_sender(**led, commit) : led.code();
  CoordinatorRecords records;
  std::vector<ErrorCode> errors;
  for (Commit::Partition& p : commit.partitions) {
    if (p.error == ErrorCode::none) p.error = refusal;
    if (p.error == ErrorCode::none &&
        std::cmp_greater(p.value.metadata.size(), (*led)->node().config.offset_metadata_max_bytes))
      p.error = ErrorCode::offset_metadata_too_large;
    errors.push_back(p.error);
    if (p.error != ErrorCode::none) continue;
    p.value.commit_timestamp = (*led)->node().runtime.wall_now();
    p.value.topic_id = p.topic->id;
    const bool expires = commit.retention_ms >= 0;
    if (expires)
      p.value.expire_timestamp = p.value.commit_timestamp + std::min<int64_t>(commit.retention_ms, INT64_MAX / 2);
    records.push_back(make_record(wire::OffsetCommitKey{commit.group, p.topic->name, p.index}, p.value,
                                  expires ? kExpiringOffsetValueVersion : wire::OffsetCommitValue::kMaxVersion));
    records.back().producer = commit.producer;
  }
  auto done = [errors = std::move(errors), response = std::move(response),
               reply = std::move(reply)](ErrorCode code) mutable {
    auto error = errors.begin();
    for (auto& topic : response.topics)
      for (auto& p : topic.partitions) p.error_code = error_number(*error == ErrorCode::none ? code : *error), ++error;
    reply(std::move(response));
  };
  if (records.empty()) return done(ErrorCode::none);
  (*led)->commit(records, std::move(done));
  if (Group* group = (*led)->find(commit.group); group && group->empty())
    group->turnover.add_committer(commit.client_id, replication::client_key(commit.client_id),
                                  (*led)->node().runtime.wall_now());
}

/// A response with the request's topics and partitions.
template <class Response, class Request>
Response shaped_like(const Request& request) {
  Response response;
  for (const auto& topic : request.topics) {
    auto& out = response.topics.emplace_back();
    out.name = topic.name;
    if constexpr (requires { out.topic_id; }) out.topic_id = topic.topic_id;
    for (const auto& p : topic.partitions) out.partitions.push_back({p.partition_index, 0});
  }
  return response;
}

/// The error of TxnOffsetCommit for one of TxnParticipant::admit().
ErrorCode admission_error(ErrorCode error, int16_t version) {
  if (error == ErrorCode::not_leader_or_follower) return ErrorCode::not_coordinator;
  if (error == ErrorCode::transaction_abortable && version < 4) return ErrorCode::invalid_txn_state;
  // It is the transaction's coordinator that is not available, so the client need not look for the group's.
  if (error == ErrorCode::coordinator_not_available && version >= 2) return ErrorCode::coordinator_load_in_progress;
  return error;
}

ErrorCode check_reader(const LedGroups& led, const wire::OffsetFetchRequest::OffsetFetchRequestGroup& asked) {
  if (asked.member_id.value_or("").empty() && asked.member_epoch < 0) return ErrorCode::none;
  if (const auto* streams = led.find_as<StreamsGroup>(asked.group_id)) {
    const auto member = streams->find(asked.member_id.value_or(""));
    return !member || (*member)->current.epoch == asked.member_epoch ? member.code() : ErrorCode::stale_member_epoch;
  }
  const auto* group = led.find_as<ConsumerGroup>(asked.group_id);
  if (!group) return ErrorCode::none;
  const auto member = group->find(asked.member_id.value_or(""), std::nullopt);
  if (!member || (*member)->current.epoch == asked.member_epoch) return member.code();
  return (*member)->classic() ? ErrorCode::illegal_generation : ErrorCode::stale_member_epoch;
}

FetchedGroup read_offsets(const LedGroups& led, const wire::OffsetFetchRequest::OffsetFetchRequestGroup& asked,
                          int16_t version, bool require_stable, bool only_committed) {
  const bool by_id = version >= 10;
  FetchedGroup out{asked.group_id, {}, error_number(check_reader(led, asked))};
  if (out.error_code != 0) return out;
  const replication::MetadataImage& image = led.node().image();
  std::set<const wire::OffsetCommitValue*> returned;  // an offset may have kilobytes of metadata
  auto add = [&](const TopicPartition& tp, ErrorCode error) {
    const OffsetStore::Key key{asked.group_id, tp};
    const auto* earlier = only_committed ? led.offsets().committed_before(key, led.high_watermark()) : nullptr;
    const bool pending = led.offsets().is_pending(key) || (earlier && earlier->pending);
    // KIP-447: the offset is about to change, and whoever started from it would process records a second time.
    if (require_stable && pending && !faults().unstable_offsets_served) error = ErrorCode::unstable_offset_commit;
    const wire::OffsetCommitValue* value = error == ErrorCode::none ? led.offsets().find(key) : nullptr;
    if (earlier && error == ErrorCode::none) value = earlier->value ? &*earlier->value : nullptr;
    if (value && !returned.insert(value).second) return;
    out.topics.back().partitions.push_back({tp.partition, value ? value->offset : -1, value ? value->leader_epoch : -1,
                                            value ? value->metadata : "", error_number(error)});
  };
  if (asked.topics) {
    for (const auto& topic : *asked.topics) {
      out.topics.push_back({topic.name, topic.topic_id, {}});
      const replication::TopicImage* known = by_id ? image.topic(topic.topic_id) : nullptr;
      const std::string& name = known ? known->name : topic.name;
      // A consumer that found no offset in a topic that is being restored would not continue where its group was.
      const bool waits = image.copy_mark(name).starts_with(kRestoreMark);
      if (waits && version < 7) return {asked.group_id, {}, error_number(ErrorCode::coordinator_load_in_progress)};
      const ErrorCode error = by_id && !known ? ErrorCode::unknown_topic_id
                              : waits         ? ErrorCode::unstable_offset_commit
                                              : ErrorCode::none;
      for (PartitionId p : topic.partition_indexes) add({name, p}, error);
    }
  } else if (const OffsetStore::Offsets* all = led.offsets().of(asked.group_id)) {
    for (const auto& [tp, value] : *all) {
      const replication::TopicImage* known = image.topic(tp.topic);
      if (!known) continue;
      if (out.topics.empty() || out.topics.back().name != tp.topic) out.topics.push_back({tp.topic, known->id, {}});
      add(tp, ErrorCode::none);
    }
  }
  return out;
}

/// Before version 8 there is one group, with its topics at the top level.
wire::OffsetFetchResponse single_group(const wire::OffsetFetchRequest& request, const FetchedGroup& group) {
  wire::OffsetFetchResponse response{.error_code = group.error_code};
  for (const auto& topic : group.topics) {
    response.topics.push_back({topic.name, {}});
    for (const auto& p : topic.partitions)
      response.topics.back().partitions.push_back(
          {p.partition_index, p.committed_offset, p.committed_leader_epoch, p.metadata, p.error_code});
  }
  if (group.error_code == 0 || !request.topics) return response;
  // Version 1 has no field for an error except in the partitions.
  for (const auto& topic : *request.topics) {
    response.topics.push_back({topic.name, {}});
    for (PartitionId p : topic.partition_indexes)
      response.topics.back().partitions.push_back({p, -1, -1, "", group.error_code});
  }
  return response;
}

}  // namespace

void commit_offsets(GroupCoordinator& groups, const wire::OffsetCommitRequest& request, int16_t version,
                    std::string_view client_id, Reply<wire::OffsetCommitResponse> reply) {
  const replication::MetadataImage& image = groups.node().image();
  Commit commit{request.group_id,
                request.member_id,
                request.group_instance_id,
                request.generation_id_or_member_epoch,
                version >= 9,
                {},
                request.retention_time_ms,
                version >= 10};
  commit.client_id = client_id;
  for (const auto& t : request.topics) commit.add(image, t);
  run(groups.find(request.group_id), std::move(commit), shaped_like<wire::OffsetCommitResponse>(request),
      std::move(reply));
}

void commit_offsets(GroupCoordinator& groups, const wire::TxnOffsetCommitRequest& request, int16_t version,
                    Reply<wire::TxnOffsetCommitResponse> reply) {
  Services& node = groups.node();
  const ProducerIdAndEpoch producer{request.producer_id, request.producer_epoch};
  auto admitted = [&groups, request, version, producer, reply = std::move(reply)](ErrorCode error) {
    Commit commit{request.group_id, request.member_id, request.group_instance_id, request.generation_id, true,
                  producer};
    commit.by_id = version >= 6;
    for (const auto& t : request.topics) commit.add(groups.node().image(), t);
    run(error == ErrorCode::none ? groups.find(request.group_id) : admission_error(error, version), std::move(commit),
        shaped_like<wire::TxnOffsetCommitResponse>(request), reply);
  };
  if (const auto led = groups.find_for_member(request.group_id); !led) return admitted(led.code());
  if (producer.id < 0 || producer.epoch < 0) return admitted(ErrorCode::invalid_producer_id_mapping);
  node.txn_participant.admit({kOffsetsTopic, coordinator_partition(node.image(), kOffsetsTopic, request.group_id)},
                             {request.transactional_id, producer, version >= 5}, std::move(admitted));
}

void fetch_offsets(GroupCoordinator& groups, const wire::OffsetFetchRequest& request, int16_t version,
                   Reply<wire::OffsetFetchResponse> reply) {
  std::vector<wire::OffsetFetchRequest::OffsetFetchRequestGroup> single;
  if (version < 8) {
    single.push_back({request.group_id, std::nullopt, -1, std::nullopt});
    if (request.topics) {
      single[0].topics.emplace();
      for (const auto& t : *request.topics) single[0].topics->push_back({t.name, {}, t.partition_indexes});
    }
    reply = [request, reply = std::move(reply)](wire::OffsetFetchResponse r) {
      reply(single_group(request, r.groups.at(0)));
    };
  }
  // No group with an empty id has members, so this tombstone removes nothing.
  const CoordinatorRecord no_op = make_tombstone(wire::GroupMetadataKey{""});
  const Gather response(std::move(reply));
  std::set<std::string_view> seen;
  for (const auto& asked : version < 8 ? single : request.groups) {
    if (!seen.insert(asked.group_id).second) continue;
    const auto led = groups.find(asked.group_id);
    // A client reads its own commits, so the response waits for them, unless nothing can be committed.
    const bool stalled = led && (*led)->stalled();
    response->groups.push_back(led ? read_offsets(**led, asked, version, request.require_stable, stalled)
                                   : FetchedGroup{asked.group_id, {}, error_number(led.code())});
    if (!led) continue;
    auto condition = [&] {
      return [at = response->groups.size() - 1, part = response.part()](ErrorCode code) {
        if (code != ErrorCode::none) part->groups[at].topics.clear(), part->groups[at].error_code = error_number(code);
        part.done();
      };
    };
    (*led)->confirm(no_op, condition());
    if (!stalled) (*led)->at_commit(condition());
  }
  response.seal();
}

void delete_offsets(GroupCoordinator& groups, const wire::OffsetDeleteRequest& request,
                    Reply<wire::OffsetDeleteResponse> reply) {
  auto refuse = [&](ErrorCode code) { reply({.error_code = error_number(code)}); };
  const auto found = groups.find_for_member(request.group_id);
  if (!found) return refuse(found.code());
  LedGroups& led = **found;
  Group* group = led.find(request.group_id);
  if (!group || group->as<ShareGroup>()) return refuse(ErrorCode::group_id_not_found);
  if (!group->empty() && group->protocol_type() != "consumer") return refuse(ErrorCode::non_empty_group);
  const std::optional<std::set<std::string>> subscriptions = led.subscriptions(*group);
  wire::OffsetDeleteResponse response;
  std::set<OffsetStore::Key> keys;
  for (const auto& topic : request.topics) {
    response.topics.push_back({topic.name, {}});
    const bool subscribed = !subscriptions || subscriptions->contains(topic.name);
    for (const auto& p : topic.partitions) {
      const OffsetStore::Key key{request.group_id, {topic.name, p.partition_index}};
      const ErrorCode code = !led.node().image().partition(key.second) ? ErrorCode::unknown_topic_or_partition
                             : subscribed                              ? ErrorCode::group_subscribed_to_topic
                                                                       : ErrorCode::none;
      response.topics.back().partitions.push_back({p.partition_index, error_number(code)});
      if (code == ErrorCode::none && (led.offsets().find(key) || led.offsets().is_pending(key))) keys.insert(key);
    }
  }
  if (const ErrorCode code = led.remove_offsets({keys.begin(), keys.end()}); code != ErrorCode::none)
    return refuse(code);
  led.at_commit([response = std::move(response), reply = std::move(reply)](ErrorCode code) mutable {
    response.error_code = error_number(code);
    reply(std::move(response));
  });
}

}  // namespace weir::broker
