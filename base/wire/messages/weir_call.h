#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/wire/field.h"

namespace weir::wire {

/// Our own API, for the commands of `weir` and between nodes: a request to a route of a service (docs/http.md). It
/// needs no HTTP listener.
struct WeirCallRequest {
  static constexpr int16_t kApiKey = 30003;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  std::string method, path, query, content_type;
  std::vector<uint8_t> body;
  std::string principal{}, host{};  // the user for whom a node passes the request on
  template <class V>
  void fields(V& v) {
    v.field("Method", method);
    v.field("Path", path);
    v.field("Query", query);
    v.field("ContentType", content_type);
    v.field("Body", body);
    v.field("Principal", principal, always().tagged(0));
    v.field("Host", host, always().tagged(1));
  }
};

struct WeirCallResponse {
  static constexpr int16_t kApiKey = 30003;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  int16_t status = 0;  // as in HTTP
  std::vector<uint8_t> body;
  template <class V>
  void fields(V& v) {
    v.field("Status", status);
    v.field("Body", body);
  }
};

}  // namespace weir::wire
