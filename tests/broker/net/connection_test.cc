#include "broker/net/connection.h"

#include <gtest/gtest.h>

#include "base/text/diag.h"
#include "broker/net/listener.h"
#include "tests/sim/sim_runtime.h"
#include "tests/sim/sim_world.h"

namespace weir::broker {
namespace {

using namespace std::chrono_literals;

constexpr size_t kMiB = 1 << 20;

/// A client on a bare socket: reads only when told to.
struct Client {
  struct Operation : io::Completion {
    Client* owner;
  };
  Client(sim::SimWorld& world, const io::Endpoint& to) : world_(world), chunk_(256 << 10) {
    connect_.owner = recv_.owner = send_.owner = this;
    connect_.done = [](io::Completion& c, int32_t result) noexcept {
      static_cast<Operation&>(c).owner->socket_ = result;
    };
    send_.done = [](io::Completion&, int32_t) noexcept {};
    recv_.done = [](io::Completion& c, int32_t result) noexcept { static_cast<Operation&>(c).owner->received(result); };
    net().connect(to, connect_);
    world.run_until([this] { return socket_ >= 0; });
  }
  io::Net& net() { return world_.runtime().net(); }

  /// Requests of `size` bytes, each of which begins with its number.
  void ask(int count, size_t size = 8) {
    ask_later(count, size);
    world_.run_for(20ms);
  }
  void ask_later(int count, size_t size = 8) {
    out_.clear();
    for (int i = 0; i < count; ++i) {
      std::vector<uint8_t> frame(4 + size);
      store_be(frame.data(), static_cast<int32_t>(size));
      store_be(frame.data() + 4, static_cast<int32_t>(asked_++));
      out_.insert(out_.end(), frame.begin(), frame.end());
    }
    net().send(socket_, {ConstBytes(out_)}, send_);
  }
  void begin_request(size_t claimed, size_t sent) {
    out_.assign(4 + sent, 'x');
    store_be(out_.data(), static_cast<int32_t>(claimed));
    net().send(socket_, {ConstBytes(out_)}, send_);
    world_.run_for(20ms);
  }
  /// Takes whatever comes, until nothing more does; the bytes since the last call.
  size_t take_all() {
    reading_ = true;
    receive();
    world_.run_for(200ms);
    reading_ = false;
    return std::exchange(taken_, 0);
  }
  void take_one_chunk() {
    receive();
    world_.run_for(10ms);
  }
  void end_output() {
    net().shutdown_send(socket_);
    world_.run_for(20ms);
  }
  bool closed() const { return closed_; }

 private:
  void receive() {
    if (receiving_ || closed_) return;
    receiving_ = true;
    net().recv(socket_, chunk_, recv_);
  }
  void received(int32_t result) {
    receiving_ = false;
    if (result <= 0) {
      closed_ = true;
      return;
    }
    taken_ += static_cast<size_t>(result);
    if (reading_) receive();
  }

