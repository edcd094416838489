#pragma once
#include <cstdint>
#include <string>

#include "base/objects/s3/web_identity.h"

namespace weir::s3 {

/// The role of a container (ECS, EKS Pod Identity) or of an instance (EC2), whose keys a local service hands out.
struct HostRole {
  enum class Kind : uint8_t { container, instance };
  Kind kind;
  Url url;                            // An instance's address ends in a slash.
  std::string token{}, token_file{};  // A container may have either. The file goes first.
};

/// What a container shows to the service, which may be nothing. Blocks. Errors: invalid_argument.
Result<std::string> read_authorization(const HostRole& role);

/// Makes one attempt to get the role's keys; for an instance, with IMDSv2 only. Blocks. No error quotes a reply.
/// Errors: those of `send`; limit_reached if the service is busy or a new token may help; io_error; malformed.
Result<Keys> ask_host(const HostRole& role, const Send& send);

}  // namespace weir::s3
