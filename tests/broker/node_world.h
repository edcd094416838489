#pragma once
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/text/diag.h"
#include "base/wire/frame.h"
#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/delete_topics.h"
#include "base/wire/messages/incremental_alter_configs.h"
#include "base/wire/messages/produce.h"
#include "base/wire/record_batch.h"
#include "broker/net/peer_client.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/sim_runtime.h"

namespace weir::broker {

using Settings = std::map<std::string, std::string>;

inline int16_t number(ErrorCode code) { return static_cast<int16_t>(code); }

/// A node as it is shipped (or more of them, for what takes followers), on simulated time, and a client that sends the
/// node `target` whatever the wire protocol can say.
class NodeWorld {
 public:
  /// As `target`: the controller listener of the first node.
  static constexpr BrokerId kFirstController = 1000;
  static constexpr uint64_t kEventsPerCheck = 64;
  using MakeServices = decltype(sim::ClusterOptions::services);

  explicit NodeWorld(Settings config = {}, int nodes = 1, int controllers = 0, const MakeServices& services = {})
      : world(1, {.jitter = false}),
        cluster(world, options(std::move(config), nodes, controllers, services)),
        machine_(world.add_node("client")) {
    diag::set_level(diag::Level::off);
    world.after_each_event([this] {
      if (world.events() % kEventsPerCheck == 0) cluster.check_services();
    });
    peers_ = std::make_unique<PeerClient>(machine_.start_shard());
    for (int i = 0; i < nodes; ++i) peers_->set_endpoint(i + 1, {sim::SimCluster::host(i), sim::SimCluster::kPort});
    peers_->set_endpoint(kFirstController, {sim::SimCluster::host(0), sim::SimCluster::kControllerPort});
    start();
  }
  ~NodeWorld() {
    machine_.kill();
    peers_.reset();
    diag::set_level(diag::Level::info);
  }

  /// Does not wait. Each lane is a connection of its own.
  template <class Response, class Request>
  void send(const Request& request, int16_t version, replication::Lane on_lane,
            std::function<void(Result<Response>)> done) {
    peers_->send(
        target, on_lane, Request::kApiKey, version,
        [request, version, id = client_id](int32_t correlation) {
          return wire::encode_request(request, version, correlation, id);
        },
        30s,
        [version, done = std::move(done)](Result<Buffer> body) {
          done(body ? wire::decode<Response>(*body, version) : Result<Response>(body.error()));
        });
  }
  /// The answer, or why there is none: the node closed the connection.
  template <class Response, class Request>
  Result<Response> ask(const Request& request, int16_t version) {
    std::optional<Result<Response>> answer;
    send<Response>(request, version, lane, [&](Result<Response> r) { answer = std::move(r); });
    CHECK(world.run_until([&] { return answer.has_value(); }), "a request has an end", Request::kApiKey);
    return std::move(*answer);
  }
  /// Whether the node responds to the frame that `encode` makes for a correlation id.
  bool responds(int16_t api_key, int16_t version, std::function<BufferChain(int32_t)> encode) {
    std::optional<bool> responded;
    peers_->send(target, lane, api_key, version, std::move(encode), 60s,
                 [&](const Result<Buffer>& body) { responded = body.ok(); });
    CHECK(world.run_until([&] { return responded.has_value(); }), "a request has an end", api_key);
    return *responded;
  }
  template <class Response, class Request>
  Response call(const Request& request, int16_t version) {
    Result<Response> answer = ask<Response>(request, version);
    EXPECT_TRUE(answer.ok()) << "API " << Request::kApiKey << " v" << version << ": " << answer.error().message();
    return answer ? std::move(*answer) : Response{};
  }

