#pragma once
#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/auth/rights.h"
#include "base/util/rng.h"
#include "base/util/types.h"
#include "base/wire/messages/heartbeat.h"
#include "base/wire/messages/join_group.h"
#include "base/wire/messages/leave_group.h"
#include "base/wire/messages/sync_group.h"
#include "base/wire/records/group_metadata_value.h"

namespace weir::broker {

struct GroupOptions {
  Duration session_timeout_min{6'000'000'000}, session_timeout_max{1'800'000'000'000};
  Duration initial_rebalance_delay{3'000'000'000};
  size_t members_max = INT32_MAX;
  size_t protocols_max = 100;         // per member
  size_t member_bytes_max = 1 << 20;  // metadata of one protocol of a member, and likewise its assignment
  size_t group_bytes_max = 16 << 20;  // all that a group stores about its members (kept_bytes)

  /// Kafka limits a group only by the size of its records, so raising max.message.bytes of `__consumer_offsets` is how
  /// operators make room for large members.
  void allow_records_of(size_t bytes) {
    member_bytes_max = std::max(bytes, GroupOptions{}.member_bytes_max);
    group_bytes_max = 16 * member_bytes_max;
  }
};

/// The client that sent a request.
struct MemberContext {
  int16_t api_version = 0;
  std::string client_id, client_host;
  auth::Rights rights{};
};

/// One group of the classic protocol: members, generations, the two phases of a rebalance (join, sync), static
/// membership (KIP-345), MEMBER_ID_REQUIRED (KIP-394). A state machine without I/O: time comes in as a parameter,
/// responses go to the callbacks passed with the requests, and `persist` is called when the group's metadata must be
/// written. Kafka: group-coordinator, ClassicGroup and GroupMetadataManager.
class ClassicGroup {
 public:
  enum class State : uint8_t { empty, preparing_rebalance, completing_rebalance, stable, dead };
  using JoinReply = std::function<void(wire::JoinGroupResponse)>;
  using SyncReply = std::function<void(wire::SyncGroupResponse)>;
  /// Writes the value and calls `done` when it is committed or has failed.
  using Persist = std::function<void(const wire::GroupMetadataValue&, std::function<void(ErrorCode)> done)>;

  ClassicGroup(std::string id, const GroupOptions& options, Random& random, Persist persist,
               std::function<WallMillis()> wall_now)
      : id_(std::move(id)),
        options_(options),
        random_(random),
        persist_(std::move(persist)),
        wall_now_(std::move(wall_now)) {}

  /// Restores the group from its record after a change of coordinator. Members get a full session timeout to return.
  void restore(const wire::GroupMetadataValue& value, MonoTime now);
  wire::GroupMetadataValue metadata() const;

  void join(const wire::JoinGroupRequest& request, const MemberContext& context, MonoTime now, JoinReply reply);
  void sync(const wire::SyncGroupRequest& request, MonoTime now, SyncReply reply);
  ErrorCode heartbeat(const wire::HeartbeatRequest& request, MonoTime now);
  ErrorCode leave(const wire::LeaveGroupRequest::MemberIdentity& member, MonoTime now);
  /// Whether this member may commit offsets in this generation; counts as a heartbeat. An empty group also accepts
  /// generation -1: a consumer without group management.
  ErrorCode check_commit(const std::string& member_id, const std::optional<std::string>& instance_id,
                         int32_t generation, MonoTime now);
  /// The same for a commit in a transaction, which need not name a member (KIP-447) and is no heartbeat.
  ErrorCode check_transactional_commit(const std::string& member_id, const std::optional<std::string>& instance_id,
                                       int32_t generation) const;
  /// Makes all members join again. Precondition: the group is stable.
  void rebalance(MonoTime now) { prepare_rebalance(now); }

  /// Expires members and rebalances. Call it at next_deadline().
  void tick(MonoTime now);
  MonoTime next_deadline() const;
  /// The coordinator has moved: fails all pending requests with `code`.
  void shut(ErrorCode code);

  const std::string& id() const { return id_; }
  State state() const { return state_; }
  const char* state_name() const;
  int32_t generation() const { return generation_; }
  /// The generation that the group has or, while members are joining, is about to have.
  int32_t epoch() const { return generation_ + (state_ == State::preparing_rebalance); }
  const std::string& protocol_type() const { return protocol_type_; }
  const std::optional<std::string>& protocol() const { return protocol_; }
  size_t member_count() const { return members_.size(); }
  /// Memory used by its members, including those that have only been given an id.
  size_t kept_bytes() const;
  /// It has never had a member.
  bool unused() const { return generation_ == 0 && members_.empty() && pending_members_.empty(); }
  /// It has no members and no member id is handed out, so the group may be deleted.
  bool idle() const { return state_ == State::empty && pending_members_.empty(); }
  /// When it entered its current state; an empty group's offsets expire relative to that.
  WallMillis state_since() const { return state_since_; }
  /// The topics that its members subscribe to; nullopt if unknown, because they are not consumers or their
  /// subscriptions cannot be parsed. Any topic may be in use then.
  std::optional<std::set<std::string>> subscriptions() const;

  struct Member {
    std::string id;
    std::optional<std::string> instance_id;
    std::string client_id, client_host;
    Duration session_timeout{0}, rebalance_timeout{0};
    std::vector<wire::JoinGroupRequest::JoinGroupRequestProtocol> protocols;
    std::vector<uint8_t> assignment;
    MonoTime session_deadline;
    JoinReply join_reply;
    SyncReply sync_reply;
    int16_t join_version = 0;
    bool awaiting_join() const { return static_cast<bool>(join_reply); }
  };
  const std::map<std::string, Member>& members() const { return members_; }
  std::vector<uint8_t> member_metadata(const Member& m) const;
  void check_invariants() const;

 private:
  void join_new(const wire::JoinGroupRequest& request, const MemberContext& context, MonoTime now, JoinReply reply);
  void join_static(const wire::JoinGroupRequest& request, const MemberContext& context, std::string old_id,
                   MonoTime now, JoinReply reply);
  /// The new id of a static member that returned without a rebalance is on record, or could not be written.
  void static_id_committed(const std::string& id, const std::string& old_id, bool was_leader, int32_t generation,
                           ErrorCode code);
  void join_known(const wire::JoinGroupRequest& request, const MemberContext& context, MonoTime now, JoinReply reply);
  void add_member(const std::string& id, const wire::JoinGroupRequest& request, const MemberContext& context,
                  MonoTime now, JoinReply reply);
  void update_member(Member& m, const wire::JoinGroupRequest& request, const MemberContext& context, JoinReply reply);
  void remove_member(const std::string& id, ErrorCode tell, MonoTime now);
  ErrorCode check_room(const wire::JoinGroupRequest& request, const MemberContext& context) const;
  bool accepts_protocols(const wire::JoinGroupRequest& request, const std::string& without) const;
  void prepare_rebalance(MonoTime now);
  void maybe_complete_join(MonoTime now);
  void complete_join(MonoTime now);
  void assignments_committed(int32_t generation, ErrorCode code, MonoTime now);
  void answer_join(Member& m, MonoTime now);
  wire::JoinGroupResponse current_round(const Member& m) const;
  void answer_sync(Member& m);
  void fail_syncs(ErrorCode code);
  std::string select_protocol() const;
  void touch(Member& m, MonoTime now) { m.session_deadline = now + m.session_timeout; }
  void set_state(State s) { state_ = s, state_since_ = wall_now_(); }
  ErrorCode check_member(const std::string& member_id, const std::optional<std::string>& instance_id) const;

  std::string id_;
  const GroupOptions& options_;
  Random& random_;
  Persist persist_;
  std::function<WallMillis()> wall_now_;

  State state_ = State::empty;
  WallMillis state_since_ = 0;
  std::string protocol_type_;
  int32_t generation_ = 0;
  std::optional<std::string> protocol_, leader_;
  std::map<std::string, Member> members_;
  std::map<std::string, std::string> static_members_;  // instance id → member id
  std::map<std::string, MonoTime> pending_members_;    // ids handed out (KIP-394) → when they expire
  std::set<std::string> pending_sync_;
  MonoTime round_deadline_ = MonoTime::max();  // of the join or the sync round
  MonoTime initial_hold_until_;                // a new group waits for more members
  MonoTime initial_hold_max_ = MonoTime::max();
  bool initial_hold_ = false;
  bool persisting_ = false;
};

wire::JoinGroupResponse join_error(ErrorCode code, std::string member_id);

}  // namespace weir::broker
