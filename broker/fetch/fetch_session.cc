#include "broker/fetch/fetch_session.h"

#include <algorithm>
#include <utility>

#include "base/util/check.h"
#include "base/util/shares.h"

namespace weir::broker {
namespace {

/// A session has a partition's key twice.
size_t partition_bytes(const std::string& topic) {
  return sizeof(SessionPartition) + sizeof(FetchKey) + 2 * topic.size();
}

}  // namespace

void SessionPartition::on_partition_moved() { session_.touch(*this); }

std::vector<SessionPartition*> FetchSession::apply(const std::vector<wire::FetchRequest::FetchTopic>& topics,
                                                   const std::vector<wire::FetchRequest::ForgottenTopic>& forgotten) {
  for (const auto& topic : forgotten) {
    for (PartitionId partition : topic.partitions) {
      const FetchKey key = key_of(topic, partition);
      const auto known = partitions_.find(key);
      if (known == partitions_.end()) continue;
      reads.forget(known->second);
      partitions_.erase(known);
      bytes_ -= partition_bytes(key.topic);
    }
  }
  ++applied_;
  std::vector<SessionPartition*> named;
  for (const auto& topic : topics) {
    for (const auto& asked : topic.partitions) {
      const FetchKey key = key_of(topic, asked.partition);
      const auto [entry, added] = partitions_.try_emplace(key, *this, key);
      if (added) bytes_ += partition_bytes(key.topic);
      SessionPartition& p = entry->second;
      p.current_leader_epoch = asked.current_leader_epoch;
      p.named_offset = asked.fetch_offset;
      p.streams = follower_ && asked.received_offset >= 0;
      // What a stream has sent beyond the received offset is on its way.
      p.fetch_offset = p.streams ? std::max({p.fetch_offset, asked.received_offset, p.named_offset}) : p.named_offset;
      p.log_start = asked.log_start_offset;
      p.last_fetched_epoch = asked.last_fetched_epoch;
      p.max_bytes = asked.partition_max_bytes;
      p.in_flight = p.fetch_offset > p.named_offset;
      p.refused = ErrorCode::none;
      if (follower_) p.sent_high_watermark = kNoOffset;  // it may have ignored an update that came while it was writing
      if (p.named_in_ == applied_) continue;
      p.named_in_ = applied_;
      named.push_back(&p);
      plan.named(p);
    }
  }
  return named;
}

void FetchSession::touch(SessionPartition& p) {
  plan.touch(p);
  if (wake_) wake_();
}

void FetchSession::note_rights(uint64_t version) {
  if (std::exchange(rights_version_, version) == version) return;
  for (auto& [key, partition] : partitions_) plan.touch(partition);
}

BrokerId replica_of(const wire::FetchRequest& request, int16_t version) {
  return version >= 15 ? request.replica_state.replica_id : request.replica_id;
}

FetchSessions::Opened FetchSessions::open(const wire::FetchRequest& request, int16_t version, MonoTime now,
                                          Random& random, const std::string& principal) {
  auto it = sessions_.find(request.session_id);
  if (it != sessions_.end() && it->second->principal_ != principal) it = sessions_.end();
  const bool by_id = version >= 13;
  const bool follower = replica_of(request, version) >= 0;
  if (request.session_epoch == 0 || request.session_epoch == -1) {
    if (it != sessions_.end()) sessions_.erase(it);
    int32_t id = 0;
    if (request.session_epoch == 0 && version >= 7 && !request.topics.empty() &&
        reserve(FetchSession(0, by_id, follower), request, now) &&
        (sessions_.size() < limits_.slots || evict_one(follower, now) || evict_for_share(principal))) {
      do {
        id = static_cast<int32_t>(random.next() & 0x7fffffff);
      } while (id == 0 || sessions_.count(id) > 0);
    }
    auto session = std::make_shared<FetchSession>(id, by_id, follower);
    session->principal_ = principal;
    session->created_ = session->used_ = now;
    if (id != 0) sessions_.emplace(id, session);
    return {ErrorCode::none, std::move(session), true};
  }
  if (it == sessions_.end()) return {ErrorCode::fetch_session_id_not_found, nullptr, false};
  FetchSession& session = *it->second;
  if (request.session_epoch != session.next_epoch_) return {ErrorCode::invalid_fetch_session_epoch, nullptr, false};
  if (session.by_id_ != by_id) return {ErrorCode::fetch_session_topic_id_error, nullptr, false};  // KIP-516
  session.used_ = now;
  if (!reserve(session, request, now)) {
    sessions_.erase(it);
    ++evictions_;
    return {ErrorCode::fetch_session_id_not_found, nullptr, false};
  }
  session.next_epoch_ = session.next_epoch_ == INT32_MAX ? 1 : session.next_epoch_ + 1;
  return {ErrorCode::none, it->second, false};
}

bool FetchSessions::reserve(const FetchSession& session, const wire::FetchRequest& request, MonoTime now) {
  auto fits = [&](size_t more) {
    if (more == 0 || (session.bytes_ + more) * limits_.slots <= limits_.bytes) return true;
    for (const auto& [id, other] : sessions_) more += other->bytes_;
    return more <= limits_.bytes;
  };
  size_t named = 0, added = 0;
  for (const auto& topic : request.topics) named += topic.partitions.size() * partition_bytes(topic.topic);
  if (fits(named)) return true;  // nearly always, which saves the lookups
  for (const auto& topic : request.topics) {
    for (const auto& asked : topic.partitions) {
      const bool known = session.partitions_.contains(session.key_of(topic, asked.partition));
      added += known ? 0 : partition_bytes(topic.topic);
    }
  }
  while (!fits(added)) {
    if (!evict_one(session.follower_, now)) return false;
  }
  return true;
}

bool FetchSessions::evict_for_share(const std::string& principal) {
  Shares consumers;
  for (const auto& [id, s] : sessions_) consumers.take(s->principal_, s->follower_ ? 0 : 1);
  const std::string* user = consumers.displaced_by(principal, limits_.slots);
  if (user == nullptr) return false;
  sessions_.erase(std::ranges::min_element(sessions_, {}, [&](const auto& entry) {
    const FetchSession& s = *entry.second;
    return std::pair(s.follower_ || s.principal_ != *user, s.used_);
  }));
  ++evictions_;
  return true;
}

bool FetchSessions::evict_one(bool follower, MonoTime now) {
  auto victim = sessions_.end();
  for (auto it = sessions_.begin(); it != sessions_.end(); ++it) {
    const FetchSession& s = *it->second;
    if (s.follower_ && !follower) continue;  // replication takes precedence over consumers
    const bool idle = now - s.used_ > limits_.min_idle;
    if (!idle && !(follower && !s.follower_)) continue;
    if (victim == sessions_.end() || s.used_ < victim->second->used_) victim = it;
  }
  if (victim == sessions_.end()) return false;
  sessions_.erase(victim);
  ++evictions_;
  return true;
}

}  // namespace weir::broker
