#include "base/tls/renewal.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <fstream>

#include "base/tls/key_store.h"
#include "tests/base/tls/test_ca.h"

namespace weir::tls {
namespace {

using ::testing::HasSubstr;

/// A node with both ends of its connections to others, and a listener for clients with the same files.
class RenewalTest : public ::testing::Test {
 protected:
  using Edit = std::function<void(X509*)>;
  ~RenewalTest() override {
    ::unlink(key_file.c_str());
    ::unlink(certificate_file.c_str());
  }

  void save(const TestCa& by, const std::string& name, const std::string& host = "n1",
            const Edit& edit = nullptr) const {
    const KeyAndCertificate own = issue(by.ca, name, {host}, TestCa::kYear).value();
    const Store store = read_store({"", by.ca.key + own.certificate}, {}).value();
    if (edit) edit(store.certificates[0].get());
    X509_sign(store.certificates[0].get(), store.key.get(), EVP_sha256());
    std::ofstream(key_file) << own.key;
    i2d_X509_bio(OwnedBio(BIO_new_file(certificate_file.c_str(), "w")).get(), store.certificates[0].get());
  }
  static Edit only_for(const char* usage) {
    return [usage](X509* c) {
      using Extension = Owned<X509_EXTENSION, X509_EXTENSION_free>;
      const Extension former(X509_delete_ext(c, X509_get_ext_by_NID(c, NID_ext_key_usage, -1)));
      X509_add_ext(c, Extension(X509V3_EXT_conf_nid(nullptr, nullptr, NID_ext_key_usage, usage)).get(), -1);
    };
  }
  void start(const char* client_auth) {
    const config::Values settings = changed(ours.trusting(), {{"ssl.key.location", key_file},
                                                              {"ssl.certificate.location", certificate_file},
                                                              {"ssl.client.auth", client_auth}});
    for (const auto side : {Context::Side::client, Context::Side::server, Context::Side::server})
      contexts.push_back(Context::load(settings, side).value());
  }
  /// What becomes of the listener for clients.
  std::string renew() {
    Renewal renewal(contexts, pairings);
    renewal.prepare();
    const Result<bool> taken = renewal.apply([](const std::string& user) { return user != "User:CN=guest"; }).back();
    pairings = renewal.pairings();
    return !taken ? taken.error().detail : *taken ? "taken" : "same";
  }
  std::string user() const { return try_handshake(*contexts[0], *contexts[1], "").value(); }

  const TestCa ours, theirs;
  const std::string key_file = ::testing::TempDir() + "weir-renewal-" + std::to_string(::getpid());
  const std::string certificate_file = key_file + ".crt";
  std::vector<std::shared_ptr<Context>> contexts;
  std::vector<Pairing> pairings{{0, 1, "PEERS", "n1", true}};
};

TEST_F(RenewalTest, WhatPeersWouldRefuseIsNotTaken) {
  save(ours, "first");
  start("required");
  EXPECT_EQ(renew(), "same");
  save(theirs, "next");
  EXPECT_THAT(renew(), HasSubstr("on the listener PEERS, the certificate CN=next is not trusted"));
  save(ours, "next", "elsewhere");
  EXPECT_THAT(renew(), HasSubstr("is not for the host n1"));
  save(ours, "next", "n1", only_for("serverAuth"));
  EXPECT_THAT(renew(), HasSubstr("is not for this purpose"));
  save(ours, "next", "n1", [](X509* c) { X509_gmtime_adj(X509_getm_notBefore(c), 86'400); });
  EXPECT_THAT(renew(), HasSubstr("is not valid yet"));
  save(ours, "guest");
  EXPECT_THAT(renew(), HasSubstr("would be User:CN=guest"));
  EXPECT_EQ(user(), "User:CN=first");
  EXPECT_EQ(pairings[0].failure, "");
  save(ours, "next");
  EXPECT_EQ(renew(), "taken");
  EXPECT_EQ(user(), "User:CN=next");
}

TEST_F(RenewalTest, OnlyTheUsagesThatAreNeededCount) {
  save(ours, "first");
  start("none");
  save(ours, "next", "n1", only_for("clientAuth"));
  EXPECT_THAT(renew(), HasSubstr("is not for servers"));
  save(ours, "next", "n1", only_for("serverAuth"));
  EXPECT_EQ(renew(), "taken");
}

TEST_F(RenewalTest, WhatFailsAlreadyCanBeReplaced) {
  save(theirs, "first");
  start("required");
  save(theirs, "second");
  EXPECT_EQ(renew(), "taken");
  EXPECT_THAT(pairings[0].failure, HasSubstr("CN=second is not trusted"));
  save(ours, "third");
  EXPECT_EQ(renew(), "taken");
  EXPECT_EQ(pairings[0].failure, "");
}

}  // namespace
}  // namespace weir::tls
