#pragma once
#include "base/tls/context.h"
#include "base/tls/local_ca.h"

namespace weir::tls {

/// Gives settings with inline keys.
struct TestCa {
  static constexpr std::chrono::hours kYear{24 * 365};
  KeyAndCertificate ca = make_ca("test CA", 10 * kYear).value();

  config::Values trusting() const { return {{"ssl.truststore.certificates", ca.certificate}}; }
  config::Values settings_of(const std::string& name, const std::vector<std::string>& hosts = {"localhost"},
                             std::chrono::seconds valid_for = kYear) const {
    const KeyAndCertificate own = issue(ca, name, hosts, valid_for).value();
    return {{"ssl.keystore.key", own.key},
            {"ssl.keystore.certificate.chain", own.certificate},
            {"ssl.truststore.certificates", ca.certificate}};
  }
};

/// `changes` win.
inline config::Values changed(const config::Values& values, config::Values changes) {
  changes.insert(values.begin(), values.end());
  return changes;
}

}  // namespace weir::tls
