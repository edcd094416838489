#include "base/tls/key_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>

#include "base/util/rng.h"
#include "tests/base/tls/test_ca.h"

namespace weir::tls {
namespace {

using ::testing::HasSubstr;

class KeyStoreTest : public ::testing::Test {
 protected:
  static std::string found_in(std::string bytes, const std::vector<std::string>& passwords = {}) {
    const auto store = read_store({"my store.jks", std::move(bytes)}, passwords);
    return store ? std::to_string(store->key ? 1 : 0) + " key, " + std::to_string(store->certificates.size())
                 : store.error().detail;
  }
  static std::string written(const std::function<void(BIO*)>& write) {
    const OwnedBio memory(BIO_new(BIO_s_mem()));
    write(memory.get());
    char* data = nullptr;
    const long size = BIO_get_mem_data(memory.get(), &data);
    return {data, static_cast<size_t>(size)};
  }
  std::string with_line_ends(const std::string& end) const {
    std::string out;
    for (const char c : pem) out += c == '\n' ? end : std::string(1, c);
    return out;
  }
  std::string pkcs12(const char* password, bool with_key, int mac_iterations = 1) const {
    const Owned<PKCS12, PKCS12_free> made(PKCS12_create(password, "own", with_key ? store.key.get() : nullptr,
                                                        store.certificates[0].get(), nullptr, 0, 0, 1, mac_iterations,
                                                        0));
    return written([&](BIO* out) { i2d_PKCS12_bio(out, made.get()); });
  }

  const TestCa authority;
  const KeyAndCertificate own = issue(authority.ca, "own", {"localhost"}, TestCa::kYear).value();
  const std::string pem = "Bag Attributes\n" + own.certificate + own.key + authority.ca.certificate;
  const Store store = read_store({"", pem}, {}).value();
};

TEST_F(KeyStoreTest, ReadsPemHoweverItsLinesEnd) {
  for (const char* end : {"\n", "\r\n", " ", "", "\\n", " \\\n  ", "\\r\\n"})
    EXPECT_EQ(found_in(with_line_ends(end)), "1 key, 2") << end;
  std::string utf16 = "\xff\xfe";
  for (const char c : with_line_ends("\r\n")) utf16 += {c, '\0'};
  EXPECT_EQ(found_in(utf16), "1 key, 2");
  EXPECT_EQ(found_in("\xef\xbb\xbf" + own.key), "1 key, 0");
}

TEST_F(KeyStoreTest, DecryptsKeys) {
  std::string password = "sesame";
  for (const auto write : {PEM_write_bio_PrivateKey, PEM_write_bio_PrivateKey_traditional}) {
    const std::string key = written(
        [&](BIO* out) { write(out, store.key.get(), EVP_aes_256_cbc(), nullptr, 0, nullptr, password.data()); });
    EXPECT_EQ(found_in(key, {"other", password}), "1 key, 0");
    EXPECT_EQ(found_in(key, {"other"}), "my store.jks has an encrypted key, and no password fits");
    EXPECT_THAT(found_in(key), HasSubstr("no password fits"));
    EXPECT_TRUE(read_store({"", key + own.certificate}, {}, false).ok()) << "a trust store's keys do not matter";
  }
}

TEST_F(KeyStoreTest, ReadsPkcs12AndDer) {
  EXPECT_EQ(found_in(pkcs12("sesame", true), {"of the key", "sesame"}), "1 key, 1");
  EXPECT_EQ(found_in(pkcs12("sesame", false), {"sesame"}), "0 key, 1");
  EXPECT_EQ(found_in(pkcs12("", true)), "1 key, 1");
  EXPECT_THAT(found_in(pkcs12("sesame", true), {"other"}), HasSubstr("no password fits"));
  EXPECT_THAT(found_in(pkcs12("sesame", false)), HasSubstr("no password fits"));
  EXPECT_EQ(found_in(written([&](BIO* out) { i2d_X509_bio(out, store.certificates[0].get()); })), "0 key, 1");
}

TEST_F(KeyStoreTest, ReadsPkcs12WithoutAMac) {
  EXPECT_EQ(found_in(pkcs12("sesame", true, -1), {"other", "sesame"}), "1 key, 1");
  EXPECT_EQ(found_in(pkcs12("", true, -1), {"unused"}), "1 key, 1");
  EXPECT_THAT(found_in(pkcs12("sesame", true, -1), {"other"}), HasSubstr("no password fits"));
}

TEST_F(KeyStoreTest, NamesTheCommandThatConvertsJavasFormats) {
  EXPECT_THAT(found_in("\xfe\xed\xfe\xed...."),
              HasSubstr("keytool -importkeystore -srckeystore 'my store.jks' -srcstoretype JKS -destkeystore 'my "
                        "store.p12' -deststoretype PKCS12"));
  EXPECT_THAT(found_in("\xce\xce\xce\xce...."), HasSubstr("-srcstoretype JCEKS"));
}

TEST_F(KeyStoreTest, AFileThatIsCutOffIsRefused) {
  SplitMix64 random(1);
  for (const std::string& whole : {own.key, own.certificate, pkcs12("", true)})
    for (int i = 0; i < 50; ++i)
      EXPECT_FALSE(read_store({"", whole.substr(0, random.below(whole.size() - 1))}, {}).ok());
}

TEST(DistinguishedName, IsSpelledAsByJava) {
  const Owned<X509_NAME, X509_NAME_free> name(X509_NAME_new());
  const auto add = [&](const char* field, const char* value, int set = 0) {
    ASSERT_EQ(X509_NAME_add_entry_by_txt(name.get(), field, MBSTRING_UTF8,
                                         reinterpret_cast<const unsigned char*>(value), -1, -1, set),
              1);
  };
  add("DC", "org");
  add("street", " Ring 1 ");
  add("O", "Müller, A+B=\"C\"");
  add("CN", "#1");
  add("UID", "u", -1);
  add("emailAddress", "a@b");
  EXPECT_EQ(distinguished_name(*name),
            R"(1.2.840.113549.1.9.1=#1603614062,CN=\#1+UID=u,O=Müller\, A\+B\=\"C\",STREET=\ Ring 1\ ,DC=org)");
}

}  // namespace
}  // namespace weir::tls
