#include <algorithm>

#include "base/cluster/own_topics.h"
#include "broker/api/handlers.h"
#include "broker/context/topic_settings.h"
#include "broker/coordinators/group/heartbeat.h"
#include "broker/coordinators/share/share_sessions.h"

/// ShareFetch and ShareAcknowledge (KIP-932).
namespace weir::broker {
namespace {

using wire::ShareFetchResponse;

constexpr size_t kPartitionBytesMax = 1 << 20;
constexpr size_t kSessionPartitionsMax = 100'000;

/// One request from its acknowledgements to its response. A ShareAcknowledge is one that fetches nothing.
class ShareRequest : public std::enable_shared_from_this<ShareRequest> {
 public:
  ShareRequest(ApiRequest request, ShareSessions::SessionPtr session, Reply<ShareFetchResponse> reply)
      : request_(std::move(request)), session_(std::move(session)), reply_(std::move(reply)) {}

  template <class Topics>
  void acknowledge(const Topics& topics, bool may_renew) {
    Assignment seen;  // each acknowledgement takes a pass over the records in flight
    for (const auto& topic : topics) {
      for (const auto& p : topic.partitions) {
        std::vector<AcknowledgementBatch> batches;
        bool renews = false;
        for (const auto& b : p.acknowledgement_batches) {
          batches.push_back({b.first_offset, b.last_offset, b.acknowledge_types});
          renews = renews || std::ranges::count(b.acknowledge_types, static_cast<int8_t>(Acknowledgement::renew)) > 0;
        }
        const TopicIdPartition tp{topic.topic_id, p.partition_index};
        if (!batches.empty()) acknowledge(tp, batches, (renews && !may_renew) || !seen.insert(tp).second);
      }
    }
  }

