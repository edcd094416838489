#pragma once
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "base/wire/codec.h"
#include "base/wire/frame.h"
#include "base/wire/messages/create_acls.h"
#include "base/wire/messages/delete_acls.h"
#include "broker/net/peer_client.h"
#include "processor/monitor/alerting/alert_host.h"
#include "processor/monitor/results/job_results.h"
#include "processor/monitor/results/query_api.h"
#include "processor/monitor/results/window_api.h"
#include "tests/sim/loop_thread.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/sim_runtime.h"

namespace weir::processor::monitor {

/// Simulated nodes with an authorizer, jobs, queries and alerts. The nodes and "admin" are super users.
class OwnerWorld {
 public:
  using Op = auth::Operation;

  explicit OwnerWorld(int nodes = 1, uint64_t seed = 1)
      : world(seed),
        cluster(world, options(nodes)),
        machine_(world.add_node("client")),
        client_(std::make_unique<broker::PeerClient>(machine_.start_shard())) {
    diag::set_level(diag::Level::off);
    for (int i = 0; i < nodes; ++i) client_->set_endpoint(i + 1, {sim::SimCluster::host(i), sim::SimCluster::kPort});
    cluster.start_all();
    for (int i = 0; i < nodes; ++i) EXPECT_TRUE(world.run_until([&] { return cluster.node(i)->ready(); }, 60s));
    world.run_for(2s);
    for (const char* topic : {"metrics", "secret", "open"}) create(topic);
  }
  ~OwnerWorld() {
    machine_.kill();
    client_.reset();
    diag::set_level(diag::Level::info);
  }
  OwnerWorld(const OwnerWorld&) = delete;
  OwnerWorld& operator=(const OwnerWorld&) = delete;

  void create(const std::string& topic) {
    EXPECT_EQ(wait<ErrorCode>([&](auto done) { local().ensure_topic(topic, done); }), ErrorCode::none);
  }
  /// A name that begins with "weir:" or "kafka-" is one of the cluster's.
  void allow(const std::string& user, Op operation, const std::string& name,
             auth::Effect effect = auth::Effect::allow) {
    wire::CreateAclsRequest request;
    request.creations.push_back({type_of(name), name, static_cast<int8_t>(auth::Pattern::literal), "User:" + user, "*",
                                 static_cast<int8_t>(operation), static_cast<int8_t>(effect)});
    EXPECT_EQ(ask<wire::CreateAclsResponse>(request).results.at(0).error_code, 0);
  }
  void deny(const std::string& user, const std::string& name) { allow(user, Op::all, name, auth::Effect::deny); }
  void undo_denials() {
    wire::DeleteAclsRequest request;
    auto& filter = request.filters.emplace_back();
    filter.resource_type_filter = filter.pattern_type_filter = filter.operation = 1;  // any
    filter.resource_name_filter = filter.principal_filter = filter.host_filter = std::nullopt;
    filter.permission_type = static_cast<int8_t>(auth::Effect::deny);
    EXPECT_EQ(ask<wire::DeleteAclsResponse>(request).filter_results.at(0).error_code, 0);
  }
  /// Everything short of acting as a node.
  void allow_all(const std::string& user) {
    allow(user, Op::all, "*");
    allow(user, Op::describe, auth::kCluster);
    for (const std::string_view resource : auth::kOwnResources) allow(user, Op::alter, std::string(resource));
  }

  /// Without a user, the node itself asks.
  service::Reply call(const std::string& user, const std::string& method, const std::string& target,
                      const std::string& body = "") {
    const size_t mark = target.find('?');
    service::Request request{method, target.substr(0, mark), mark == std::string::npos ? "" : target.substr(mark + 1),
                             body, "application/json"};
    if (!user.empty()) request.rights = {local().authority, {"User:" + user, "10.0.0.1"}};
    return wait<service::Reply>([&](auto done) { local().routes.call(request, done); });
  }
  std::string get(const std::string& user, const std::string& target) { return call(user, "GET", target).body; }
  service::Reply submit(const std::string& user, const host::NewJob& job) {
    return call(user, "POST", "/v1/jobs", JsonWriter().value(job).take());
  }
  service::Reply select(const std::string& user, const std::string& sql) {
    return call(user, "GET", "/v1/query?sql=" + url_encoded(sql));
  }
  std::string promql(const std::string& user, const std::string& query) {
    return get(user, "/api/v1/query?query=" + url_encoded(query));
  }
  /// Whether the reply comes to have this part.
  testing::AssertionResult comes(const std::string& user, const std::string& target, const std::string& part) {
    for (int i = 0; i < 60; ++i, world.run_for(500ms))
      if (get(user, target).find(part) != std::string::npos) return testing::AssertionSuccess();
    return testing::AssertionFailure() << get(user, target);
  }

