#include "broker/services/registry/schema_registry.h"

#include <cstdlib>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/json_fields.h"
#include "base/text/json_text.h"
#include "tests/broker/node_world.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/sim_net.h"

namespace weir::broker::registry {
namespace {

NodeWorld::MakeServices with_registry() {
  return {[](LocalNode& node) { return std::make_unique<SchemaRegistry>(node); }};
}

std::string numbered_schema(int n) { return fmt::format(R"({{"type":"fixed","name":"F","size":{}}})", n); }

service::Request registration_of(int n) {
  return {"POST", fmt::format("/subjects/s{}/versions", n), "", "{\"schema\":" + json_text(numbered_schema(n)) + "}",
          "application/json"};
}

service::Reply reply_of(sim::SimCluster& cluster, int machine, const service::Request& request) {
  service::Reply reply{0};
  cluster.local(machine).routes.call(request, [&](service::Reply r) { reply = std::move(r); });
  CHECK(cluster.world().run_until([&] { return reply.status != 0; }), "a request has an end");
  return reply;
}

TEST(SchemaRegistry, OnlyTheRegistryMakesAndWritesItsTopic) {
  NodeWorld w({}, 1, 0, with_registry());
  w.world.run_for(2s);
  EXPECT_EQ(reply_of(w.cluster, 0, {"GET", "/schemas/ids/1"}).status, 404);
  EXPECT_FALSE(w.cluster.local(0).topic(kSchemasTopic));
  EXPECT_EQ(reply_of(w.cluster, 0, registration_of(1)).body, R"({"id":1})");
  EXPECT_EQ(w.produce(kSchemasTopic), number(ErrorCode::invalid_topic_exception));
  for (const char* how : {"", "permanent=true"})
    EXPECT_EQ(reply_of(w.cluster, 0, {"DELETE", "/subjects/s1", how}).body, "[1]");
  EXPECT_EQ(reply_of(w.cluster, 0, {"GET", "/schemas/ids/1"}).status, 404);
  w.restart();
  EXPECT_EQ(reply_of(w.cluster, 0, registration_of(1)).body, R"({"id":2})");
}

TEST(SchemaRegistry, ANodeThatIsCutOffServesWhatItKnowsAndDeniesNothing) {
  NodeWorld w({}, 3, 0, with_registry());
  // The first one misses the topic's creation, and the second one leads it.
  for (const int n : {1, 2}) {
    w.world.run_for(15s);
    const int alone = n == 1 ? 0 : w.cluster.local(0).leader({kSchemasTopic, 0}) - 1;
    w.world.network().isolate({static_cast<uint32_t>(alone)});
    w.world.run_for(15s);
    EXPECT_EQ(reply_of(w.cluster, (alone + 1) % 3, registration_of(n)).status, 200);
    EXPECT_EQ(reply_of(w.cluster, alone, {"GET", fmt::format("/schemas/ids/{}", n)}).status, 503);
    EXPECT_EQ(reply_of(w.cluster, alone, {"GET", "/subjects/s1/versions/latest"}).status, 503);
    EXPECT_EQ(reply_of(w.cluster, alone, registration_of(9)).status, 503);
    for (const char* path : {"/schemas/ids/1", "/subjects/s1/versions/1"})
      EXPECT_EQ(reply_of(w.cluster, alone, {"GET", path}).status, n == 1 ? 503 : 200);
    w.world.network().heal_all();
  }
}

TEST(SchemaRegistry, AllNodesAgreeAfterAnUncleanElection) {
  for (const int later : {1, 3}) {  // the new log is shorter or longer than the old one
    NodeWorld w({}, 2, 1, with_registry());
    wire::CreateTopicsRequest request;
    request.topics.push_back({kSchemasTopic,
                              -1,
                              -1,
                              {{0, {1, 2}}},
                              {{"min.insync.replicas", "1"}, {"unclean.leader.election.enable", "true"}}});
    ASSERT_EQ(w.call<wire::CreateTopicsResponse>(request, 7).topics.at(0).error_code, 0);
    w.world.run_for(2s);
    for (const int leader : {0, 1}) {
      w.world.network().isolate({static_cast<uint32_t>(1 - leader)});
      w.world.run_for(40s);
      for (int n = 1; n <= (leader == 0 ? 2 : later); ++n)
        ASSERT_EQ(reply_of(w.cluster, leader, registration_of(10 * leader + n)).status, 200);
      w.world.run_for(1s);
      w.world.network().heal_all();
    }
    w.world.run_for(20s);
    for (const int machine : {0, 1})
      EXPECT_EQ(reply_of(w.cluster, machine, {"GET", "/schemas/ids/1/schema"}).body, numbered_schema(11)) << machine;
  }
}

/// Registers on all nodes at once. It reads each acknowledged schema on all of them, or deletes it for good.
class RegistryChecker {
 public:
  explicit RegistryChecker(sim::SimCluster& cluster) : cluster_(cluster) {}

