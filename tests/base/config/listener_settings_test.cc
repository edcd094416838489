#include "base/config/listener_settings.h"

#include <gtest/gtest.h>

namespace weir::config {
namespace {

TEST(ListenerSettings, TheMechanismsValueWinsOverTheListenersAndThatOverTheNodes) {
  Warnings warnings;
  const auto config = make_broker_config({{"sasl.jaas.config", "node"},
                                          {"ssl.client.auth", "none"},
                                          {"listener.name.SASL_SSL.sasl.jaas.config", "listener"},
                                          {"listener.name.sasl.ssl.scram-sha-256.sasl.jaas.config", "mechanism"},
                                          {"listener.name.ssl.ssl.client.auth", "required"}},
                                         warnings);
  ASSERT_TRUE(config.ok());
  EXPECT_TRUE(warnings.empty());
  EXPECT_EQ(listener_settings(*config, "SASL_SSL", "SCRAM-SHA-256").at("sasl.jaas.config"), "mechanism");
  EXPECT_EQ(listener_settings(*config, "SASL_SSL", "PLAIN").at("sasl.jaas.config"), "listener");
  EXPECT_EQ(listener_settings(*config, "SSL"), (Values{{"sasl.jaas.config", "node"}, {"ssl.client.auth", "required"}}));
}

TEST(ListenerSettings, AValueIsCheckedUnderItsOwnName) {
  Warnings warnings;
  const auto config = make_broker_config({{"listener.name.a.connections.max.reauth.ms", "soon"}}, warnings);
  ASSERT_FALSE(config.ok());
  EXPECT_NE(config.error().detail.find("listener.name.a.connections.max.reauth.ms"), std::string::npos);
}

}  // namespace
}  // namespace weir::config
