#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <variant>

#include "broker/coordinators/coordinator_runtime.h"
#include "broker/coordinators/group/classic_group.h"
#include "broker/coordinators/group/consumer_group.h"
#include "broker/coordinators/group/offset_store.h"
#include "broker/coordinators/group/share_group.h"
#include "broker/coordinators/group/streams_group.h"
#include "broker/coordinators/group/turnover.h"

namespace weir::broker {

/// What all groups of a node share.
struct GroupLimits {
  GroupOptions options;
  size_t kept_bytes = 0;  // of all groups

  /// Whether a member that brings this much has room. While all groups together use a lot, members with much metadata
  /// are refused. Those with little never are: nobody may be kept out of a group because other groups are large.
  bool admits(size_t brought) const {
    return kept_bytes <= 16 * options.group_bytes_max || brought <= size_t{16} << 10;
  }
};

/// A group of any kind.
class Group {
 public:
  using Kind = std::variant<ClassicGroup, ConsumerGroup, ShareGroup, StreamsGroup>;
  Group(Kind kind, GroupLimits& limits) : kind(std::move(kind)), limits_(limits) {}
  ~Group() { limits_.kept_bytes -= counted_; }

  template <class K>
  K* as() {
    return std::get_if<K>(&kind);
  }
  /// "classic", "consumer", "share" or "streams".
  const char* type_name() const;
  std::string protocol_type() const;
  const char* state_name() const;
  bool empty() const;
  /// Rises with every rebalance, at its beginning.
  int32_t epoch() const;
  /// Updates this group's share of GroupLimits::kept_bytes.
  void count_bytes();

  Kind kind;
  std::unique_ptr<io::Timer> timer;  // of a classic group
  WallMillis empty_since = 0;        // of a consumer or streams group, as far as this coordinator knows
  struct Rebalance {
    int32_t epoch = 0;
    std::string reason;
    WallMillis at = 0;
  } last_rebalance;
  Turnover turnover;

 private:
  GroupLimits& limits_;
  size_t counted_ = 0;
};

/// The groups and offsets of one partition of `__consumer_offsets`: what its records mean, and what happens to them as
/// time passes and topics are deleted. Requests are handled in offset_requests.h, member_requests.h,
/// share_offset_requests.h and streams_requests.h.
///
/// A classic group is the one exception to "only replay changes the state": as in Kafka, it runs its rebalances in
/// memory and writes the result.
class LedGroups final : public CoordinatorRuntime {
 public:
  LedGroups(Services& node, replication::Partition& partition, GroupLimits& limits);

  /// Null if there is none. The pointer is valid until the next write.
  Group* find(const std::string& id) const;
  template <class K>
  K* find_as(const std::string& id) const {
    Group* group = find(id);
    return group ? group->as<K>() : nullptr;
  }
  /// The group, or a new classic one without members.
  Group& find_or_add(const std::string& id);
  /// Call it after each step of a group. If the step began a rebalance, `reason` is kept for people to see.
  void stepped(const std::string& id, std::string_view reason, bool timed_out = false);

  /// Removes members of a group that is not classic. A consumer group with only classic members left becomes one.
  ErrorCode remove_members(const std::string& id, const std::vector<std::string>& member_ids, std::string_view reason,
                           bool timed_out = false);
  /// Whether a consumer group becomes a classic one when these members are removed.
  bool downgrades_without(const ConsumerGroup& group, const std::set<std::string>& leaving) const;
  /// For records that need not be atomic.
  ErrorCode write_in_batches(const CoordinatorRecords& records);
  /// Writes the tombstones of the offsets, in batches of limited size.
  ErrorCode remove_offsets(const std::vector<OffsetStore::Key>& keys);
  /// Writes the tombstones of an empty group and its offsets.
  ErrorCode remove_group(const std::string& id);
  /// The topics that the group subscribes to; none if that is unknown, in which case it may use any.
  std::optional<std::set<std::string>> subscriptions(Group& group) const;
  /// Removes their offsets, so that those do not apply to a new topic of the same name. Takes a pass over all offsets.
  void on_topics_deleted(const std::set<std::string>& topics);

  const std::map<std::string, std::shared_ptr<Group>>& groups() const { return groups_; }
  const OffsetStore& offsets() const { return offsets_; }
  /// Rises whenever a group or an offset may have changed. Precondition: loaded().
  int64_t changes() const { return steps_ + log_end_offset(); }
  /// Whether all records but those of offsets are committed.
  bool members_committed() const { return loaded() && high_watermark() >= members_end_; }
  const GroupLimits& limits() const { return limits_; }
  config::GroupConfig config_of(const std::string& id) const;

  void replay(const CoordinatorRecord& record) override;
  void check_invariants() const;

 private:
  void on_loaded() override;
  void on_timer() override;
  void on_unloaded() override;

  Group& replace(const std::string& id, Group::Kind kind);
  void erase(const std::string& id);
  Group& add_classic(const std::string& id);
  void persist_classic(const std::string& id, const wire::GroupMetadataValue& value, Done done);
  void tick_classic(const std::string& id);
  void replay_classic(const std::string& id, const std::optional<wire::GroupMetadataValue>& value);
  template <class K>
  bool replay_as(const CoordinatorRecord& record);
  ErrorCode remove_consumers(const std::string& id, const std::vector<std::string>& member_ids);
  /// After this node was held up, heartbeats may be unread or on their way, so for a moment no member times out.
  bool spares_members();
  void expire_members(const std::string& id);
  void expire_offsets(const std::string& id);
  bool has_offsets(const std::string& id) const { return offsets_.of(id) || !offsets_.pending(id).empty(); }

  GroupLimits& limits_;
  std::map<std::string, std::shared_ptr<Group>> groups_;
  std::set<std::string> timed_;  // groups with members that on_timer() expires; classic groups have their own timers
  OffsetStore offsets_;
  int64_t steps_ = 0;
  Offset members_end_ = 0;   // of the last record that is not an offset
  bool persisting_ = false;  // a classic group is writing its own state
  /// While loading, both identify the offsets of deleted topics whose records lack a topic id: a topic that is missing
  /// from the metadata with which this node became leader was deleted earlier, `deleted_topics_` since then.
  replication::ImagePtr led_since_;
  std::set<std::string> deleted_topics_;
  MonoTime next_expiry_;
  Duration held_up_ = node().runtime.leeway().held_up();
  MonoTime spares_until_;
};

}  // namespace weir::broker
