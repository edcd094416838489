#include "processor/sinks/mysql_connection.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "base/io/os_socket.h"

namespace weir::processor {
namespace {

TEST(MysqlConnection, ARefusedConnectionNamesThePortAndTheCause) {
  // The port is ours, but nothing listens on it.
  const io::OwnedFd bound{::socket(AF_INET, SOCK_STREAM, 0)};
  const sockaddr_in loopback{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  ASSERT_EQ(::bind(bound.fd, reinterpret_cast<const sockaddr*>(&loopback), sizeof loopback), 0);
  const uint16_t port = io::local_endpoint_of(bound.fd).port;

  MysqlConnection connection({}, {.host = "127.0.0.1", .port = port, .connect_timeout_s = 120});
  const Status opened = connection.open({});
  ASSERT_EQ(opened.code(), ErrorCode::connection_failed);
  EXPECT_THAT(opened.error().detail,
              testing::HasSubstr("127.0.0.1, port " + std::to_string(port) + ": connection refused"));
}

}  // namespace
}  // namespace weir::processor
