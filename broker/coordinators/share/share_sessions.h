#pragma once
#include <list>
#include <map>
#include <memory>
#include <string>

#include "broker/coordinators/share/led_share.h"
#include "broker/coordinators/share/letter_writer.h"
#include "broker/net/connection.h"

namespace weir::broker {

/// The share session epochs that open and close a session.
inline constexpr int32_t kOpenShareSession = 0, kCloseShareSession = -1;

/// What one member of a share group fetches from this node.
struct ShareSession {
  std::string group, member;
  std::string principal;  // for others, the session does not exist
  int32_t epoch = 1;      // of the next request
  bool closed = false;
  std::weak_ptr<Connection> connection;
  Assignment partitions;  // that it fetches
  /// Those, and partitions of which it may still hold records.
  std::map<TopicIdPartition, std::shared_ptr<LedShare>> shares;
  size_t turn = 0;  // rotates the partitions, so that none starves
};

/// The share sessions of this node, and the share-partitions that they use (KIP-932). A session ends with its
/// connection, and its records are released then. Lives on the shard's thread.
class ShareSessions {
 public:
  using SessionPtr = std::shared_ptr<ShareSession>;

  void attach(Services& node) {
    node_ = &node;
    letters_ = std::make_unique<LetterWriter>(node);
  }
  /// Call it every second.
  void tick();
  void check_invariants() const;

  /// Opens the session, or checks the epoch and moves on to the next. Errors: share_session_not_found,
  /// share_session_limit_reached, invalid_share_session_epoch.
  Result<SessionPtr> step(const std::string& group, const std::string& member, int32_t epoch,
                          const ConnectionPtr& connection);
  void close(const SessionPtr& session);
  /// Errors: unknown_topic_id, unknown_topic_or_partition, not_leader_or_follower.
  Result<std::shared_ptr<LedShare>> share_of(ShareSession& session, const TopicIdPartition& tp);

  /// Counts the records that have reached the limit of deliveries, until they are taken.
  void note_given_up(const ShareKey& key, int64_t records) {
    if (given_up_.size() < kGivenUpMax || given_up_.contains(key)) given_up_[key] += records;
  }
  std::map<ShareKey, int64_t> take_given_up() { return std::exchange(given_up_, {}); }

  LetterWriter& letters() { return *letters_; }
  /// Both are about dead letters.
  void add_findings(service::Findings& findings) const;
  void add_metrics(metrics::Exposition& out) const;

  /// Keeps a waiting request alive until drop(), or until the node ends.
  using Kept = std::list<std::shared_ptr<void>>::iterator;
  Kept keep(std::shared_ptr<void> request) { return requests_.insert(requests_.end(), std::move(request)); }
  void drop(Kept request) { requests_.erase(request); }

 private:
  static constexpr size_t kGivenUpMax = 10'000;
  /// At the limit, closes a session of the user who has most, if `principal` has less than a share.
  bool make_room(const std::string& principal);

  Services* node_ = nullptr;
  std::map<std::pair<std::string, std::string>, SessionPtr> sessions_;
  std::map<ShareKey, std::weak_ptr<LedShare>> shares_;
  std::map<ShareKey, int64_t> given_up_;
  std::list<std::shared_ptr<void>> requests_;
  std::unique_ptr<LetterWriter> letters_;
};

}  // namespace weir::broker
