#pragma once
#include <list>

#include "base/util/flatten.h"
#include "base/wire/frame.h"
#include "base/wire/messages/api_versions.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/list_offsets.h"
#include "base/wire/messages/metadata.h"
#include "base/wire/messages/sasl_authenticate.h"
#include "base/wire/messages/sasl_handshake.h"
#include "base/wire/record_batch.h"
#include "broker/net/frame_reader.h"
#include "tests/sim/sim_node.h"
#include "tests/sim/sim_runtime.h"

namespace weir::broker {

/// A Kafka of one node at kafka:9092, with the topic `t`, whose logs a test sets as it likes. It grants no sessions.
class ScriptedSource final : io::Acceptor {
 public:
  struct Log {
    BufferChain batches;
    Offset start = 0, end = 0;
    LeaderEpoch epoch = 0;
    ErrorCode error = ErrorCode::none;
    bool end_known = true;
    Offset epoch_end = kNoOffset;  // All earlier epochs end here.

    void add(Buffer batch) {
      wire::set_leader_epoch(batch.mutable_bytes(), epoch);
      end = wire::RecordBatchView::parse(batch)->end_offset();
      batches.push_back(std::move(batch));
    }
  };

  explicit ScriptedSource(sim::SimWorld& world) : machine(world.add_node("kafka")) { restart(); }
  ~ScriptedSource() override { machine.kill(); }
  void restart() {
    if (machine.running()) machine.kill();
    CHECK(machine.start_shard().net().listen({"kafka", 9092}, *this).ok(), "the port is free");
  }

  sim::SimNode& machine;
  std::vector<Log> logs{2};
  std::string cluster_id = "source", password = "secret";
  Uuid topic_id = Uuid::from_random(1, 2);
  std::map<int16_t, int16_t> versions{{1, 18}, {2, 11}, {3, 13}, {17, 1}, {18, 4}, {36, 2}};
  int32_t throttle_ms = 0;
  size_t fetches = 0, sent_bytes = 0;
  size_t more_brokers = 0;
  /// May change each whole response but that of ApiVersions.
  std::function<void(Bytes)> spoil;

 private:
  struct Peer : io::Completion {
    std::function<void(int32_t)> then;
    io::SocketId socket = -1;
    FrameReader frames{FrameLimits()};
    Buffer response;
    std::optional<io::Timer> timer;
  };

  void accepted(io::SocketId socket, const io::Endpoint&, const io::Endpoint&) override {
    Peer& peer = peers_.emplace_back();
    peer.socket = socket;
    peer.done = [](io::Completion& c, int32_t result) noexcept {
      if (result > 0) std::exchange(static_cast<Peer&>(c).then, nullptr)(result);
    };
    peer.timer.emplace([this, &peer] {
      peer.then = [this, &peer](int32_t) { serve(peer); };
      machine.shard(0).net().send(peer.socket, {peer.response.bytes()}, peer);
    });
    serve(peer);
  }

  void serve(Peer& peer) {
    if (const auto frame = peer.frames.next().value()) {
      wait_ = 0ms;
      respond<wire::ApiVersionsRequest, wire::MetadataRequest, wire::ListOffsetsRequest, wire::FetchRequest,
              wire::SaslHandshakeRequest, wire::SaslAuthenticateRequest>(*wire::parse_request(*frame), peer);
      if (spoil && wire::parse_request(*frame)->header.api_key != wire::ApiVersionsRequest::kApiKey)
        spoil(peer.response.mutable_bytes());
      return machine.shard(0).arm_in(*peer.timer, wait_);
    }
    peer.then = [this, &peer](int32_t bytes) {
      peer.frames.received(static_cast<size_t>(bytes));
      serve(peer);
    };
    machine.shard(0).net().recv(peer.socket, peer.frames.space(), peer);
  }

