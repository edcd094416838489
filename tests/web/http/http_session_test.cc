#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <deque>
#include <future>

#include "tests/base/service/any_permission.h"
#include "tests/web/fake_backend.h"
#include "web/http/server.h"

namespace weir::web {
namespace {

/// Gives its pieces, and then nothing for ever.
struct ScriptedBody final : service::BodyStream {
  std::deque<std::pair<std::string, State>> pieces;
  std::promise<void> destroyed;

  ~ScriptedBody() override { destroyed.set_value(); }
  void next(std::function<void(std::string, State)> take) override {
    if (pieces.empty()) return;
    take(pieces.front().first, pieces.front().second);
    pieces.pop_front();
  }
};

class StreamedReply : public testing::Test {
 protected:
  using State = service::BodyStream::State;

  /// Sends a request for a body of "abc" and then "d" with `last`, and reads up to `end` or to the end of the stream.
  std::string ask(const std::string& line, State last, const std::string& end = "never") {
    body->pieces = {{"abc", State::more}, {"d", last}};
    routes.add(
        {"GET", "/v1/stream", service::kAnyRead,
         [this](const service::Request&, const service::Respond& respond) { respond({.stream = std::move(body)}); }});
    EXPECT_TRUE(server.start({{"127.0.0.1", 0}}, backend, routes));
    const sockaddr_in at{AF_INET, htons(server.endpoints()[0].port), {htonl(INADDR_LOOPBACK)}, {}};
    const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
    const timeval patience{60, 0};
    ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    EXPECT_EQ(::connect(fd, reinterpret_cast<const sockaddr*>(&at), sizeof at), 0);
    const std::string request = line + "\r\nHost: localhost\r\n\r\n";
    ::send(fd, request.data(), request.size(), MSG_NOSIGNAL);
    std::string in;
    std::array<char, 4096> buffer{};
    for (ssize_t n = 0; !in.ends_with(end) && (n = ::recv(fd, buffer.data(), buffer.size(), 0)) > 0;)
      in.append(buffer.data(), static_cast<size_t>(n));
    ::close(fd);
    EXPECT_THAT(in, testing::HasSubstr(" 200 OK"));
    EXPECT_EQ(destroyed.wait_for(std::chrono::seconds(60)), std::future_status::ready);
    return in.substr(in.find("\r\n\r\n") + 4);
  }

  std::shared_ptr<ScriptedBody> body = std::make_shared<ScriptedBody>();
  std::future<void> destroyed = body->destroyed.get_future();
  FakeBackend backend;
  service::RouteTable routes;
  WebServer server;
};

TEST_F(StreamedReply, ComesInChunks) {
  EXPECT_EQ(ask("GET /v1/stream HTTP/1.1", State::ended), "3\r\nabc\r\n1\r\nd\r\n0\r\n\r\n");
}

TEST_F(StreamedReply, LacksTheLastChunkIfItFailed) {
  EXPECT_EQ(ask("GET /v1/stream HTTP/1.1", State::failed), "3\r\nabc\r\n1\r\nd\r\n");
}

TEST_F(StreamedReply, HasNoChunksForHttp10) { EXPECT_EQ(ask("GET /v1/stream HTTP/1.0", State::ended), "abcd"); }

TEST_F(StreamedReply, IsCancelledForHead) { EXPECT_EQ(ask("HEAD /v1/stream HTTP/1.1", State::more), ""); }

TEST_F(StreamedReply, IsCancelledWhenTheReaderLeavesDuringASilence) {
  EXPECT_EQ(ask("GET /v1/stream HTTP/1.1", State::more, "1\r\nd\r\n"), "3\r\nabc\r\n1\r\nd\r\n");
}

}  // namespace
}  // namespace weir::web
