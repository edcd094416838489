#include "base/tls/context.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>

#include "base/tls/engine.h"
#include "tests/base/tls/test_ca.h"

namespace weir::tls {
namespace {

using ::testing::HasSubstr;

class ContextTest : public ::testing::Test {
 protected:
  ~ContextTest() override { ::unlink(path.c_str()); }

  static std::string refusal(const config::Values& settings) {
    const auto context = Context::load(settings, Context::Side::server);
    return context ? "accepted" : context.error().detail;
  }
  /// The principal that the server sees, or why either side has failed.
  static std::string meet(const std::shared_ptr<Context>& server, const config::Values& client,
                          const std::string& host = "localhost") {
    Engine ends[] = {{Context::load(client, Context::Side::client).value(), host}, {server, ""}};
    for (int turn = 0; turn < 6; ++turn) {
      Engine &end = ends[turn % 2], &other = ends[1 - turn % 2];
      std::string arrived;
      for (const Buffer& bytes : other.take_output()) arrived += as_string(bytes);
      end.input = Buffer::copy_of(as_bytes(arrived));
      uint8_t byte = 0;
      if (!end.failure && end.established())
        (void)end.decrypt({&byte, 1});
      else if (!end.failure)
        end.shake_hands();
    }
    if (ends[0].failure || ends[1].failure)
      return "client: " + (ends[0].failure ? ends[0].failure->detail : "") +
             "; server: " + (ends[1].failure ? ends[1].failure->detail : "");
    return ends[0].established() ? ends[1].principal : "stuck";
  }
  static std::string meet(const config::Values& server, const config::Values& client,
                          const std::string& host = "localhost") {
    return meet(Context::load(server, Context::Side::server).value(), client, host);
  }
  void write(const std::string& text) const { std::ofstream(path) << text; }

