#pragma once
#include <string>
#include <string_view>

#include "base/objects/s3/keys.h"
#include "base/util/result.h"

namespace weir::s3 {

/// A section of Amazon's shared credentials file.
struct Profile {
  std::string file, name;
};

/// `bytes` are those of the file, however its editor saved it. No error quotes them. Errors: invalid_argument.
Result<Keys> parse_profile(const Profile& profile, std::string_view bytes);
/// Blocks. Errors: invalid_argument.
Result<Keys> read_profile(const Profile& profile);
/// Blocks. Empty if the profile names no region or cannot be read, because the keys may come from elsewhere.
std::string read_region(const Profile& profile);

/// The next step for somebody who has no keys.
inline constexpr const char* kWaysToGiveKeys =
    "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN, or "
    "AWS_SHARED_CREDENTIALS_FILE";

}  // namespace weir::s3
