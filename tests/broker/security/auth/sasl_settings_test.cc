#include "broker/security/auth/sasl_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

const std::string kKafkaSecurity = "org.apache.kafka.common.security.";

struct SaslSettingsTest : ::testing::Test {
  Result<SaslSettings> read(const config::Values& values, const char* peer_mechanism = "") {
    const auto config = config::make_broker_config(values, warnings).value();
    warnings.clear();
    return sasl_settings(config, {.name = "IN", .peer_mechanism = peer_mechanism}, warnings);
  }
  std::string refusal(const config::Values& values) { return read(values).error().detail; }
  config::Warnings warnings;
};

TEST_F(SaslSettingsTest, EachMechanismHasItsOwn) {
  const auto settings = read({{"sasl.enabled.mechanisms", "GSSAPI"},
                              {"listener.name.in.sasl.enabled.mechanisms", "SCRAM-SHA-512, PLAIN,PLAIN"},
                              {"connections.max.reauth.ms", "5"},
                              {"listener.name.in.plain.connections.max.reauth.ms", "7"}});
  ASSERT_EQ(settings->realms.size(), 2U);
  EXPECT_EQ(settings->realms[0].session_ms_max, 5);
  EXPECT_EQ(settings->realms[1].session_ms_max, 7);
}

TEST_F(SaslSettingsTest, TheNodesOwnLoginCountsOnlyForTheScramMechanismOfPeers) {
  const config::Values values{
      {"sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256"},
      {"sasl.jaas.config",
       kKafkaSecurity + R"(plain.PlainLoginModule required username=n password=p user_a=b user_c="";)"}};
  for (const char* peers : {"", "PLAIN", "SCRAM-SHA-512"}) {
    EXPECT_EQ(read(values, peers)->realms[0].passwords, (config::Values{{"a", "b"}}));
    EXPECT_EQ(read(values, peers)->realms[1].passwords, config::Values());
  }
  EXPECT_EQ(read(values, "SCRAM-SHA-256")->realms[1].passwords, (config::Values{{"n", "p"}}));
}

TEST_F(SaslSettingsTest, WhatCannotBeCheckedIsRefused) {
  EXPECT_THAT(refusal({}), HasSubstr("listener IN: sasl.enabled.mechanisms: Kerberos"));
  EXPECT_THAT(refusal({{"sasl.enabled.mechanisms", "PLAIN,AWS_MSK_IAM"}}), HasSubstr("AWS_MSK_IAM is not supported"));
  EXPECT_THAT(refusal({{"sasl.enabled.mechanisms", ""}}), HasSubstr("is empty"));
  EXPECT_THAT(refusal({{"sasl.enabled.mechanisms", "PLAIN"},
                       {"listener.name.in.plain.sasl.server.callback.handler.class", "a.Ldap"}}),
              HasSubstr("cannot load a.Ldap"));
  config::Values values{{"sasl.enabled.mechanisms", "OAUTHBEARER"}};
  EXPECT_THAT(refusal(values), HasSubstr("needs sasl.oauthbearer.jwks.endpoint.url"));
  values["sasl.oauthbearer.jwks.endpoint.url"] = "/keys.json";
  EXPECT_THAT(refusal(values), HasSubstr("must begin with"));
  values["sasl.oauthbearer.jwks.endpoint.url"] = "file:/keys.json";
  values["sasl.oauthbearer.jwt.validator.class"] = "a.Stricter";
  EXPECT_THAT(refusal(values), HasSubstr("cannot load a.Stricter"));
}

TEST_F(SaslSettingsTest, TokensThatAreSetUpForAnotherListenerAreNotOffered) {
  config::Values values{{"sasl.enabled.mechanisms", "OAUTHBEARER,PLAIN"}};
  EXPECT_THAT(refusal(values), HasSubstr("needs sasl.oauthbearer.jwks.endpoint.url"));
  values["listener.name.out.oauthbearer.sasl.oauthbearer.jwks.endpoint.url"] = "file:/keys.json";
  const auto settings = read(values);
  ASSERT_TRUE(settings);
  EXPECT_THAT(settings->realms, ElementsAre(testing::Field(&Realm::mechanism, "PLAIN")));
  EXPECT_THAT(warnings, ElementsAre(HasSubstr("OAUTHBEARER is not offered")));
  values["listener.name.in.sasl.enabled.mechanisms"] = "PLAIN,OAUTHBEARER";
  EXPECT_THAT(refusal(values), HasSubstr("needs sasl.oauthbearer.jwks.endpoint.url"));
}

TEST_F(SaslSettingsTest, UnsignedTokensNeedKafkasValidatorByName) {
  config::Values values{
      {"sasl.enabled.mechanisms", "OAUTHBEARER"},
      {"listener.name.in.oauthbearer.sasl.server.callback.handler.class",
       kKafkaSecurity + "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"}};
  EXPECT_EQ(read(values)->realms[0].keys.url, "");
  EXPECT_THAT(warnings, ElementsAre(HasSubstr("ANYBODY can log in")));
  values["sasl.oauthbearer.jwks.endpoint.url"] = "file:/keys.json";
  EXPECT_THAT(refusal(values), HasSubstr("checks no signatures"));
}

}  // namespace
}  // namespace weir::broker
