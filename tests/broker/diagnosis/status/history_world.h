#pragma once
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/text/diag.h"
#include "broker/context/topic_creator.h"
#include "broker/diagnosis/history/audit_log.h"
#include "broker/diagnosis/history/history.h"
#include "tests/base/service/any_permission.h"
#include "tests/sim/sim_cluster.h"

namespace weir::broker {

/// Simulated nodes with a history, an audit log, jobs that a test invents, and routes that only count their calls.
class HistoryWorld {
 public:
  explicit HistoryWorld(int nodes = 3, uint64_t seed = 1, bool stored = true)
      : world(seed),
        cluster(world, {.nodes = nodes,
                        .config = {{"auto.create.topics.enable", "false"}},
                        .services = {[this, stored](LocalNode& n) {
                                       auto made = std::make_unique<History>(n, sources_, stored);
                                       histories[n.node_id() - 1] = made.get();
                                       return made;
                                     },
                                     [this, stored](LocalNode& n) {
                                       add_actions(n.routes);
                                       auto made = std::make_unique<AuditLog>(n, stored);
                                       audits[n.node_id() - 1] = made.get();
                                       return made;
                                     }}}) {
    diag::set_level(diag::Level::off);
    cluster.start_all();
    for (int i = 0; i < nodes; ++i) await_ready(i);
  }
  ~HistoryWorld() { diag::set_level(diag::Level::info); }

  void await_ready(int i) {
    EXPECT_TRUE(world.run_until([&] { return cluster.node(i)->ready(); }));
  }
  /// The response arrives in what is returned.
  std::shared_ptr<std::optional<service::Reply>> send(int i, service::Request request) {
    const auto reply = std::make_shared<std::optional<service::Reply>>();
    LocalNode& node = cluster.local(i);
    node.runtime.post([&node, reply, request = std::move(request)] {
      node.routes.call(request, [reply](service::Reply r) { *reply = std::move(r); });
    });
    return reply;
  }
  service::Reply call(int i, service::Request request) {
    const auto reply = send(i, std::move(request));
    EXPECT_TRUE(world.run_until([&] { return reply->has_value(); }));
    return reply->value_or(service::Reply{0});
  }
  std::string get(int i, const std::string& path, const std::string& query = "") {
    return call(i, {"GET", path, query}).body;
  }
  void create(int i, const std::string& topic) {
    const auto done = std::make_shared<bool>();
    LocalNode& node = cluster.local(i);
    node.runtime.post([&node, topic, done] { node.ensure_topic(topic, [done](ErrorCode) { *done = true; }); });
    EXPECT_TRUE(world.run_until([&] { return *done; }));
  }
  /// The machine that leads the topic, as machine `i` sees it.
  int leader(const std::string& topic, int i = 0) { return cluster.local(i).leader({topic, 0}) - 1; }

  static size_t count(const std::string& text, const std::string& part) {
    size_t found = 0;
    for (size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++found;
    return found;
  }

  struct Jobs final : service::Service {
    void stop(std::function<void()> done) override { done(); }
    void add_jobs(service::JobsView& view) override { view.jobs = all; }
    std::vector<service::JobView> all;
  } jobs;
  std::map<int, History*> histories;
  std::map<int, AuditLog*> audits;
  int actions_begun = 0;

 private:
  void add_actions(service::RouteTable& routes) {
    routes.add(
        {"POST", "/v1/*", service::kAnyWrite, [this](const service::Request& request, const service::Respond& respond) {
           ++actions_begun;
           if (request.path == "/v1/throws") throw std::logic_error("a bug");
           if (request.path == "/v1/refused") return respond(service::error_reply(409, "taken", "hunter2"));
           if (request.path != "/v1/endless") respond({});
         }});
  }
  const service::ServiceList sources_{&jobs};

 public:
  sim::SimWorld world;
  sim::SimCluster cluster;
};

}  // namespace weir::broker
