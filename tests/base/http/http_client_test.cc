#include "base/http/http_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <future>
#include <thread>

#include "base/http/http_pool.h"

namespace weir {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

/// Listens on loopback. Connections wait in the backlog until answer() takes one.
class OneShotServer {
 public:
  OneShotServer() : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    CHECK(::bind(socket_, generic, size) == 0 && ::listen(socket_, 64) == 0, "cannot listen");
    ::getsockname(socket_, generic, &size);
    url_ = {.host = "127.0.0.1", .port = std::to_string(ntohs(address.sin_port)), .target = "/"};
  }
  ~OneShotServer() { ::close(socket_); }

  const HttpUrl& url() const { return url_; }

  /// Reads a request whose body ends in "END", sends `response` and hangs up. The future has the request.
  std::future<std::string> answer(std::string response) const {
    return std::async(std::launch::async, [this, response = std::move(response)] {
      const int peer = ::accept(socket_, nullptr, nullptr);
      std::string request, part(1 << 16, '\0');
      for (ssize_t n = 0; !request.ends_with("END") && (n = ::read(peer, part.data(), part.size())) > 0;)
        request.append(part, 0, static_cast<size_t>(n));
      ::send(peer, response.data(), response.size(), MSG_NOSIGNAL);
      ::close(peer);
      return request;
    });
  }

 private:
  const int socket_;
  HttpUrl url_;
};

std::string response_with(const std::string& status, const std::string& body) {
  return "HTTP/1.1 " + status + "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

TEST(HttpClient, SendsTheRequestAsGivenAndReconnects) {
  OneShotServer server;
  HttpClient client;
  HttpUrl url = server.url();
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
  ASSERT_TRUE(HttpClient().send({*HttpUrl::parse("http://a:b%40@" + server.url().authority()), {}, "END"}).ok());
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
