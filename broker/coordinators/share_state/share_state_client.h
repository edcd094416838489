#pragma once
#include <functional>

#include "broker/context/delayed_tasks.h"
#include "broker/context/topic_creator.h"
#include "broker/coordinators/share_state/share_coordinator.h"
#include "replication/call.h"

namespace weir::broker {

/// Sends requests about one share-partition to its coordinator, on this node or another, and retries them while that is
/// being created, moved or loaded. Lives on the shard's thread.
class ShareStateClient {
 public:
  explicit ShareStateClient(io::Runtime& runtime) : tasks_(runtime) {}
  void attach(Services& node) { node_ = &node; }

  /// `done` gets the response's only partition. Errors: the coordinator's; coordinator_not_available after kPatience.
  template <class Response, class Request>
  void call(const ShareKey& key, typename Request::PartitionData partition,
            std::function<void(Result<typename Response::PartitionResult>)> done) {
    partition.partition = key.tp.partition;
    Request request{key.group, {{key.tp.topic_id, {std::move(partition)}}}};
    attempt<Response>(key.to_string(), std::move(request), node_->runtime.now() + kPatience, std::move(done));
  }

 private:
  static constexpr Duration kPatience = std::chrono::seconds(10), kBackOff = std::chrono::milliseconds(50);

  template <class Response, class Request, class Done>
  void attempt(const std::string& key, Request request, MonoTime deadline, Done done) {
    auto answered = [=, this](Result<Response> r) {
      if (r && r->results.size() == 1 && r->results[0].partitions.size() == 1) {
        auto& result = r->results[0].partitions[0];
        const auto code = static_cast<ErrorCode>(result.error_code);
        if (code == ErrorCode::none) return done(std::move(result));
        if (code == ErrorCode::fenced_leader_epoch || code == ErrorCode::fenced_state_epoch ||
            code == ErrorCode::invalid_request)
          return done(code);
      }
      if (!node_->image().topic(request.topics[0].topic_id)) return done(ErrorCode::unknown_topic_id);
      if (node_->runtime.now() >= deadline) return done(ErrorCode::coordinator_not_available);
      tasks_.after(kBackOff, [=, this] { attempt<Response>(key, request, deadline, done); });
    };
    const BrokerId coordinator = coordinator_of(node_->image(), kShareStateTopic, key);
    if (!node_->image().topic(kShareStateTopic))
      node_->topics.ensure(kShareStateTopic, [answered](ErrorCode) { answered(ErrorCode::coordinator_not_available); });
    else if (coordinator == kNoBroker)
      answered(ErrorCode::coordinator_not_available);
    else if (coordinator == node_->node_id())
      node_->share_states.handle(request, answered);
    else
      replication::call<Response>(node_->peers, coordinator, replication::Lane::share_state, request,
                                  Request::kMaxVersion, std::chrono::seconds(3), answered);
  }

  Services* node_ = nullptr;
  DelayedTasks tasks_;
};

}  // namespace weir::broker
