#include "base/tls/local_ca.h"

#include <arpa/inet.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include "base/tls/key_store.h"

namespace weir::tls {
namespace {

using Extensions = std::vector<std::pair<int, std::string>>;

std::string text_in(BIO& memory) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(&memory, &data);
  return {data, static_cast<size_t>(size)};
}

/// Without a signer, the certificate signs itself.
Result<KeyAndCertificate> make_certificate(const Store* signer, const std::string& common_name,
                                           std::chrono::seconds valid_for, const Extensions& extensions) {
  constexpr long kClockSkewSeconds = 3600;
  const OwnedKey key(EVP_EC_gen("P-256"));
  const OwnedX509 made(X509_new());
  const OwnedBio key_text(BIO_new(BIO_s_mem())), made_text(BIO_new(BIO_s_mem()));
  X509* issuer = signer != nullptr ? signer->certificates.front().get() : made.get();
  uint64_t serial = 0;
  bool ok = key && made && key_text && made_text &&
            RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial) == 1 &&
            X509_set_version(made.get(), X509_VERSION_3) == 1 &&
            ASN1_INTEGER_set_uint64(X509_get_serialNumber(made.get()), serial >> 1 | 1) == 1 &&
            X509_gmtime_adj(X509_getm_notBefore(made.get()), std::min(0L, valid_for.count()) - kClockSkewSeconds) &&
            X509_gmtime_adj(X509_getm_notAfter(made.get()), valid_for.count()) &&
            X509_NAME_add_entry_by_NID(X509_get_subject_name(made.get()), NID_commonName, MBSTRING_UTF8,
                                       reinterpret_cast<const unsigned char*>(common_name.c_str()), -1, -1, 0) == 1 &&
            X509_set_issuer_name(made.get(), X509_get_subject_name(issuer)) == 1 &&
            X509_set_pubkey(made.get(), key.get()) == 1;
  X509V3_CTX context{};
  if (ok) X509V3_set_ctx(&context, issuer, made.get(), nullptr, nullptr, 0);
  for (const auto& [nid, value] : extensions) {
    if (!ok) break;
    const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_conf_nid(nullptr, &context, nid, value.c_str()));
    ok = extension && X509_add_ext(made.get(), extension.get(), -1) == 1;
  }
  ok = ok && X509_sign(made.get(), signer != nullptr ? signer->key.get() : key.get(), EVP_sha256()) > 0 &&
       PEM_write_bio_PKCS8PrivateKey(key_text.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) == 1 &&
       PEM_write_bio_X509(made_text.get(), made.get()) == 1;
  if (!ok)
    return Error(ErrorCode::invalid_argument, "tls",
                 "no certificate can be made for '" + common_name + "': " + take_openssl_error());
  return KeyAndCertificate{text_in(*key_text), text_in(*made_text)};
}

}  // namespace

Result<KeyAndCertificate> make_ca(const std::string& common_name, std::chrono::seconds valid_for) {
  return make_certificate(nullptr, common_name, valid_for,
                          {{NID_basic_constraints, "critical,CA:TRUE"},
                           {NID_key_usage, "critical,keyCertSign,cRLSign"},
                           {NID_subject_key_identifier, "hash"}});
}

Result<KeyAndCertificate> issue(const KeyAndCertificate& ca, const std::string& common_name,
                                const std::vector<std::string>& hosts, std::chrono::seconds valid_for) {
  TRY_ASSIGN(const Store signer, read_store({"the CA", ca.key + ca.certificate}, {}));
  if (!signer.key || signer.certificates.empty() ||
      X509_check_private_key(signer.certificates.front().get(), signer.key.get()) != 1) {
    ERR_clear_error();
    return Error(ErrorCode::invalid_argument, "tls", "the CA needs a key and the certificate for it");
  }
  Extensions extensions{{NID_basic_constraints, "critical,CA:FALSE"},
                        {NID_key_usage, "critical,digitalSignature"},
                        {NID_ext_key_usage, "serverAuth,clientAuth"},
                        {NID_subject_key_identifier, "hash"},
                        {NID_authority_key_identifier, "keyid"}};
  std::string names;
  for (const std::string& host : hosts) {
    if (host.empty() || host.find(',') != std::string::npos)
      return Error(ErrorCode::invalid_argument, "tls", "'" + host + "' is neither a host name nor an address");
    in6_addr address{};
    const bool numeric = inet_pton(AF_INET, host.c_str(), &address) == 1 || host.find(':') != std::string::npos;
    names.append(names.empty() ? "" : ",").append(numeric ? "IP:" : "DNS:").append(host);
  }
  if (!names.empty()) extensions.emplace_back(NID_subject_alt_name, names);
  return make_certificate(&signer, common_name, valid_for, extensions);
}

}  // namespace weir::tls
