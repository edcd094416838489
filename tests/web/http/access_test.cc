#include "web/http/access.h"

#include <gtest/gtest.h>

namespace weir::web {
namespace {

AccessRequest local(std::string_view host) { return {host, std::nullopt, std::nullopt, std::nullopt, true}; }

TEST(Access, HostNames) {
  EXPECT_EQ(host_name("LocalHost:8080"), "localhost");
  EXPECT_EQ(host_name("[::1]:80"), "::1");
  EXPECT_EQ(host_name("[::1"), "");
  EXPECT_TRUE(is_loopback_name("127.3.2.1"));
  EXPECT_FALSE(is_loopback_name("127.evil.com"));
  EXPECT_TRUE(is_ip_literal("10.0.0.1"));
}

TEST(Access, RebindingNameIsRefusedOnLoopback) {
  EXPECT_EQ(refuse_read(local("127.0.0.1:8080"), {}), "");
  EXPECT_NE(refuse_read(local("evil.example:8080"), {}), "");
  EXPECT_EQ(refuse_read(local("dash.example"), {std::nullopt, {"dash.example"}}), "");
  auto remote = local("dash.example");
  remote.peer_loopback = false;
  EXPECT_EQ(refuse_read(remote, {}), "");
}

TEST(Access, AProxyDoesNotMakeItsClientsLocal) {
  AccessRequest request = local("localhost:8080");
  request.forwarded.note("X-Forwarded-For", "127.0.0.1");
  EXPECT_EQ(refuse_write(request, {}), "");
  request.peer_loopback = false;
  EXPECT_NE(refuse_write(request, {}), "");
  request.peer_loopback = true;
  request.forwarded.note("X-Forwarded-For", "192.0.2.1");
  EXPECT_NE(refuse_write(request, {}), "");
  EXPECT_NE(refuse_write(request, {.prefix = "/weir"}), "");
  EXPECT_EQ(refuse_read(request, {.prefix = "/weir"}), "");
  EXPECT_EQ(refuse_write(request, {.prefix = "/weir", .trusts_network = true}), "");
  request.authorization = "Bearer t";
  EXPECT_EQ(refuse_write(request, {.token = "t", .prefix = "/weir"}), "");
}

TEST(Access, TheAdvertisedUrlOpensThePageButAllowsNoWrite) {
  const AccessRules rules{.known_hosts = {"ops.example"}, .public_origin = "https://ops.example", .prefix = "/weir"};
  for (const char* host : {"ops.example", "127.0.0.1:8080"}) {
    AccessRequest request = local(host);
    request.origin = "https://ops.example";
    EXPECT_EQ(refuse_live(request, rules), "") << host;
    EXPECT_NE(refuse_write(request, rules), "") << host;
    request.origin = "https://other.example";
    EXPECT_NE(refuse_live(request, rules), "") << host;
  }
  EXPECT_EQ(refuse_write(local("127.0.0.1:8080"), rules), "");
}

TEST(Access, ATrustedNetworkKeepsOtherSitesOutAndTheTokenInForce) {
  AccessRules rules{.known_hosts = {"weir-1"}, .trusts_network = true};
  EXPECT_EQ(refuse_write({"weir-1:8080"}, rules), "");
  EXPECT_NE(refuse_write({"other.example:8080"}, rules), "");
  AccessRequest page{"weir-1:8080", "http://other.example"};
  EXPECT_NE(refuse_write(page, rules), "");
  page.forwarded.host = "other.example";
  EXPECT_NE(refuse_write(page, rules), "");
  rules.token = "t";
  EXPECT_NE(refuse_write({"weir-1:8080"}, rules), "");
}

TEST(Access, ReadsCheckTheHostWhereverWritesDo) {
  for (int bits = 0; bits < 8; ++bits) {
    const AccessRules rules{.known_hosts = {"weir-1"}, .trusts_network = (bits & 1) != 0};
    const auto page_of = [&](const char* host, const char* origin) {
      AccessRequest request{.host = host, .origin = origin, .peer_loopback = (bits & 2) != 0, .from_browser = true};
      if ((bits & 4) != 0) request.forwarded.host = std::exchange(request.host, "127.0.0.1");
      return request;
    };
    if (!refuse_write(page_of("weir-1", "http://weir-1"), rules).empty()) continue;
    EXPECT_EQ(refuse_read(page_of("weir-1", "http://weir-1"), rules), "") << bits;
    AccessRequest rebound = page_of("other.example", "http://other.example");
    EXPECT_NE(refuse_write(rebound, rules), "") << bits;
    rebound.origin.reset();
    EXPECT_NE(refuse_read(rebound, rules), "") << bits;
  }
}

TEST(Access, EveryBrowserHasItsNameChecked) {
  const AccessRules open{.known_hosts = {"weir-1"}, .kafka_is_open = true, .guards_reads = true};
  EXPECT_NE(refuse_read({.host = "other.example", .from_browser = true}, open), "");
  EXPECT_NE(refuse_read({.host = "other.example", .may_be_browser = true}, open), "");
  EXPECT_EQ(refuse_read({.host = "weir-1", .from_browser = true}, open), "");
  EXPECT_EQ(refuse_read({.host = "other.example"}, open), "") << "a program may use any name";
}

TEST(Access, ADisguisedBrowserBehindAProxyHasItsNameChecked) {
  const AccessRules rules{.known_hosts = {"weir-1"}, .guards_reads = true};
  AccessRequest page{.host = "127.0.0.1", .peer_loopback = true, .may_be_browser = true};
  page.forwarded.host = "weir-1";
  EXPECT_EQ(refuse_read(page, rules), "");
  page.forwarded.host = "other.example";
  EXPECT_NE(refuse_read(page, rules), "");
  page.may_be_browser = false;
  EXPECT_EQ(refuse_read(page, rules), "") << "a program may use any name";
}

TEST(Access, HttpGivesOtherMachinesNoMoreThanKafkasPort) {
  const AccessRequest here = local("localhost"), remote{"10.0.0.1"};
  AccessRequest proxied = here;
  proxied.forwarded.client = Forwarding::Client::outside;
  const auto asked = [&](const AccessRules& rules) {
    return std::tuple(must_log_in(here, rules), must_log_in(remote, rules), must_log_in(proxied, rules));
  };
  EXPECT_EQ(asked({.guards_reads = true}), std::tuple(false, true, false));
  EXPECT_EQ(asked({.token = "t", .guards_reads = true}), std::tuple(false, true, true));
  EXPECT_EQ(asked({.kafka_is_open = true, .guards_reads = true}), std::tuple(false, false, false));
  EXPECT_EQ(asked({.token = "t", .kafka_is_open = true, .guards_reads = true}), std::tuple(false, false, true));
  EXPECT_EQ(asked({.trusts_network = true, .guards_reads = true}), std::tuple(false, false, false));
  EXPECT_EQ(asked({.token = "t"}), std::tuple(false, false, false)) << "weir.http.login=off";
  EXPECT_EQ(asked({.kafka_is_open = true, .needs_login = true}), std::tuple(true, true, true));
  EXPECT_NE(refuse_write(proxied, {}), "");
  proxied.peer_loopback = false;
  EXPECT_TRUE(must_log_in(proxied, {.guards_reads = true})) << "anybody can send a proxy's header";
}

TEST(Access, OnATrustedNetworkOnlyTheTokenReadsUnderAnyName) {
  const AccessRules rules{.token = "t", .trusts_network = true};
  EXPECT_NE(refuse_read({.host = "other.example"}, rules), "");
  EXPECT_NE(refuse_read({.host = "other.example"}, {.has_known_names = true}), "");
  EXPECT_EQ(refuse_read({.host = "other.example", .authorization = "Bearer t"}, rules), "");
}

TEST(Access, AnImageOnAPageWithoutHttpsIsKnownByItsBrowser) {
  EXPECT_FALSE(is_deliberate({.authorization = "Basic remembered", .from_browser = true}));
  EXPECT_TRUE(is_deliberate({.authorization = "Bearer t", .from_browser = true}));
  EXPECT_TRUE(is_deliberate({.authorization = "Basic typed"}));
}

TEST(Access, OnlyProgramsAreLikeClientsOfAnOpenKafkaPort) {
  const AccessRules open{std::nullopt, {}, true};
  EXPECT_TRUE(is_like_open_client({"weir:8080"}, open));
  EXPECT_FALSE(is_like_open_client({.host = "weir:8080", .forwarded = {Forwarding::Client::outside}}, open));
  EXPECT_FALSE(is_like_open_client({"ops.example"}, {std::nullopt, {}, true, "https://ops.example", "/weir"}));
  EXPECT_FALSE(is_like_open_client({"weir:8080", "http://weir:8080"}, open));
  EXPECT_FALSE(is_like_open_client({"weir:8080"}, {}));
  EXPECT_FALSE(is_like_open_client({"weir:8080"}, {"token", {}, true}));
}

TEST(Access, LiveNeedsOwnOrigin) {
  auto request = local("localhost:8080");
  request.origin = "http://localhost:8080";
  EXPECT_EQ(refuse_live(request, {}), "");
  request.origin = "http://localhost:9999";
  EXPECT_NE(refuse_live(request, {}), "");
  request.origin = "null";
  EXPECT_NE(refuse_live(request, {}), "");
  request.origin.reset();
  EXPECT_EQ(refuse_live(request, {}), "");
  request.fetch_site = "cross-site";
  EXPECT_NE(refuse_live(request, {}), "");
}

TEST(Access, WriteWithoutTokenOnlyFromThisMachine) {
  auto request = local("localhost:8080");
  EXPECT_EQ(refuse_write(request, {}), "");
  request.peer_loopback = false;
  EXPECT_NE(refuse_write(request, {}), "");
}

TEST(Access, WriteWithToken) {
  AccessRules rules{"secret", {}};
  auto request = local("10.1.1.1:8080");
  request.peer_loopback = false;
  EXPECT_NE(refuse_write(request, rules), "");
  request.authorization = "Bearer secreT";
  EXPECT_NE(refuse_write(request, rules), "");
  request.authorization = "Bearer secret1";
  EXPECT_NE(refuse_write(request, rules), "");
  request.authorization = "Bearer ";
  EXPECT_NE(refuse_write(request, rules), "");
  request.authorization = "Bearer secret";
  EXPECT_EQ(refuse_write(request, rules), "");
}

TEST(Access, HttpsTrustsNoPageWithoutIt) {
  EXPECT_NE(refuse_live({.host = "weir.example", .origin = "http://weir.example", .tls = true}, {}), "");
  EXPECT_EQ(refuse_live({.host = "weir.example", .origin = "https://weir.example", .tls = true}, {}), "");
  EXPECT_TRUE(may_pin_https("weir.example"));
  for (const char* host : {"weir.example:8443", "localhost", "10.0.0.1", ""}) EXPECT_FALSE(may_pin_https(host)) << host;
}

}  // namespace
}  // namespace weir::web
