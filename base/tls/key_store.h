#pragma once
#include <string>
#include <vector>

#include "base/tls/openssl.h"
#include "base/util/result.h"
#include "base/util/types.h"

/// Keys and certificates from the bytes of a file or a setting. The content tells the format: keytool writes PKCS12
/// into files that are called .jks.
namespace weir::tls {

struct StoreBytes {
  std::string name;  // the file's path, or the setting
  std::string bytes;
  bool operator==(const StoreBytes&) const = default;
};

struct Store {
  OwnedKey key;  // the first one; may be null
  std::vector<OwnedX509> certificates;
};

/// Reads PEM (also on one line, or as Windows saves it), PKCS12, or a certificate in DER. It tries each password, and
/// then none. Without `wants_key`, keys in PEM are skipped. Errors: invalid_config, with the name and the next step;
/// permission_denied if no password fits.
Result<Store> read_store(const StoreBytes& from, const std::vector<std::string>& passwords, bool wants_key = true);

/// As Java's X500Principal.getName() spells it, since ACLs and mapping rules are written for that.
std::string distinguished_name(const X509_NAME& name);
WallMillis expiry_of(const X509& certificate);

}  // namespace weir::tls
