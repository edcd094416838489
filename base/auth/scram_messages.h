#pragma once
#include <optional>
#include <string>
#include <string_view>

/// The text of SCRAM's messages (RFC 5802 §7), for clients and servers.
namespace weir::auth {

/// Removes "NAME=VALUE" and the comma after it from the start of `message`, and returns the value. Nothing if the
/// message begins otherwise.
std::optional<std::string_view> take_attribute(std::string_view& message, char name);
/// A user's name with its commas and equals signs escaped, and back; nothing for an invalid escape.
std::string sasl_name(std::string_view user);
std::optional<std::string> user_of_sasl_name(std::string_view name);
std::string new_nonce();
/// Precondition: their sizes are equal.
std::string exclusive_or(std::string a, std::string_view b);

}  // namespace weir::auth
