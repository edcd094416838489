#include "broker/api/metering.h"

#include <algorithm>

#include "broker/diagnosis/refusals/client_table.h"
#include "broker/fetch/fetch_handler.h"

namespace weir::broker {
namespace {

QuotaClient quota_client(const std::string& user, const ApiRequest& request) {
  return {user, request.header.client_id ? std::string_view(*request.header.client_id) : ""};
}

/// Limits a fetch to what is left of the quota, and charges the records of its response. The first batch passes
/// whatever its size (KAFKA-9677), and the next fetch pays for it. False: the client is over a quota already.
template <class Request, class Response>
bool limit_fetch(const BillPtr& bill, Request& body, Reply<Response>& reply) {
  const Standing bytes = bill->charge(auth::Quota::fetch, 0);
  const Duration for_time = bill->charge(auth::Quota::time, 0).delay;
  bill->delays_for_time = false;  // a response has records or a delay, never both
  bill->delay(auth::Quota::fetch, bytes.delay);
  bill->delay(auth::Quota::time, for_time);
  if (bytes.delay > Duration{0} || for_time > Duration{0}) return false;
  if (bytes.room < body.max_bytes) {
    body.max_bytes = std::min(body.max_bytes, static_cast<int32_t>(std::max(bytes.room, 1.0)));
    body.min_bytes = std::min(body.min_bytes, body.max_bytes);
  }
  reply = [bill, send = std::move(reply)](Response response) {
    size_t size = 0;
    for (const auto& topic : response.responses) {
      for (const auto& partition : topic.partitions) size += partition.records ? chain_size(*partition.records) : 0;
    }
    bill->charge(auth::Quota::fetch, static_cast<double>(size));
    send(std::move(response));
  };
  return true;
}

}  // namespace

Bill::Bill(const ApiRequest& request)
    : request(request), throttles_(*request.node.throttles), user_(request.connection->session.identity.name()) {}

Bill::Work::Work(Bill& bill) : bill_(bill), outermost_(!bill.working_since_) {
  if (outermost_ && bill_.throttles_.has(auth::Quota::time)) bill_.working_since_ = bill_.throttles_.read_clock();
}

Bill::Work::~Work() {
  if (!outermost_) return;
  bill_.charge_time();
  bill_.working_since_.reset();
}

void Bill::charge_time() {
  if (!working_since_) return;
  time_delay_ = throttles_.charge_time(quota_client(user_, request), *working_since_).delay;
  working_since_ = throttles_.read_clock();
}

Standing Bill::charge(auth::Quota quota, double amount) {
  return throttles_.charge(quota, quota_client(user_, request), amount, request.node.runtime.now());
}

void Bill::delay(auth::Quota quota, Duration delay) {
  if (delay <= delay_) return;
  delay_ = delay;
  cause_ = quota;
  request.connection->mute_until(request.node.runtime.now() + delay);
}

int32_t Bill::settle() {
  charge_time();
  if (delays_for_time) delay(auth::Quota::time, time_delay_);
  if (delay_ == Duration{0}) return 0;
  throttles_.note(cause_, delay_);
  request.node.clients->refused(request.connection->session.client.get(),
                                quota_refusal(wire::find_api(request.header.api_key)->name, quota_key(cause_), delay_),
                                request.node.runtime.now());
  request.connection->mute_until(request.node.runtime.now() + delay_);
  return static_cast<int32_t>(delay_ / 1ms);
}

/// A throttled fetch still passes through its session, which so stays in step with the client.
bool limit(const BillPtr& bill, wire::FetchRequest& body, Reply<wire::FetchResponse>& reply) {
  if (limit_fetch(bill, body, reply)) return true;
  body.max_bytes = kFetchNoRecords;
  body.max_wait_ms = 0;
  return true;
}

/// A throttled share fetch acquires nothing; its acknowledgements take effect.
bool limit(const BillPtr& bill, wire::ShareFetchRequest& body, Reply<wire::ShareFetchResponse>& reply) {
  if (!limit_fetch(bill, body, reply)) body.max_records = 0;
  return true;
}

}  // namespace weir::broker
