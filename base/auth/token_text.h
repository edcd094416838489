#pragma once
#include <optional>
#include <string>
#include <string_view>

/// What the clients and the server of OAUTHBEARER share.
namespace weir::auth {

inline constexpr size_t kTokenBytesMax = 64 << 10;

/// Base64 as JSON Web Tokens have it (RFC 7515 §2). Nothing for other characters; padding is tolerated.
std::string base64url_of(std::string_view bytes);
std::optional<std::string> decode_base64url(std::string_view text);

/// The path in file:/PATH or file:///PATH; nothing for another URL.
std::optional<std::string> path_of_file_url(std::string_view url);

}  // namespace weir::auth