  void step() {
    for (int i = 0; i < cluster_.size(); ++i) {
      const int n = ++last_;
      send(i, registration_of(n), [this, n](const service::Reply& reply) { on_registered(n, reply); });
    }
  }
  void check_all() {
    EXPECT_GT(ids_.size(), 5u);
    for (int i = 0; i < cluster_.size(); ++i) {
      const std::string all = reply_of(cluster_, i, {"GET", "/schemas"}).body;
      for (const auto& [id, n] : ids_) {
        const std::string entry = fmt::format(R"("s{}","version":1,"id":{},"schema":{})", n, id,
                                              json_text(numbered_schema(n)));
        ASSERT_TRUE(is_doomed(n) || all.find(entry) != std::string::npos) << entry << " on node " << i + 1;
      }
    }
  }

 private:
  static bool is_doomed(int n) { return n % 4 == 0; }
  void send(int machine, const service::Request& request, const service::Respond& respond) {
    if (cluster_.up(machine) && cluster_.machine(machine).running())
      cluster_.local(machine).routes.call(request, respond);
  }
  void on_registered(int n, const service::Reply& reply) {
    if (reply.status == 503) return;
    ASSERT_EQ(reply.status, 200) << reply.body;
    const SchemaId id = JsonFields::parse<VersionDocument>(reply.body)->id;
    ASSERT_TRUE(ids_.emplace(id, n).second) << "id " << id << " was given twice";
    const std::string subject = fmt::format("/subjects/s{}", n);
    if (is_doomed(n)) {
      return send(n % 3, {"DELETE", subject}, [this, n, subject](const service::Reply&) {
        send(n % 2, {"DELETE", subject, "permanent=true"}, [](const service::Reply&) {});
      });
    }
    const std::string path = n % 2 == 0 ? subject + "/versions/latest" : fmt::format("/schemas/ids/{}", id);
    for (int i = 0; i < cluster_.size(); ++i) {
      send(i, {"GET", path + "/schema"}, [n](const service::Reply& read) {
        EXPECT_TRUE(read.status == 503 || read.body == numbered_schema(n)) << n << ": " << read.body;
      });
    }
  }

  sim::SimCluster& cluster_;
  int last_ = 0;
  std::map<SchemaId, int> ids_;
};

TEST(SchemaRegistry, FaultsLoseNoSchemaAndGiveNoIdTwice) {
  const char* seeds = std::getenv("WEIR_REGISTRY_SEEDS");
  diag::set_level(diag::Level::off);
  for (uint64_t seed = 1; seed <= std::stoul(seeds ? seeds : "4"); ++seed) {
    SCOPED_TRACE(seed);
    sim::SimWorld world(seed);
    sim::ClusterOptions options;
    options.nodes = seed % 4 == 0 ? 4 : 3;  // the fourth has no replica
    options.services = with_registry();
    sim::SimCluster cluster(world, options);
    RegistryChecker checker(cluster);
    sim::Nemesis nemesis(world, cluster, *sim::parse_faults("kill,stop,power,power-all,pause,cut,delay,reset"));
    cluster.start_all();
    world.run_for(3s);
    nemesis.start();
    for (int round = 0; round < 100; ++round) {
      if (round == 80) nemesis.heal();
      if (round < 90) checker.step();
      world.run_for(round < 80 ? 400ms : 2s);
      cluster.reap();
      if (round >= 80) cluster.start_all();
    }
    checker.check_all();
  }
  diag::set_level(diag::Level::info);
}

}  // namespace
}  // namespace weir::broker::registry