  sim::SimWorld& world_;
  Operation connect_, recv_, send_;
  io::SocketId socket_ = -1;
  std::vector<uint8_t> out_, chunk_;
  int32_t asked_ = 0;
  size_t taken_ = 0;
  bool reading_ = false, receiving_ = false, closed_ = false;
};

/// The parameter is the number of network threads.
struct ConnectionTest : testing::TestWithParam<size_t>, FrameHandler {
  ConnectionTest() {
    listener.set_threads(threads);
    EXPECT_TRUE(listener.open({"127.0.0.1", 0}).ok());
    for (SharedBytes* bytes : {&memory.requests.bytes, &memory.answers.bytes, &memory.peer_answers.bytes})
      bytes->on_room = [this] { world->runtime().defer([this] { listener.go_on(); }); };
  }
  ~ConnectionTest() override {
    waiting.clear();
    listener.close();
    world->run_for(10ms);
  }
  void on_frame(Buffer frame, ReplyTicket ticket) override {
    numbers[&ticket.connection()].push_back(load_be<int32_t>(frame.data()));
    if (alone) ticket.hold_others();
    if (listens) ticket.connection().hold_others_and_listen();
    if (peers) ticket.connection().count_as_peer();
    if (answer_bytes > 0)
      ticket.reply({Buffer::allocate(answer_bytes)});
    else
      waiting.push_back(std::move(ticket));
  }
  bool may_overlap(const Connection&, const Buffer&) const override { return overlaps; }
  void on_input_ended(Connection&) override { ++inputs_ended; }
  void on_refused(Connection&, RefusalCause, const std::string&) override {}
  void on_closed(Connection& connection) override { listener.forget(connection); }
  Client* client() { return clients.emplace_back(std::make_unique<Client>(*world, listener.endpoint())).get(); }
  void answer_first(size_t bytes) {
    world->runtime().post([this, bytes] {
      ReplyTicket ticket = std::move(waiting.front());
      waiting.pop_front();
      ticket.reply({Buffer::allocate(bytes)});
    });
    world->run_for(20ms);
  }
  void wait(Duration time) {
    for (MonoTime end = world->now() + time; world->now() < end;) {
      world->run_for(1s);
      memory.answers.close_stalled(world->runtime().now());
      memory.requests.tick();
      world->run_for(1ms);
    }
  }
  std::vector<io::Runtime*> start_threads() const {
    std::vector<io::Runtime*> runtimes;
    while (runtimes.size() < GetParam()) runtimes.push_back(&world->node(0).start_shard());
    return runtimes;
  }
  size_t taken_up() const {
    size_t n = 0;
    for (const auto& [connection, list] : numbers) n += list.size();
    return n;
  }

