#pragma once
#include <functional>
#include <memory>
#include <set>

#include "base/io/runtime.h"
#include "base/util/lifetime.h"
#include "base/wire/messages/broker_heartbeat.h"
#include "replication/call.h"
#include "replication/controller/refusals.h"

namespace weir::replication {

/// Sends requests to the active controller, wherever it is: by a plain call if it is this node, otherwise through the
/// transport. A request that fails with NOT_CONTROLLER, or gets no response, is retried with the current leader until
/// its timeout. A change of leader triggers a retry at once. Heartbeats have a lane of their own, and only the newest
/// one is retried.
class ControllerChannel {
 public:
  ControllerChannel(io::Runtime& runtime, Transport& transport, BrokerId self, std::function<BrokerId()> leader)
      : runtime_(runtime), transport_(transport), self_(self), leader_(std::move(leader)) {}

  /// `local(request, reply)` serves it on this node. Errors: request_timed_out, limit_reached, truncated, malformed.
  template <class Response, class Request, class Local>
  void call(const Request& request, int16_t version, Duration timeout, Local local,
            std::function<void(Result<Response>)> done) {
    if (attempts_.size() >= kAttemptsMax) return done(Error(ErrorCode::limit_reached, "controller channel"));
    constexpr Lane kLane = Request::kApiKey == wire::BrokerHeartbeatRequest::kApiKey ? Lane::heartbeat
                                                                                     : Lane::controller;
    auto a = std::make_shared<Attempt>();
    if (kLane == Lane::heartbeat)
      if (const auto older = std::exchange(heartbeat_, a).lock()) older->superseded = true;
    a->deadline = runtime_.now() + timeout;
    a->order = next_order_++;
    a->timer = std::make_unique<io::Timer>([this, w = std::weak_ptr<Attempt>(a)] {
      if (auto a = w.lock()) run(*a);
    });
    auto keep = std::weak_ptr<Attempt>(a);
    auto finish = [this, keep, done](Result<Response> r) {
      auto a = keep.lock();
      if (!a || !attempts_.erase(a)) return;
      runtime_.defer([a] {});  // this call may come from its timer
      done(std::move(r));
    };
    auto judge = [this, keep, finish](uint64_t number, Result<Response> r) {
      auto a = keep.lock();
      if (!a || lifetime_.ended() || number != a->number) return;  // a later attempt has replaced it, or it is over
      a->in_flight = false;
      if (r && !is_misdirected(refusal_of(*r))) return finish(std::move(r));
      bool unreadable = !r && (r.code() == ErrorCode::truncated || r.code() == ErrorCode::malformed);
      if (unreadable) return finish(std::move(r));
      retry(*a);
    };
    a->expire = [finish] { finish(Error(ErrorCode::request_timed_out, "no answer from the active controller")); };
    a->start = [this, keep, request, version, local, judge](BrokerId to) {
      auto a = keep.lock();
      a->in_flight = true;
      uint64_t number = ++a->number;
      if (to == self_) return local(request, [judge, number](Response r) { judge(number, std::move(r)); });
      Duration patience = std::min(a->deadline - runtime_.now(), kTryTimeout);
      replication::call<Response>(
          transport_, to, kLane, request, version, patience,
          lifetime_.guard([judge, number](Result<Response> r) { judge(number, std::move(r)); }));
    };
    attempts_.insert(a);
    run(*a);
  }

  /// The leader changed, or this node's controller became active: retries what waits or was sent elsewhere.
  void leader_changed() {
    auto all = attempts_;
    for (const auto& a : all)
      if (!a->in_flight || a->to != leader_()) run(*a);
  }
  size_t pending() const { return attempts_.size(); }

 private:
  static constexpr size_t kAttemptsMax = 10'000;
  static constexpr Duration kTryTimeout{3'000'000'000};
  static constexpr Duration kRetryDelay{20'000'000};
  struct Attempt {
    MonoTime deadline;
    std::unique_ptr<io::Timer> timer;
    std::function<void(BrokerId)> start;
    std::function<void()> expire;
    BrokerId to = kNoBroker;
    bool in_flight = false;
    bool superseded = false;
    uint64_t number = 0;
    uint64_t order = 0;  // number of the call
  };
  struct InOrder {  // not by address: after a leader change, retries go out in the order of the calls
    bool operator()(const std::shared_ptr<Attempt>& a, const std::shared_ptr<Attempt>& b) const {
      return a->order < b->order;
    }
  };

  void run(Attempt& attempt) {
    Attempt& a = attempt;
    if (a.superseded || runtime_.now() >= a.deadline) return a.expire();
    a.to = leader_();
    a.number++;  // ignores the response to an earlier attempt
    a.in_flight = false;
    runtime_.arm(*a.timer, a.deadline);
    if (a.to == kNoBroker) return retry(a);
    a.start(a.to);
  }
  void retry(Attempt& a) { runtime_.arm(*a.timer, std::min(a.deadline, runtime_.now() + kRetryDelay)); }

  io::Runtime& runtime_;
  Transport& transport_;
  const BrokerId self_;
  const std::function<BrokerId()> leader_;
  std::set<std::shared_ptr<Attempt>, InOrder> attempts_;
  std::weak_ptr<Attempt> heartbeat_;  // the newest
  uint64_t next_order_ = 0;
  Lifetime lifetime_;
};

}  // namespace weir::replication
