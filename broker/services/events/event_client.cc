#include "broker/services/events/event_client.h"

#include "base/util/contain.h"
#include "base/util/murmur2.h"
#include "broker/context/event_service.h"
#include "replication/call.h"

namespace weir::broker {
namespace {

constexpr Duration kGiveUpAfter = std::chrono::seconds(10);
constexpr Duration kWaitForTopic = std::chrono::milliseconds(300);  // that another node has just created
constexpr Duration kPause = std::chrono::milliseconds(50);

bool may_retry_event(ErrorCode code) {
  if (code == ErrorCode::broker_not_available) return true;  // a leader that stops is about to have a successor
  return error_is_retriable(code) && code != ErrorCode::limit_reached;
}

}  // namespace

struct EventClient::Call {
  wire::WeirEventsRequest request;
  Done done;
  std::optional<PartitionId> partition;
  MonoTime began;
  std::unique_ptr<io::Timer> timer;  // between two attempts
};

void EventClient::call(wire::WeirEventsRequest request, Done done, std::optional<PartitionId> partition) {
  auto call = std::make_shared<Call>();
  call->request = std::move(request);
  call->done = std::move(done);
  call->partition = partition;
  call->began = node_.runtime.now();
  calls_.insert(call);
  attempt(call);
}

void EventClient::stop() { calls_.clear(); }

void EventClient::attempt(const std::shared_ptr<Call>& call) {
  const Status sent = contain("events", [&] { return send(call), Status(); });
  if (!sent) answered(call, sent.error());
}

void EventClient::send(const std::shared_ptr<Call>& call) {
  wire::WeirEventsRequest& request = call->request;
  const auto* topic = node_.image().topic(request.topic);
  if (!topic || topic->partitions.empty())
    return answered(call, Error(ErrorCode::unknown_topic_or_partition, "events",
                                "there is no topic " + request.topic + "; create it with `weir topic create`"));
  request.topic_id = topic->id;
  const auto of_key = weir::partition_of_key(as_bytes(request.key), topic->partitions.size());
  request.partition = call->partition.value_or(static_cast<PartitionId>(of_key));
  const replication::PartitionImage* placed = topic->partition(request.partition);
  const BrokerId leader = placed ? placed->leader : kNoBroker;
  auto take = [this, weak = std::weak_ptr(call)](Result<wire::WeirEventsResponse> response) {
    if (const auto open = weak.lock()) answered(open, std::move(response));
  };
  if (leader == kNoBroker) return take(ErrorCode::leader_not_available);
  if (leader != node_.node_id())
    return replication::call<wire::WeirEventsResponse>(node_.peers, leader, replication::Lane::append, request, 0,
                                                       kGiveUpAfter, std::move(take));
  if (!node_.events) return take(ErrorCode::broker_not_available);
  node_.events->handle(request, std::move(take));
}

void EventClient::answered(const std::shared_ptr<Call>& call, Result<wire::WeirEventsResponse> response) {
  if (!calls_.contains(call)) return;
  const auto code = response ? static_cast<ErrorCode>(response->error_code) : response.code();
  const MonoTime deadline = call->began + (lacks(call->request.topic) ? kWaitForTopic : kGiveUpAfter);
  if (may_retry_event(code) && node_.runtime.now() + kPause < deadline) {
    call->timer = std::make_unique<io::Timer>([this, weak = std::weak_ptr(call)] {
      if (const auto open = weak.lock()) attempt(open);
    });
    return node_.runtime.arm_in(*call->timer, kPause);
  }
  calls_.erase(call);
  if (response && code != ErrorCode::none && code != ErrorCode::invalid_update_version)
    response = Error(code, "events", response->error);
  call->done(std::move(response));
}

}  // namespace weir::broker
