#include "broker/setup/listen_plan.h"

#include <gtest/gtest.h>

namespace weir::broker {
namespace {

Result<ListenPlan> plan(config::Values values) {
  std::vector<std::string> warnings;
  auto config = config::make_broker_config(values, warnings);
  if (!config) return config.error();
  return plan_listeners(*config);
}

std::string refusal(config::Values values) {
  auto p = plan(std::move(values));
  if (p) return "accepted";
  EXPECT_EQ(p.code(), ErrorCode::invalid_config);
  return p.error().detail;
}

bool has(const std::string& text, const char* part) { return text.find(part) != std::string::npos; }

TEST(ListenPlan, ControllersComeLast) {
  auto p = plan({{"listeners", "CONTROLLER://:9093,PLAINTEXT://:9092"}, {"controller.listener.names", "CONTROLLER"}});
  ASSERT_TRUE(p.ok()) << p.error().message();
  ASSERT_EQ(p->open.size(), 2u);
  EXPECT_EQ(p->open[0].name, "PLAINTEXT");
  EXPECT_TRUE(p->is_controller(p->open[1].name));
}

TEST(ListenPlan, ControllersAreApartWhenTheyMeetOnAPortOfTheirOwn) {
  auto two = plan({{"listeners", "CONTROLLER://:9093,PLAINTEXT://:9092"}, {"controller.listener.names", "CONTROLLER"}});
  auto one = plan({{"listeners", "PLAINTEXT://:9092"}, {"controller.listener.names", "CONTROLLER"}});
  ASSERT_TRUE(two.ok() && one.ok());
  auto voter = [](uint16_t port) {
    return std::vector<replication::Voter>{{.id = 1, .endpoint = {"a", port}}, {.id = 2, .endpoint = {"b", 9092}}};
  };
  EXPECT_TRUE(two->controllers_apart(voter(9093), 1));
  EXPECT_TRUE(two->controllers_apart(voter(19093), 1));  // mapped by a router
  EXPECT_TRUE(two->controllers_apart({}, 1));            // alone
  EXPECT_FALSE(two->controllers_apart(voter(9092), 1)) << "its peers come to the client listener";
  EXPECT_FALSE(one->controllers_apart(voter(9092), 1));
  EXPECT_FALSE(one->controllers_apart(voter(9093), 1)) << "there is no other listener";
}

TEST(ListenPlan, EachListenerHasItsProtocol) {
  config::Values mapped{
      {"listeners", "INTERNAL://:9092,EXTERNAL://:9094"},
      {"listener.security.protocol.map", "internal:ssl,EXTERNAL:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT"}};
  EXPECT_EQ(plan(mapped)->protocol_of("Internal").name(), "SSL");
  EXPECT_EQ(plan(mapped)->protocol_of("EXTERNAL"), (Protocol{.tls = false, .sasl = true}));
  mapped["security.inter.broker.protocol"] = "sasl_plaintext";
  EXPECT_EQ(plan(mapped)->peer_name, "EXTERNAL");
  mapped["inter.broker.listener.name"] = "INTERNAL";
  EXPECT_TRUE(has(refusal(mapped), "set only one of them"));
  mapped["inter.broker.listener.name"] = "OTHER";
  EXPECT_TRUE(has(refusal(mapped), "inter.broker.listener.name"));
  EXPECT_TRUE(has(refusal({{"security.inter.broker.protocol", "SSL"}}), "no listener for brokers uses SSL"));
  EXPECT_TRUE(has(refusal({{"process.roles", "broker"}, {"inter.broker.listener.name", "SSL"}}), "name one of them"))
      << "brokers do not fall back to plaintext";
  EXPECT_TRUE(has(refusal({{"listeners", "SSL://:1"}, {"principal.builder.class", "my.Builder"}}), "my.Builder"));
}

TEST(ListenPlan, SettingsOfServersAndClients) {
  config::Warnings warnings;
  const auto config = config::make_broker_config(
                          {{"listeners", "SASL_SSL://:1,SSL://:2"},
                           {"ssl.client.auth", "REQUIRED"},
                           {"ssl.keystore.location", "all.pem"},
                           {"listener.name.ssl.ssl.keystore.location", "own.pem"},
                           {"sasl.enabled.mechanisms", "OAUTHBEARER,SCRAM-SHA-512"},
                           {"listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config", "M required password=p;"}},
                          warnings)
                          .value();
  const ListenPlan p = plan_listeners(config).value();
  EXPECT_EQ(server_settings(config, p, "SSL")["ssl.client.auth"], "required");
  EXPECT_EQ(server_settings(config, p, "SASL_SSL")["ssl.client.auth"], "none") << "KIP-684";
  EXPECT_EQ(server_settings(config, p, kHttpListener)["ssl.client.auth"], "requested");
  EXPECT_EQ(client_settings(config, p, "SSL"),
            (config::Values{{"security.protocol", "SSL"}, {"ssl.keystore.location", "own.pem"}}));
  EXPECT_EQ(client_settings(config, p, "SASL_SSL"), (config::Values{{"security.protocol", "SASL_SSL"},
                                                                    {"ssl.keystore.location", "all.pem"},
                                                                    {"sasl.mechanism", "SCRAM-SHA-512"},
                                                                    {"sasl.jaas.config", "M required password=p;"}}));
}

TEST(ListenPlan, NamesAreInTheMap) {
  EXPECT_TRUE(
      has(refusal({{"listeners", "EXTERNAL://:9092"}}), "add EXTERNAL:PLAINTEXT to listener.security.protocol.map"));
  // Kafka: the controller's listener needs no row while the map is not set, and does when it is.
  config::Values controller{{"listeners", "PLAINTEXT://:9092,QUORUM://:9093"}, {"controller.listener.names", "QUORUM"}};
  EXPECT_EQ(refusal(controller), "accepted");
  controller["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT";
  EXPECT_TRUE(has(refusal(controller), "QUORUM"));
}

TEST(ListenPlan, MalformedMaps) {
  for (const char* map : {"PLAINTEXT", "PLAINTEXT:TLS", ":PLAINTEXT", "A:PLAINTEXT,a:PLAINTEXT"}) {
    EXPECT_TRUE(has(refusal({{"listeners", "PLAINTEXT://:9092"}, {"listener.security.protocol.map", map}}),
                    "listener.security.protocol.map"))
        << map;
  }
}

TEST(ListenPlan, HostsThatNobodyConfiguredAreMarkedOneByOne) {
  auto p = plan({{"listeners", "PLAINTEXT://:9092,EXTERNAL://0.0.0.0:9094,LOCAL://127.0.0.1:9095"},
                 {"advertised.listeners", "EXTERNAL://broker1.example.org:443"},
                 {"listener.security.protocol.map",
                  "PLAINTEXT:PLAINTEXT,EXTERNAL:PLAINTEXT,LOCAL:PLAINTEXT,CONTROLLER:PLAINTEXT"}});
  ASSERT_TRUE(p.ok()) << p.error().message();
  auto told = [&](int i) { return advertise(*p, p->open[static_cast<size_t>(i)], 7000, "node1"); };
  EXPECT_EQ(told(0).endpoint.to_string(), "node1:7000");
  EXPECT_TRUE(told(0).host_unknown);
  EXPECT_EQ(told(1).endpoint.to_string(), "broker1.example.org:443");
  EXPECT_FALSE(told(1).host_unknown) << "what is said of one listener is not lost because another says nothing";
  EXPECT_EQ(told(2).endpoint.to_string(), "127.0.0.1:7000");
  EXPECT_FALSE(told(2).host_unknown);
}

TEST(ListenPlan, TheStandInIsReachableFromOtherMachines) {
  auto voter = [](BrokerId id, const char* host) { return replication::Voter{id, {}, {host, 9093}}; };
  auto name = [] { return std::string("machine"); };
  EXPECT_EQ(host_for_others({}, 1, name), "127.0.0.1") << "alone";
  EXPECT_EQ(host_for_others({voter(1, "localhost"), voter(2, "127.0.0.1")}, 3, name), "127.0.0.1");
  EXPECT_EQ(host_for_others({voter(1, "10.0.0.1"), voter(2, "10.0.0.2")}, 2, name), "10.0.0.2");
  EXPECT_EQ(host_for_others({voter(1, "10.0.0.1")}, 4, name), "machine") << "a broker that is no voter";
  EXPECT_EQ(host_for_others({voter(1, "10.0.0.1")}, 4, nullptr), "127.0.0.1");
}

/// A broker with these listeners, beside a controller.
config::Values broker_with(const char* listeners, config::Values more = {}) {
  more.insert({{"process.roles", "broker"},
               {"listeners", listeners},
               {"listener.security.protocol.map",
                "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT"}});
  return more;
}

TEST(ListenPlan, NamesHaveNoCase) {
  auto p = plan(broker_with("Controller://:3,outside://:1,inside://:2",
                            {{"advertised.listeners", "OUTSIDE://far:7"}, {"inter.broker.listener.name", "INSIDE"}}));
  ASSERT_TRUE(p.ok()) << p.error().message();
  EXPECT_EQ(advertise(*p, p->open[0], 1, "").endpoint.to_string(), "far:7");
  EXPECT_EQ(p->peer_name, "inside");
  EXPECT_EQ(p->controller_names, std::vector<std::string>{"Controller"});
  EXPECT_EQ(p->open.back().name, "Controller");
  EXPECT_TRUE(p->warnings.empty());
}

TEST(ListenPlan, BrokersMeetOnPlaintextUnlessToldOtherwise) {
  EXPECT_EQ(plan(broker_with("OUTSIDE://:1,PLAINTEXT://:2"))->peer_name, "PLAINTEXT");
  const auto guessed = plan(broker_with("OUTSIDE://:1,INSIDE://:2"));
  EXPECT_EQ(guessed->peer_name, "OUTSIDE");
  EXPECT_EQ(guessed->warnings.size(), 1u);
  const config::Values inside{{"inter.broker.listener.name", "INSIDE"}};
  EXPECT_TRUE(has(refusal(broker_with("OUTSIDE://:1,PLAINTEXT://:2", inside)), "inter.broker.listener.name is INSIDE"));
  EXPECT_EQ(plan(broker_with("OUTSIDE://:1", inside))->warnings.size(), 1u) << "there is no other choice";
}

TEST(ListenPlan, ListenersThatCannotServeAreRefused) {
  EXPECT_TRUE(has(refusal(broker_with("INSIDE://:1", {{"advertised.listeners", "OUTSIDE://far:7"}})),
                  "advertised.listeners has OUTSIDE, but listeners has only INSIDE"));
  EXPECT_TRUE(has(refusal(broker_with("INSIDE://:1", {{"advertised.listeners", "INSIDE://${HOST}:7"}})), "${HOST}"));
  EXPECT_TRUE(has(refusal(broker_with("CONTROLLER://:1")), "add one for clients"));
  EXPECT_TRUE(has(refusal(broker_with("")), "listeners is empty"));
  EXPECT_EQ(refusal(broker_with("CONTROLLER://:1", {{"process.roles", "controller"}})), "accepted");
}

TEST(ListenPlan, WarnsOfSettingsForAListenerThatDoesNotExist) {
  const auto p = plan(broker_with("PLAINTEXT://:1", {{"listener.name.peer.ssl.client.auth", "required"},
                                                     {"listener.name.inside.ssl.client.auth", "required"}}));
  ASSERT_EQ(p->warnings.size(), 1U);
  EXPECT_TRUE(has(p->warnings[0], "there is no listener PEER"));
}

TEST(ListenPlan, IPv6MayHaveAListenerOfItsOwn) {
  const auto p = plan(broker_with("PLAINTEXT://:1,INSIDE://[::1]:1,OUTSIDE://:2"));
  EXPECT_EQ(p->open[0].endpoint.host, "0.0.0.0");
  EXPECT_EQ(p->open[1].endpoint.host, "::1");
  EXPECT_EQ(p->open[2].endpoint.host, "");
}

}  // namespace
}  // namespace weir::broker
