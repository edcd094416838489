#pragma once
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include <memory>
#include <string>

#include <fmt/format.h>

#include "base/auth/token_text.h"
#include "base/util/check.h"

namespace weir::broker {

/// A new key that signs tokens. It uses OpenSSL directly, and so shares no code with what checks them.
class Signer {
 public:
  /// `algorithm` is RS, PS or ES with the bits of its hash.
  Signer(std::string algorithm, std::string id, size_t rsa_bits = 2048)
      : algorithm_(std::move(algorithm)),
        id_(std::move(id)),
        curve_("P-" + (algorithm_ == "ES512" ? "521" : algorithm_.substr(2))),
        key_(elliptic() ? EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", curve_.c_str())
                        : EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", rsa_bits),
             EVP_PKEY_free) {}

  /// `more` are further members, each after a comma.
  std::string jwk(const std::string& more = "") const {
    if (elliptic()) {
      return fmt::format(R"({{"kty":"EC","kid":"{}","crv":"{}","x":"{}","y":"{}"{}}})", id_, curve_,
                         number(OSSL_PKEY_PARAM_EC_PUB_X), number(OSSL_PKEY_PARAM_EC_PUB_Y), more);
    }
    return fmt::format(R"({{"kty":"RSA","kid":"{}","n":"{}","e":"AQAB"{}}})", id_, number(OSSL_PKEY_PARAM_RSA_N), more);
  }
  std::string jwks(const std::string& more = "") const { return R"({"keys":[)" + jwk(more) + "]}"; }

  std::string token(const std::string& claims, std::string header = "") const {
    if (header.empty()) header = fmt::format(R"({{"alg":"{}","kid":"{}"}})", algorithm_, id_);
    const std::string text = auth::base64url_of(header) + '.' + auth::base64url_of(claims);
    return text + '.' + auth::base64url_of(sign(text));
  }

 private:
  bool elliptic() const { return algorithm_[0] == 'E'; }
  std::string bytes_of(const BIGNUM* n) const {
    std::string bytes(static_cast<size_t>(EVP_PKEY_get_bits(key_.get()) + 7) / 8, '\0');
    BN_bn2binpad(n, reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(bytes.size()));
    return bytes;
  }
  std::string number(const char* name) const {
    BIGNUM* n = nullptr;
    CHECK(EVP_PKEY_get_bn_param(key_.get(), name, &n) == 1, "the key has this number");
    const std::unique_ptr<BIGNUM, void (*)(BIGNUM*)> owned(n, BN_free);
    return auth::base64url_of(bytes_of(n));
  }
  std::string sign(const std::string& text) const {
    const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    EVP_PKEY_CTX* options = nullptr;
    EVP_DigestSignInit_ex(context.get(), &options, ("SHA" + algorithm_.substr(2)).c_str(), nullptr, nullptr, key_.get(),
                          nullptr);
    if (algorithm_[0] == 'P') {
      EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING);
      EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST);
    }
    unsigned char out[512];
    size_t size = sizeof out;
    CHECK(EVP_DigestSign(context.get(), out, &size, reinterpret_cast<const unsigned char*>(text.data()), text.size()) ==
              1,
          "the key can sign");
    if (!elliptic()) return {out, out + size};
    const unsigned char* der = out;
    const std::unique_ptr<ECDSA_SIG, void (*)(ECDSA_SIG*)> pair(d2i_ECDSA_SIG(nullptr, &der, static_cast<long>(size)),
                                                                ECDSA_SIG_free);
    return bytes_of(ECDSA_SIG_get0_r(pair.get())) + bytes_of(ECDSA_SIG_get0_s(pair.get()));
  }

  std::string algorithm_, id_, curve_;
  std::shared_ptr<EVP_PKEY> key_;
};

}  // namespace weir::broker
