#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/util/types.h"
#include "web/http/access.h"

namespace weir::web {

/// What the value of a cookie, "NODE.SECRET", stands for. Nodes tell each other only this.
struct SessionId {
  BrokerId node = kNoBroker;  // which keeps the session
  std::string digest{};       // empty if there is no cookie
  static SessionId of(std::string_view value);
};

/// The session cookie of one request. It does not refer to the request's headers.
class SessionCookie {
 public:
  explicit SessionCookie(const AccessRequest& request);
  const SessionId& session() const { return session_; }
  /// The value of a Set-Cookie header.
  std::string header(std::string_view value, int64_t age_ms) const;

 private:
  std::string name_, path_;
  bool secure_;
  SessionId session_;
};

}  // namespace weir::web
