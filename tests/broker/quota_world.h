#pragma once
#include "base/wire/messages/alter_client_quotas.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/weir_act_for.h"
#include "broker/security/throttles/throttles.h"
#include "tests/broker/node_world.h"

namespace weir::broker {

inline const auth::QuotaEntity kEveryUser{{auth::kUserEntity, std::nullopt}};

/// Without a value, it removes the quota.
inline void set_quota(NodeWorld& w, const auth::QuotaEntity& entity, const char* key, std::optional<double> value) {
  wire::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (const auto& [type, name] : entity) entry.entity.push_back({type, name});
  entry.ops.push_back({key, value.value_or(0), !value});
  EXPECT_EQ(w.call<wire::AlterClientQuotasResponse>(request, 1).entries.at(0).error_code, 0);
  w.world.run_for(100ms);
}

/// A client on a machine of its own, whose name is its address. It ignores throttle times.
class QuotaCaller {
 public:
  QuotaCaller(NodeWorld& w, const std::string& address, std::string client_id, int node = 0)
      : w_(w), machine_(w.world.add_node(address)), id_(std::move(client_id)) {
    peers_ = std::make_unique<PeerClient>(machine_.start_shard());
    peers_->set_endpoint(1, {sim::SimCluster::host(node), sim::SimCluster::kPort});
  }
  ~QuotaCaller() {
    machine_.kill();
    peers_.reset();
  }

  template <class Response, class Request>
  Result<Response> ask(const Request& request, int16_t version) {
    std::optional<Result<Response>> answer;
    const MonoTime began = w_.world.now();
    peers_->send(
        1, static_cast<replication::Lane>(connection), Request::kApiKey, version,
        [&](int32_t correlation) { return wire::encode_request(request, version, correlation, id_); }, 300s,
        [&](const Result<Buffer>& body) {
          answer = body ? wire::decode<Response>(*body, version) : Result<Response>(body.error());
        });
    while (!answer) w_.world.run_for(1ms);
    took = w_.world.now() - began;
    return std::move(*answer);
  }
  template <class Response, class Request>
  Response call(const Request& request, int16_t version) {
    Result<Response> answer = ask<Response>(request, version);
    EXPECT_TRUE(answer.ok()) << "API " << Request::kApiKey;
    return answer ? std::move(*answer) : Response{};
  }

  void become(const std::string& user) {
    call<wire::WeirActForResponse>(wire::WeirActForRequest{"User:" + user, "h"}, 0);
  }

  /// One record of this size for the topic "t".
  wire::ProduceRequest produce_request(size_t bytes, int16_t acks = -1) {
    wire::RecordBatchBuilder batch;
    const std::vector<uint8_t> value(bytes, 'x');
    batch.append(w_.node_wall_now(), std::nullopt, ConstBytes(value));
    wire::ProduceRequest request;
    request.acks = acks;
    request.timeout_ms = 5000;
    request.topic_data.emplace_back().name = "t";
    request.topic_data[0].partition_data.push_back({0, BufferChain{batch.build()}});
    return request;
  }
  /// Gives the throttle time.
  int32_t produce(size_t bytes) {
    const auto response = call<wire::ProduceResponse>(produce_request(bytes), 9);
    EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code, 0);
    return response.throttle_time_ms;
  }
  /// The connection is of no further use: PeerClient waits for a response.
  void produce_without_acks(size_t bytes) {
    peers_->send(
        1, static_cast<replication::Lane>(connection), wire::ProduceRequest::kApiKey, 9,
        [request = produce_request(bytes, 0), this](int32_t n) { return wire::encode_request(request, 9, n, id_); },
        300s, [](const Result<Buffer>&) {});
  }

  uint8_t connection = 0;  // which of its connections it uses
  Duration took{0};        // the last request

 private:
  NodeWorld& w_;
  sim::SimNode& machine_;
  std::string id_;
  std::unique_ptr<PeerClient> peers_;
};

}  // namespace weir::broker
