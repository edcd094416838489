#include "base/http/secret_parts.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"

namespace weir {
namespace {

const std::vector<std::pair<std::string, std::string>> kUrlsWithTokens = {
    {"https://chat.test/services/T01/B01/abc", "https://chat.test/services/T01/B01/***"},
    {"https://hooks.slack.com/triggers/T01/2/abc", "https://hooks.slack.com/***"},
    {"https://discord.com/api/webhooks/12/abc?thread_id=3", "https://discord.com/api/webhooks/***?thread_id=3"},
    {"http://a:80/webhookb2/a@b/IncomingWebhook/c/d", "http://a:80/webhookb2/***"},
    {"https://api.telegram.org/bot12:abc/sendMessage?chat_id=1",
     "https://api.telegram.org/bot12:***/sendMessage?chat_id=1"},
    {"https://ntfy.sh/abc", "https://ntfy.sh/***"},
    {"https://f.test/api/in?code=abc&a=1", "https://f.test/api/in?code=***&a=1"},
    {"https://ping.test/0f8fad5b-d9cb-469f-a165-70867728950e/fail", "https://ping.test/***/fail"},
    {"https://u:pw@in.test/v1/3f786850e387550fdab836ed?via=Ab-3_cD-efG_hi-Jk_lm-No",
     "https://u:***@in.test/v1/***?via=***"}};

TEST(SecretParts, TokensInUrlsAreHiddenAndKnownAsHidden) {
  for (const auto& [url, shown] : kUrlsWithTokens) {
    EXPECT_EQ(shown_option_value("url", url), shown);
    EXPECT_EQ(hide_url_passwords("`" + url + "` has failed"), "`" + shown + "` has failed");
    EXPECT_EQ(hide_url_passwords(shown), shown);
    EXPECT_TRUE(is_hidden_value("url", shown)) << shown;
    EXPECT_FALSE(is_hidden_value("url", url)) << url;
  }
  EXPECT_FALSE(is_hidden_value("url", "https://h/in?token=abc"));
}

TEST(SecretParts, NamesInUrlsStay) {
  for (const char* url : {"http://billing/payments", "http://hooks/in", "http://h/hook", "http://h:9090/api/v1/write",
                          "http://0123456789abcdef0.test/orders-2024-eu-west-1?since=1700000000000000",
                          "jdbc:postgresql://db/a1b2c3d4e5f6a7b8c9", "s3://lake/hooks/orders"})
    EXPECT_EQ(hide_url_passwords(url), url);
}

TEST(SecretParts, TheIdentityOfAUrlKeepsItsPath) {
  EXPECT_EQ(url_identity("https://u:pw@r/hooks/a?token=b"), "https://u:***@r/hooks/a?token=***");
}

TEST(SecretParts, AReplyCannotQuoteAToken) {
  EXPECT_EQ(hide_secrets("chat.example.test has no abcdefghijklmnop",
                         parts_of_secret("https://chat.example.test/in/abcdefghijklmnop")),
            "chat.example.test has no ***");
  EXPECT_EQ(hide_secrets("no such hook: xyz", passwords_of_option("url", "http://h/api/webhooks/12/xyz")),
            "no such hook: ***");
}

TEST(SecretParts, OptionsOfAllSystemsAreKnownByTheirNames) {
  for (const char* key : {"password", "weir.http.token", "listener.name.a.plain.sasl.jaas.config", "ssl.key.pem",
                          "s3.secret-key", "fs.azure.account.key.a.test", "--password", "--notify"})
    EXPECT_TRUE(is_secret_option(key)) << key;
  for (const char* key : {"password-file", "key", "key.fields", "lookup.cache.caching-missing-key", "--key"})
    EXPECT_FALSE(is_secret_option(key)) << key;
}

TEST(SecretParts, AnyTokenOfAWebhookIsHidden) {
  constexpr std::string_view kLetters = "abcXYZ019_-/%.~";
  SplitMix64 random(1);
  for (int round = 0; round < 300; ++round) {
    std::string token;
    for (size_t n = random.below(30); n > 0; --n) token += kLetters[random.below(kLetters.size())];
    EXPECT_EQ(hide_url_passwords("http://h/hooks/" + token + "z"), "http://h/hooks/***");
    std::string damaged = kUrlsWithTokens[random.below(kUrlsWithTokens.size())].first;
    damaged[random.below(damaged.size())] = static_cast<char>(random.below(256));
    EXPECT_EQ(url_passwords(damaged).empty(), hide_url_passwords(damaged) == damaged) << damaged;
  }
}

}  // namespace
}  // namespace weir
