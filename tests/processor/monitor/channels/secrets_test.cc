#include "processor/monitor/channels/secrets.h"

#include <gtest/gtest.h>

#include <cstdlib>

#include "base/text/secret_policy.h"
#include "tests/processor/monitor/notify/configured_channel.h"

namespace weir::processor::alert {
namespace {

/// These tests build requests and send none.
class SecretsTest : public testing::Test {
 protected:
  SecretsTest() { ::setenv("WEIR_SECRETS_DIR", "/secrets", 1); }
  ~SecretsTest() override {
    ::unsetenv("WEIR_SECRETS_DIR");
    SecretPolicy::of_process() = {};
  }
  static bool refused(const std::string& receiver, const char* words) {
    const auto request = configured_request(receiver, {"x"});
    EXPECT_TRUE(request || request.error().detail.find(words) != std::string::npos) << request.error().detail;
    return !request;
  }
  static std::string hook(const std::string& http_config) {
    return "webhook_configs: [{url: 'http://127.0.0.1:1/', http_config: {" + http_config + "}}]";
  }
  static std::string pager(const std::string& url, const std::string& more = "") {
    return "pagerduty_configs: [{routing_key_env: WEIR_SECRET_X, url: '" + url + "', " + more + "}]";
  }
};

TEST_F(SecretsTest, HttpConfigFollowsTheRuleOfSecrets) {
  EXPECT_TRUE(refused(hook("basic_auth: {username: a, password: b}"), "`password_file` or `password_env`"));
  EXPECT_TRUE(refused(hook("authorization: {credentials: b}"), "`credentials_file` or `credentials_env`"));
  EXPECT_TRUE(refused(hook("bearer_token: b"), "`bearer_token_file` or `bearer_token_env`"));
  EXPECT_TRUE(refused(hook("basic_auth: {username: a, password_file: ../b}"), "WEIR_SECRETS_DIR"));
  EXPECT_TRUE(refused(hook("authorization: {credentials_env: HOME}"), "WEIR_SECRET_"));
  EXPECT_TRUE(refused(hook("tls_config: {ca_file: /ca.pem}"), "WEIR_SECRETS_DIR"));
  EXPECT_TRUE(refused(hook("proxy_url: 'http://a:b@127.0.0.1:2'"), "`proxy_from_environment`"));
  EXPECT_TRUE(refused(hook("proxy_url: nonsense"), "`proxy_url` has to have the form"));
}

TEST_F(SecretsTest, AChannelsHttpConfigReplacesTheGlobalOne) {
  const std::string global = "global: {http_config: {authorization: {credentials_file: t}, tls_config: {ca_file: ca}}}";
  const auto shared = configured_request("webhook_configs: [{url: 'http://127.0.0.1:1/'}]", {"x"}, global);
  ASSERT_TRUE(shared) << shared.error().detail;
  EXPECT_EQ(shared->headers.back().second, "Bearer http://127.0.0.1:1/secret");
  EXPECT_EQ(shared->config.ca_file, "/secrets/ca");
  const auto own = configured_request(hook("follow_redirects: false"), {"x"}, global);
  ASSERT_TRUE(own);
  EXPECT_NE(own->headers.back().first, "Authorization");
  EXPECT_FALSE(own->config.follow_redirects);
}

TEST_F(SecretsTest, AProxyThatCouldReadASecretNeedsTheOperatorsTrust) {
  const std::string
      slack = "slack_configs: [{api_url_env: WEIR_SECRET_X, http_config: {proxy_url: 'http://127.0.0.1:2'}}]";
  EXPECT_TRUE(refused(slack, "its proxy could read"));
  EXPECT_FALSE(refused(hook("proxy_url: 'http://127.0.0.1:2'"), ""));
  SecretPolicy::of_process().hosts = "127.0.0.1:2";
  EXPECT_FALSE(refused(slack, ""));
  const std::string proxy = "http_config: {proxy_url: 'http://127.0.0.1:3', tls_config: {";
  EXPECT_FALSE(refused(pager("https://127.0.0.1:2/", proxy + "}}"), ""));
  EXPECT_TRUE(refused(pager("https://127.0.0.1:2/", proxy + "insecure_skip_verify: true}}"), "its proxy"));
  EXPECT_TRUE(refused(pager("https://127.0.0.1:2/", proxy + "server_name: other}}"), "its proxy"));
}

TEST_F(SecretsTest, ANodeThatStrangersReachNeedsTheListOfHosts) {
  SecretPolicy::of_process().serves_strangers = true;
  EXPECT_TRUE(refused(pager("http://127.0.0.2:1/"), "without a login"));
  EXPECT_FALSE(refused("slack_configs: [{api_url_env: WEIR_SECRET_X}]", "")) << "the operator has chosen the address";
  for (const char* remedy : {"127.0.0.2", "*"}) {
    SecretPolicy::of_process().hosts = remedy;
    EXPECT_FALSE(refused(pager("http://127.0.0.2:1/"), "")) << remedy;
  }
}

TEST_F(SecretsTest, TheOperatorCanNameTheHostsThatGetSecrets) {
  EXPECT_FALSE(refused(pager("http://127.0.0.2:1/"), ""));
  SecretPolicy::of_process().hosts = "localhost, 127.0.0.1:1";
  EXPECT_FALSE(refused(pager("http://LOCALHOST:5/"), ""));
  EXPECT_FALSE(refused(pager("http://127.0.0.1:1/"), ""));
  EXPECT_TRUE(refused(pager("http://127.0.0.1:2/"), "WEIR_SECRETS_HOSTS"));
  EXPECT_TRUE(refused(pager("http://127.0.0.1:1/", "text_env: WEIR_SECRET_X"), "`text` cannot come from"));
  EXPECT_TRUE(refused(
      "email_configs: [{to: a@b, from: a@b, smarthost: '127.0.0.1:2', auth_username: a, auth_password_file: b}]",
      "WEIR_SECRETS_HOSTS"));
  EXPECT_FALSE(refused("webhook_configs: [{url: 'http://127.0.0.1:2/'}]", "")) << "it has no secret";
}

}  // namespace
}  // namespace weir::processor::alert
