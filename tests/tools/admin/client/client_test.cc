#include "tools/admin/client/client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/util/murmur2.h"
#include "tools/admin/client/producer.h"

namespace weir::client {
namespace {

TEST(Bootstrap, SeveralServersWithAndWithoutPort) {
  auto got = parse_bootstrap("a:1, b ,[::1]:3,");
  ASSERT_TRUE(got);
  ASSERT_EQ(got->size(), 3u);
  EXPECT_EQ((*got)[0].to_string(), "a:1");
  EXPECT_EQ((*got)[1].to_string(), "b:9092");
  EXPECT_EQ((*got)[2].to_string(), "[::1]:3");
}

TEST(Bootstrap, OnlyThePlaintextPrefixIsIgnored) {
  const auto got = parse_bootstrap("PLAINTEXT://a:1, PLAINTEXT://b");
  ASSERT_TRUE(got);
  EXPECT_EQ(got->front().to_string(), "a:1");
  EXPECT_EQ(got->back().to_string(), "b:9092");
  EXPECT_EQ(parse_bootstrap("SSL://a:1").code(), ErrorCode::invalid_argument);
  EXPECT_EQ(parse_bootstrap("PLAINTEXT://").code(), ErrorCode::invalid_argument);
}

TEST(Bootstrap, NothingOrNonsenseIsInvalid) {
  EXPECT_EQ(parse_bootstrap("").code(), ErrorCode::invalid_argument);
  EXPECT_EQ(parse_bootstrap(" , ").code(), ErrorCode::invalid_argument);
  EXPECT_EQ(parse_bootstrap("a:x").code(), ErrorCode::invalid_argument);
  EXPECT_EQ(parse_bootstrap("a:70000").code(), ErrorCode::invalid_argument);
}

// The values are those that Kafka's own tests expect (UtilsTest.testMurmur2), so keys meet in the partitions of Java's
// producers.
TEST(Murmur2, AgreesWithKafka) {
  auto hash = [](std::string_view s) { return static_cast<int32_t>(murmur2(as_bytes(s))); };
  EXPECT_EQ(hash("21"), -973932308);
  EXPECT_EQ(hash("foobar"), -790332482);
  EXPECT_EQ(hash("a-little-bit-long-string"), -985981536);
  EXPECT_EQ(hash("a-little-bit-longer-string"), -1486304829);
  EXPECT_EQ(hash("lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8"), -58897971);
  EXPECT_EQ(hash("abc"), 479470107);
}

TEST(Answered, ZeroIsNoError) { EXPECT_TRUE(answered(0, "t")); }

TEST(Answered, TheBrokersSentenceIsKept) {
  Status s = answered(36, "t", "Topic 't' already exists.");
  EXPECT_EQ(s.code(), ErrorCode::topic_already_exists);
  EXPECT_EQ(s.error().detail, "Topic 't' already exists.");
  EXPECT_EQ(answered(40, "t", "no such key").error().detail, "t: no such key");
  EXPECT_EQ(answered(3, "t").error().detail, "t");
}

/// The limit that a request to a port that never responds has got, as the error tells it.
std::string silence_of(size_t addresses, bool repeats) {
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  socklen_t size = sizeof address;
  auto* const any = reinterpret_cast<sockaddr*>(&address);
  EXPECT_TRUE(::bind(fd, any, size) == 0 && ::listen(fd, 64) == 0 && ::getsockname(fd, any, &size) == 0);
  ClientOptions options{std::vector<io::Endpoint>(addresses, {"127.0.0.1", ntohs(address.sin_port)})};
  options.set_timeout(100);
  options.first_attempt_ms = 5;
  Client client(options);
  std::string said;
  for (int round = 0; round < (addresses > 1 && repeats ? 2 : 1); ++round) {
    std::optional<Client::Attempt> attempt;
    if (repeats) attempt.emplace(client, Patience(60'000));
    said += client.any().error().detail;
  }
  ::close(fd);
  return said;
}

TEST(Timeout, HoldsForARequestThatCannotGoElsewhere) {
  EXPECT_THAT(silence_of(1, false), testing::HasSubstr("within 100 ms"));
  EXPECT_THAT(silence_of(1, true), testing::HasSubstr("within 100 ms"));
}

TEST(Timeout, AttemptsThatCanGoElsewhereWaitLongerEachTime) {
  EXPECT_THAT(silence_of(2, true), testing::ContainsRegex("within 5 ms.*within 10 ms"));
}

TEST(Patience, RunsOut) {
  Patience none(0);
  EXPECT_FALSE(none.pause());
}

TEST(Patience, EndsWhenItIsToldTo) {
  std::atomic<bool> stop = true;
  Patience long_one(60'000, 500, &stop);
  EXPECT_FALSE(long_one.pause());
}

}  // namespace
}  // namespace weir::client
