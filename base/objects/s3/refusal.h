#pragma once
#include <string>
#include <vector>

#include "base/http/http_client.h"

namespace weir::s3 {

/// A reply of S3 or STS as an error. The texts are empty unless its body is an error in Amazon's form.
struct Refusal {
  unsigned status = 0;
  bool is_stated = false;  // the body is an error, which it may be with status 200, too
  std::string code{}, message{}, region{};

  /// The texts of the result have `***` for the secrets.
  static Refusal of(const HttpReply& reply, const std::vector<std::string>& secrets);

  /// Whether Amazon's manuals say to send the same request again.
  bool may_pass() const;
  bool says_keys_expired() const;
  /// Some servers say this about expired keys, too.
  bool says_keys_are_wrong() const;
  /// As in "status 403 (Access Denied)".
  std::string summary() const;
};

}  // namespace weir::s3
