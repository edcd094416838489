#include "web/http/peers.h"

#include <gtest/gtest.h>

namespace weir::web {
namespace {

TEST(Peers, AnAdvertisedUrlIsOneThatBrowsersCanReach) {
  EXPECT_EQ(advertised_url("", false).value(), "");
  EXPECT_EQ(advertised_url("HTTPS://Weir-1.example/", true).value(), "https://weir-1.example");
  for (const char* url : {"http://10.0.0.1:65535", "http://[::1]:8080", "http://[fd00::1]"})
    EXPECT_EQ(advertised_url(url, true).value(), url);
  for (const char* url :
       {"a:8080",      "javascript:alert(1)", "ftp://a",       "http://",     "http://:80",        "http://a:",
        "http://a:0",  "http://a:65536",      "http://a:8x",   "http://a/v1", "http://a/topics/x", "http://a/subjects",
        "http://a//b", "http://a/b/../c",     "http://a/b%20", "/weir",       "http://a?b",        "http://u:p@a",
        "http://a b",  "http://0.0.0.0:80",   "http://[::]",   "http://[::1", "http://[a]",        "http://[::1]x",
        "http://::1"})
    EXPECT_EQ(advertised_url(url, true).code(), ErrorCode::invalid_config) << url;
  EXPECT_EQ(advertised_url("http://a", false).code(), ErrorCode::invalid_config);
}

TEST(Peers, AnAdvertisedUrlMayHaveAPrefix) {
  const std::string url = advertised_url("https://Ops.example:443/Tools/weir/", true).value();
  EXPECT_EQ(origin_of(url), "https://ops.example");
  EXPECT_EQ(prefix_of(url), "/Tools/weir");
  EXPECT_NE(page_policy("/weir").find(" https://*:*/weir/readyz;"), std::string::npos);
  EXPECT_EQ(origin_of("http://a:8080"), "http://a:8080");
  EXPECT_EQ(origin_of("") + prefix_of("") + prefix_of("http://a"), "");
}

TEST(Peers, AnAddressOfIpv6HasBrackets) {
  EXPECT_EQ(url_of({"::1", 80}), "http://[::1]:80");
  EXPECT_EQ(url_of({"a", 80}), "http://a:80");
  EXPECT_EQ(url_of({"a", 443, true}), "https://a:443");
}

}  // namespace
}  // namespace weir::web