  void produce(const std::string& topic, const std::string& value) {
    wire::RecordBatchBuilder batch;
    batch.append(now(), std::nullopt, as_bytes(value));
    const auto partitions = local().partitions();
    EXPECT_TRUE(wait<Result<Offset>>([&](auto done) {
                  partitions->append(TopicPartition{topic, 0}, batch.build(), 30s, done);
                }).ok());
    partitions->close();
  }
  /// Two records, the second of which closes the window of the first.
  void produce_window(const std::string& topic, const std::string& key) {
    produce(topic, fmt::format(R"({{"ts":{},"k":"{}"}})", now() - 1000, key));
    produce(topic, fmt::format(R"({{"ts":{},"k":"later"}})", now()));
    world.run_for(2s);
  }
  WallMillis now() { return local().runtime.wall_now(); }
  /// The first node that serves.
  broker::LocalNode& local() {
    int i = 0;
    while (!cluster.up(i) || !cluster.node(i)->ready()) ++i;
    return cluster.local(i);
  }
  template <class T, class Start>
  T wait(const Start& start) {
    std::optional<T> result;
    start([&](T value) { result = std::move(value); });
    CHECK(world.run_until([&] { return result.has_value(); }, 60s), "a request has an end");
    return std::move(*result);
  }

  Monitor* monitor = nullptr;  // Belongs to the node that started last.
  std::vector<alert::Notification> sent;
  sim::SimWorld world;
  sim::SimCluster cluster;

 private:
  class Parts final : public service::Service, private NotificationSender {
   public:
    Parts(service::Node& node, std::vector<alert::Notification>& sent)
        : node_(node),
          sent_(sent),
          jobs_(node, thread_maker(), "", 0),
          selects_(node, jobs_, thread_maker()),
          monitor_(node, thread_maker()(), {{"metrics", "more_metrics", "__weir_metrics"}, {}, {}}),
          writer_(node, node.runtime, "metrics"),
          queries_(monitor_, selects_),
          alerts_(node, monitor_, writer_, *this) {
      jobs_.set_watcher(results_);
    }
    void add_routes(service::RouteTable& routes) override {
      add_window_routes(routes, node_.runtime, jobs_, selects_);
      for (Service* part : service::ServiceList{&jobs_, &selects_, &queries_, &alerts_}) part->add_routes(routes);
    }
    void start() override {
      jobs_.start();
      monitor_.start();
      alerts_.start();
    }
    void stop(std::function<void()> done) override { done(); }
    Monitor& monitor() { return monitor_; }

   private:
    JobThreads::Make thread_maker() const {
      return [&runtime = node_.runtime] { return std::make_unique<sim::LoopThread>(runtime); };
    }
    void send(alert::Notification n, std::function<void(alert::Outcome)> done) override {
      done({n.channel, n.id, ""});
      sent_.push_back(std::move(n));
    }
    void withdraw_all() override {}

    service::Node& node_;
    std::vector<alert::Notification>& sent_;
    host::JobHost jobs_;
    host::SelectHost selects_;
    Monitor monitor_;
    JobResults results_{node_, monitor_};
    MetricWriter writer_;
    QueryApi queries_;
    AlertHost alerts_;
  };

  sim::ClusterOptions options(int nodes) {
    sim::ClusterOptions o;
    o.nodes = nodes;
    o.config = {{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
                {"super.users", "User:ANONYMOUS;User:admin"},
                {"num.partitions", "1"}};
    o.services.emplace_back([this](broker::LocalNode& node) {
      auto parts = std::make_unique<Parts>(node, sent);
      monitor = &parts->monitor();
      return parts;
    });
    return o;
  }
  static int8_t type_of(const std::string& name) {
    const bool of_cluster = name.starts_with("weir:") || name.starts_with("kafka-");
    return static_cast<int8_t>(of_cluster ? auth::ResourceType::cluster : auth::ResourceType::topic);
  }
  template <class Response, class Request>
  Response ask(const Request& request) {
    const auto encode = [&](int32_t correlation) { return wire::encode_request(request, 3, correlation, "client"); };
    const auto body = wait<Result<Buffer>>([&](auto done) {
      client_->send(local().node_id(), replication::Lane::call, Request::kApiKey, 3, encode, 30s, done);
    });
    const Result<Response> response = body ? wire::decode<Response>(*body, 3) : Result<Response>(body.error());
    CHECK(response.ok(), "the node responds");
    world.run_for(200ms);  // every node has the change
    return *response;
  }

  sim::SimNode& machine_;
  std::unique_ptr<broker::PeerClient> client_;
};

}  // namespace weir::processor::monitor
