#include "broker/coordinators/group/led_groups.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/node_clock.h"
#include "base/wire/records/group_metadata_key.h"
#include "base/wire/records/offset_commit_key.h"
#include "broker/context/faults.h"
#include "broker/context/topic_settings.h"
#include "broker/coordinators/group/copied_offsets.h"
#include "broker/coordinators/group/group_coordinator.h"
#include "broker/coordinators/group/group_migration.h"
#include "broker/coordinators/group/offset_expiry.h"

namespace weir::broker {
namespace {

using std::chrono::milliseconds;

constexpr int16_t kGroupValueVersion = 3;  // what Kafka 4.3 writes
// Limit for the keys in one batch of tombstones, which keeps it well below max.message.bytes.
constexpr size_t kOffsetBatchBytes = 256 << 10;
constexpr size_t kReasonBytesMax = 512;
constexpr size_t kLargeGroupMembers = 64;
constexpr Duration kLargeGroupDelay = milliseconds(20);

/// Counts the memory of a classic group and sets its timer, which takes a pass over its members.
void account(Group& group, io::Runtime& runtime) {
  const ClassicGroup& classic = *group.as<ClassicGroup>();
  classic.check_invariants();
  group.count_bytes();
  const MonoTime due = classic.next_deadline();
  due == MonoTime::max() ? runtime.disarm(*group.timer) : runtime.arm(*group.timer, std::max(due, runtime.now()));
}

}  // namespace

// --- a group

const char* Group::type_name() const {
  constexpr const char* kNames[] = {"classic", "consumer", "share", "streams"};
  return kNames[kind.index()];
}

std::string Group::protocol_type() const {
  const auto* classic = std::get_if<ClassicGroup>(&kind);
  return classic ? classic->protocol_type() : type_name();
}

const char* Group::state_name() const {
  return std::visit([](const auto& group) { return group.state_name(); }, kind);
}

bool Group::empty() const {
  return std::visit([](const auto& group) { return group.members().empty(); }, kind);
}

int32_t Group::epoch() const {
  return std::visit([](const auto& group) { return group.epoch(); }, kind);
}

void Group::count_bytes() {
  limits_.kept_bytes -= counted_;
  counted_ = std::visit([](const auto& group) { return group.kept_bytes(); }, kind);
  limits_.kept_bytes += counted_;
}

// --- the groups

LedGroups::LedGroups(Services& node, replication::Partition& partition, GroupLimits& limits)
    : CoordinatorRuntime(node, partition), limits_(limits), led_since_(node.replicas.image()) {}

Group* LedGroups::find(const std::string& id) const {
  const auto it = groups_.find(id);
  return it == groups_.end() ? nullptr : it->second.get();
}

Group& LedGroups::find_or_add(const std::string& id) {
  Group* group = find(id);
  return group ? *group : add_classic(id);
}

config::GroupConfig LedGroups::config_of(const std::string& id) const {
  return config::make_group_config(layers_of_group(node().image(), node().config, id));
}

Group& LedGroups::replace(const std::string& id, Group::Kind kind) {
  erase(id);
  if (!std::holds_alternative<ClassicGroup>(kind)) timed_.insert(id);
  return *(groups_[id] = std::make_shared<Group>(std::move(kind), limits_));
}

void LedGroups::erase(const std::string& id) {
  // Members that are waiting for a classic rebalance join again, and find whatever has taken its place.
  if (auto* classic = find_as<ClassicGroup>(id)) classic->shut(ErrorCode::rebalance_in_progress);
  groups_.erase(id);
  ++steps_;
}

void LedGroups::stepped(const std::string& id, std::string_view reason, bool timed_out) {
  Group* group = find(id);
  if (!group || !loaded()) return;
  ++steps_;
  io::Runtime& runtime = node().runtime;
  reason = reason.substr(0, kReasonBytesMax);
  if (group->epoch() != group->last_rebalance.epoch) {
    group->last_rebalance = {group->epoch(), std::string(reason), runtime.wall_now()};
    ++group->turnover.rebalances;
  }
  std::visit([&](const auto& kind) { group->turnover.follow(kind.members(), reason, timed_out, runtime.wall_now()); },
             group->kind);
  const auto* classic = group->as<ClassicGroup>();
  if (!classic && !group->empty()) timed_.insert(id);
  if (!classic) return group->count_bytes();
  if (classic->member_count() <= kLargeGroupMembers) return account(*group, runtime);
  // The timer does it once for many requests.
  const MonoTime soon = runtime.now() + kLargeGroupDelay;
  if (!group->timer->armed() || soon < group->timer->due()) runtime.arm(*group->timer, soon);
}

std::optional<std::set<std::string>> LedGroups::subscriptions(Group& group) const {
  if (const auto* classic = group.as<ClassicGroup>()) return classic->subscriptions();
  std::set<std::string> names;
  if (const auto* consumer = group.as<ConsumerGroup>()) {
    const auto topics = consumer->subscribed_topics(node().image(), node().groups.patterns());
    if (!topics) return std::nullopt;
    for (const auto& [name, topic] : *topics) names.insert(name);
  }
  if (const auto* streams = group.as<StreamsGroup>(); streams && !group.empty())
    for (const auto& subtopology : streams->topology().subtopologies) names.merge(input_topics(subtopology));
  return names;
}

// --- classic groups

Group& LedGroups::add_classic(const std::string& id) {
  io::Runtime& runtime = node().runtime;
  auto persist = [this, id](const wire::GroupMetadataValue& value, Done done) {
    persist_classic(id, value, std::move(done));
  };
  Group& group = replace(
      id, ClassicGroup(id, limits_.options, runtime.random(), persist, [&runtime] { return runtime.wall_now(); }));
  group.timer = std::make_unique<io::Timer>([this, id] { tick_classic(std::string(id)); });
  return group;
}

void LedGroups::persist_classic(const std::string& id, const wire::GroupMetadataValue& value, Done done) {
  persisting_ = true;
  const ErrorCode refusal = write({make_record(wire::GroupMetadataKey{id}, value, kGroupValueVersion)});
  persisting_ = false;
  if (refusal != ErrorCode::none) return done(refusal);
  at_commit(guard([this, id, group = std::weak_ptr(groups_.at(id)), done = std::move(done)](ErrorCode code) {
    if (group.expired()) return;
    done(code);
    stepped(id, "the last assignment could not be written");
  }));
}

void LedGroups::tick_classic(const std::string& id) {
  if (spares_members()) return node().runtime.arm(*find(id)->timer, spares_until_);
  ClassicGroup& group = *find_as<ClassicGroup>(id);
  group.tick(node().runtime.now());
  if (group.unused() && !has_offsets(id)) return erase(id);
  stepped(id, "a member timed out", true);
  account(*find(id), node().runtime);
}

// --- records

void LedGroups::replay(const CoordinatorRecord& record) {
  if (record.marker)
    return offsets_.end_transaction(record.producer.id, record.marker->commit || faults().aborted_offsets_applied);
  auto offset = [&](const wire::OffsetCommitKey& from, std::optional<wire::OffsetCommitValue> value) {
    const OffsetStore::Key key{from.group, {from.topic, from.partition}};
    if (loaded() && record.producer.id == kNoProducerId) offsets_.remember(key, log_end_offset(), high_watermark());
    if (!value) return offsets_.erase(key);
    find_or_add(from.group);  // a group that only has offsets is an empty classic group
    if (record.producer.id == kNoProducerId)
      offsets_.put(key, std::move(*value));
    else
      offsets_.put_pending(record.producer.id, key, std::move(*value));
  };
  auto classic = [this](const wire::GroupMetadataKey& key, const auto& value) { replay_classic(key.group, value); };
  if (visit_record<wire::OffsetCommitKey, wire::OffsetCommitValue>(record, offset)) return;
  if (loaded()) members_end_ = log_end_offset();
  if (persisting_ || visit_record<wire::GroupMetadataKey, wire::GroupMetadataValue>(record, classic)) return;
  if (!replay_as<ConsumerGroup>(record) && !replay_as<ShareGroup>(record)) replay_as<StreamsGroup>(record);
}

void LedGroups::replay_classic(const std::string& id, const std::optional<wire::GroupMetadataValue>& value) {
  if (value) return add_classic(id).as<ClassicGroup>()->restore(*value, node().runtime.now());
  if (!find_as<ClassicGroup>(id)) return;
  has_offsets(id) ? void(add_classic(id)) : erase(id);
}

template <class K>
bool LedGroups::replay_as(const CoordinatorRecord& record) {
  const std::optional<std::string> id = K::group_of(record);
  if (!id) return false;
  K* group = find_as<K>(*id);
  if (!group && record.value) group = replace(*id, K(*id)).template as<K>();
  if (group && !group->replay(record)) has_offsets(*id) ? void(add_classic(*id)) : erase(*id);
  return true;
}

void LedGroups::on_loaded() {
  members_end_ = log_end_offset();
  const replication::MetadataImage& image = node().image();
  offsets_.drop([&](const std::string& name, const wire::OffsetCommitValue& value) {
    if (value.topic_id.is_zero()) return deleted_topics_.contains(name) || !led_since_->topic(name);
    return !image.topic(value.topic_id);
  });
  deleted_topics_.clear();
  led_since_.reset();
  for (const auto& [id, group] : groups_) {
    group->last_rebalance.epoch = group->epoch();
    if (auto* classic = group->as<ClassicGroup>(); classic && !group->empty()) {
      const wire::GroupMetadataValue stored = classic->metadata();
      classic->restore(stored, node().runtime.now());                // sessions begin now, however long the load took
      if (!stored.leader) classic->rebalance(node().runtime.now());  // see downgrade()
    }
    stepped(id, "the group had just become a classic group");
  }
  // What was loaded may have expired long ago, so the first tick looks at it.
  if (groups_.empty())
    next_expiry_ = node().runtime.now() + milliseconds(node().config.offsets_retention_check_interval_ms);
}

void LedGroups::on_unloaded() {
  for (const auto& [id, group] : std::exchange(groups_, {}))
    if (auto* classic = group->as<ClassicGroup>()) classic->shut(ErrorCode::not_coordinator);
}

// --- removals

ErrorCode LedGroups::remove_members(const std::string& id, const std::vector<std::string>& member_ids,
                                    std::string_view reason, bool timed_out) {
  const auto* share = find_as<ShareGroup>(id);
  const auto* streams = find_as<StreamsGroup>(id);
  const ErrorCode code = share     ? write(share->remove(member_ids))
                         : streams ? write(streams->remove(member_ids))
                                   : remove_consumers(id, member_ids);
  if (code != ErrorCode::none) return code;
  find(id)->empty_since = node().runtime.wall_now();
  stepped(id, reason, timed_out);
  return ErrorCode::none;
}

bool LedGroups::downgrades_without(const ConsumerGroup& group, const std::set<std::string>& leaving) const {
  const std::string& policy = node().config.group_consumer_migration_policy;
  return (policy == "bidirectional" || policy == "downgrade") && leaving.size() < group.members().size() &&
         std::ranges::all_of(group.members(),
                             [&](const auto& m) { return m.second.classic() || leaving.contains(m.first); });
}

ErrorCode LedGroups::remove_consumers(const std::string& id, const std::vector<std::string>& member_ids) {
  const ConsumerGroup& group = *find_as<ConsumerGroup>(id);
  const std::set<std::string> leaving(member_ids.begin(), member_ids.end());
  const bool downgrades = downgrades_without(group, leaving);
  CoordinatorRecords records = downgrades ? group.tombstones() : group.remove(member_ids);
  if (downgrades)
    records.push_back(make_record(wire::GroupMetadataKey{id},
                                  downgrade(group, leaving, node().image(), node().runtime.wall_now()),
                                  kGroupValueVersion));
  const ErrorCode code = write(records);
  if (code == ErrorCode::none && downgrades) find_as<ClassicGroup>(id)->rebalance(node().runtime.now());
  return code;
}

ErrorCode LedGroups::write_in_batches(const CoordinatorRecords& records) {
  for (auto next = records.begin(); next != records.end();) {
    const auto first = next;
    for (size_t bytes = 0; next != records.end() && bytes < kOffsetBatchBytes; ++next)
      bytes += next->key.size() + (next->value ? next->value->size() : 0);
    if (const ErrorCode code = write({first, next}); code != ErrorCode::none) return code;
  }
  return ErrorCode::none;
}

ErrorCode LedGroups::remove_offsets(const std::vector<OffsetStore::Key>& keys) {
  CoordinatorRecords records;
  records.reserve(keys.size());
  for (const auto& [group, tp] : keys)
    records.push_back(make_tombstone(wire::OffsetCommitKey{group, tp.topic, tp.partition}));
  return write_in_batches(records);
}

ErrorCode LedGroups::remove_group(const std::string& id) {
  std::vector<OffsetStore::Key> keys;
  for (const TopicPartition& tp : offsets_.pending(id)) keys.emplace_back(id, tp);
  if (const OffsetStore::Offsets* offsets = offsets_.of(id))
    for (const auto& [tp, value] : *offsets) keys.emplace_back(id, tp);
  if (const ErrorCode code = remove_offsets(keys); code != ErrorCode::none) return code;
  if (const auto* consumer = find_as<ConsumerGroup>(id)) return write(consumer->tombstones());
  if (const auto* share = find_as<ShareGroup>(id)) return write(share->tombstones());
  if (const auto* streams = find_as<StreamsGroup>(id)) return write(streams->tombstones());
  return write({make_tombstone(wire::GroupMetadataKey{id})});
}

void LedGroups::on_topics_deleted(const std::set<std::string>& topics) {
  if (!loaded()) return deleted_topics_.insert(topics.begin(), topics.end());
  offsets_.drop([&](const std::string& name, const auto&) { return topics.contains(name); });
  remove_offsets({offsets_.obsolete().begin(), offsets_.obsolete().end()});  // if it fails, on_timer() tries again
}

// --- time

constexpr int64_t kExpiryPauseMsMax = 3650 * int64_t{86'400'000};  // a longer one might overflow

void LedGroups::on_timer() {
  remove_offsets({offsets_.obsolete().begin(), offsets_.obsolete().end()});
  const MonoTime now = node().runtime.now();
  // If the clock was behind, commits look older than they are, until a whole retention has passed.
  const int64_t retention_ms = int64_t{node().config.offsets_retention_minutes} * 60'000;
  if (const NodeClock& clock = node().runtime.clock(); clock.has_just_jumped() && clock.doubt_ms() > retention_ms / 10)
    next_expiry_ = now + milliseconds(std::min<int64_t>(retention_ms, kExpiryPauseMsMax));
  const bool expiry = now >= next_expiry_;
  if (expiry) next_expiry_ = now + milliseconds(node().config.offsets_retention_check_interval_ms);
  const bool spares = spares_members();
  std::erase_if(timed_, [this](const std::string& id) {
    const Group* group = find(id);
    return !group || group->empty() || std::holds_alternative<ClassicGroup>(group->kind);
  });
  std::vector<std::string> ids;
  if (expiry)
    for (const auto& [id, group] : groups_) ids.push_back(id);
  else
    ids.assign(timed_.begin(), timed_.end());
  for (const std::string& id : ids) {
    if (!spares && !faults().member_never_expires) expire_members(id);
    if (expiry) expire_offsets(id);
  }
}

bool LedGroups::spares_members() {
  constexpr Duration kGrace = 1s;
  const MonoTime now = node().runtime.now();
  const Duration before = std::exchange(held_up_, node().runtime.leeway().held_up());
  // Not twice in a row, so that dead members leave a node that is always late, too.
  if (held_up_ - before >= kGrace && spares_until_.ns == 0) spares_until_ = now + kGrace;
  if (now < spares_until_) return true;
  spares_until_ = {};
  return false;
}

void LedGroups::expire_members(const std::string& id) {
  const MonoTime now = node().runtime.now();
  std::vector<std::string> late;
  if (auto* consumer = find_as<ConsumerGroup>(id))
    late = consumer->expired(now, milliseconds(config_of(id).consumer_session_timeout_ms));
  else if (auto* share = find_as<ShareGroup>(id))
    late = share->expired(now, milliseconds(config_of(id).share_session_timeout_ms));
  else if (auto* streams = find_as<StreamsGroup>(id))
    late = streams->expired(now, milliseconds(config_of(id).streams_session_timeout_ms));
  if (!late.empty()) remove_members(id, late, fmt::format("member {} timed out", late.front()), true);
}

/// KIP-211: offsets expire after offsets.retention.minutes. An empty group is removed with the last of them, or at once
/// if it has none. Share groups stay until they are deleted.
void LedGroups::expire_offsets(const std::string& id) {
  const int64_t retention_ms = int64_t{node().config.offsets_retention_minutes} * 60'000;
  if (renew_offsets_of_copies(*this, id, retention_ms) != ErrorCode::none) return;
  Group& group = *find(id);
  if (group.as<ShareGroup>()) return;
  const auto* classic = group.as<ClassicGroup>();
  const bool idle = classic ? classic->idle() : group.empty();
  std::vector<OffsetStore::Key> keys;
  if (const OffsetStore::Offsets* offsets = offsets_.of(id)) {
    const WallMillis now = node().runtime.sure_now();
    const auto subscribed = classic ? std::nullopt : subscriptions(group);
    if (!classic && !subscribed) return;
    for (const TopicPartition& tp :
         classic ? expired_offsets(*classic, *offsets, now, retention_ms)
                 : expired_offsets(*subscribed, idle ? group.empty_since : 0, *offsets, now, retention_ms))
      if (!offsets_.is_pending({id, tp})) keys.emplace_back(id, tp);
  }
  if (remove_offsets(keys) == ErrorCode::none && idle && !has_offsets(id)) remove_group(id);
}

void LedGroups::check_invariants() const {
  for (const auto& [id, group] : groups_) {
    std::visit([](const auto& kind) { kind.check_invariants(); }, group->kind);
    CHECK(!loaded() || group->as<ClassicGroup>() || group->empty() || timed_.contains(id),
          "members that would never time out", id);
  }
}

}  // namespace weir::broker
