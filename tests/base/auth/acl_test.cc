#include "base/auth/acl.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>

#include "base/util/rng.h"

namespace weir::auth {
namespace {

TEST(AclHost, AnAddressLeavesARangeOnlyIfABitOfThePrefixChanges) {
  SplitMix64 rng(1);
  for (int round = 0; round < 5000; ++round) {
    const size_t width = round % 2 == 0 ? 32 : 128;
    std::array<uint8_t, 16> bytes{};
    for (uint8_t& byte : bytes) byte = static_cast<uint8_t>(rng.next());
    const auto address = [&]() -> std::string {
      std::array<char, INET6_ADDRSTRLEN> text{};
      return ::inet_ntop(width == 32 ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size());
    };
    const size_t bits = rng.next() % (width + 1);
    const size_t changed = rng.next() % width;
    const Acl acl{.host = address() + "/" + std::to_string(bits)};
    ASSERT_TRUE(acl.has_valid_host()) << acl.host;
    ASSERT_EQ(acl.covers_host(address() + "/" + std::to_string(changed)), changed >= bits) << acl.host;
    ASSERT_FALSE(acl.covers_host(width == 32 ? "::" : "0.0.0.0")) << acl.host;
    bytes[changed / 8] ^= 0x80U >> (changed % 8);
    ASSERT_EQ(acl.covers_host(address()), changed >= bits) << acl.host << " " << address();
  }
}

TEST(AclHost, AMalformedRangeCoversNoAddress) {
  for (const char* host : {"/", "/0", "*/0", "10/8", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/-1", "10.0.0.0/8 ",
                           "10.0.0.0/8/8", "10.0.0.0/4294967304", "::/129", "::ffff:10.0.0.0/104"}) {
    const Acl acl{.host = host};
    EXPECT_FALSE(acl.has_valid_host() || acl.covers_host("10.0.0.0") || acl.covers_host("::")) << host;
  }
}

}  // namespace
}  // namespace weir::auth
