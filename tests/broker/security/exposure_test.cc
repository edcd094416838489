#include "broker/security/exposure.h"

#include <gtest/gtest.h>

namespace weir::broker {
namespace {

std::string exposure_with(const config::Values& values) {
  config::Warnings warnings;
  const config::BrokerConfig config = config::make_broker_config(values, warnings).value();
  const ListenPlan plan = plan_listeners(config).value();
  const auto found = find_exposure(config, plan, plan.open);
  return found ? std::string(service::severity_name(found->severity)) + ": " + found->detail : "none";
}

TEST(Exposure, WithoutAnySecurityItIsOnlyInformation) {
  EXPECT_EQ(exposure_with({{"listeners", "PLAINTEXT://localhost:1,CONTROLLER://[::1]:2"},
                           {"weir.http.listeners", "http://127.0.0.1:3/"}}),
            "none");
  EXPECT_EQ(exposure_with({{"listeners", "SSL://0.0.0.0:1,CONTROLLER://10.0.0.1:2"}, {"ssl.client.auth", "requested"}}),
            "info: SSL://0.0.0.0:1, CONTROLLER://10.0.0.1:2");
  EXPECT_EQ(exposure_with({{"listeners", "PLAINTEXT://localhost:1"},
                           {"weir.http.listeners", ":3"},
                           {"weir.statsd.listener", "0.0.0.0:4"}}),
            "info: StatsD at 0.0.0.0:4");
  EXPECT_EQ(exposure_with({{"listeners", "PLAINTEXT://:1"}, {"weir.http.listeners", ":3"}}),
            "info: PLAINTEXT://:1, HTTP at :3");
}

TEST(Exposure, ATrustedNetworkReadsUnlessThereIsAToken) {
  config::Values trusting{
      {"listeners", "PLAINTEXT://localhost:1"}, {"weir.http.listeners", ":3"}, {"weir.http.trust.network", "true"}};
  EXPECT_EQ(exposure_with(trusting), "info: HTTP at :3");
  trusting["weir.http.token"] = "a-token-of-some-length";
  EXPECT_EQ(exposure_with(trusting), "none");
}

TEST(Exposure, TellsWhoReachesTheNode) {
  const auto reach_with = [](const config::Values& values) {
    config::Warnings warnings;
    const config::BrokerConfig config = config::make_broker_config(values, warnings).value();
    return reach_of(config, plan_listeners(config).value());
  };
  const std::string local = "PLAINTEXT://127.0.0.1:1";
  EXPECT_EQ(reach_with({}), Reach::strangers);
  EXPECT_EQ(reach_with({{"listeners", local}, {"weir.http.listeners", "127.0.0.1:3"}}), Reach::this_machine);
  EXPECT_EQ(reach_with({{"listeners", local}, {"weir.http.listeners", ":3"}}), Reach::users);
  EXPECT_EQ(reach_with({{"listeners", local}, {"weir.http.trust.network", "true"}}), Reach::users);
  EXPECT_EQ(reach_with({{"listeners", "SASL_SSL://:1"}}), Reach::users);
  EXPECT_EQ(reach_with({{"listeners", "SASL_SSL://:1,PLAINTEXT://:2"}}), Reach::strangers);
  config::Values authorized{{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}};
  EXPECT_EQ(reach_with(authorized), Reach::users);
  config::Values open_by_default = authorized;
  open_by_default["allow.everyone.if.no.acl.found"] = "true";
  EXPECT_EQ(reach_with(open_by_default), Reach::strangers);
  authorized["super.users"] = "User:ANONYMOUS";
  EXPECT_EQ(reach_with(authorized), Reach::strangers);
}

TEST(Exposure, AWayAroundOtherProtectionIsAWarning) {
  EXPECT_EQ(
      exposure_with(
          {{"listeners", "SASL_SSL://:1,SSL://:2"}, {"ssl.client.auth", "required"}, {"weir.http.listeners", ":3"}}),
      "none");
  EXPECT_EQ(exposure_with({{"listeners", "SASL_SSL://:1,CONTROLLER://:2"}}), "warning: CONTROLLER://:2");
  EXPECT_EQ(exposure_with({{"listeners", "SASL_SSL://:1"}, {"weir.http.listeners", ":3"}, {"weir.http.login", "off"}}),
            "warning: HTTP at :3");
  config::Values authorized{{"listeners", "PLAINTEXT://:1"},
                            {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}};
  EXPECT_EQ(exposure_with(authorized), "info: PLAINTEXT://:1");
  authorized["super.users"] = "User:ANONYMOUS";
  EXPECT_EQ(exposure_with(authorized), "warning: PLAINTEXT://:1");
}

}  // namespace
}  // namespace weir::broker
