#include "broker/security/peer_security.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/text/diag.h"
#include "base/wire/messages/create_topics.h"
#include "broker/security/authenticator.h"
#include "tests/base/tls/test_ca.h"
#include "tests/sim/sim_cluster.h"

namespace weir::broker {
namespace {

using ::testing::HasSubstr;

/// Three nodes with the listeners PLAINTEXT and CONTROLLER, and SECURE and QUORUM for what secures them.
class SecuredPeers : public ::testing::Test {
 protected:
  SecuredPeers() {
    lines.clear();
    diag::set_sink([](diag::Level, std::string_view line) { lines.append(line).append("\n"); });
    options.config = tls::changed(
        ca.settings_of("node", {"n1", "n2", "n3"}),
        {{"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SASL_SSL,QUORUM:SASL_SSL"},
         {"sasl.enabled.mechanisms", "PLAIN"},
         {"sasl.jaas.config", jaas_with("secret")},
         {"controller.listener.names", "QUORUM,CONTROLLER"},
         {"inter.broker.listener.name", "SECURE"},
         {"controller.quorum.voters", "1@n1:9101,2@n2:9102,3@n3:9103"}});
    // Each node has a port of its own for QUORUM, so a port does not tell the protocol.
    for (int i = 0; i < 3; ++i)
      options.machine_config[i]["listeners"] = fmt::format(
          "PLAINTEXT://n{0}:9092,SECURE://n{0}:9094,CONTROLLER://n{0}:9093,QUORUM://n{0}:910{0}", i + 1);
  }
  ~SecuredPeers() override {
    cluster.reset();
    diag::set_sink(nullptr);
  }

  static std::string jaas_with(const char* password) {
    return fmt::format(
        R"(org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="{}" user_node="secret";)",
        password);
  }
  void start() { cluster.emplace(world, options).start_all(); }
  bool all_ready() {
    return world.run_until([&] {
      return std::ranges::all_of(std::array{0, 1, 2},
                                 [&](int i) { return cluster->up(i) && cluster->node(i)->ready(); });
    });
  }
  bool logs(const char* words) {
    return world.run_until([&] { return lines.find(words) != std::string::npos; });
  }
  /// Creates a topic on all nodes, and returns whether its followers are still in sync after `time`.
  bool replicates_for(Duration time) {
    wire::CreateTopicsRequest request;
    request.topics.push_back({.name = "t", .num_partitions = 3, .replication_factor = 3});
    Services& first = cluster->node(0)->services();
    first.runtime.post([&] { first.quorum.call(request, 7, 5s, [](const Result<wire::CreateTopicsResponse>&) {}); });
    world.run_for(time);
    return std::ranges::all_of(std::array{0, 1, 2}, [&](PartitionId p) {
      const replication::PartitionImage* image = first.image().partition({"t", p});
      return image != nullptr && image->isr.size() == 3 && image->partition_epoch == 0;
    });
  }

