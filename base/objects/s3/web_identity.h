#pragma once
#include <functional>
#include <string>
#include <string_view>

#include "base/http/http_client.h"
#include "base/objects/s3/keys.h"

namespace weir::s3 {

using Send = std::function<Result<HttpReply>(HttpRequest)>;

/// A role whose keys STS gives in exchange for a token, which another program keeps current in a file.
struct WebIdentity {
  std::string token_file, role, session;
  Url sts;
};

/// `variable` is the one that names the file. Blocks. Errors: invalid_argument.
Result<std::string> read_token(const std::string& file, std::string_view variable);
Result<std::string> read_token(const WebIdentity& identity);

/// Reads the token and makes one attempt at AssumeRoleWithWebIdentity. Blocks. No error has the token or a key.
/// Errors: those of `send`; limit_reached if STS is busy or a new token may help; io_error; malformed.
Result<Keys> assume_role(const WebIdentity& identity, const Send& send);

}  // namespace weir::s3
