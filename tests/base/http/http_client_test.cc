#include "base/http/http_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <thread>

#include "base/http/http_pool.h"
#include "tests/base/http/one_shot_server.h"
#include "tests/base/text/damaged.h"

namespace weir {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

TEST(HttpClient, SendsTheRequestAsGivenAndReconnects) {
  OneShotServer server;
  HttpClient client;
  Url url = server.url();
  url.target = "/a/../b?c=%20";
  for (const std::string& body : {std::string("END"), std::string(2 << 20, 'x') + "END"}) {
    auto seen = server.answer(response_with("429 Slow down\r\nRetry-After: 30", "later"));
    const auto reply = client.send({url, {{"Authorization", "Bearer t\r"}, {"X-Empty", ""}}, body});
    ASSERT_TRUE(reply.ok()) << reply.error().message();
    EXPECT_EQ(reply->status, 429u);
    EXPECT_EQ(reply->body, "later");
    EXPECT_EQ(reply->retry_after.count(), 30);
    const std::string request = seen.get(), head = request.substr(0, request.size() - body.size());
    EXPECT_THAT(head, StartsWith("POST /a/../b?c=%20 HTTP/1.1\r\n"));
    EXPECT_THAT(head, HasSubstr("\r\nAuthorization: Bearer t\r\nX-Empty:\r\n"));
    EXPECT_THAT(head, Not(HasSubstr("Expect")));
    EXPECT_TRUE(request.ends_with("\r\n\r\n" + body));
  }
}

TEST(HttpClient, ALongReplyIsCutAndStillCounts) {
  OneShotServer server;
  auto seen = server.answer(response_with("200 OK", std::string(100'000, 'y')));
  const auto reply = HttpClient().send({server.url(), {}, "END"});
  ASSERT_TRUE(reply.ok()) << reply.error().message();
  EXPECT_EQ(reply->status, 200u);
  EXPECT_EQ(reply->body.size(), 65'536u);
  EXPECT_TRUE(reply->cut);
}

TEST(HttpClient, HeadersHaveALimit) {
  OneShotServer server;
  auto seen = server.answer(response_with("200 OK" + copies_of("\r\nA: " + std::string(1000, 'a'), 270), ""));
  EXPECT_THAT(HttpClient().send({server.url(), {}, "END"}).error().detail, HasSubstr("256 KiB of headers"));
}

TEST(HttpClient, ADamagedReplyStaysWithinItsLimit) {
  OneShotServer server;
  SplitMix64 random(1);
  const std::string
      sound = "HTTP/1.1 200 OK\r\nETag: e\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nbody\r\n0\r\nA: b\r\n\r\n";
  for (int round = 0; round < 200; ++round) {
    auto seen = server.answer(damaged_or_swollen(sound, random));
    const auto reply = HttpClient().send({.url = server.url(), .body = "END", .reply_bytes_max = 10});
    ASSERT_TRUE(reply ? reply->body.size() <= 10 : reply.code() == ErrorCode::connection_failed) << round;
  }
}

TEST(HttpClient, FollowsOnlyRedirectsThatKeepTheBody) {
  OneShotServer first, second;
  const std::string location = "\r\nLocation: http://" + second.url().authority() + "/other";
  auto seen = first.answer(response_with("302 Found" + location, ""));
  auto reply = HttpClient().send({first.url(), {}, "END"});
  ASSERT_TRUE(reply.ok()) << reply.error().message();
  EXPECT_EQ(reply->status, 302u);
  EXPECT_TRUE(reply->location.ends_with("/other"));

  seen = first.answer("HTTP/1.1 100 Continue\r\n\r\n" + response_with("308 Moved" + location, ""));
  auto forwarded = second.answer(response_with("200 OK\r\ncontent-type: text/plain", ""));
  reply = HttpClient().send({first.url(), {}, "END"});
  ASSERT_TRUE(reply.ok()) << reply.error().message();
  EXPECT_EQ(reply->status, 200u);
  EXPECT_EQ(reply->content_type, "text/plain");
  EXPECT_THAT(forwarded.get(), StartsWith("POST /other "));
}

TEST(HttpClient, LogsInWithTheUserOfTheUrl) {
  OneShotServer server;
  auto seen = server.answer(response_with("200 OK", ""));
  ASSERT_TRUE(HttpClient().send({*Url::parse("http://a:b%40@" + server.url().authority()), {}, "END"}).ok());
  EXPECT_THAT(seen.get(), HasSubstr("Authorization: Basic YTpiQA=="));
}

TEST(HttpClient, AReplyThatBreaksOffIsAFailedConnection) {
  for (const char* reply : {"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf", "HTTP/1.1 200 OK\r\nContent-Le",
                            "HTTP/1.1 200 OK\r\n", "HTTP/1.1 100 Continue\r\n\r\n"}) {
    OneShotServer server;
    auto seen = server.answer(reply);
    EXPECT_EQ(HttpClient().send({server.url(), {}, "END"}).code(), ErrorCode::connection_failed) << reply;
  }
}

TEST(HttpClient, RefusesALineBreakInsideAHeader) {
  OneShotServer server;
  EXPECT_EQ(HttpClient().send({server.url(), {{"A", "b\r\nC: d"}}, "END"}).code(), ErrorCode::invalid_config);
}

TEST(HttpPool, ASilentServerDelaysNoOther) {
  OneShotServer silent, quick;
  std::promise<unsigned> status;
  HttpPool pool;
  for (int i = 0; i < 20; ++i)
    pool.send({silent.url(), {}, "END", std::chrono::hours(1)}, [](const auto&) { ADD_FAILURE() << "no reply came"; });
  auto seen = quick.answer(response_with("202 Accepted", ""));
  pool.send({quick.url(), {}, "END", std::chrono::hours(1)},
            [&](const Result<HttpReply>& reply) { status.set_value(reply ? reply->status : 0); });
  EXPECT_EQ(status.get_future().get(), 202u);
}

TEST(HttpPool, GivesUpAtTheTimeoutWithoutNamingTheUrl) {
  OneShotServer silent;
  std::promise<Result<HttpReply>> outcome;
  auto future = outcome.get_future();
  HttpPool pool;
  pool.send({silent.url(), {}, "END", std::chrono::milliseconds(20)}, [&](const auto& r) { outcome.set_value(r); });
  const auto reply = future.get();
  ASSERT_EQ(reply.code(), ErrorCode::connection_failed);
  EXPECT_THAT(reply.error().detail, Not(HasSubstr("127.0.0.1")));
}

}  // namespace
}  // namespace weir