  /// Waits for records in the session's partitions, up to the request's limits.
  void fetch(const wire::ShareFetchRequest& body) {
    claim_ = {session_->member, body.max_records, body.share_acquire_mode == 1, body.batch_size};
    bytes_left_ = static_cast<size_t>(std::clamp(body.max_bytes, 0, request_.node.config.fetch_max_bytes));
    bytes_wanted_ = std::min(bytes_left_, static_cast<size_t>(std::max(body.min_bytes, 0)));
    partitions_.assign(session_->partitions.begin(), session_->partitions.end());
    if (body.share_session_epoch == kOpenShareSession)
      for (const TopicIdPartition& tp : partitions_) result(tp);
    if (partitions_.empty() || body.max_records <= 0 || body.max_bytes <= 0) return;
    std::ranges::rotate(partitions_,
                        partitions_.begin() + static_cast<ptrdiff_t>(session_->turn++ % partitions_.size()));
    ++open_;
    fetching_ = true;
    waiting_ = request_.node.share_sessions.keep(shared_from_this());
    // Limited, because nothing else ends the wait if the connection closes.
    request_.node.runtime.arm_in(timer_, std::chrono::milliseconds(std::clamp(body.max_wait_ms, 0, 30'000)));
    look();
  }

  /// Call it last.
  void seal() { done(); }

 private:
  ShareFetchResponse::PartitionData& result(const TopicIdPartition& tp) { return results_[tp]; }

  /// Every use of a partition begins here, so a right that is revoked ends also in a session.
  Result<std::shared_ptr<LedShare>> share_of(const TopicIdPartition& tp) {
    const auto* topic = request_.image().topic(tp.topic_id);
    if (topic && (!request_.unlimited() || withholds_logins(request_)))
      TRY(request_.rights().require(auth::Operation::read, auth::ResourceType::topic, topic->name));
    if (topic && is_secret_topic(topic->name) && is_stranger(request_))
      return Error(ErrorCode::topic_authorization_failed, "topic", kOwnTopicDenial);
    return request_.node.share_sessions.share_of(*session_, tp);
  }

  void acknowledge(const TopicIdPartition& tp, const std::vector<AcknowledgementBatch>& batches, bool refused) {
    ++open_;
    auto acknowledged = [self = shared_from_this(), tp](ErrorCode code) {
      if (int16_t& error = self->result(tp).acknowledge_error_code; error == 0) error = wire_code(code);
      self->done();
    };
    const auto share = refused ? ErrorCode::invalid_request : share_of(tp);
    share ? (*share)->acknowledge(session_->member, batches, acknowledged) : acknowledged(share.code());
  }

  void look() {
    if (!fetching_) return;
    again_ = looking_;
    if (std::exchange(looking_, true)) return;
    next_ = 0;
    try_partitions();
  }

  /// Tries one partition after the other. A read from the disk interrupts it.
  void try_partitions() {
    while (next_ < partitions_.size() && claim_.records_max > 0 && bytes_left_ > 0 && !abandoned()) {
      const TopicIdPartition tp = partitions_[next_++];
      const auto share = share_of(tp);
      if (!share || (*share)->failure() != ErrorCode::none) {
        take(tp, share ? (*share)->failure() : share.code());
      } else if (!(*share)->has_records()) {
        if (watched_.insert(tp).second) (*share)->wait(weak_from_this(), [this, tp] { watched_.erase(tp), look(); });
      } else if (ends_.contains(tp) && (*share)->next_offset() < ends_[tp]) {
        due_ = true;  // released records cannot follow later ones in the same response
      } else {
        read_pending_ = inside_read_ = true;
        (*share)->acquire(claim_, std::min(bytes_left_, kPartitionBytesMax),
                          [self = shared_from_this(), tp](Result<LedShare::Acquired> acquired) {
                            self->take(tp, std::move(acquired));
                            self->read_pending_ = false;
                            if (!self->inside_read_) self->try_partitions();
                          });
        inside_read_ = false;
        if (read_pending_) return;
      }
    }
    looking_ = false;
    if (due_ || abandoned()) return end_fetch();
    if (!again_) return;
    request_.node.runtime.post([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->look();
    });
  }

  void take(const TopicIdPartition& tp, Result<LedShare::Acquired> acquired) {
    if (acquired && acquired->ranges.empty()) return void(again_ = true);
    ShareFetchResponse::PartitionData& out = result(tp);
    if (!acquired) {
      if (out.acquired_records.empty()) out.error_code = wire_code(acquired.code());  // else the next fetch gets it
      return void(due_ = true);
    }
    for (const AcquiredRange& range : acquired->ranges) {
      out.acquired_records.push_back({range.first, range.last, range.delivery_count});
      claim_.records_max -= range.last - range.first + 1;
    }
    const size_t bytes = chain_size(acquired->batches);
    bytes_left_ -= std::min(bytes_left_, bytes);
    bytes_wanted_ -= std::min(bytes_wanted_, bytes);
    if (!out.records) out.records.emplace();
    for (Buffer& batch : acquired->batches) out.records->push_back(std::move(batch));
    ends_[tp] = acquired->end_offset;
    if (bytes_wanted_ == 0 || claim_.records_max <= 0) return void(due_ = true);
    again_ = true;
    // The locks are running, and the member needs most of their time.
    const MonoTime latest = request_.node.runtime.now() + std::chrono::milliseconds(lock_duration_ms() / 10);
    if (timer_.armed() && latest < timer_.due()) request_.node.runtime.arm(timer_, latest);
  }

  int32_t lock_duration_ms() const {
    return config::make_group_config(layers_of_group(request_.image(), request_.node.config, session_->group))
        .share_record_lock_duration_ms;
  }

  /// Records that were acquired now would only wait for their locks to run out.
  bool abandoned() const { return session_->closed || request_.connection->client_left(); }

  void end_fetch() {
    const auto self = shared_from_this();
    fetching_ = false;
    request_.node.runtime.disarm(timer_);
    request_.node.share_sessions.drop(waiting_);
    done();
  }

  void done() {
    if (--open_ > 0) return;
    ShareFetchResponse response;
    response.acquisition_lock_timeout_ms = lock_duration_ms();
    for (auto& [tp, data] : results_) {
      data.partition_index = tp.partition;
      if (!data.records) data.records.emplace();
      name_leader(tp, data, response);
      if (response.responses.empty() || response.responses.back().topic_id != tp.topic_id)
        response.responses.push_back({tp.topic_id, {}});
      response.responses.back().partitions.push_back(std::move(data));
    }
    reply_(std::move(response));
  }

  /// KIP-951.
  void name_leader(const TopicIdPartition& tp, ShareFetchResponse::PartitionData& data,
                   ShareFetchResponse& response) const {
    const int16_t moved = wire_code(ErrorCode::not_leader_or_follower);
    if (data.error_code != moved && data.acknowledge_error_code != moved) return;
    data.current_leader = {kNoBroker, kNoLeaderEpoch};
    const replication::TopicImage* topic = request_.image().topic(tp.topic_id);
    const replication::PartitionImage* partition = topic ? request_.image().partition({topic->name, tp.partition})
                                                         : nullptr;
    const auto endpoint = partition && partition->leader != request_.node.node_id()
                              ? endpoint_for(request_, partition->leader)
                              : std::nullopt;
    if (!endpoint) return;
    data.current_leader = {partition->leader, partition->leader_epoch};
    if (std::ranges::count(response.node_endpoints, partition->leader, &ShareFetchResponse::NodeEndpoint::node_id) == 0)
      response.node_endpoints.push_back(
          {partition->leader, endpoint->host, endpoint->port, request_.image().broker(partition->leader)->rack});
  }

  const ApiRequest request_;
  const ShareSessions::SessionPtr session_;
  const Reply<ShareFetchResponse> reply_;
  std::map<TopicIdPartition, ShareFetchResponse::PartitionData> results_;
  size_t open_ = 1;

  SharePartition::Claim claim_;
  size_t bytes_left_ = 0, bytes_wanted_ = 0;  // of max_bytes and min_bytes
  std::map<TopicIdPartition, Offset> ends_;   // of the batches in the response
  std::vector<TopicIdPartition> partitions_;
  Assignment watched_;
  size_t next_ = 0;
  ShareSessions::Kept waiting_;
  io::Timer timer_{[this] {
    due_ = true;
    if (!looking_) end_fetch();
  }};
  bool fetching_ = false, looking_ = false, read_pending_ = false, inside_read_ = false;
  bool again_ = false;  // something has changed during this look
  bool due_ = false;    // there is something to send, or the wait is over
};

template <class Request>
Result<ShareSessions::SessionPtr> session_of(const ApiRequest& request, const Request& body) {
  TRY(check_feature(request.node, "share.version"));
  const std::string group = body.group_id.value_or(""), member = body.member_id.value_or("");
  if (group.empty() || group.size() > kKeyBytesMax || member.empty() || member.size() > kMemberIdBytesMax)
    return Error(ErrorCode::invalid_request, "share session", "The group id or the member id is not valid.");
  if (body.share_session_epoch == kOpenShareSession) {
    if (std::is_same_v<Request, wire::ShareAcknowledgeRequest>) return ErrorCode::invalid_share_session_epoch;
    for (const auto& topic : body.topics)
      for (const auto& p : topic.partitions)
        if (!p.acknowledgement_batches.empty())
          return Error(ErrorCode::invalid_request, "share session",
                       "The first request of a session cannot acknowledge records.");
  }
  return request.node.share_sessions.step(group, member, body.share_session_epoch, request.connection);
}

wire::ShareAcknowledgeResponse acknowledgements_of(const ShareFetchResponse& from) {
  wire::ShareAcknowledgeResponse response{.acquisition_lock_timeout_ms = from.acquisition_lock_timeout_ms};
  for (const auto& topic : from.responses) {
    response.responses.push_back({topic.topic_id, {}});
    for (const auto& p : topic.partitions)
      response.responses.back().partitions.push_back({p.partition_index,
                                                      p.acknowledge_error_code,
                                                      std::nullopt,
                                                      {p.current_leader.leader_id, p.current_leader.leader_epoch}});
  }
  for (const auto& n : from.node_endpoints) response.node_endpoints.push_back({n.node_id, n.host, n.port, n.rack});
  return response;
}

}  // namespace

WEIR_API(ShareFetch, share_fetch) {
  if (body.is_renew_ack &&
      (body.max_bytes != 0 || body.min_bytes != 0 || body.max_records != 0 || body.max_wait_ms != 0))
    return reply(error_response<ShareFetchResponse>(
        {ErrorCode::invalid_request, "share fetch", "A request that renews locks cannot fetch records."}));
  const auto session = session_of(request, body);
  if (!session) return reply(error_response<ShareFetchResponse>(session.error()));
  Assignment& partitions = (*session)->partitions;
  for (const auto& topic : body.topics)
    for (const auto& p : topic.partitions)
      if (partitions.size() < kSessionPartitionsMax) partitions.insert({topic.topic_id, p.partition_index});
  for (const TopicIdPartition& tp : assignment_of(body.forgotten_topics_data)) partitions.erase(tp);
  const auto op = std::make_shared<ShareRequest>(request, *session, std::move(reply));
  op->acknowledge(body.topics, body.is_renew_ack);
  body.share_session_epoch == kCloseShareSession ? request.node.share_sessions.close(*session) : op->fetch(body);
  op->seal();
}

WEIR_API(ShareAcknowledge, share_acknowledge) {
  const auto session = session_of(request, body);
  if (!session) return reply(error_response<wire::ShareAcknowledgeResponse>(session.error()));
  const auto op = std::make_shared<ShareRequest>(
      request, *session, [reply = std::move(reply)](const ShareFetchResponse& r) { reply(acknowledgements_of(r)); });
  op->acknowledge(body.topics, body.is_renew_ack);
  if (body.share_session_epoch == kCloseShareSession) request.node.share_sessions.close(*session);
  op->seal();
}

}  // namespace weir::broker
