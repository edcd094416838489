#include "base/io/socket_buffers.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <list>
#include <vector>

#include "base/io/os_socket.h"

namespace weir::io {
namespace {

class SocketBuffersTest : public testing::Test {
 protected:
  static constexpr int64_t kFloor = SocketMemory::kFloorBytes, kPool = 2 << 20;
  using Origin = SocketBuffers::Origin;

  /// Both ends of a connection over the loopback interface.
  struct Link {
    Link(int listener, Origin origin, SocketMemory& memory)
        : peer(connect_to(listener)), own(::accept(listener, nullptr, nullptr)), buffers(own.fd, origin, memory) {}
    static int connect_to(int listener) {
      const SocketAddress to = numeric_address(local_endpoint_of(listener)).at(0);
      const int fd = open_stream(to, Blocking::yes);
      EXPECT_EQ(::connect(fd, to.get(), to.size), 0);
      return fd;
    }
    int option(int level, int name) const {
      int value = 0;
      socklen_t size = sizeof value;
      EXPECT_EQ(::getsockopt(own.fd, level, name, &value, &size), 0);
      return value;
    }
    int receive_buffer() const { return option(SOL_SOCKET, SO_RCVBUF); }

    OwnedFd peer, own;
    SocketBuffers buffers;
  };

  void SetUp() override { memory.set_pool_bytes(kPool); }
  Link& add(Origin origin = Origin::accepted) { return links.emplace_back(listener.fd, origin, memory); }
  void fill(int fd) {
    while (::send(fd, bytes.data(), bytes.size(), MSG_DONTWAIT) > 0) continue;
  }
  /// The peer sends all that it can, and the node reads a part of it. The mark makes the kernel enlarge the buffer.
  void receive(Link& link, int times) {
    for (int i = 0; i < times; ++i) {
      fill(link.peer.fd);
      link.buffers.set_low_water_mark(bytes.size());
      link.buffers.will_receive(bytes.size());
      const ssize_t got = ::recv(link.own.fd, bytes.data(), bytes.size(), MSG_DONTWAIT);
      if (got > 0) link.buffers.received(static_cast<size_t>(got));
    }
  }
  void flood(int connections) {
    for (int i = 0; i < connections; ++i) receive(add(), 5);
    for (int round = 0; round < 5; ++round)
      for (Link& link : links) receive(link, 1);
  }

  SocketMemory memory;
  const OwnedFd listener{open_listener({"127.0.0.1", 0}, Blocking::yes).value()};
  std::list<Link> links;
  std::vector<uint8_t> bytes = std::vector<uint8_t>(1 << 20);
};

TEST_F(SocketBuffersTest, WaitingSendersHoldNoMoreThanThePoolAndTheirFloors) {
  flood(20);
  int64_t sizes = 0;
  for (Link& link : links) {
    fill(link.peer.fd);
    sizes += link.receive_buffer();
    EXPECT_LT(link.receive_buffer(), kFloor + kPool / 8) << "the first ones have made room";
  }
  EXPECT_LE(sizes, kPool + 20 * kFloor);
  memory.look({});
  EXPECT_GT(memory.held(), 10 * kFloor);
  EXPECT_LE(memory.held(), kPool + 30 * kFloor) << "each may exceed its size by a packet";
}

TEST_F(SocketBuffersTest, ALoneSenderGetsALargeBufferAmongIdleConnections) {
  for (int i = 0; i < 20; ++i) add();
  receive(add(), 10);
  EXPECT_GT(links.back().receive_buffer(), kPool / 4);
}

TEST_F(SocketBuffersTest, ABufferGrowsAgainWhenTheOthersHaveLeft) {
  flood(20);
  while (links.size() > 1) links.pop_back();
  receive(links.front(), 10);
  EXPECT_GT(links.front().receive_buffer(), 3 * kFloor);
}

TEST_F(SocketBuffersTest, QuietConnectionsMakeRoom) {
  flood(20);
  for (const Link& link : links)
    while (::recv(link.own.fd, bytes.data(), bytes.size(), MSG_DONTWAIT) > 0) continue;
  for (int i = 0; i < 4; ++i) memory.look(MonoTime{} + i * SocketMemory::kQuietAfter);
  receive(add(), 20);
  EXPECT_GE(links.back().receive_buffer(), kFloor + kPool / 10);
}

TEST_F(SocketBuffersTest, ClientsDoNotTakeTheRoomOfReplication) {
  flood(20);
  receive(add(Origin::dialled), 10);
  EXPECT_GT(links.back().receive_buffer(), kPool / 4);
  EXPECT_EQ(SocketBuffers::origin_of(links.back().buffers.loose()), Origin::dialled);
  EXPECT_EQ(SocketBuffers::fd_of(links.back().buffers.loose()), links.back().own.fd);
}

TEST_F(SocketBuffersTest, PeersThatDoNotReadHoldNoMoreThanThePoolAndTheirFloors) {
  for (int i = 0; i < 20; ++i) {
    add().buffers.will_send({bytes});
    fill(links.back().own.fd);
  }
  memory.look({});
  EXPECT_GT(memory.held(), 10 * kFloor);
  EXPECT_LE(memory.held(), kPool + 40 * kFloor) << "each may exceed its limit by a packet, and has one in flight";
}

TEST_F(SocketBuffersTest, FixedSizesGoToTheKernelAndStay) {
  memory.set_fixed_sizes({.receive_bytes = 100'000, .send_bytes = 50'000});
  memory.prepare_listener(listener.fd);
  Link& link = add();
  receive(link, 10);
  link.buffers.will_send({bytes});
  EXPECT_EQ(link.receive_buffer(), 200'000) << "socket(7): the kernel doubles it";
  EXPECT_EQ(link.option(SOL_SOCKET, SO_SNDBUF), 100'000);
  EXPECT_EQ(link.option(IPPROTO_TCP, TCP_NOTSENT_LOWAT), 0);
}

}  // namespace
}  // namespace weir::io
