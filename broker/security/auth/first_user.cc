#include "broker/security/auth/first_user.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/auth/guessing.h"
#include "base/auth/scram.h"
#include "base/config/properties.h"
#include "base/text/base64.h"
#include "base/text/split.h"

namespace weir::broker {
namespace {

Error bad_first_user(std::string_view why) {
  return {ErrorCode::invalid_argument, "format",
          fmt::format("--add-scram: {}; write 'SCRAM-SHA-256=[name=NAME,password=PASSWORD]'", why)};
}

/// KEY=VALUE,KEY="VALUE, with commas"
Result<config::Values> scram_options(std::string_view text) {
  config::Values out;
  while (!text.empty()) {
    const size_t equals = text.find('=');
    if (equals == std::string_view::npos) return bad_first_user("a part has no '='; put a value with commas in \"…\"");
    const std::string key(trim_blanks(text.substr(0, equals)));
    text.remove_prefix(equals + 1);
    size_t end = std::min(text.find(','), text.size());
    if (text.starts_with('"')) end = std::min(text.find("\",", 1), text.size() - 1) + 1;
    std::string_view value = text.substr(0, end);
    if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"')) value = value.substr(1, value.size() - 2);
    if (!out.emplace(key, value).second) return bad_first_user("a key is given twice");
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

}  // namespace

Result<FirstUser> parse_first_user(std::string_view text, bool* weak) {
  text = trim_blanks(text);
  const size_t open = text.find("=[");
  if (open == std::string_view::npos || !text.ends_with(']')) return bad_first_user("the brackets are missing");
  const auto mechanism = auth::scram_named(text.substr(0, open));
  if (!mechanism) return bad_first_user("the mechanism is neither SCRAM-SHA-256 nor SCRAM-SHA-512");
  TRY_ASSIGN(config::Values options, scram_options(text.substr(open + 2, text.size() - open - 3)));
  const auto take = [&](const char* key) {
    auto entry = options.extract(key);
    return entry ? std::move(entry.mapped()) : std::string();
  };
  const std::string name = take("name"), password = take("password"), count = take("iterations");
  std::string salt, salted;
  if (!decode_base64(take("salt"), salt) || !decode_base64(take("saltedpassword"), salted))
    return bad_first_user("salt and saltedpassword must be base64");
  if (!options.empty()) return bad_first_user("its keys are name, password, iterations, salt and saltedpassword");
  if (name.empty() || std::max(name.size(), salt.size()) > 1024)
    return bad_first_user("it needs a name, and neither that nor the salt may exceed 1024 bytes");
  if (password.empty() && (salted.empty() || salt.empty()))
    return bad_first_user("it needs a password, or a saltedpassword with its salt");
  int32_t iterations = auth::kScramIterationsMin;
  const char* const end = count.data() + count.size();
  const auto parsed = std::from_chars(count.data(), end, iterations);
  if ((!count.empty() && (parsed.ec != std::errc() || parsed.ptr != end)) || iterations < auth::kScramIterationsMin ||
      iterations > auth::kScramIterationsMax)
    return bad_first_user("iterations must be between 4096 and 16384");
  if (weak != nullptr) *weak = !password.empty() && auth::is_weak_password(name, password);
  if (salt.empty()) salt = auth::secret_bytes(24);
  if (!password.empty()) salted = auth::salted_password(*mechanism, password, salt, iterations);
  return FirstUser{
      name, static_cast<int8_t>(*mechanism), iterations, {salt.begin(), salt.end()}, {salted.begin(), salted.end()}};
}

}  // namespace weir::broker
