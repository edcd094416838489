#include "processor/monitor/alerting/desk/editable_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "processor/monitor/alerting/routes/alert_api.h"

namespace weir::processor::alert {
namespace {

TEST(EditableFile, SecretsAreHiddenAndSurviveAnEdit) {
  const std::string stored = "[{url: http://a/x?token=one}, {url: 'http://a/x?token=two'}, {url: http://u:pw@b/}]";
  EXPECT_EQ(hide_url_secrets(stored),
            "[{url: http://a/x?token=***}, {url: 'http://a/x?token=***2'}, {url: http://u:***@b/}]");
  EXPECT_EQ(*restore_url_secrets(hide_url_secrets(stored), stored), stored);
  EXPECT_EQ(*restore_url_secrets("url: http://a/x?token=***2 # ***", stored), "url: http://a/x?token=two # ***");
  EXPECT_THAT(restore_url_secrets("a:\n  url: http://other/x?token=***", stored).error().detail,
              testing::StartsWith("2:8: "));
}

TEST(EditableFile, AChangeDoesNotReplaceWhatItsAuthorHasNotSeen) {
  const CheckExpression any = [](const std::string&) { return std::string(); };
  AlertDesk desk(any);
  const auto rules = [](const std::string& expr) {
    return "groups: [{name: g, rules: [{alert: A, expr: " + expr + "}]}]";
  };
  const auto post = [&](const std::string& expr, const std::string& query) {
    return answer({"POST", "/v1/alerts/rules", "f", rules(expr), query}, desk, any, 0);
  };
  EXPECT_FALSE(post("a", "check=true").request);
  ASSERT_TRUE(desk.request(*post("a", "version=none").request, 0));
  EXPECT_EQ(post("b", "version=none").status, 409);

  const std::string seen = "version=" + version_of(rules("a"));
  const ApiReply first = post("b", seen), second = post("c", seen);
  EXPECT_TRUE(desk.request(*first.request, 0));
  EXPECT_EQ(desk.request(*second.request, 0).code(), ErrorCode::already_exists) << "the leader decides a race";
  EXPECT_EQ(post("b", seen).status, 200) << "a request may be repeated";
  EXPECT_EQ(answer({"DELETE", "/v1/alerts/rules", "f", "", seen}, desk, any, 0).status, 409);
  EXPECT_EQ(desk.files().at("f"), rules("b"));
}

}  // namespace
}  // namespace weir::processor::alert
