#pragma once
#include <chrono>
#include <string>
#include <vector>

#include "base/util/result.h"

/// A certificate authority for local clusters and tests.
namespace weir::tls {

/// Both in PEM; the key is PKCS #8, without a password.
struct KeyAndCertificate {
  std::string key, certificate;
};

Result<KeyAndCertificate> make_ca(const std::string& common_name, std::chrono::seconds valid_for);
/// A certificate for servers and clients alike. `hosts` are names or addresses. With a negative time, it has expired.
Result<KeyAndCertificate> issue(const KeyAndCertificate& ca, const std::string& common_name,
                                const std::vector<std::string>& hosts, std::chrono::seconds valid_for);

}  // namespace weir::tls
