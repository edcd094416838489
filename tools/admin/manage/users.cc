#include "tools/admin/manage/users.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/printable.h"
#include "base/text/split.h"
#include "base/wire/messages/alter_user_scram_credentials.h"
#include "base/wire/messages/describe_user_scram_credentials.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/survey.h"

namespace weir::manage {
namespace {

using CredentialChanges = wire::AlterUserScramCredentialsRequest;

constexpr size_t kUserTextBytesMax = 1024;

Result<std::vector<User>> users_at(client::Connection& node, const std::string& only = "") {
  wire::DescribeUserScramCredentialsRequest request;
  if (only.empty())
    request.users.reset();
  else
    request.users->push_back({only});
  TRY_ASSIGN(const auto response, (node.call<decltype(request), wire::DescribeUserScramCredentialsResponse>(request)));
  TRY(client::answered(response.error_code, "users"));
  std::vector<User> out;
  for (const auto& result : response.results) {
    if (result.error_code != 0) continue;
    User& user = out.emplace_back(User{result.user, {}});
    for (const auto& info : result.credential_infos)
      user.credentials.push_back({static_cast<auth::Scram>(info.mechanism), info.iterations});
    std::ranges::sort(user.credentials, {}, &User::Credential::mechanism);
  }
  std::ranges::sort(out, {}, &User::name);
  return out;
}

/// A request may name a user only once, so each mechanism needs its own.
Status change_credential(client::Client& client, const CredentialChanges& request) {
  return admin(client, [&]() -> Status {
    TRY_ASSIGN(const auto response,
               (client.call_any<CredentialChanges, wire::AlterUserScramCredentialsResponse>(request)));
    for (const auto& result : response.results)
      TRY(client::answered(result.error_code, "user " + result.user, result.error_message));
    return {};
  });
}

void await_credentials(client::Client& client, const std::string& name, size_t count) {
  const auto& security = client.options().connection.security;
  if (security && security->sasl && security->sasl->user() == name) return;  // it cannot log in again
  await_all_nodes(client, [&](client::Connection& node) {
    const auto found = users_at(node, name);
    return found && (found->empty() ? 0 : found->front().credentials.size()) != count;
  });
}

}  // namespace

Status check_user_name(const std::string& name) {
  if (name.empty() || name.size() > kUserTextBytesMax || printable(name) != name || trim_blanks(name) != name)
    return usage("a user's name has 1 to 1024 bytes of UTF-8, no control characters, and no space at either end");
  if (name.starts_with("User:")) return usage(fmt::format("{} is a principal; leave `User:` out", name));
  if (name == "*" || name == "ANONYMOUS")
    return usage(fmt::format("in ACLs, {} stands for other clients, too; choose another name", name));
  return {};
}

Status check_password(const std::string& password) {
  if (!password.empty() && password.size() <= kUserTextBytesMax && printable(password) == password) return {};
  return usage("a password has 1 to 1024 bytes of UTF-8, and no control characters; --generate makes one");
}

Result<std::vector<User>> list_users(client::Client& client) {
  return client.retry([&]() -> Result<std::vector<User>> {
    TRY_ASSIGN(client::Connection * node, client.any());
    return users_at(*node);
  });
}

Status set_password(client::Client& client, const std::string& name, const std::string& password, int32_t iterations) {
  for (const auth::Scram mechanism : {auth::Scram::sha256, auth::Scram::sha512}) {
    const std::string salt = auth::secret_bytes(24), key = auth::salted_password(mechanism, password, salt, iterations);
    const Status changed = change_credential(
        client,
        {{},
         {{name, static_cast<int8_t>(mechanism), iterations, {salt.begin(), salt.end()}, {key.begin(), key.end()}}}});
    if (changed) continue;
    if (mechanism == auth::Scram::sha256) return changed;
    return failed(
        fmt::format("the password of {} is set for SCRAM-SHA-256, but perhaps not for SCRAM-SHA-512, so set it "
                    "again with `weir user passwd NAME`: {}",
                    name, explain(changed.error())),
        changed.code());
  }
  await_credentials(client, name, 2);
  return {};
}

Status remove_user(client::Client& client, const User& user) {
  for (const User::Credential& credential : user.credentials) {
    const Status removed = change_credential(client, {{{user.name, static_cast<int8_t>(credential.mechanism)}}, {}});
    if (!removed && removed.code() != ErrorCode::resource_not_found) return removed;
  }
  await_credentials(client, user.name, 0);
  return {};
}

}  // namespace weir::manage
