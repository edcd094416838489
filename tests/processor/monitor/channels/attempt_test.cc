#include "processor/monitor/channels/attempt.h"

#include <gtest/gtest.h>

#include "tests/base/text/damaged.h"

namespace weir::processor::monitor {
namespace {

std::string judged(const char* kind, unsigned status, const char* body, int retry_after_s = 0) {
  const Attempt a = judge_reply(
      kind, HttpReply{.status = status, .body = body, .retry_after = std::chrono::seconds(retry_after_s)});
  return a.problem + (a.temporary ? "; again" : "") +
         (a.wait.count() > 0 ? " in " + std::to_string(a.wait.count()) : "");
}

TEST(Attempt, ChatServicesRefuseWithTheStatus200) {
  EXPECT_EQ(judged("dingtalk", 200, R"({"errcode":310000,"errmsg":"sign not match"})"),
            "it answered 200: sign not match (code 310000)");
  EXPECT_EQ(judged("wecom", 200, R"({"errcode":45009,"errmsg":"slow"})"), "it answered 200: slow (code 45009); again");
  EXPECT_EQ(judged("feishu", 200, R"({"code":19024,"msg":"keyword"})"), "it answered 200: keyword (code 19024)");
  EXPECT_EQ(judged("feishu", 200, R"({"StatusCode":1})"), "it answered 200: an error (code 1)");
  EXPECT_EQ(judged("telegram", 200, R"({"ok":false,"description":"no chat"})"), "it answered 200: no chat");
  EXPECT_EQ(judged("slack", 200, R"({"ok":false,"error":"ratelimited"})"), "it answered 200: ratelimited; again");
  EXPECT_EQ(judged("msteams", 200, "Webhook message delivery failed"),
            "it answered 200: Webhook message delivery failed; again");
  EXPECT_EQ(judged("slack", 200, "invalid_token"), "it answered 200: invalid_token");
  EXPECT_EQ(judged("wecom", 200, "<html>Log in</html>"),
            "it answered 200: a reply that is not the service's; check the URL and the proxy");
}

TEST(Attempt, SuccessHasManyForms) {
  EXPECT_EQ(judged("dingtalk", 200, R"({"errcode":0,"errmsg":"ok"})"), "");
  EXPECT_EQ(judged("feishu", 200, R"({"code":0,"msg":"success"})"), "");
  EXPECT_EQ(judged("telegram", 200, R"({"ok":true})"), "");
  EXPECT_EQ(judged("slack", 200, "ok"), "");
  EXPECT_EQ(judged("slack", 204, ""), "");
  EXPECT_EQ(judged("pagerduty", 202, R"({"status":"success","message":"Event processed"})"), "");
  EXPECT_EQ(judged("webhook", 200, R"({"errcode":1})"), "") << "its body means nothing";
}

TEST(Attempt, WhatMayPassIsTriedAgainWhenTheReceiverAllowsIt) {
  EXPECT_EQ(judged("webhook", 503, "private", 30), "it answered 503; again in 30");
  EXPECT_EQ(judged("webhook", 408, ""), "it answered 408; again");
  EXPECT_EQ(judged("webhook", 404, ""), "it answered 404");
  EXPECT_EQ(judged("slack", 502, "<html></html>"), "it answered 502; again");
  EXPECT_EQ(
      judged("telegram", 429, R"({"ok":false,"error_code":429,"description":"slow","parameters":{"retry_after":7}})"),
      "it answered 429: slow (code 429); again in 7");
  EXPECT_EQ(judged("feishu", 400, R"({"code":9499,"msg":"too many request"})"),
            "it answered 400: too many request (code 9499); again");
  EXPECT_EQ(judged("webhook", 302, ""),
            "it answered 302, a redirect that is not followed; configure the URL that it leads to");
}

TEST(Attempt, AUrlThatItsServiceNoLongerKnowsIsLeftAlone) {
  const auto rest = [](const char* kind, unsigned status, const char* body) {
    return judge_reply(kind, HttpReply{.status = status, .body = body}).rest;
  };
  EXPECT_GT(rest("discord", 404, R"({"message":"Unknown Webhook","code":10015})"), std::chrono::years(1));
  EXPECT_EQ(rest("slack", 404, "no_service"), std::chrono::minutes(15));
  EXPECT_EQ(rest("telegram", 401, R"({"ok":false,"error_code":401})"), std::chrono::minutes(15));
  EXPECT_EQ(rest("slack", 404, "channel_not_found").count(), 0);
  EXPECT_EQ(rest("discord", 400, "").count(), 0);
  EXPECT_EQ(rest("webhook", 404, "").count(), 0) << "it may be restarting behind a proxy";
}

TEST(Attempt, NoDamagedBodyTurnsAFailureIntoADelivery) {
  const char* const kinds[] = {"telegram", "slack", "pagerduty", "msteams", "webhook"};
  SplitMix64 random(1);
  for (int round = 0; round < 1000; ++round) {
    const std::string body = damaged_or_swollen(R"({"ok":false,"errors":[[1]],"parameters":{"retry_after":5}})",
                                                random);
    const Attempt attempt = judge_reply(kinds[round % std::size(kinds)], HttpReply{503, body});
    ASSERT_TRUE(attempt.temporary && attempt.problem.starts_with("it answered 503")) << round;
  }
}

}  // namespace
}  // namespace weir::processor::monitor
