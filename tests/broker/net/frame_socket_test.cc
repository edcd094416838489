#include "broker/net/frame_socket.h"

#include <gtest/gtest.h>

#include <cerrno>

#include "tests/base/io/backend.h"
#include "tests/sim/sim_runtime.h"

namespace weir::broker {
namespace {

/// One end of a connection. It sends its frames in pieces of any size, and takes the peer's at a pace of its own.
struct FrameTalker {
  FrameTalker(io::Runtime& own_loop, io::SocketId id, NetworkThreads& threads, uint64_t seed)
      : loop(own_loop), random(seed), socket(FrameSocket::open(loop, id, {.thread = threads.next()})) {
    std::string stream;
    for (uint64_t left = 1 + random.below(60); left > 0; --left) {
      std::string& frame = says.emplace_back(8 + random.below(uint64_t{2} << random.below(18)), '\0');
      for (char& c : frame) c = static_cast<char>(random.next());
      stream.resize(stream.size() + 4);
      store_be(reinterpret_cast<uint8_t*>(stream.data()) + stream.size() - 4, static_cast<int32_t>(frame.size()));
      stream += frame;
    }
    unsent = Buffer::copy_of(as_bytes(stream));
    sent.then = [this](int32_t result) {
      if (!ended(result)) send_more();
    };
    received.then = [this](int32_t result) {
      if (!ended(result)) take_later();
    };
    send_more();
    take_later();
  }
  /// True if the connection is over.
  bool ended(int32_t result) {
    --in_flight;
    EXPECT_EQ(closed, result == -ECANCELED);
    return result <= 0;
  }
  void send_more() {
    if (unsent.empty()) return;
    const size_t size = std::min<size_t>(unsent.size(), 1 + random.below(uint64_t{2} << random.below(18)));
    piece = {unsent.slice(0, size / 2), unsent.slice(size / 2, size - size / 2)};
    unsent = unsent.slice(size);
    ++in_flight;
    socket->send(piece, sent);
  }
  void take_later() { loop.arm_in(pause, std::chrono::microseconds(random.below(300))); }
  void take_one() {
    const auto frame = socket->next().value();
    if (frame) {
      heard.emplace_back(as_string(*frame));
      return take_later();
    }
    ++in_flight;
    socket->receive(received);
  }
  void close() {
    closed = true;
    loop.disarm(pause);
    socket->close();
  }

  io::Runtime& loop;
  SplitMix64 random;
  std::shared_ptr<FrameSocket> socket;
  std::vector<std::string> says, heard;
  Buffer unsent;
  BufferChain piece;
  io::Op sent, received;
  io::Timer pause{[this] { take_one(); }};
  int in_flight = 0;
  bool closed = false;
};

/// Both ends of a connection on one simulated node, with no, one or two network threads that pause as the seed says.
struct FramePair : io::Acceptor {
  explicit FramePair(uint64_t seed) : world(seed), node(world.add_node("n1")), loop(node.start_shard()) {
    std::vector<io::Runtime*> runtimes;
    while (runtimes.size() < seed % 3) {
      sim::SimRuntime& runtime = node.start_shard();
      runtime.pause_at_times();
      runtimes.push_back(&runtime);
    }
    threads.emplace(loop, runtimes, 0);
    listener = loop.net().listen({"n1", 9092}, *this).value();
    connected.then = [this, seed](int32_t socket) { a.emplace(loop, socket, *threads, seed); };
    loop.net().connect({"n1", 9092}, connected);
    CHECK(world.run_until([&] { return a && b; }), "both ends are open");
  }
  void accepted(io::SocketId socket, const io::Endpoint&, const io::Endpoint&) override {
    b.emplace(loop, socket, *threads, world.random().next());
  }
  /// Checks that every operation ends, and that no socket stays open.
  void close() {
    for (FrameTalker* talker : {&a.value(), &b.value()}) {
      loop.post([talker] { talker->close(); });
      world.run_for(std::chrono::microseconds(world.random().below(500)));
    }
    world.run_for(1s);
    EXPECT_EQ(a.value().in_flight + b.value().in_flight, 0);
    EXPECT_EQ(world.network().open_connections(), 0U);
    EXPECT_EQ(a.value().socket.use_count() + b.value().socket.use_count(), 2);
  }

  sim::SimWorld world;
  sim::SimNode& node;
  sim::SimRuntime& loop;
  std::optional<NetworkThreads> threads;
  io::SocketId listener = -1;
  io::Op connected;
  std::optional<FrameTalker> a, b;
};

TEST(FrameSocket, AllFramesArriveInOrder) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    FramePair pair(seed);
    const FrameTalker &a = pair.a.value(), &b = pair.b.value();
    pair.world.run_until([&] { return a.heard.size() == b.says.size() && b.heard.size() == a.says.size(); });
    EXPECT_TRUE(a.heard == b.says && b.heard == a.says);
    pair.close();
  }
}

TEST(FrameSocket, ACloseAtAnyMomentEndsAllOperationsAndGarblesNoFrame) {
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    FramePair pair(seed);
    pair.world.run_for(std::chrono::microseconds(pair.world.random().below(uint64_t{2} << seed % 14)));
    pair.close();
    const FrameTalker &a = pair.a.value(), &b = pair.b.value();
    EXPECT_TRUE(std::ranges::mismatch(a.heard, b.says).in1 == a.heard.end());
    EXPECT_TRUE(std::ranges::mismatch(b.heard, a.says).in1 == b.heard.end());
  }
}

}  // namespace
}  // namespace weir::broker
