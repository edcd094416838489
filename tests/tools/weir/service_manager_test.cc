#include "tools/weir/service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::main {
namespace {

class Notifications : public testing::Test {
 protected:
  void SetUp() override {
    sockaddr_un at{.sun_family = AF_UNIX, .sun_path = {}};
    socklen_t size = sizeof at;
    ASSERT_EQ(::bind(fd_, reinterpret_cast<sockaddr*>(&at), sizeof at.sun_family), 0);  // to a free abstract name
    ASSERT_EQ(::getsockname(fd_, reinterpret_cast<sockaddr*>(&at), &size), 0);
    at.sun_path[0] = '@';
    ::setenv("NOTIFY_SOCKET", at.sun_path, 1);
  }
  void TearDown() override { ::close(fd_); }

  /// The messages since the last call, each followed by '|'.
  std::string received() const {
    std::string all;
    char bytes[8192];
    for (ssize_t n = 0; (n = ::recv(fd_, bytes, sizeof bytes, MSG_DONTWAIT)) > 0;) all.append(bytes, n) += '|';
    return all;
  }

 private:
  int fd_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
};

TEST_F(Notifications, AFullSocketDelaysMessagesAndKeepsTheirOrder) {
  NotifySocket socket;
  EXPECT_EQ(std::getenv("NOTIFY_SOCKET"), nullptr);
  std::string sent, got;
  for (int i = 0; i < 200; ++i) {
    const std::string message = std::to_string(i) + std::string(4000, ' ');
    socket.send(message);
    sent += message + '|';
  }
  for (std::string more; !(more = received()).empty(); socket.flush()) got += more;
  EXPECT_TRUE(got == sent);
}

TEST_F(Notifications, ANodeThatLacksNobodyIsReadyOnlyWhenItServes) {
  ServiceManager manager;
  for (int i = 0; i < 100; ++i) manager.look({.has_leader = i % 2 == 0, .is_only_voter = i % 2 == 1});
  manager.begin_reload();
  manager.end_reload("too early");
  EXPECT_EQ(received(), "STATUS=Not serving yet: joining the cluster|");
  manager.look({.serves = true, .has_leader = true});
  EXPECT_EQ(received(), "READY=1\nSTATUS=Serving|");
}

TEST_F(Notifications, ANodeWithoutItsQuorumCountsAsStartedAndSaysWhatItLacks) {
  ServiceManager manager;
  for (int i = 0; i < ServiceManager::kLooksForLeader; ++i) manager.look({});
  EXPECT_EQ(received().find("READY"), std::string::npos);
  manager.look({});
  EXPECT_THAT(received(), testing::StartsWith("READY=1\nSTATUS=Not serving yet: waiting for a majority"));
  manager.look({.serves = true, .has_leader = true});
  manager.look({.serves = true});
  EXPECT_THAT(received(), testing::StartsWith("STATUS=Serving|STATUS=Running, but cut off"));
}

TEST_F(Notifications, OverlappingReloadsEndTogetherAndNothingFollowsAStop) {
  ServiceManager manager;
  manager.look({.serves = true, .has_leader = true});
  manager.begin_reload();
  manager.begin_reload();
  manager.end_reload("");
  EXPECT_THAT(received(), testing::EndsWith("reloading|"));
  manager.end_reload("no file");
  EXPECT_EQ(received(), "READY=1\nSTATUS=Serving; the last reload failed: no file|");
  manager.begin_reload();
  manager.stopping();
  manager.end_reload("");
  manager.look({.serves = true});
  EXPECT_THAT(received(), testing::EndsWith("|STOPPING=1\nSTATUS=Stopping|"));
}

TEST_F(Notifications, AStatusIsOneShortLine) {
  ServiceManager().end("a\nREADY=1" + std::string(5000, '\xff'));
  const std::string message = received();
  EXPECT_THAT(message, testing::StartsWith("STATUS=a"));
  EXPECT_EQ(message.find_first_of("\n\xff"), std::string::npos);
  EXPECT_LT(message.size(), 4096U);
}

}  // namespace
}  // namespace weir::main
