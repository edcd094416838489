#include "base/http/url_passwords.h"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <functional>

#include "base/text/base64.h"
#include "base/text/url_text.h"

namespace weir {
namespace {

constexpr size_t kLongSecretBytes = 8;
// Each form of an address's password costs hide_secrets() a pass over its text.
constexpr size_t kPasswordFormsMax = 256;

/// The first group of each is a password. A job's checkpoint knows a database by the hash of its masked URL, so a URL
/// that works must stay masked as it is (plan_database_inputs()).
const auto& password_patterns() {
  static const std::array<RE2, 7> kPatterns = {
      RE2(R"((?i)jdbc:oracle:\w+:[^/@\s]+/([^\n]*)@)", RE2::Latin1),
      // A parameter. Clients decode its name, so any name with an encoded letter may be `password`.
      RE2(std::string(R"((?is)[?&;#](?:[\w.-]*(?:)") + kSecretNames +
              R"(|%(?:[46][1-9a-f]|[57][0-9a])[\w.%-]*)|p|sig|key|pass|auth|jwt)=([^&\n]*))",
          RE2::Latin1),
      // In HTTP, a user without a password is a token.
      RE2(R"((?i)https?://([^/:?#\s]+:?)@[^@/\s]*(?:[/\s]|$))", RE2::Latin1),
      // A password with a slash is malformed, but still a password; digits before a slash are a port.
      RE2(R"((?is)://[^/:?\[\n]*:([^/\n]*|[0-9]*[^0-9/\n][^\n]*)@)", RE2::Latin1),
      // If another host and a port or path follow, these digits are the beginning of a database's password.
      RE2(R"((?i)(?:postgres|sql|db|rediss?|s3a?)://[^/:?\[\s]*:([0-9]*/[^?\s]*(?:\?[^=\s]*)?)@[^/:?\s]*[/:])",
          RE2::Latin1),
      // The login of an encoded URL in a parameter.
      RE2(R"((?i)%3A%2F%2F[\w.~-]*%3A([^&\s]*)%40)", RE2::Latin1),
      // libpq also takes "host=db password='a b'", and MySQL's driver "(host=db,password=a)".
      RE2(R"((?is)(?:^|[\s:'(,])\w*password\s*=\s*('(?:[^'\\]|\\.)*'|(?:[^\s\\]|\\.)+))", RE2::Latin1)};
  return kPatterns;
}

std::string take_url_passwords(std::string text, std::vector<std::string>& taken) {
  for (const RE2& pattern : password_patterns()) {
    std::string shown;
    size_t copied = 0;
    std::array<re2::StringPiece, 2> found;
    while (pattern.Match(text, copied, text.size(), RE2::UNANCHORED, found.data(), found.size())) {
      const auto at = static_cast<size_t>(found[1].data() - text.data());
      taken.emplace_back(found[1].data(), found[1].size());
      shown.append(text, copied, at - copied).append("***");
      copied = at + found[1].size();
    }
    text = std::move(shown.append(text, copied));
  }
  return text;
}

/// The header Authorization has "USER:PASSWORD" in Base64.
void add_basic_logins(const std::string& text, std::vector<std::string>& secrets) {
  static const RE2 kBase64("([A-Za-z0-9+/]{4,}=*)", RE2::Latin1);
  std::vector<std::string> logins;
  re2::StringPiece rest(text);
  for (std::string word; logins.size() < kPasswordFormsMax && RE2::FindAndConsume(&rest, kBase64, &word);) {
    std::string login;
    if (!decode_base64(word, login) || login.find(':') == std::string::npos) continue;
    const auto is_in_login = [&](const std::string& secret) { return login.find(secret) != std::string::npos; };
    if (std::ranges::any_of(secrets, is_in_login)) logins.push_back(word);
  }
  secrets.insert(secrets.end(), logins.begin(), logins.end());
}

}  // namespace

std::string hide_url_passwords(std::string text) {
  std::vector<std::string> taken;
  return take_url_passwords(std::move(text), taken);
}

std::vector<std::string> url_passwords(std::string text) {
  static const RE2 kPart(R"(([^@/:?&,']{3,}))", RE2::Latin1);
  std::vector<std::string> written;
  take_url_passwords(std::move(text), written);
  std::vector<std::string> out;
  for (const std::string& password : written) {
    out.insert(out.end(), {password, path_decode(password), query_decode(password)});
    re2::StringPiece rest(password);
    for (std::string part; RE2::FindAndConsume(&rest, kPart, &part);) out.insert(out.end(), {part, path_decode(part)});
  }
  out.resize(std::min(out.size(), kPasswordFormsMax));
  std::ranges::sort(out);
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

std::string hide_secrets(std::string text, std::vector<std::string> secrets) {
  std::erase(secrets, "");
  if (!secrets.empty()) add_basic_logins(text, secrets);
  std::ranges::sort(secrets, std::greater(), &std::string::size);  // one may be a part of another
  for (const std::string& secret : secrets) {
    const auto is_in_word = [&](size_t i) { return i < text.size() && std::isalnum(text[i] & 0xff) != 0; };
    std::string shown;
    size_t copied = 0;
    for (size_t at = 0; (at = text.find(secret, std::max(at, copied))) != std::string::npos; ++at) {
      if (secret.size() < kLongSecretBytes && (is_in_word(at - 1) || is_in_word(at + secret.size()))) continue;
      shown.append(text, copied, at - copied).append("***");
      copied = at + secret.size();
    }
    text = std::move(shown.append(text, copied));
  }
  return text;
}

}  // namespace weir