  /// Makes a topic whose partitions are led when this returns. Gives the error code.
  int16_t create(const std::string& name, int32_t partitions = 1, const Settings& configs = {}) {
    wire::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    // The first node leads, and all have a replica.
    std::vector<BrokerId> all;
    for (BrokerId id = 1; id <= cluster.brokers(); ++id) all.push_back(id);
    for (PartitionId p = 0; p < partitions; ++p) topic.assignments.push_back({p, all});
    topic.num_partitions = topic.replication_factor = -1;
    for (const auto& [key, value] : configs) topic.configs.push_back({key, value});
    const auto answer = call<wire::CreateTopicsResponse>(request, 7).topics.at(0);
    if (answer.error_code == 0) {
      EXPECT_TRUE(world.run_until([&] {
        replication::Partition* last = node().services().replicas.find({name, partitions - 1});
        return last && last->leads();
      }));
    }
    return answer.error_code;
  }
  int16_t remove(const std::string& topic) {
    wire::DeleteTopicsRequest request;
    request.topics.push_back({topic, {}});
    return call<wire::DeleteTopicsResponse>(request, 6).responses.at(0).error_code;
  }
  /// Appends `count` records with a key to partition 0; gives the error code.
  int16_t produce(const std::string& topic, int count = 1, int16_t acks = -1) {
    wire::RecordBatchBuilder batch;
    const std::vector<uint8_t> text{'x'};
    for (int i = 0; i < count; ++i) batch.append(node_wall_now(), ConstBytes(text), ConstBytes(text));
    return produce(topic, batch.build(), acks).error_code;
  }
  wire::ProduceResponse::PartitionProduceResponse produce(const std::string& topic, Buffer batch, int16_t acks = -1) {
    wire::ProduceRequest request;
    request.acks = acks;
    request.timeout_ms = 5000;
    auto& data = request.topic_data.emplace_back();
    data.name = topic;
    data.partition_data.push_back({0, BufferChain{std::move(batch)}});
    return call<wire::ProduceResponse>(request, 9).responses.at(0).partition_responses.at(0);
  }
  /// Sets configs of a topic, a node or a group; gives the error code.
  int16_t configure(replication::ConfigType type, const std::string& name, const Settings& configs) {
    wire::IncrementalAlterConfigsRequest request;
    request.resources.push_back({static_cast<int8_t>(type), name, {}});
    for (const auto& [key, value] : configs) request.resources[0].configs.push_back({key, 0, value});
    const int16_t code = call<wire::IncrementalAlterConfigsResponse>(request, 1).responses.at(0).error_code;
    world.run_for(100ms);  // every node has the change
    return code;
  }
  Uuid id_of(const std::string& topic) { return node().services().image().topic(topic)->id; }

  Node& node() { return *cluster.node(0); }
  WallMillis node_wall_now() { return cluster.machine(0).wall(); }
  /// kill -9 and a new process on the same disk.
  void restart() {
    cluster.kill(0);
    start();
    world.run_for(1s);  // the client hears that its connections are gone
  }

  sim::SimWorld world;
  sim::SimCluster cluster;
  BrokerId target = 1;
  replication::Lane lane = replication::Lane::controller;  // of the requests that wait for their response
  std::string client_id = "client";

 private:
  void start() {
    cluster.start_all();
    auto all_ready = [this] {
      for (int i = 0; i < cluster.size(); ++i) {
        if (!cluster.node(i)->ready()) return false;
      }
      return true;
    };
    CHECK(world.run_until(all_ready), "the nodes serve clients", cluster.start_error());
  }
  static sim::ClusterOptions options(Settings config, int nodes, int controllers, const MakeServices& services) {
    config.emplace("offsets.topic.num.partitions", "1");
    sim::ClusterOptions all{
        .nodes = nodes, .config = std::move(config), .controllers = controllers, .services = services};
    for (int i = 0; i < nodes && all.config.contains("replica.selector.class"); ++i)
      all.machine_config[i]["broker.rack"] = "rack" + std::to_string(i + 1);
    return all;
  }

  sim::SimNode& machine_;
  std::unique_ptr<PeerClient> peers_;
};

}  // namespace weir::broker
