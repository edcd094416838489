#pragma once
#include <algorithm>
#include <map>

#include "base/wire/frame.h"
#include "broker/net/peer_client.h"
#include "broker/services/mirror/copier.h"

namespace weir::broker {

/// The kind of trouble that an error of the source or of a SourceLine means.
CopyTrouble trouble_of(ErrorCode code);

/// One connection to a node of the source. It first negotiates versions and checks the cluster's id. It never connects
/// again, because another cluster may have taken the address by then.
class SourceLine {
 public:
  /// Calls `opened` or `broken` later, and `broken` at most once. Neither may destroy the line.
  SourceLine(io::Runtime& runtime, const CopySource& source, const io::Endpoint& at, std::function<void()> opened,
             std::function<void(CopyTrouble, const std::string&)> broken);

  const io::Endpoint& endpoint() const { return at_; }
  bool broken() const { return lifetime_.ended(); }
  /// Whether it is open, and waits for no response.
  bool free() const { return !broken() && !waiting_; }
  /// When the last request was made.
  MonoTime asked_at() const { return asked_at_; }
  /// For how long it has been waiting for any part of a response.
  Duration silence() const { return waiting_ ? runtime_.now() - std::max(asked_at_, heard_at_) : Duration{0}; }
  /// See Transport::request_bytes().
  int32_t request_bytes(int32_t wanted) { return peer_.request_bytes(0, replication::Lane::fetch, wanted); }
  /// Until when the source's quotas want no further request (KIP-219).
  MonoTime throttled_until() const { return throttled_until_; }

  /// Uses the highest version that both sides know. If the request fails, the line breaks and `done` is not called.
  template <class Response, class Request>
  void ask(const Request& request, Duration timeout, std::function<void(Response&)> done,
           int16_t version_max = Request::kMaxVersion) {
    const int16_t version = std::min(version_max, versions_[Request::kApiKey]);
    waiting_ = true;
    asked_at_ = runtime_.now();
    peer_.send(
        0, replication::Lane::fetch, Request::kApiKey, version,
        [&](int32_t correlation) { return wire::encode_request(request, version, correlation, kClientId); }, timeout,
        lifetime_.guard([this, version, done = std::move(done)](const Result<Buffer>& body) {
          auto response = body ? wire::decode<Response>(*body, version) : Result<Response>(body.error());
          if (!response) return fail(response.error());
          waiting_ = false;
          throttled_until_ = runtime_.now() + std::clamp(response->throttle_time_ms, 0, kThrottleMaxMs) * 1ms;
          done(*response);
        }));
  }
  void fail(const Error& error);

  static constexpr Duration kQuickTimeout = 10s;

 private:
  static constexpr const char* kClientId = "weir-mirror";
  static constexpr int32_t kThrottleMaxMs = 300'000;
  void check_cluster();

  io::Runtime& runtime_;
  const io::Endpoint at_;
  const std::string cluster_id_;
  const std::function<void()> opened_;
  const std::function<void(CopyTrouble, const std::string&)> broken_;
  PeerClient peer_;
  std::map<int16_t, int16_t> versions_;  // the source's highest, by API key
  bool waiting_ = false;
  MonoTime asked_at_, heard_at_, throttled_until_;
  Lifetime lifetime_;
};

}  // namespace weir::broker
