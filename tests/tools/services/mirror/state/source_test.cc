#include "tools/services/mirror/state/source.h"

#include <gtest/gtest.h>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "tools/services/mirror/tasks/actions.h"

namespace weir::mirror {
namespace {

TEST(MirrorSource, TakesNoSettingThatNamesAFile) {
  const config::Values refused{
      {"ssl.keystore.location", "no.pem"},
      {"ssl.ca.location", "no.pem"},
      {"https.ca.location", "no.pem"},
      {"config.providers", "env"},
      {"sasl.oauthbearer.token.endpoint.url", "file:/no-such-token"},
      {"sasl.jaas.config", R"(a.OAuthBearerLoginModule required ssl.truststore.location="no.pem";)"}};
  for (const auto& setting : refused)
    EXPECT_EQ(source_security({{setting}}).code(), ErrorCode::invalid_config) << setting.first;
  const auto literal = source_security({{{"security.protocol", "SASL_PLAINTEXT"},
                                         {"sasl.mechanism", "PLAIN"},
                                         {"sasl.username", "${env:NO_SUCH}"},
                                         {"sasl.password", "p"}}});
  ASSERT_TRUE(literal.ok());
  EXPECT_EQ((*literal)->sasl->user(), "${env:NO_SUCH}");
}

TEST(MirrorSource, CredentialsDoNotFollowToAnotherAddress) {
  const Definition first = changed_definition({"m"},
                                              {.options = {"or*"},
                                               .from = "a:1",
                                               .rate = 9,
                                               .secrets = {{{"sasl.password", "p"},
                                                            {"registry.url", "https://u:p@r:8081/key,http://u:p@s"},
                                                            {"registry.token", "t"}}}});
  EXPECT_EQ(first.registry, "https://r:8081");
  EXPECT_TRUE(changed_definition(first, {.from = "a:1"}) == first);
  EXPECT_FALSE(changed_definition(first, {.from = "b:1"}).secrets.all.contains("sasl.password"));
  EXPECT_EQ(changed_definition(first, {.from = "a:1", .secrets = {{{"registry.url", "http://x"}}}}).secrets.all,
            (config::Values{{"registry.url", "http://x"}, {"sasl.password", "p"}}));
}

TEST(MirrorSource, NoErrorQuotesAPasswordOfAnAddress) {
  for (const char* from : {"u:hunter2@a:1", "a:1,u:hun,ter2@b", "SASL_SSL://u:hunter2@a:1"}) {
    const auto refused = bootstrap_of({.name = "m", .from = from});
    ASSERT_FALSE(refused.ok());
    EXPECT_EQ(refused.error().detail.find("hun"), std::string::npos) << from;
  }
  for (const char* url :
       {"http://u:4711/x@r", "http://u:4711?x@r", "http://u:4711#x@r", "http://u:4711 x@r", "u:4711@r"}) {
    const auto refused = source_registry_of({{{"registry.url", url}}});
    ASSERT_FALSE(refused.ok()) << url;
    EXPECT_EQ(refused.error().detail.find("4711"), std::string::npos) << url;
  }
  EXPECT_EQ(shown_registry({{{"registry.url", "http://u:p@ss@r:1"}}}), "http://r:1");
}

TEST(MirrorSource, OnlyAnOrderThatSaysSoAllowsPublicTopics) {
  const std::string json = JsonWriter().value(Order{.options = {.allow_public = true}}).take();
  EXPECT_EQ(changed_definition({"m"}, *JsonFields::parse<Order>(json)).allow_public, true);
  EXPECT_EQ(changed_definition({"m"}, {}).allow_public, std::nullopt);
}

TEST(MirrorSource, RemembersBrokersThatAreDown) {
  Definition definition{.name = "m", .from = "a:1"};
  wire::MetadataResponse metadata;
  metadata.brokers = {{1, "a", 1}, {2, "b", 1}};
  EXPECT_TRUE(learn_brokers(definition, metadata));
  metadata.brokers.pop_back();
  EXPECT_FALSE(learn_brokers(definition, metadata));
  metadata.cluster_id = "other";
  metadata.brokers[0].host = "c";
  EXPECT_FALSE(learn_brokers(definition, metadata));
  EXPECT_EQ(bootstrap_of(definition)->size(), 2U);
}

}  // namespace
}  // namespace weir::mirror
