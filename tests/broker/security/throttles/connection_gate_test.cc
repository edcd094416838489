#include "broker/security/throttles/connection_gate.h"

#include "base/wire/messages/api_versions.h"
#include "broker/diagnosis/refusals/client_table.h"
#include "broker/setup/listen_plan.h"
#include "tests/broker/quota_world.h"

namespace weir::broker {
namespace {

/// How many of `count` new connections are served.
int connections_served(QuotaCaller& c, int count) {
  int served = 0;
  for (int i = 0; i < count; ++i, ++c.connection)
    served += c.ask<wire::ApiVersionsResponse>(wire::ApiVersionsRequest{}, 0).ok();
  return served;
}

TEST(ConnectionGate, AnAddressGetsItsNumberOfConnectionsBackWhenTheyClose) {
  NodeWorld w(
      Settings{{"max.connections.per.ip", "2"}, {"max.connections.per.ip.overrides", "10.0.0.2:4, [0:0::5]:0"}});
  QuotaCaller a(w, "10.0.0.1", "app"), b(w, "10.0.0.2", "app"), none(w, "::5", "app");
  EXPECT_EQ(connections_served(a, 5), 2);
  EXPECT_EQ(connections_served(b, 5), 4);
  EXPECT_EQ(connections_served(none, 1), 0);
  EXPECT_EQ(w.node().services().throttles->connections().refused(), 5U);
  w.world.run_for(602s);  // connections.max.idle.ms
  EXPECT_EQ(connections_served(a, 5), 2);
}

TEST(ConnectionGate, AListenerHasItsOwnLimits) {
  NodeWorld w(Settings{{"listener.name.plaintext.max.connections", "4"},
                       {"listener.name.plaintext.max.connection.creation.rate", "1"},
                       {"quota.window.num", "2"}});
  QuotaCaller c(w, "c", "app");
  EXPECT_EQ(connections_served(c, 3), 3);
  EXPECT_GT(c.took, 500ms);
  EXPECT_EQ(connections_served(c, 3), 1);
}

TEST(ConnectionGate, TheRateOfAnAddressIsAQuota) {
  NodeWorld w;
  const auth::QuotaEntity address{{auth::kIpEntity, "10.0.0.1"}};
  set_quota(w, address, auth::kConnectionCreationRate, 1);
  QuotaCaller a(w, "10.0.0.1", "app"), b(w, "10.0.0.2", "app");
  EXPECT_EQ(connections_served(a, 12), 10);
  EXPECT_EQ(connections_served(b, 12), 12);
  set_quota(w, address, auth::kConnectionCreationRate, std::nullopt);
  EXPECT_EQ(connections_served(a, 12), 12);
}

TEST(ConnectionGate, BadSettingsAreRefusedByName) {
  auto world = sim::SimWorld::single();
  for (const auto& [key, value] : {std::pair{"max.connections.per.ip.overrides", "10.0.0.1"},
                                   {"max.connections.per.ip.overrides", "10.0.0.1:many"},
                                   {"max.connections.per.ip.overrides", ":3"},
                                   {"max.connections.per.ip", "0"}}) {
    std::vector<std::string> warnings;
    const auto config = config::make_broker_config({{key, value}}, warnings);
    ASSERT_TRUE(config.ok()) << value;
    ClientTable clients;
    const Status status = ConnectionGate(world->runtime(), *config, clients).configure(*config, ListenPlan{});
    ASSERT_FALSE(status.ok()) << value;
    EXPECT_TRUE(status.error().detail.starts_with(key)) << status.error().detail;
  }
}

}  // namespace
}  // namespace weir::broker