  template <class Request, class... Others>
  void respond(const wire::ParsedRequest& request, Peer& peer) {
    const auto& [key, version, correlation, client] = request.header;
    CHECK(version <= versions.at(key) && client == "weir-mirror", "the copier is an ordinary client", key, version);
    if (key == Request::kApiKey)
      peer.response = flatten(
          wire::encode_response(answer(*wire::decode<Request>(request.body, version)), version, correlation));
    else if constexpr (sizeof...(Others) > 0)
      respond<Others...>(request, peer);
  }

  wire::ApiVersionsResponse answer(const wire::ApiVersionsRequest&) const {
    wire::ApiVersionsResponse response;
    for (const auto& [key, version] : versions) response.api_keys.push_back({key, 0, version});
    return response;
  }
  static wire::SaslHandshakeResponse answer(const wire::SaslHandshakeRequest&) { return {}; }
  wire::SaslAuthenticateResponse answer(const wire::SaslAuthenticateRequest& request) const {
    if (as_string(request.auth_bytes).ends_with(password)) return {};
    return {.error_code = static_cast<int16_t>(ErrorCode::sasl_authentication_failed)};
  }

  wire::MetadataResponse answer(const wire::MetadataRequest&) const {
    wire::MetadataResponse response{
        .brokers = {{1, "kafka", 9092}}, .cluster_id = cluster_id, .topics = {{0, "t", topic_id}}};
    response.brokers.insert(response.brokers.end(), more_brokers, {2, "kafka", 9092});
    for (PartitionId p = 0; const Log& log : logs) response.topics[0].partitions.push_back({0, p++, 1, log.epoch});
    return response;
  }

  wire::ListOffsetsResponse answer(const wire::ListOffsetsRequest& request) const {
    wire::ListOffsetsResponse response{.topics = {{"t"}}};
    for (const auto& asked : request.topics.at(0).partitions) {
      const Log& log = logs.at(asked.partition_index);
      const auto error = static_cast<int16_t>(log.end_known ? ErrorCode::none : ErrorCode::offset_not_available);
      response.topics[0].partitions.push_back(
          {asked.partition_index, error, -1, asked.timestamp == -1 ? log.end : log.start});
    }
    return response;
  }

  wire::FetchResponse answer(const wire::FetchRequest& request) {
    // It grants no session, but a spoiled response may have.
    if (request.session_epoch > 0) return {.error_code = static_cast<int16_t>(ErrorCode::fetch_session_id_not_found)};
    wire::FetchResponse response{.throttle_time_ms = throttle_ms, .responses = {{"t", topic_id}}};
    int64_t room = request.max_bytes;
    for (const auto& asked : request.topics.at(0).partitions) {
      const Log& log = logs.at(asked.partition);
      ErrorCode error = log.error;
      if (asked.fetch_offset < log.start || asked.fetch_offset > log.end) error = ErrorCode::offset_out_of_range;
      if (asked.current_leader_epoch >= 0 && asked.current_leader_epoch != log.epoch)
        error = ErrorCode::fenced_leader_epoch;
      auto& data = response.responses[0].partitions.emplace_back();
      data = {asked.partition, static_cast<int16_t>(error), log.end, -1, log.start};
      if (asked.last_fetched_epoch >= 0 && asked.last_fetched_epoch < log.epoch)
        data.diverging_epoch.end_offset = log.epoch_end;
      data.records.emplace();
      for (const Buffer& batch : log.batches) {
        if (error != ErrorCode::none || throttle_ms > 0 || room <= 0) break;
        if (wire::RecordBatchView::parse(batch)->end_offset() <= asked.fetch_offset) continue;
        data.records->push_back(room == request.max_bytes ? batch
                                                          : batch.slice(0, std::min<size_t>(room, batch.size())));
        room -= std::ssize(data.records->back());
      }
    }
    ++fetches;
    sent_bytes += request.max_bytes - room;
    if (room == request.max_bytes) wait_ = request.max_wait_ms * 1ms;
    return response;
  }

  std::list<Peer> peers_;
  Duration wait_{0};
};

}  // namespace weir::broker
