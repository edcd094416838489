#include "web/http/proxy.h"

#include <gtest/gtest.h>

#include <array>
#include <random>

namespace weir::web {
namespace {

Forwarding forwarding_of(std::string_view name, std::string_view value) {
  Forwarding out;
  out.note(name, value);
  return out;
}

TEST(Proxy, OnlyWholeSegmentsAreStripped) {
  EXPECT_EQ(without_prefix("/weir/v1/topics?a=/weir", "/weir"), "/v1/topics?a=/weir");
  EXPECT_EQ(without_prefix("/weir", "/weir"), "/");
  EXPECT_EQ(without_prefix("/weir?a", "/weir"), "/?a");
  for (const char* target : {"/weird", "/readyz", "*", ""}) EXPECT_EQ(without_prefix(target, "/weir"), target);
}

TEST(Proxy, ThePageFindsItsFilesFromAnyDepth) {
  EXPECT_EQ(root_link("", "/topics?q=a/b"), ".");
  EXPECT_EQ(root_link("/weir", "/topics/orders"), "/weir");
  EXPECT_EQ(page_under(R"(src="./a" href="./b")", root_link("", "/topics/orders")), R"(src="./../a" href="./../b")");
}

TEST(Proxy, ReadsTheUsualHeaders) {
  using enum Forwarding::Client;
  for (const char* value : {"127.0.0.1", "::1", "[::1]:80", "::ffff:127.0.0.1", "127.0.0.1:5, ::1"})
    EXPECT_EQ(forwarding_of("x-forwarded-for", value).client, loopback) << value;
  for (const char* value : {"192.0.2.1", "127.0.0.1, 192.0.2.1", "192.0.2.1,127.0.0.1", "2001:db8::1", "unknown"})
    EXPECT_EQ(forwarding_of("X-Real-IP", value).client, outside) << value;
  EXPECT_EQ(forwarding_of("Accept", "for=192.0.2.1").client, unnamed);
  const Forwarding all = forwarding_of("Forwarded", R"(For="[2001:db8::1]:4";proto=https; host="a:8443", host=b)");
  EXPECT_EQ(all.client, outside);
  EXPECT_EQ(all.host, "a:8443");
  EXPECT_TRUE(all.https);
  EXPECT_EQ(forwarding_of("X-Forwarded-Prefix", "/a/b/").prefix, "/a/b");
}

TEST(Proxy, NoHeaderHidesTheClientOrGetsMarkupIntoThePage) {
  constexpr std::array kPieces{"/", "/", "a", "..", "\"", "<", "\\", ",", ";", " ", "=", "for=", "127.0.0.1", "[", ":"};
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    std::string sent;
    for (auto count = random() % 8; count > 0; --count) sent += kPieces.at(random() % kPieces.size());
    EXPECT_EQ(forwarding_of("X-Forwarded-For", sent + ", 192.0.2.1").client, Forwarding::Client::outside) << sent;
    EXPECT_EQ(forwarding_of("Forwarded", sent + ", for=192.0.2.1").client, Forwarding::Client::outside) << sent;
    const std::string link = std::string(forwarding_of("X-Forwarded-Prefix", sent).prefix) + "/x";
    EXPECT_TRUE(link[0] == '/' && link[1] != '/' && link.find_first_of("\"<\\; :") == std::string::npos) << sent;
  }
}

}  // namespace
}  // namespace weir::web
