#include "broker/coordinators/share/share_sessions.h"

#include "base/cluster/copy_mark.h"
#include "base/util/shares.h"

namespace weir::broker {

Result<ShareSessions::SessionPtr> ShareSessions::step(const std::string& group, const std::string& member,
                                                      int32_t epoch, const ConnectionPtr& connection) {
  const auto it = sessions_.find({group, member});
  const std::string& principal = connection->session.identity.principal;
  if (it != sessions_.end() && it->second->principal != principal) return ErrorCode::share_session_not_found;
  if (epoch == kOpenShareSession) {
    if (it == sessions_.end() && !make_room(principal))
      return Error(ErrorCode::share_session_limit_reached, "share session",
                   "This node has group.share.max.share.sessions sessions already.");
    auto session = std::make_shared<ShareSession>(
        ShareSession{.group = group, .member = member, .principal = principal, .connection = connection});
    if (it != sessions_.end()) {
      // The member may have missed a response, so what it held is delivered again.
      session->shares = it->second->shares;
      close(SessionPtr(it->second));
      for (const auto& [tp, share] : session->shares) share->verify();
    }
    return sessions_[{group, member}] = session;
  }
  if (it == sessions_.end()) return ErrorCode::share_session_not_found;
  ShareSession& session = *it->second;
  if (epoch != kCloseShareSession && epoch != session.epoch) return ErrorCode::invalid_share_session_epoch;
  session.epoch = session.epoch == INT32_MAX ? 1 : session.epoch + 1;
  session.connection = connection;
  return it->second;
}

bool ShareSessions::make_room(const std::string& principal) {
  const auto limit = static_cast<size_t>(node_->config.group_share_max_share_sessions);
  if (sessions_.size() < limit) return true;
  const auto user_of = [](const auto& entry) -> const std::string& { return entry.second->principal; };
  const Shares shares = Shares::of(sessions_, user_of);
  const std::string* user = shares.displaced_by(principal, limit);
  if (user != nullptr) close(SessionPtr(std::ranges::find(sessions_, *user, user_of)->second));
  return user != nullptr;
}

void ShareSessions::close(const SessionPtr& session) {
  if (std::exchange(session->closed, true)) return;
  sessions_.erase({session->group, session->member});
  for (const auto& [tp, share] : std::exchange(session->shares, {})) share->release_all(session->member);
}

Result<std::shared_ptr<LedShare>> ShareSessions::share_of(ShareSession& session, const TopicIdPartition& tp) {
  const replication::TopicImage* topic = node_->image().topic(tp.topic_id);
  if (!topic) return ErrorCode::unknown_topic_id;
  if (static_cast<size_t>(tp.partition) >= topic->partitions.size()) return ErrorCode::unknown_topic_or_partition;
  replication::Partition* partition = node_->replicas.find(tp.topic_id, tp.partition);
  if (!partition || partition->check_leader_epoch(kNoLeaderEpoch, true) != ErrorCode::none)
    return ErrorCode::not_leader_or_follower;
  // The restore has yet to set the group's start offset.
  if (partition->copy_mark().starts_with(kRestoreMark)) return ErrorCode::not_leader_or_follower;
  // The client learns of a refusal. Otherwise its request would try again and again while it waits.
  if (const auto held = session.shares.find(tp); held != session.shares.end() && held->second->refused())
    return session.shares.extract(held).mapped()->failure();
  const ShareKey key{session.group, tp};
  std::shared_ptr<LedShare> share = shares_[key].lock();
  if (!share || share->failure() != ErrorCode::none) {
    shares_[key] = share = std::make_shared<LedShare>(*node_, key, *partition);
    share->start();
    if (share->refused()) return share->failure();
  } else if (!session.shares.contains(tp)) {
    share->verify();
  }
  share->read_config();
  return session.shares[tp] = share;
}

void ShareSessions::tick() {
  std::vector<SessionPtr> ended;
  for (const auto& [key, session] : sessions_) {
    const ConnectionPtr connection = session->connection.lock();
    if (!connection || connection->closed()) ended.push_back(session);
    std::erase_if(session->shares, [](const auto& entry) { return entry.second->failure() != ErrorCode::none; });
  }
  for (const SessionPtr& session : ended) close(session);
  std::erase_if(shares_, [](const auto& entry) { return entry.second.expired(); });
  for (const auto& [key, weak] : shares_)
    if (const auto share = weak.lock()) share->tick();
}

void ShareSessions::add_findings(service::Findings& findings) const {
  std::string_view reported;  // one for each group
  for (const auto& [key, weak] : shares_) {
    const auto share = key.group == reported ? nullptr : weak.lock();
    if (auto found = share ? share->letter_problem() : std::nullopt) {
      findings.found.push_back(std::move(*found));
      reported = key.group;
    }
  }
}

void ShareSessions::add_metrics(metrics::Exposition& out) const {
  letters_->add_metrics(out);
  std::map<std::string_view, int64_t> archiving;
  for (const auto& [key, weak] : shares_)
    if (const auto share = weak.lock()) archiving[key.group] += share->archiving();
  for (const auto& [group, records] : archiving) out.add(metrics::Metric::group_archiving, records, {group});
}

void ShareSessions::check_invariants() const {
  for (const auto& [key, session] : sessions_) CHECK(!session->closed, "a closed session is kept", session->member);
  for (const auto& [key, weak] : shares_)
    if (const auto share = weak.lock()) share->check_invariants();
}

}  // namespace weir::broker
