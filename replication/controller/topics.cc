#include "replication/controller/topics.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/cluster/entity_setting.h"
#include "base/cluster/own_topics.h"
#include "base/util/check.h"
#include "replication/call.h"
#include "replication/controller/partition_change.h"
#include "replication/controller/placement.h"
#include "replication/controller/tiers.h"
#include "replication/controller/topic_configs.h"
#include "replication/partition/copy.h"

namespace weir::replication {

namespace {

constexpr size_t kTopicsMax = 10'000;  // in one request, as in Kafka; the response has all configs of each

std::string normalized(std::string name) {
  std::replace(name.begin(), name.end(), '.', '_');
  return name;
}

wire::PartitionRecord new_partition(const ControllerContext& c, const Uuid& topic, PartitionId id,
                                    const std::vector<BrokerId>& replicas) {
  wire::PartitionRecord r;
  r.partition_id = id;
  r.topic_id = topic;
  r.replicas = replicas;
  std::copy_if(replicas.begin(), replicas.end(), std::back_inserter(r.isr), usable(c.image, replicas));
  CHECK(!r.isr.empty(), "a new partition has a live replica", id);
  r.leader = r.isr.front();
  r.leader_epoch = 0;
  r.partition_epoch = 0;
  r.directories.assign(replicas.size(), Uuid{});
  return r;
}

struct NewTopic {
  Uuid id;
  std::vector<std::vector<BrokerId>> replicas;
  ConfigMap configs;
};

PartError manual_assignment(const ControllerContext& c, const wire::CreateTopicsRequest::CreatableTopic& t,
                            NewTopic& out) {
  if (t.replication_factor != -1)
    return {ErrorCode::invalid_request,
            "A manual partition assignment was specified, but replication factor was not set to -1."};
  if (t.num_partitions != -1)
    return {ErrorCode::invalid_request,
            "A manual partition assignment was specified, but numPartitions was not set to -1."};
  std::map<PartitionId, std::vector<BrokerId>> by_id;
  size_t factor = 0;
  for (const auto& a : t.assignments) {
    if (by_id.count(a.partition_index))
      return {ErrorCode::invalid_replica_assignment,
              "Found multiple manual partition assignments for partition " + std::to_string(a.partition_index)};
    if (PartError e = check_assignment(c, a.broker_ids, factor); e.code != ErrorCode::none) return e;
    factor = a.broker_ids.size();
    by_id[a.partition_index] = a.broker_ids;
  }
  PartitionId next = 0;
  for (auto& [id, replicas] : by_id) {
    if (id != next++)
      return {ErrorCode::invalid_replica_assignment, "partitions should be a consecutive 0-based integer sequence"};
    out.replicas.push_back(replicas);
  }
  return {};
}

/// Finds a topic whose name collides in metrics, where '.' and '_' are the same character (Kafka: Topic.hasCollision).
/// Tries both in each place from `from` on, as long as a topic begins like that.
const TopicImage* find_collision(const MetadataImage& image, std::string name, size_t from = 0) {
  const size_t at = name.find_first_of("._", from);
  if (at == std::string::npos) return image.topic(name);
  for (const char either : {'.', '_'}) {
    name[at] = either;
    const std::string prefix = name.substr(0, at + 1);
    const auto next = image.topics.lower_bound(prefix);
    if (next == image.topics.end() || !next->first.starts_with(prefix)) continue;
    if (const TopicImage* found = find_collision(image, name, at + 1)) return found;
  }
  return nullptr;
}

/// `room`: how many partitions the request may still create.
PartError plan_topic(const ControllerContext& c, const wire::CreateTopicsRequest::CreatableTopic& t, int32_t room,
                     NewTopic& out) {
  if (PartError e = check_topic_name(t.name); e.code != ErrorCode::none) return e;
  if (t.name == "__cluster_metadata")
    return {ErrorCode::invalid_request, "Creation of internal topic __cluster_metadata is prohibited."};
  if (c.image.topic(t.name)) return {ErrorCode::topic_already_exists, "Topic '" + t.name + "' already exists."};
  if (const TopicImage* other = find_collision(c.image, t.name))
    return {ErrorCode::invalid_topic_exception, "Topic '" + t.name + "' collides with existing topic: " + other->name};
  for (const auto& config : t.configs) {
    if (!config.value) return {ErrorCode::invalid_config, "Null value not supported for topic configs: " + config.name};
    out.configs[config.name] = *config.value;
  }
  if (PartError e = validate_configs(c, ConfigType::topic, t.name, out.configs); e.code != ErrorCode::none) return e;
  if (const OwnTopic* own = find_own_topic(t.name)) out.configs.try_emplace("cleanup.policy", own->cleanup_policy());
  if (PartError e = check_own_topic(t.name, {}, out.configs); e.code != ErrorCode::none) return e;
  const PartError too_many{ErrorCode::policy_violation, "Excessively large number of partitions per request."};
  if (!t.assignments.empty())
    return t.assignments.size() > static_cast<size_t>(room) ? too_many : manual_assignment(c, t, out);
  if (t.replication_factor < -1 || t.replication_factor == 0)
    return {ErrorCode::invalid_replication_factor,
            "Replication factor must be larger than 0, or -1 to use the default value."};
  if (t.num_partitions < -1 || t.num_partitions == 0)
    return {ErrorCode::invalid_partitions, "Number of partitions was set to an invalid non-positive value."};
  int32_t count = t.num_partitions == -1 ? c.options.num_partitions : t.num_partitions;
  int16_t factor = t.replication_factor == -1 ? c.options.default_replication_factor : t.replication_factor;
  if (count > room) return too_many;
  auto placed = place_replicas(c, t.name, static_cast<size_t>(count), static_cast<size_t>(factor));
  if (!placed) return {placed.code(), placed.error().detail};
  out.replicas = std::move(*placed);
  return {};
}

void describe_new(const ControllerContext& c, const NewTopic& topic,
                  wire::CreateTopicsResponse::CreatableTopicResult& a) {
  a.topic_id = topic.id;
  a.num_partitions = static_cast<int32_t>(topic.replicas.size());
  a.replication_factor = static_cast<int16_t>(topic.replicas.front().size());
  a.configs.emplace();
  if (c.options.configs.effective_topic) {
    for (auto& e : c.options.configs.effective_topic(c.image, topic.configs))
      a.configs->push_back({e.name, e.sensitive ? std::nullopt : e.value, e.read_only, e.source, e.sensitive});
  } else {
    for (const auto& [key, value] : topic.configs) a.configs->push_back({key, value, false, 1, false});
  }
}

}  // namespace

PartError check_assignment(const ControllerContext& c, const std::vector<BrokerId>& replicas, size_t expected) {
  auto bad = [](std::string why) { return PartError{ErrorCode::invalid_replica_assignment, std::move(why)}; };
  if (replicas.empty()) return bad("The manual partition assignment includes an empty replica list.");
  std::set<BrokerId> seen;
  bool live = false;
  for (BrokerId b : replicas) {
    if (!seen.insert(b).second)
      return bad("The manual partition assignment includes the broker " + std::to_string(b) + " more than once.");
    if (!c.image.broker(b))
      return bad("The manual partition assignment includes broker " + std::to_string(b) +
                 ", but no such broker is registered.");
    live |= is_serving(c.image, b);
  }
  if (expected != 0 && replicas.size() != expected)
    return bad("The manual partition assignment includes a partition with " + std::to_string(replicas.size()) +
               " replica(s), but this is not consistent with previous partitions, which have " +
               std::to_string(expected) + " replica(s).");
  if (!live)
    return bad(
        "All brokers specified in the manual partition assignment for the partition are fenced or in controlled "
        "shutdown.");
  return {};
}

PartError check_topic_name(std::string_view name) {
  auto bad = [](std::string why) {
    return PartError{ErrorCode::invalid_topic_exception, "Topic name is invalid: " + why};
  };
  if (name.empty()) return bad("the empty string is not allowed");
  if (name == "." || name == "..") return bad("'.' or '..' is not allowed");
  if (name.size() > kTopicNameMax)
    return bad("the length of '" + std::string(name) + "' is longer than the max allowed length 249");
  for (char ch : name)
    if (!((ch >= 'a' && ch <= 'z') || (ch >= 'A' && ch <= 'Z') || (ch >= '0' && ch <= '9') || ch == '.' || ch == '_' ||
          ch == '-'))
      return bad("'" + std::string(name) +
                 "' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'");
  return {};
}

Result<ControllerDecision<wire::CreateTopicsResponse>> decide(const ControllerContext& c,
                                                              const wire::CreateTopicsRequest& r,
                                                              const std::map<std::string, Uuid>& ids, bool by_copier) {
  ControllerDecision<wire::CreateTopicsResponse> d;
  std::map<std::string, int> named;
  for (const auto& t : r.topics) named[t.name]++;
  std::set<std::string> planned;  // normalized names in this request
  int32_t room = kPartitionsMax;
  for (const auto& t : r.topics) {
    wire::CreateTopicsResponse::CreatableTopicResult a;
    a.name = t.name;
    a.error_message.reset();
    NewTopic topic;
    PartError e;
    if (named[t.name] > 1) {
      if (named[t.name] == INT32_MAX) continue;
      named[t.name] = INT32_MAX;  // answered once
      e = {ErrorCode::invalid_request, "Duplicate topic name."};
    } else if (r.topics.size() > kTopicsMax) {
      e = {ErrorCode::policy_violation, "A request may create at most " + std::to_string(kTopicsMax) + " topics."};
    } else {
      e = plan_topic(c, t, room, topic);
      if (e.code == ErrorCode::none && !by_copier) e = check_local_retention(c, {}, topic.configs);
      if (e.code == ErrorCode::none && !planned.insert(normalized(t.name)).second)
        e = {ErrorCode::invalid_topic_exception, "Topic '" + t.name + "' collides with another topic of the request"};
    }
    if (e.code != ErrorCode::none) {
      a.error_code = number(e.code);
      a.error_message = e.message;
      d.response.topics.push_back(std::move(a));
      continue;
    }
    room -= static_cast<int32_t>(topic.replicas.size());
    topic.id = ids.contains(t.name) ? ids.at(t.name) : Uuid::from_random(c.random.next(), c.random.next());
    describe_new(c, topic, a);
    if (r.validate_only) a.topic_id = {};
    d.response.topics.push_back(std::move(a));
    if (r.validate_only) continue;
    wire::TopicRecord record;
    record.name = t.name;
    record.topic_id = topic.id;
    d.records.push_back(record);
    for (const auto& [key, value] : topic.configs)
      d.records.push_back(config_record(ConfigType::topic, t.name, key, value));
    for (size_t i = 0; i < topic.replicas.size(); i++)
      d.records.push_back(new_partition(c, topic.id, static_cast<PartitionId>(i), topic.replicas[i]));
  }
  return d;
}

Result<ControllerDecision<wire::DeleteTopicsResponse>> decide(const ControllerContext& c,
                                                              const wire::DeleteTopicsRequest& r, int16_t version) {
  ControllerDecision<wire::DeleteTopicsResponse> d;
  std::vector<wire::DeleteTopicsRequest::DeleteTopicState> asked = r.topics;
  if (version < 6)
    for (const auto& name : r.topic_names) asked.push_back({.name = name});
  std::map<std::string, int> names;
  std::map<Uuid, int> ids;
  for (const auto& t : asked) t.name ? names[*t.name]++ : ids[t.topic_id]++;
  std::set<Uuid> removed;
  for (const auto& t : asked) {
    wire::DeleteTopicsResponse::DeletableTopicResult a;
    a.name = t.name;
    a.topic_id = t.topic_id;
    const TopicImage* topic = t.name ? c.image.topic(*t.name) : c.image.topic(t.topic_id);
    PartError e;
    if (!c.options.delete_topics)
      e = {version < 3 ? ErrorCode::invalid_request : ErrorCode::topic_deletion_disabled,
           "Topic deletion is disabled (delete.topic.enable)."};
    else if (t.name && !t.topic_id.is_zero())
      e = {ErrorCode::invalid_request, "You may not specify both topic name and topic id."};
    else if (!t.name && t.topic_id.is_zero())
      e = {ErrorCode::invalid_request, "Neither topic name nor id were specified."};
    else if (t.name && names[*t.name] > 1)
      e = {ErrorCode::invalid_request, "Duplicate topic name."};
    else if (!t.name && ids[t.topic_id] > 1)
      e = {ErrorCode::invalid_request, "Duplicate topic id."};
    else if (!topic && t.name)
      e = {ErrorCode::unknown_topic_or_partition, "This server does not host this topic-partition."};
    else if (!topic)
      e = {ErrorCode::unknown_topic_id, "This server does not host this topic ID."};
    else if (const OwnTopic* own = find_own_topic(topic->name); own && !c.options.delete_state_topics)
      e = {ErrorCode::policy_violation,
           topic->name + " holds Weir's own state, which would be lost with it: " + std::string(own->holds) +
               (own->kind == OwnTopic::Kind::log ? ". Lower its retention to free space."
                                                 : ". Remove entries with `weir job`, `weir alert`, `weir panel` or "
                                                   "`weir schema`.") +
               " To delete the topic nevertheless, start the controllers with weir.delete.state.topics.enable=true."};
    else if (!removed.insert(topic->id).second)
      e = {ErrorCode::invalid_request, "The provided topic name maps to an ID that was already supplied."};
    if (e.code != ErrorCode::none) {
      a.error_code = number(e.code);
      a.error_message = e.message;
    } else {
      a.name = topic->name;
      a.topic_id = topic->id;
      wire::RemoveTopicRecord record;
      record.topic_id = topic->id;
      d.records.push_back(record);
    }
    d.response.responses.push_back(std::move(a));
  }
  return d;
}

namespace {

PartError grow_topic(const ControllerContext& c, const wire::CreatePartitionsRequest::CreatePartitionsTopic& t,
                     int32_t room, MetadataRecords& out) {
  const TopicImage* topic = c.image.topic(t.name);
  if (!topic) return {ErrorCode::unknown_topic_or_partition, "The topic '" + t.name + "' does not exist."};
  if (is_coordinator_topic(t.name))
    return {
        ErrorCode::invalid_partitions,
        "The number of partitions of " + t.name +
            " is fixed: it decides where a coordinator keeps its state, which would not be found with another number."};
  if (find_own_topic(t.name))
    return {ErrorCode::invalid_partitions,
            "The number of partitions of " + t.name + " is fixed: Weir keeps its state in them."};
  if (histories_of(c.image.config(ConfigType::topic, t.name)) == Histories::whole)
    return {ErrorCode::policy_violation,
            t.name + " holds entities, and with more partitions they would move away from their events. " +
                accept_partial_histories(t.name)};
  auto now = static_cast<int32_t>(topic->partitions.size());
  if (t.count == now)
    return {ErrorCode::invalid_partitions, "Topic already has " + std::to_string(now) + " partition(s)."};
  if (t.count < now)
    return {ErrorCode::invalid_partitions, "The topic " + t.name + " currently has " + std::to_string(now) +
                                               " partition(s); " + std::to_string(t.count) +
                                               " would not be an increase."};
  if (t.count > kPartitionsMax || t.count - now > room)
    return {ErrorCode::policy_violation, "Excessively large number of partitions per request."};
  auto added = static_cast<size_t>(t.count - now);
  size_t factor = topic->partitions.empty()
                      ? static_cast<size_t>(c.options.default_replication_factor)
                      : topic->partitions[0].replicas.size() - topic->partitions[0].removing_replicas.size();
  std::vector<std::vector<BrokerId>> replicas;
  if (t.assignments) {
    if (t.assignments->size() != added)
      return {ErrorCode::invalid_replica_assignment,
              "Attempted to add " + std::to_string(added) + " additional partition(s), but only " +
                  std::to_string(t.assignments->size()) + " assignment(s) were specified."};
    for (const auto& a : *t.assignments) {
      if (PartError e = check_assignment(c, a.broker_ids, factor); e.code != ErrorCode::none) return e;
      replicas.push_back(a.broker_ids);
    }
  } else {
    auto placed = place_replicas(c, t.name, added, factor);
    if (!placed) return {placed.code(), placed.error().detail};
    replicas = std::move(*placed);
  }
  for (size_t i = 0; i < added; i++)
    out.push_back(new_partition(c, topic->id, now + static_cast<PartitionId>(i), replicas[i]));
  return {};
}

}  // namespace

Result<ControllerDecision<wire::CreatePartitionsResponse>> decide(const ControllerContext& c,
                                                                  const wire::CreatePartitionsRequest& r,
                                                                  bool by_copier) {
  ControllerDecision<wire::CreatePartitionsResponse> d;
  std::map<std::string, int> named;
  for (const auto& t : r.topics) named[t.name]++;
  int32_t room = kPartitionsMax;
  for (const auto& t : r.topics) {
    MetadataRecords records;
    const std::string mark = by_copier ? "" : c.image.copy_mark(t.name);
    PartError e = named[t.name] > 1 ? PartError{ErrorCode::invalid_request, "Duplicate topic name."}
                  : !mark.empty()   ? PartError{ErrorCode::policy_violation, refusal_of_copy(t.name, mark).detail}
                                    : grow_topic(c, t, room, records);
    d.response.results.push_back(
        {t.name, number(e.code), e.code == ErrorCode::none ? std::nullopt : std::optional(e.message)});
    room -= static_cast<int32_t>(records.size());
    if (e.code == ErrorCode::none && !r.validate_only)
      d.records.insert(d.records.end(), records.begin(), records.end());
  }
  return d;
}

}  // namespace weir::replication
