#pragma once
#include <memory>
#include <optional>
#include <string>
#include <type_traits>

#include "broker/api/handlers.h"
#include "broker/security/throttles/throttles.h"

namespace weir::broker {

/// What one request of a client costs, and the delay that follows from it. It lasts until the response is sent.
class Bill {
 public:
  explicit Bill(const ApiRequest& request);

  /// While one exists, time counts as request time.
  class Work {
   public:
    explicit Work(Bill& bill);
    ~Work();
    Work(const Work&) = delete;
    Work& operator=(const Work&) = delete;

   private:
    Bill& bill_;
    bool outermost_;
  };

  Standing charge(auth::Quota quota, double amount);
  /// The response will name the longest of these delays. The connection is muted from now on, because further requests
  /// would otherwise be taken while this one waits for its replicas.
  void delay(auth::Quota quota, Duration delay);
  /// Gives the response's throttle_time_ms, and mutes the connection for that long (KIP-219).
  int32_t settle();

  const ApiRequest request;
  bool delays_for_time = true;  // false: request time is charged, but does not delay this response

 private:
  void charge_time();

  Throttles& throttles_;
  const std::string user_;
  std::optional<MonoTime> working_since_;
  Duration delay_{0}, time_delay_{0};
  auth::Quota cause_ = auth::Quota::none;
};
using BillPtr = std::shared_ptr<Bill>;

/// The rules of single APIs. They may change the request and wrap `reply`. False: they have responded.
bool limit(const BillPtr& bill, wire::FetchRequest& body, Reply<wire::FetchResponse>& reply);
bool limit(const BillPtr& bill, wire::ShareFetchRequest& body, Reply<wire::ShareFetchResponse>& reply);
bool limit(const BillPtr& bill, wire::CreateTopicsRequest& body, Reply<wire::CreateTopicsResponse>& reply);
bool limit(const BillPtr& bill, wire::DeleteTopicsRequest& body, Reply<wire::DeleteTopicsResponse>& reply);
bool limit(const BillPtr& bill, wire::CreatePartitionsRequest& body, Reply<wire::CreatePartitionsResponse>& reply);
bool limit(const BillPtr& bill, wire::MetadataRequest& body, Reply<wire::MetadataResponse>& reply);

/// Charges a request to its client's quotas. dispatch.cc keeps one from the decoding until the handler returns. It does
/// nothing for other nodes, before the login, and while no quota is set.
template <auth::Quota kQuota>
class Metering {
 public:
  explicit Metering(const ApiRequest& request) {
    if (kQuota == auth::Quota::none || !request.node.throttles->any()) return;
    if (request.from_peer || !request.connection->session.authenticated) return;
    bill_ = std::make_shared<Bill>(request);
    work_.emplace(*bill_);
  }

  /// Before the guard, so that denied requests are throttled, too.
  template <class Request, class Response>
  void open(const Request& body, size_t bytes, Reply<Response>& reply) {
    if (!bill_) return;
    if constexpr (kQuota == auth::Quota::produce) {
      bill_->delay(kQuota, bill_->charge(kQuota, static_cast<double>(bytes)).delay);
      bill_->delays_for_time = body.acks != 0;  // as in Kafka
    }
    reply = [bill = bill_, send = std::move(reply)](Response response) {
      const Bill::Work work(*bill);
      [[maybe_unused]] const int32_t throttle_time_ms = bill->settle();
      if constexpr (requires { response.throttle_time_ms; }) response.throttle_time_ms = throttle_time_ms;
      send(std::move(response));
    };
  }

  /// After the guard, so that only what is allowed is limited. False: it has responded.
  template <class Request, class Response>
  bool admit([[maybe_unused]] Request& body, [[maybe_unused]] Reply<Response>& reply) {
    if constexpr (kQuota == auth::Quota::fetch || kQuota == auth::Quota::mutation ||
                  std::is_same_v<Request, wire::MetadataRequest>)
      return !bill_ || limit(bill_, body, reply);
    return true;
  }

 private:
  BillPtr bill_;
  std::optional<Bill::Work> work_;
};

}  // namespace weir::broker
