#pragma once
#include <cstdint>
#include <string>

#include "base/wire/field.h"

namespace weir::wire {

/// Our own API: a node's client gives up the node's rights for those of the user for whom it works, for the rest of its
/// connection.
struct WeirActForRequest {
  static constexpr int16_t kApiKey = 30004;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  std::string principal, host;
  template <class V>
  void fields(V& v) {
    v.field("Principal", principal);
    v.field("Host", host);
  }
};

struct WeirActForResponse {
  static constexpr int16_t kApiKey = 30004;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  int16_t error_code = 0;
  template <class V>
  void fields(V& v) {
    v.field("ErrorCode", error_code);
  }
};

}  // namespace weir::wire