  std::unique_ptr<sim::SimWorld> world = sim::SimWorld::single();
  NetworkThreads threads{world->runtime(), start_threads(), NetworkThreads::kCheckedBytesMin};
  NetMemory memory{4 * kMiB, 8 * kMiB};
  ConnectionLimits limits{.held_bytes_max = 64 * kMiB};
  Listener listener{world->runtime(), "TEST", *this, memory, limits};
  std::vector<std::unique_ptr<Client>> clients;  // their operations end with the world
  std::map<Connection*, std::vector<int32_t>> numbers;
  std::deque<ReplyTicket> waiting;
  size_t answer_bytes = 0;
  bool alone = false, listens = false, peers = false, overlaps = true;
  int inputs_ended = 0;
};

TEST_P(ConnectionTest, AnAnswerToBeTakenFirstHoldsTheOthers) {
  alone = true;
  auto c = client();
  c->ask(5);
  EXPECT_EQ(taken_up(), 1u);
  answer_first(3 * kMiB);
  EXPECT_EQ(taken_up(), 1u) << "its answer has not left";
  EXPECT_EQ(c->take_all(), 3 * kMiB);
  EXPECT_EQ(taken_up(), 2u);
  answer_first(0);
  EXPECT_EQ(taken_up(), 3u) << "an answer without bytes has left at once";
}

TEST_P(ConnectionTest, ARequestThatMustNotOverlapWaitsForTheResponsesBeforeIt) {
  overlaps = false;
  client()->ask(3);
  for (size_t begun = 1; begun <= 3; ++begun) {
    EXPECT_EQ(taken_up(), begun);
    answer_first(10);
  }
  EXPECT_EQ(numbers.begin()->second, (std::vector<int32_t>{0, 1, 2}));
}

TEST_P(ConnectionTest, AClientThatHasClosedItsSendingSideGetsItsResponses) {
  for (const bool overlapping : {true, false}) {
    overlaps = overlapping;
    Client* c = client();
    c->ask(2);
    c->end_output();
    answer_first(10);
    answer_first(kMiB);
    EXPECT_EQ(c->take_all(), kMiB + 10);
    EXPECT_TRUE(c->closed());
  }
  EXPECT_EQ(listener.connection_count(), 0u);
}

TEST_P(ConnectionTest, TheEndOfTheInputIsNoticedWhileAFetchHoldsTheOthers) {
  listens = true;
  Client *leaves = client(), *stays = client();
  leaves->ask(1);
  stays->ask(1);
  stays->ask(1);
  leaves->end_output();
  EXPECT_EQ(inputs_ended, 1);
  EXPECT_EQ(taken_up(), 2u);
  answer_first(10);
  answer_first(10);
  EXPECT_EQ(taken_up(), 3u);
}

TEST_P(ConnectionTest, WhoTakesNothingStopsAndOthersGetOn) {
  answer_bytes = kMiB;
  std::vector<Client*> silent;
  for (int i = 0; i < 20; ++i) {
    silent.push_back(client());
    silent.back()->ask(100);
  }
  // The first few fill the limit, of each other one answer is made.
  EXPECT_GE(memory.answers.bytes.used(), 8 * kMiB);
  EXPECT_LE(memory.answers.bytes.used(), (8 + 20) * kMiB);
  auto honest = client();
  for (int i = 0; i < 10; ++i) {
    honest->ask(1);
    EXPECT_EQ(honest->take_all(), kMiB);
  }
  // Whoever begins to take them gets all, in order.
  for (auto& c : silent) EXPECT_EQ(c->take_all(), 100 * kMiB);
  EXPECT_EQ(memory.answers.bytes.used(), 0u);
  EXPECT_EQ(memory.requests.bytes.used(), 0u);
  for (const auto& [connection, list] : numbers) EXPECT_TRUE(std::is_sorted(list.begin(), list.end()));
}

TEST_P(ConnectionTest, AnAnswerCostsItsMemoryUntilItsLastByteHasLeft) {
  answer_bytes = 4 * kMiB;
  auto c = client();
  c->ask(1);
  for (int i = 0; i < 8; ++i) c->take_one_chunk();
  EXPECT_EQ(memory.answers.bytes.used(), 4 * kMiB);
  c->take_all();
  EXPECT_EQ(memory.answers.bytes.used(), 0u);
}

TEST_P(ConnectionTest, WhoTookNothingForLongIsClosedWhenMemoryIsShort) {
  answer_bytes = kMiB;
  auto small = client(), slow = client(), stuck = client();
  small->ask(1);
  wait(60s);
  EXPECT_FALSE(small->closed()) << "there is enough";
  small->take_all();
  slow->ask(5);
  stuck->ask(5);
  EXPECT_TRUE(memory.answers.bytes.full());
  for (int i = 0; i < 8; ++i) {
    slow->take_one_chunk();
    slow->take_one_chunk();
    slow->take_one_chunk();
    wait(5s);
  }
  slow->take_all();
  EXPECT_FALSE(slow->closed());
  stuck->take_all();
  EXPECT_TRUE(stuck->closed());
  EXPECT_EQ(memory.answers.bytes.used(), 0u);
  EXPECT_EQ(listener.connection_count(), 2u);
}

TEST_P(ConnectionTest, AClientIsNotBlamedForTheTimeBeforeItsAnswer) {
  answer_bytes = 7 * kMiB;
  auto c = client();
  wait(40s);
  c->ask(1);
  wait(5s);
  EXPECT_EQ(c->take_all(), 7 * kMiB);
  EXPECT_FALSE(c->closed());
}

TEST_P(ConnectionTest, AClientHasALimitedNumberOfRequestsInProgress) {
  limits.requests_in_flight_max = 5;
  auto c = client();
  c->ask(20);
  EXPECT_EQ(taken_up(), 5u);
  answer_first(10);
  EXPECT_EQ(taken_up(), 6u);
}

TEST_P(ConnectionTest, AClientHasALimitedSizeOfRequestsInProgress) {
  limits.unanswered_bytes_max = 2500;
  auto c = client();
  c->ask(20, 1000);
  EXPECT_EQ(taken_up(), 3u);
  answer_first(10);
  EXPECT_EQ(taken_up(), 4u);
}

TEST_P(ConnectionTest, AtTwiceTheLimitTheyAreClosedSoon) {
  answer_bytes = 3 * kMiB;
  std::vector<Client*> silent;
  for (int i = 0; i < 10; ++i) {
    silent.push_back(client());
    silent.back()->ask(1);
  }
  EXPECT_EQ(memory.answers.bytes.used(), 30 * kMiB);
  wait(4s);
  EXPECT_LT(memory.answers.bytes.used(), 16 * kMiB);
}

TEST_P(ConnectionTest, ManyRequestsOfOneDoNotHoldUpAnother) {
  answer_bytes = 10;
  auto many = client(), one = client();
  many->ask_later(1000);
  one->ask_later(1);
  world->run_until([this] { return numbers.size() == 2; });
  EXPECT_LT(taken_up(), 100u);
  EXPECT_EQ(many->take_all(), 10'000u);
  EXPECT_EQ(one->take_all(), 10u);
}

TEST_P(ConnectionTest, WhoHasMuchToTakeGetsNoMore) {
  limits.held_bytes_max = kMiB;
  answer_bytes = kMiB / 4;
  auto c = client();
  c->ask(100);
  EXPECT_LE(memory.answers.bytes.used(), kMiB + kMiB / 4);
  EXPECT_LT(taken_up(), 10u);
  EXPECT_EQ(c->take_all(), 25 * kMiB);
}

TEST_P(ConnectionTest, WhenMemoryIsUsedUpFewRequestsAreInWork) {
  AnswerMemory::Claim all(memory.answers, 8 * kMiB);  // answers in the making
  auto c = client();
  c->ask(50);
  EXPECT_EQ(taken_up(), 4u);
  answer_first(10);
  EXPECT_EQ(c->take_all(), 10u);
  EXPECT_EQ(taken_up(), 5u);
  all = {};
  world->run_for(10ms);
  EXPECT_EQ(taken_up(), 50u);
}

TEST_P(ConnectionTest, NodesCountApart) {
  answer_bytes = 9 * kMiB;
  auto hungry = client();
  hungry->ask(3);
  EXPECT_TRUE(memory.answers.bytes.full());
  peers = true;
  answer_bytes = kMiB;
  auto node = client();
  node->ask(2);
  EXPECT_EQ(memory.peer_answers.bytes.used(), 2 * kMiB);
  EXPECT_EQ(node->take_all(), 2 * kMiB);
  EXPECT_EQ(memory.peer_answers.bytes.used(), 0u);
}

TEST_P(ConnectionTest, RequestsInWorkStopWhoHasSome) {
  std::vector<Client*> busy;
  for (int i = 0; i < 4; ++i) {
    busy.push_back(client());
    busy.back()->ask(8, kMiB / 2);
  }
  size_t before = taken_up();
  EXPECT_TRUE(memory.requests.bytes.full());
  EXPECT_LE(memory.requests.bytes.used(), 6 * kMiB);
  auto other = client();
  other->ask(1);
  EXPECT_EQ(taken_up(), before + 1);
  while (!waiting.empty()) answer_first(10);
  EXPECT_EQ(taken_up(), 4 * 8 + 1u);
  EXPECT_EQ(memory.requests.bytes.used(), 0u);
}

TEST_P(ConnectionTest, ACrowdOfLongRequestsWaitsAndIsNotClosed) {
  answer_bytes = 10;
  std::vector<Client*> crowd(30);
  for (Client*& one : crowd) one = client();
  for (Client* one : crowd) one->ask_later(2, 3 * kMiB / 2);
  crowd.push_back(client());
  crowd.back()->ask_later(2, 6 * kMiB);  // more than the limit
  wait(10s);
  EXPECT_EQ(taken_up(), 2 * crowd.size());
  EXPECT_EQ(listener.connection_count(), crowd.size());
  EXPECT_LE(memory.requests.bytes.peak(), 4 * kMiB + 2 * 6 * kMiB);
  EXPECT_EQ(memory.requests.bytes.used(), 0u);
}

TEST_P(ConnectionTest, RequestsThatStandStillAreClosedOnceAnotherWaits) {
  answer_bytes = 10;
  auto first = client(), second = client(), quick = client(), small = client();
  first->begin_request(50 * kMiB, 100 << 10);
  second->begin_request(50 * kMiB, 5 * kMiB);
  wait(3s);
  quick->ask(1, kMiB);
  small->ask(1);
  EXPECT_EQ(small->take_all(), 10u);
  EXPECT_EQ(memory.requests.waiting(), 1u);
  EXPECT_EQ(listener.connection_count(), 4u);
  wait(4s);
  EXPECT_EQ(quick->take_all(), 10u);
  second->take_all();
  EXPECT_TRUE(second->closed());
}

TEST_P(ConnectionTest, AClaimTakesLittleMemoryAndNobodyIsClosedWhileThereIsRoom) {
  answer_bytes = 10;
  for (int i = 0; i < 50; ++i) client()->begin_request(50 * kMiB, 10);
  EXPECT_LE(memory.requests.bytes.used(), kMiB);
  auto whole = client();
  whole->ask(1, kMiB);
  EXPECT_EQ(whole->take_all(), 10u);
  wait(10s);
  EXPECT_EQ(listener.connection_count(), 51u);
}

TEST_P(ConnectionTest, ClientsThatSendRubbishDoNotFillTheLog) {
  static std::vector<std::string> lines;
  lines.clear();
  diag::set_sink([](diag::Level level, std::string_view line) {
    if (level >= diag::Level::warn) lines.emplace_back(line);
  });
  world->run_for(100s);
  for (int i = 0; i < 50; ++i) {
    auto c = client();
    c->begin_request(size_t{1} << 30, 10);
    c->take_all();
    EXPECT_TRUE(c->closed());
  }
  EXPECT_EQ(lines.size(), LogLimit::kLinesMax);
  EXPECT_NE(lines.at(0).find("socket.request.max.bytes"), std::string::npos) << lines.at(0);
  world->run_for(LogLimit::kInterval);
  memory.report_refused(world->runtime().now());
  diag::set_sink(nullptr);
  ASSERT_EQ(lines.size(), LogLimit::kLinesMax + 1);
  EXPECT_NE(lines.back().find("40 further connections"), std::string::npos) << lines.back();
}

/// A listener wakes all of its connections when memory is free again, also those that are in their TLS handshake.
TEST_P(ConnectionTest, OneThatHasNotStartedTakesNoRequest) {
  ConnectionPtr unstarted;
  listener.set_gate([&](io::SocketId socket, const io::Endpoint& peer, const Listener::Serve&) {
    unstarted = std::make_shared<Connection>(world->runtime(),
                                             FrameSocket::open(world->runtime(), socket, {.thread = threads.next()}),
                                             peer, peer, "TEST", *this, memory, limits);
  });
  answer_bytes = 8;
  client()->ask(1);
  unstarted->go_on();
  world->run_for(20ms);
  EXPECT_EQ(taken_up(), 0u);
  unstarted->start();
  world->run_for(20ms);
  EXPECT_EQ(taken_up(), 1u);
  unstarted->close(Closing::node_stops);
}

INSTANTIATE_TEST_SUITE_P(NetworkThreads, ConnectionTest, testing::Values(0, 2));

TEST(AnswerMemory, AClaimLeavesSomethingForTheNext) {
  AnswerMemory memory(8 * kMiB);
  {
    auto first = memory.claim(50 * kMiB), second = memory.claim(50 * kMiB), little = memory.claim(10);
    EXPECT_EQ(first.size(), 2 * kMiB);
    EXPECT_EQ(second.size(), 6 * kMiB / 4);
    EXPECT_EQ(little.size(), 10u);
    first = {};
    EXPECT_EQ(memory.bytes.used(), 6 * kMiB / 4 + 10);
    AnswerMemory::Claim rest(memory, 20 * kMiB);
    EXPECT_EQ(memory.claim(50 * kMiB).size(), AnswerMemory::kClaimMin);
  }
  EXPECT_EQ(memory.bytes.used(), 0u);
  EXPECT_EQ(AnswerMemory::Claim().size(), SIZE_MAX);
}

TEST(SharedBytes, AHigherLimitMakesRoom) {
  SharedBytes bytes(100);
  int rooms = 0;
  bytes.on_room = [&] { ++rooms; };
  bytes.take(60);
  bytes.set_limit(50);
  EXPECT_TRUE(bytes.full());
  EXPECT_EQ(rooms, 0);
  bytes.set_limit(70);
  EXPECT_EQ(rooms, 1);
}

}  // namespace
}  // namespace weir::broker