  const TestCa ours, theirs;
  const config::Values node = ours.settings_of("node", {"localhost", "10.0.0.1", "::1", "*.example.org"});
  const config::Values strict = changed(node, {{"ssl.client.auth", "Required"}});
  const std::string path = ::testing::TempDir() + "weir-keys-" + std::to_string(::getpid());
};

TEST_F(ContextTest, TheClientChecksTheAuthorityAndTheHost) {
  for (const char* host : {"localhost", "10.0.0.1", "::1", "a.example.org", "a.example.org."})
    EXPECT_EQ(meet(node, ours.trusting(), host), "User:ANONYMOUS") << host;
  for (const std::string host : {"node", "10.0.0.2", "a.b.example.org"})
    EXPECT_THAT(meet(node, ours.trusting(), host), HasSubstr("CN=node is not for the host " + host));
  EXPECT_EQ(meet(node, changed(ours.trusting(), {{"ssl.endpoint.identification.algorithm", ""}}), "other"),
            "User:ANONYMOUS");
  EXPECT_EQ(meet(ours.settings_of("localhost", {}), ours.trusting()), "User:ANONYMOUS")
      << "without other names, the common name counts";
  EXPECT_THAT(meet(node, theirs.trusting()), HasSubstr("CN=node is not trusted"));
  EXPECT_THAT(meet(node, theirs.trusting()), HasSubstr("server: the client refuses our certificate"));
  EXPECT_THAT(meet(node, {}), HasSubstr("not trusted"));
  EXPECT_THAT(meet(ours.settings_of("old", {"localhost"}, -TestCa::kYear), ours.trusting()),
              HasSubstr("CN=old expired on"));
  EXPECT_EQ(meet(node, {{"ssl.truststore.certificates", node.at("ssl.keystore.certificate.chain")}}), "User:ANONYMOUS")
      << "not a root";
}

TEST_F(ContextTest, TheServerChecksClientsIfItAsksForCertificates) {
  const config::Values alice = ours.settings_of("alice"),
                       foreign = changed(theirs.settings_of("alice"), ours.trusting());
  const config::Values lenient = changed(node, {{"ssl.client.auth", "requested"}});
  for (const char* version : {"TLSv1.2", "TLSv1.3"}) {
    const auto only = [&](const config::Values& server) {
      return changed(server, {{"ssl.enabled.protocols", version}});
    };
    EXPECT_EQ(meet(only(strict), alice), "User:CN=alice");
    EXPECT_EQ(meet(only(lenient), alice), "User:CN=alice");
    EXPECT_EQ(meet(only(lenient), ours.trusting()), "User:ANONYMOUS");
    EXPECT_EQ(meet(only(node), foreign), "User:ANONYMOUS");
    EXPECT_THAT(meet(only(strict), ours.trusting()), HasSubstr("server: the client presented no certificate"));
    EXPECT_THAT(meet(only(lenient), foreign), HasSubstr("server: the certificate CN=alice is not trusted"));
    EXPECT_THAT(meet(only(strict), ours.settings_of("alice", {}, -TestCa::kYear)),
                HasSubstr("client: the server refuses our certificate as expired"));
  }
  const config::Values mapping = changed(strict, {{"ssl.principal.mapping.rules", "RULE:^CN=(a.*)$/$1/U"}});
  EXPECT_EQ(meet(mapping, alice), "User:ALICE");
  EXPECT_THAT(meet(mapping, ours.settings_of("bob")),
              HasSubstr("no rule of ssl.principal.mapping.rules fits the certificate CN=bob"));
}

TEST_F(ContextTest, VersionsAndCiphersMustOverlap) {
  const config::Values old = changed(ours.trusting(), {{"ssl.protocol", "TLSv1.2"}});
  EXPECT_EQ(meet(changed(node, {{"ssl.enabled.protocols", "TLSv1.2,TLSv1.1,TLSv1"}}), old), "User:ANONYMOUS");
  EXPECT_THAT(meet(changed(node, {{"ssl.cipher.suites", "TLS_AES_256_GCM_SHA384"}}), old),
              HasSubstr("no version of TLS in common"));
  const config::Values cbc{{"ssl.cipher.suites", "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256"}};
  EXPECT_EQ(meet(changed(node, cbc), changed(old, cbc)), "User:ANONYMOUS");
  EXPECT_THAT(meet(node, changed(old, cbc)), HasSubstr("no cipher in common"));
}

TEST_F(ContextTest, SettingsThatCannotWorkAreRefused) {
  const std::vector<std::pair<config::Values, const char*>> cases{
      {{{"ssl.keystore.key", theirs.ca.key}}, "does not match its certificate, CN=node"},
      {{{"ssl.keystore.key", ""}}, "has no private key"},
      {{{"ssl.keystore.certificate.chain", ""}}, "has a key but no certificate"},
      {{{"ssl.keystore.key", ""}, {"ssl.keystore.certificate.chain", ""}}, "set ssl.keystore.location"},
      {{{"ssl.keystore.location", path}}, "are both set"},
      {{{"ssl.keystore.location", path}, {"ssl.keystore.key", ""}}, "cannot be read"},
      {{{"ssl.keystore.location", ours.ca.key}, {"ssl.keystore.key", ""}}, "must name a file"},
      {{{"ssl.truststore.certificates", ""}}, "nothing says whose certificates to trust"},
      {{{"ssl.truststore.certificates", ours.ca.key}}, "has no certificate"},
      {{{"ssl.client.auth", "true"}}, "ssl.client.auth"},
      {{{"ssl.keystore.type", "PKCS11"}}, "use PEM or PKCS12"},
      {{{"ssl.enabled.protocols", "TLSv1.1"}}, "before TLSv1.2"},
      {{{"ssl.cipher.suites", "TLS_ROT13"}}, "TLS_ROT13 is unknown"},
      {{{"ssl.cipher.suites", "TLS_ECDH_anon_WITH_AES_128_CBC_SHA"}}, "unsafe"},
      {{{"ssl.engine.factory.class", "com.example.Engine"}}, "com.example.Engine"}};
  for (const auto& [changes, words] : cases) {
    EXPECT_THAT(refusal(changed(strict, changes)), HasSubstr(words));
    EXPECT_THAT(refusal(changed(strict, changes)), ::testing::Not(HasSubstr("PRIVATE KEY")));
  }
}

TEST_F(ContextTest, OnlyUsableFilesReplaceTheOldOnes) {
  const auto store_of = [](config::Values keys) {
    return keys["ssl.keystore.key"] + keys["ssl.keystore.certificate.chain"];
  };
  write(store_of(node));
  const auto server = Context::load({{"ssl.keystore.location", path}}, Context::Side::server).value();
  EXPECT_FALSE(server->renewed().value());
  const std::string next = store_of(theirs.settings_of("next"));
  for (const std::string& bad : {std::string(), next.substr(0, next.size() - 100), ours.ca.key + theirs.ca.certificate,
                                 store_of(ours.settings_of("old", {}, -TestCa::kYear))}) {
    write(bad);
    EXPECT_FALSE(server->renewed().ok());
    EXPECT_FALSE(server->renewed().ok());
    EXPECT_EQ(meet(server, ours.trusting()), "User:ANONYMOUS");
  }
  write(next);
  server->adopt(*server->renewed().value());
  EXPECT_EQ(meet(server, theirs.trusting()), "User:ANONYMOUS");
  EXPECT_EQ(server->certificates().at(0).subject, "CN=next");
}

TEST_F(ContextTest, AnUnrelatedAuthorityIsNotVital) {
  const std::string trusted = make_ca("retired", -TestCa::kYear)->certificate + ours.ca.certificate;
  const auto all = Context::load(changed(strict, {{"ssl.truststore.certificates", trusted}}), Context::Side::server)
                       .value()
                       ->certificates();
  std::string seen;
  for (const Certificate& certificate : all) seen += certificate.subject + (certificate.vital ? "! " : " ");
  EXPECT_EQ(seen, "CN=node! CN=retired CN=test CA! ");
}

}  // namespace
}  // namespace weir::tls
