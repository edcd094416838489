#pragma once
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/io/backends/make_runtime.h"
#include "base/io/runtime_threads.h"
#include "base/io/thread_runtime.h"
#include "base/text/diag.h"
#include "base/util/clock.h"
#include "base/wire/frame.h"
#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/produce.h"
#include "base/wire/record_batch.h"
#include "broker/net/peer_client.h"
#include "broker/node.h"
#include "broker/setup/log_dir.h"

namespace weir::broker {

/// Nodes with real sockets, files and network threads. They share one event loop, which is the test's thread.
/// Node 1 is the only controller.
class RealCluster {
 public:
  static constexpr const char* kTopic = "orders";
  static constexpr uint16_t kPort = 19592, kControllerPort = 19593;
  struct Options {
    int nodes = 1, network_threads = 0;
    io::IoChoice io = io::IoChoice::auto_;
    std::string protocol = "PLAINTEXT";
    config::Values settings{};
  };

  explicit RealCluster(Options options) : options_(std::move(options)), loop_(runtime()) {
    diag::set_level(diag::Level::off);
    for (BrokerId id = 1; id <= options_.nodes; ++id) open(id);
    running_ = io::run_on_threads(network_);
    for (const auto& node : nodes_) CHECK(node->start([] {}).ok(), "the node starts");
    run_until([&] { return std::ranges::all_of(nodes_, [](const auto& node) { return node->ready(); }); });
  }
  ~RealCluster() {
    for (BrokerId id = options_.nodes; id > 0; --id) {
      bool stopped = false;
      node(id).stop([&](const Status&) { stopped = true; });
      run_until([&] { return stopped; });
    }
    running_.clear();
    nodes_.clear();
    std::filesystem::remove_all(dir_);
    diag::set_level(diag::Level::info);
  }
  RealCluster(const RealCluster&) = delete;
  RealCluster& operator=(const RealCluster&) = delete;

  /// Each process has addresses of its own, so tests can run side by side.
  static std::string host(BrokerId id) {
    return fmt::format("127.{}.{}.{}", 1 + ::getpid() / 256 % 250, ::getpid() % 256, id);
  }
  io::Runtime& loop() { return *loop_; }
  Node& node(BrokerId id) { return *nodes_[static_cast<size_t>(id - 1)]; }

  template <class Condition>
  void run_until(const Condition& condition) {
    for (const MonoTime limit = mono_clock() + 240s; !condition();) {
      CHECK(mono_clock() < limit, "the cluster does not get that far");
      static_cast<io::ThreadRuntime&>(*loop_).turn(10ms);
    }
  }

  template <class Response, class Request>
  static void send(PeerClient& client, const Request& request, int16_t version,
                   std::function<void(Result<Response>)> done) {
    const auto encode = [&](int32_t id) { return wire::encode_request(request, version, id, "producer-1"); };
    client.send(1, replication::Lane::append, Request::kApiKey, version, encode, 120s,
                [version, done = std::move(done)](Result<Buffer> body) {
                  done(body ? wire::decode<Response>(*body, version) : Result<Response>(body.error()));
                });
  }
  template <class Response, class Request>
  Response call(PeerClient& client, const Request& request, int16_t version) {
    std::optional<Result<Response>> response;
    send<Response>(client, request, version, [&](Result<Response> got) { response = std::move(got); });
    run_until([&] { return response.has_value(); });
    CHECK(response->ok(), "a request has failed", response->ok() ? "" : response->error().message());
    return std::move(**response);
  }

