#pragma once
#include <string>
#include <string_view>
#include <vector>

/// The one place that knows which options, settings and parts of a URL are secret. Whatever shows text to people asks
/// here: routes, errors, logs, the audit log, `weir consume` and the list of processes. Texts need not be valid UTF-8.
namespace weir {

/// A pattern for how the names of secret options and parameters end, also if they are misspelled: an error then quotes
/// their line.
inline constexpr const char* kSecretNames =
    R"(pas+w(?:or|ro|o|r)?d\d?|pwd|passphrase|token|secret|signature|credentials?|authorization|jaas\.config|)"
    R"(user[.-]info|(?:secret|api|auth|access|account|subscription|private|keystore)[._-]?key)";

/// Whether the whole value is a secret. `key` names an option of a table or a command, a setting of Weir, Kafka or
/// Flink, or a field of a stored record.
bool is_secret_option(std::string_view key);
/// A wider net, for names that anybody may choose and where hiding too much costs nothing.
bool mentions_secret(std::string_view name);
/// The value with `***` for a secret, or for the secrets in an address.
std::string shown_option_value(const std::string& key, const std::string& value);
/// Whether `***` stands for the value, or a part of it.
bool is_hidden_value(const std::string& key, const std::string& value);
/// What shown_option_value() hides, in each form that an error may quote.
std::vector<std::string> passwords_of_option(const std::string& key, const std::string& value);

/// The text with `***` for the password in `scheme://user:password@host`, for parameters such as `password=…`, and for
/// the tokens in the path and the query of an HTTP URL.
std::string hide_url_passwords(std::string text);
/// Hides only logins and named parameters. Checkpoints know a system by this form of its URL, so it
/// must not change for a URL that works. It is not for people.
std::string url_identity(std::string url);
/// What hide_url_passwords() hides, in each form that an error may quote: as written, decoded, and in the parts that a
/// client gets if it splits the address in the wrong place.
std::vector<std::string> url_passwords(std::string text);
/// For a token or URL that is secret as a whole: the secret, and the parts that a reply may quote by themselves.
std::vector<std::string> parts_of_secret(const std::string& secret);

/// The text with `***` for each of the secrets, also in the Base64 of a basic login. A short one counts only as a whole
/// word.
std::string hide_secrets(std::string text, std::vector<std::string> secrets);

}  // namespace weir