  static inline std::string lines;
  const tls::TestCa ca;
  sim::ClusterOptions options;
  sim::SimWorld world{1};
  std::optional<sim::SimCluster> cluster;
};

TEST_F(SecuredPeers, LoginsAreRepeatedWithoutAFailover) {
  options.config["connections.max.reauth.ms"] = "1000";
  options.config["replica.lag.time.max.ms"] = "3000";
  start();
  ASSERT_TRUE(all_ready()) << lines;
  const LeaderEpoch epoch = cluster->node(0)->services().quorum.view().epoch;
  EXPECT_TRUE(replicates_for(8s)) << lines;
  EXPECT_EQ(cluster->node(0)->services().quorum.view().epoch, epoch);
  EXPECT_GT(cluster->node(0)->services().authenticator->reauthentications(), 10U);
  EXPECT_THAT(lines, ::testing::Not(HasSubstr("closing")));
}

TEST_F(SecuredPeers, BrokersAndSeparateControllersReachEachOther) {
  options.nodes = 2;
  options.controllers = 1;
  options.config["controller.quorum.voters"] = "3@n3:9103";
  options.config["controller.listener.names"] = "QUORUM";
  for (int i = 0; i < 2; ++i)
    options.machine_config[i]["listeners"] = fmt::format("PLAINTEXT://n{0}:9092,SECURE://n{0}:9094", i + 1);
  options.machine_config[2]["listeners"] = "QUORUM://n3:9103";
  start();
  ASSERT_TRUE(all_ready()) << lines;
  for (const int from : {0, 2}) {
    std::optional<Result<replication::NodeIdentity>> found;
    Services& node = cluster->node(from)->services();
    node.runtime.post([&] {
      replication::ask_identity(node.peers, 2, replication::Lane::view, 5s,
                                [&](auto result) { found = std::move(result); });
    });
    ASSERT_TRUE(world.run_until([&] { return found.has_value(); }));
    EXPECT_TRUE(found->ok()) << lines;
  }
}

TEST_F(SecuredPeers, StaticVotersWorkWhileSomeUseTheNewListener) {
  options.machine_config[2].insert({{"controller.listener.names", "CONTROLLER,QUORUM"},
                                    {"inter.broker.listener.name", "PLAINTEXT"},
                                    {"controller.quorum.voters", "1@n1:9093,2@n2:9093,3@n3:9093"}});
  start();
  ASSERT_TRUE(all_ready()) << lines;
  EXPECT_TRUE(replicates_for(2s)) << lines;
  EXPECT_THAT(lines, ::testing::Not(HasSubstr("closing")));
}

TEST_F(SecuredPeers, RecordsAvoidAControllerListenerWithoutTls) {
  options.config["controller.listener.names"] = "CONTROLLER";
  options.config["controller.quorum.voters"] = "1@n1:9093,2@n2:9093,3@n3:9093";
  options.config["connections.max.reauth.ms"] = "1000";
  start();
  ASSERT_TRUE(all_ready()) << lines;
  const auto logins = [&] { return cluster->node(0)->services().authenticator->reauthentications(); };
  world.run_for(2s);
  EXPECT_EQ(logins(), 0U) << "the quorum does not";
  EXPECT_TRUE(replicates_for(3s)) << lines;
  EXPECT_GT(logins(), 0U);
}

TEST_F(SecuredPeers, DynamicVotersMoveToTheNewListenerOneByOne) {
  options.config.erase("controller.quorum.voters");
  options.initial_controllers = 3;
  start();
  ASSERT_TRUE(all_ready()) << lines;
  const auto moved = [&] {
    const replication::VoterSet voters = cluster->node(0)->services().quorum.voters();
    return std::ranges::count_if(voters.all(), [](const replication::Voter& v) { return v.endpoint.port > 9100; });
  };
  ASSERT_TRUE(world.run_until([&] { return moved() == 2; })) << lines;
  const int leader = cluster->node(0)->services().quorum.view().leader - 1;
  cluster->kill(leader);
  world.run_for(3s);
  cluster->start(leader);
  ASSERT_TRUE(all_ready() && world.run_until([&] { return moved() == 3; })) << lines;
  EXPECT_TRUE(replicates_for(2s)) << lines;
}

TEST_F(SecuredPeers, ANodeThatCannotConnectSaysWhy) {
  options.config["controller.listener.names"] = "QUORUM";
  options.config["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  options.machine_config[0]["sasl.jaas.config"] = jaas_with("mistyped");
  options.machine_config[2].merge(ca.settings_of("node", {"elsewhere"}));
  start();
  EXPECT_TRUE(logs("cannot connect to node 2 at n2:9102 as the listener QUORUM: it refuses the login of node"))
      << lines;
  EXPECT_TRUE(logs("node 3 at n3:9103 as the listener QUORUM: the certificate CN=node is not for the host n3"))
      << lines;
  EXPECT_TRUE(logs("add User:node to super.users")) << lines;
  EXPECT_THAT(lines, ::testing::Not(HasSubstr("mistyped")));
}

TEST_F(SecuredPeers, AnonymousNodesAreToldToAskForCertificates) {
  options.config["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SSL,QUORUM:SSL";
  options.config["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  start();
  EXPECT_TRUE(logs("refuse this node: it lacks ClusterAction on the listener QUORUM")) << lines;
  EXPECT_TRUE(logs("has to wait for the ACLs; nodes must prove who they are")) << lines;
  EXPECT_THAT(lines, HasSubstr("listener.name.quorum.ssl.client.auth=required"));
  EXPECT_THAT(lines, ::testing::Not(HasSubstr("add User:ANONYMOUS")));
}

TEST_F(SecuredPeers, FailuresOfTlsReachTheDiagnosis) {
  options.config["controller.listener.names"] = "QUORUM";
  options.machine_config[2].merge(tls::TestCa().settings_of("node", {"elsewhere"}));
  start();
  const auto finds = [&](const char* kind, const char* words) {
    for (int second = 0; second < 30; ++second) {
      world.run_for(1s);
      service::Findings all;
      cluster->node(2)->services().security->add_findings(all);
      for (const service::Finding& found : all.found)
        if (found.kind == kind && found.detail.find(words) != std::string::npos) return true;
    }
    return false;
  };
  EXPECT_TRUE(finds("certificate_unfit", "is not for the host n3")) << lines;
  EXPECT_TRUE(finds("peer_unreachable", "node 1 at n1:9101 as the listener QUORUM: the certificate CN=node")) << lines;
}

TEST_F(SecuredPeers, ATokenNeedsAnIssuer) {
  options.config["sasl.mechanism.controller.protocol"] = "OAUTHBEARER";
  start();
  EXPECT_THAT(cluster->start_error(), HasSubstr("OAUTHBEARER"));
}

}  // namespace
}  // namespace weir::broker