  /// Creates kTopic with one partition, which node 1 leads and all nodes have.
  void create_topic(PeerClient& client) {
    wire::CreateTopicsRequest request;
    request.timeout_ms = 120'000;
    auto& topic = request.topics.emplace_back();
    topic.name = kTopic;
    topic.num_partitions = topic.replication_factor = -1;
    auto& replicas = topic.assignments.emplace_back().broker_ids;
    for (BrokerId id = 1; id <= options_.nodes; ++id) replicas.push_back(id);
    const auto created = [&] {
      const auto code = call<wire::CreateTopicsResponse>(client, request, 7).topics.at(0).error_code;
      return code == 0 || static_cast<ErrorCode>(code) == ErrorCode::topic_already_exists;
    };
    run_until(created);
    run_until([&] { return replica(1) && replica(1)->leads(); });
  }
  replication::Partition* replica(BrokerId id) { return node(id).services().replicas.find({kTopic, 0}); }

  static wire::ProduceRequest produce_request(const std::string& value) {
    wire::RecordBatchBuilder batch;
    batch.append(wall_clock_ms(), std::nullopt, as_bytes(value));
    wire::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = 120'000;
    request.topic_data.emplace_back().name = kTopic;
    request.topic_data[0].partition_data.push_back({0, BufferChain{batch.build()}});
    return request;
  }
  /// For one batch.
  static wire::FetchRequest fetch_request(Offset from) {
    wire::FetchRequest request;
    request.max_wait_ms = 500;
    request.min_bytes = 1;
    request.topics.emplace_back().topic = kTopic;
    auto& partition = request.topics[0].partitions.emplace_back();
    partition.fetch_offset = from;
    partition.partition_max_bytes = 1;
    return request;
  }

 private:
  std::unique_ptr<io::Runtime> runtime() const {
    std::string why;
    return std::move(io::make_runtime(options_.io, why).value());
  }

  void open(BrokerId id) {
    NodeOptions node{.cluster_id = "cmVhbC1jbHVzdGVyLXRlcw", .log_dir = fmt::format("{}/{}", dir_, id)};
    config::Values values = options_.settings;
    node.voters = {{1, {}, {host(1), kControllerPort}}};
    const std::string controller = fmt::format(",CONTROLLER://{}:{}", host(1), kControllerPort);
    values.merge(config::Values{
        {"node.id", std::to_string(id)},
        {"process.roles", id == 1 ? "broker,controller" : "broker"},
        {"controller.quorum.voters", fmt::format("1@{}:{}", host(1), kControllerPort)},
        {"listeners", fmt::format("CLIENT://{}:{}{}", host(id), kPort, id == 1 ? controller : "")},
        {"inter.broker.listener.name", "CLIENT"},
        {"controller.listener.names", "CONTROLLER"},
        {"listener.security.protocol.map", "CONTROLLER:PLAINTEXT,CLIENT:" + options_.protocol},
        {"log.dirs", node.log_dir},
        {"broker.session.timeout.ms", "240000"},  // a sanitizer on a busy machine must not move the leader
        {"replica.lag.time.max.ms", "240000"},
        {"weir.free.bytes.floor", "0"},
        {"weir.journal.bytes", "8388608"}});
    config::Warnings warnings;
    node.config = config::make_broker_config(values, warnings).value();
    node.directory_id = Uuid::from_random(1, static_cast<uint64_t>(id));
    CHECK(format_log_dir(loop_->disk(), node.log_dir, {node.cluster_id, id, node.directory_id}, {}).ok(), "format");
    for (int i = 0; i < options_.network_threads; ++i)
      node.network_runtimes.push_back(network_.emplace_back(runtime()).get());
    nodes_.push_back(std::move(Node::open(*loop_, std::move(node)).value()));
  }

  static std::string new_dir() {
    std::string dir = testing::TempDir() + "weir-real-XXXXXX";
    CHECK(::mkdtemp(dir.data()) != nullptr, "a folder for the logs");
    return dir;
  }

  const Options options_;
  const std::string dir_ = new_dir();
  std::unique_ptr<io::Runtime> loop_;
  io::Runtimes network_;
  std::vector<std::unique_ptr<Node>> nodes_;
  std::vector<std::jthread> running_;
};

}  // namespace weir::broker
