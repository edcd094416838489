#pragma once
#include <string>
#include <vector>

#include "base/tls/context.h"
#include "base/tls/principal_rules.h"

namespace weir::tls {

/// The ssl.* settings of one side, checked.
struct Settings {
  /// A setting that names a file, or holds its text.
  struct Source {
    std::string key, value;
    bool is_file() const { return key.ends_with(".location"); }
  };
  enum class PeerCertificate : uint8_t { ignored, requested, required };

  /// Reads no file. Errors: as Context::load().
  static Result<Settings> from(const config::Values& values, Context::Side side);

  Context::Side side = Context::Side::server;
  std::vector<Source> own;      // together they have a key and its chain; a client may have none
  std::vector<Source> trusted;  // at most one; none: the system's, for a client
  std::string trusted_directory;
  std::vector<std::string> own_passwords, trusted_passwords;
  PeerCertificate peer_certificate = PeerCertificate::required;
  bool checks_host = true;
  int version_min = 0, version_max = 0;
  std::string ciphers_1_2, ciphers_1_3;  // in OpenSSL's spelling, preferred ones first
  PrincipalRules rules;
};

}  // namespace weir::tls
