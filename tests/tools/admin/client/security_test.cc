#include "tools/admin/client/security.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <random>

namespace weir::client {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr const char* kLibrdkafkaLogin =
    "security.protocol=sasl_plaintext\nsasl.mechanisms=SCRAM-SHA-512\nsasl.username=alice\nsasl.password=hunter2\n";

std::string refusal_of(const std::string& text) {
  const auto config = CommandConfig::parse(text, "f");
  EXPECT_EQ(config.code(), ErrorCode::invalid_argument) << text;
  return config ? "" : config.error().detail;
}

TEST(CommandConfig, TakesWhatConcernsTheConnectionAndIgnoresTheRest) {
  const auto config = CommandConfig::parse(
      "\xEF\xBB\xBF# saved on Windows\r\nbootstrap.servers = a:1 \r\nclient.id=me\r\nacks=all\r\n"
      "session.timeout.ms=45000\r\nschema.registry.ssl.truststore.location=${file:/none:x}\r\n"
      "ssl.endpoint.identification.algorithm=\r\nsecurity.protocol=SASL_PLAINTEXT \r\nsasl.mechanism=PLAIN\r\n"
      "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\\r\n"
      "  username='bob' password='x';\r\n",
      "f");
  ASSERT_TRUE(config) << config.error().detail;
  EXPECT_EQ(config->bootstrap, "a:1");
  EXPECT_EQ(config->client_id, "me");
  EXPECT_FALSE(config->security->tls);
  EXPECT_EQ(config->security->sasl->user(), "bob");
}

TEST(CommandConfig, KnowsTheSpellingsOfLibrdkafka) {
  const auto config = CommandConfig::parse(std::string(kLibrdkafkaLogin) + "metadata.broker.list=b:2\n", "f");
  ASSERT_TRUE(config) << config.error().detail;
  EXPECT_EQ(config->bootstrap, "b:2");
  EXPECT_EQ(config->security->sasl->mechanism(), "SCRAM-SHA-512");
  EXPECT_THAT(refusal_of(std::string(kLibrdkafkaLogin) + "sasl.mechanism=PLAIN"), HasSubstr("differ"));
}

TEST(CommandConfig, ResolvesPlaceholders) {
  ::setenv("WEIR_TEST_USER", "carol", 1);
  const std::string text = std::string(kLibrdkafkaLogin) + "sasl.username=${env:WEIR_TEST_USER}\n";
  EXPECT_THAT(refusal_of(text), HasSubstr("config.providers"));
  const auto config = CommandConfig::parse(
      text +
          "config.providers=env\n"
          "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider",
      "f");
  ASSERT_TRUE(config) << config.error().detail;
  EXPECT_EQ(config->security->sasl->user(), "carol");
}

TEST(CommandConfig, RefusesMisspelledKeysOfSecurity) {
  for (const char* key : {"secuirty.protocol", "security_protocol", "SECURITY.PROTOCOL", "security-protocol"})
    EXPECT_THAT(refusal_of(std::string(key) + "=SSL"), HasSubstr("did you mean security.protocol?"));
  EXPECT_THAT(refusal_of("ssl.trustore.type=PEM"), HasSubstr("did you mean ssl.truststore.type?"));
  EXPECT_THAT(refusal_of("sasl.user=alice"), HasSubstr("unknown key sasl.user"));
  EXPECT_THAT(refusal_of("security.protocol=TLS"), HasSubstr("SASL_SSL"));
  EXPECT_THAT(refusal_of("-----BEGIN CERTIFICATE-----\n"), HasSubstr("this is PEM"));
}

TEST(CommandConfig, RefusesSettingsThatTheProtocolLeavesWithoutEffect) {
  EXPECT_THAT(refusal_of("ssl.truststore.location=ca.pem"), HasSubstr("is missing; set it to SSL,"));
  EXPECT_THAT(refusal_of("security.protocol=SSL\nsasl.username=a"), HasSubstr("set it to SASL_SSL,"));
  const std::string in_the_clear = refusal_of(std::string(kLibrdkafkaLogin) + "ssl.ca.location=ca.pem");
  EXPECT_THAT(in_the_clear, HasSubstr("f: ssl.ca.location has no effect"));
  EXPECT_THAT(in_the_clear, Not(HasSubstr("hunter2")));
}

TEST(CommandConfig, RefusesRestrictionsOfTlsThatItCannotKeep) {
  EXPECT_THAT(refusal_of("security.protocol=SSL\nssl.crl.location=revoked.pem"),
              HasSubstr("ssl.crl.location is not supported"));
  EXPECT_TRUE(CommandConfig::parse("security.protocol=SSL\nssl.crl.location=", "f"));
}

TEST(CommandConfig, ADamagedFileNeverGivesAClientWithoutItsLogin) {
  std::mt19937 random(41);
  for (int round = 0; round < 50; ++round) {
    std::string text = kLibrdkafkaLogin;
    text[random() % text.size()] = static_cast<char>('a' + random() % 26);
    const auto config = CommandConfig::parse(text, "f");
    EXPECT_TRUE(!config || config->security->sasl) << text;
    EXPECT_THAT(config ? "" : config.error().detail, Not(HasSubstr("hunter2"))) << text;
  }
}

}  // namespace
}  // namespace weir::client
