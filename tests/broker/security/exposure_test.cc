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
            "info: HTTP at :3, StatsD at 0.0.0.0:4");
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
