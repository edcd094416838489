#include "base/tls/tls_stream.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/base/io/backend.h"
#include "tests/base/tls/test_ca.h"

namespace weir::tls {
namespace {

/// Sends its bytes and receives the other side's, both in pieces of random sizes. Each operation has memory of its own,
/// which is freed at its completion, so that a sanitizer sees a late access.
struct Talker {
  Talker(io::Runtime& runtime, io::SocketId socket, const std::shared_ptr<Context>& context, const char* host,
         uint64_t seed)
      : stream(runtime, socket, context, host), random(seed) {
    stream.shake_hands(nullptr, [this](const Status& outcome) { handshake = outcome; });
    send.then = [this](int32_t result) {
      pieces.clear();
      sending = false;
      if (result < 0)
        send_end = result;
      else
        send_more();
    };
    recv.then = [this](int32_t result) {
      receiving = false;
      if (result > 0) heard.append(into.data(), static_cast<size_t>(result));
      into = std::vector<char>();
      if (result <= 0)
        recv_end = result;
      else
        receive_more();
    };
  }
  size_t some(size_t most) { return std::min<size_t>(most, 1 + random.below(uint64_t{8} << random.below(19))); }
  void send_more() {
    for (uint64_t n = 1 + random.below(4); n-- > 0 && sent < says.size(); sent += pieces.back().size())
      pieces.push_back(says.substr(sent, some(says.size() - sent)));
    std::vector<ConstBytes> slices{{}};
    for (const std::string& piece : pieces) slices.push_back(as_bytes(piece));
    if ((sending = !pieces.empty())) stream.send(slices, send);
  }
  /// It waits for all that it asks for, so a byte that stays in a buffer stops the test (KAFKA-2801, KAFKA-6258).
  void receive_more() {
    into.resize(heard.size() < expects ? some(expects - heard.size()) : 1);
    receiving = true;
    stream.recv({reinterpret_cast<uint8_t*>(into.data()), into.size()}, std::min<size_t>(into.size(), 128 << 10), recv);
  }
  bool at_rest() const { return !sending && !receiving; }

  TlsStream stream;
  SplitMix64 random;
  std::optional<Status> handshake;
  std::string says, heard;
  size_t sent = 0, expects = 0;
  std::vector<std::string> pieces;
  std::vector<char> into;
  io::Op send, recv;
  bool sending = false, receiving = false;
  std::optional<int32_t> send_end, recv_end;
};

class TlsStreamTest : public io::OnEveryBackend, public io::Acceptor {
 protected:
  void accepted(io::SocketId socket, const io::Endpoint&, const io::Endpoint&) override { server_socket = socket; }
  void connect() {
    const io::SocketId listener = net().listen({"127.0.0.1", 0}, *this).value();
    io::Op connected;
    server_socket = -1;
    net().connect(net().local_endpoint(listener), connected);
    client_socket = result_of(connected);
    ASSERT_TRUE(run_until([&] { return server_socket >= 0; }));
    net().close(listener);
  }
  void shake_hands(uint64_t seed) {
    connect();
    const config::Values keys = changed(own, {{"ssl.enabled.protocols", seed % 2 == 0 ? "TLSv1.2" : "TLSv1.3"}});
    a.emplace(rt(), server_socket, Context::load(keys, Context::Side::server).value(), "", seed);
    b.emplace(rt(), client_socket, Context::load(keys, Context::Side::client).value(), "localhost", ~seed);
  }
  void talk(uint64_t seed) {
    shake_hands(seed);
    ASSERT_TRUE(run_until([&] { return a->handshake && b->handshake; }));
    ASSERT_TRUE(a->handshake->ok() && b->handshake->ok());
    for (Talker* t : {&*a, &*b}) {
      t->says.resize(t->random.below(3 << 20));
      for (size_t i = 0; i < t->says.size(); i += 7) t->says[i] = static_cast<char>(i * 31 / 7 + seed + (i >> 12));
    }
    a->expects = b->says.size();
    b->expects = a->says.size();
    for (Talker* t : {&*a, &*b}) {
      t->send_more();
      t->receive_more();
    }
  }
  void close_both() {
    a->stream.close();
    if (b) b->stream.close();
    ASSERT_TRUE(run_until([&] { return a->at_rest() && (!b || b->at_rest()); }));
    a.reset();
    b.reset();
    bool waited = false;  // for the streams' last operations
    io::Timer timer([&] { waited = true; });
    rt().arm_in(timer, 2ms);
    run_until([&] { return waited; });
  }

  const config::Values own = TestCa().settings_of("own");
  io::SocketId server_socket = -1, client_socket = -1;
  std::optional<Talker> a, b;
};

TEST_P(TlsStreamTest, AllBytesArriveHoweverTheyAreCut) {
  for (uint64_t seed = 0; seed < 6; ++seed) {
    talk(seed);
    ASSERT_TRUE(run_until([&] {
      return a->heard.size() == a->expects && b->heard.size() == b->expects && !a->sending && !b->sending;
    })) << seed;
    EXPECT_TRUE(a->heard == b->says && b->heard == a->says) << seed;
    a->stream.close();
    ASSERT_TRUE(run_until([&] { return a->recv_end && b->recv_end; }));
    EXPECT_EQ(a->recv_end, -ECANCELED);
    EXPECT_EQ(b->recv_end, 0);
    close_both();
  }
}

TEST_P(TlsStreamTest, ACloseAtAnyMomentEndsAllOperations) {
  for (uint64_t seed = 0; seed < 10; ++seed) {
    talk(seed);
    const uint64_t after = a->random.below(a->expects + 1);
    ASSERT_TRUE(run_until([&] { return a->heard.size() >= after; }));
    const bool was_sending = a->sending;
    a->stream.close();
    EXPECT_TRUE(a->receiving) << "no completion comes from within the call";
    ASSERT_TRUE(run_until([&] { return a->at_rest() && b->at_rest(); })) << seed;
    EXPECT_EQ(a->recv_end, -ECANCELED);
    EXPECT_EQ(a->send_end, was_sending ? std::optional(-ECANCELED) : std::nullopt);
    EXPECT_TRUE(b->says.starts_with(a->heard) && a->says.starts_with(b->heard)) << seed;
    close_both();
  }
}

TEST_P(TlsStreamTest, ACloseDuringTheHandshakeIsSilentHereAndAnErrorThere) {
  shake_hands(1);
  a->stream.close();
  ASSERT_TRUE(run_until([&] { return b->handshake.has_value(); }));
  EXPECT_EQ(b->handshake->code(), ErrorCode::closed);
  EXPECT_FALSE(a->handshake);
  close_both();
}

TEST_P(TlsStreamTest, PlaintextIsRecognised) {
  connect();
  a.emplace(rt(), server_socket, Context::load(own, Context::Side::server).value(), "", 1);
  io::Op sent;
  const uint8_t api_versions[] = {0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0, 0};
  net().send(client_socket, {api_versions}, sent);
  ASSERT_TRUE(run_until([&] { return a->handshake && sent.times > 0; }));
  EXPECT_THAT(a->handshake->error().detail, ::testing::HasSubstr("sent plaintext"));
  net().close(client_socket);
  close_both();
}

ON_EVERY_BACKEND(TlsStreamTest);

}  // namespace
}  // namespace weir::tls
