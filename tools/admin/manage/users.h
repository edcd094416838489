#pragma once
#include <string>
#include <vector>

#include "base/auth/scram.h"
#include "tools/admin/client/client.h"

/// The users whose SCRAM credentials the cluster keeps (KIP-554).
namespace weir::manage {

struct User {
  struct Credential {
    auth::Scram mechanism;
    int32_t iterations;
    template <class V>
    void fields(V& v) const {
      v.field("mechanism", auth::name_of(mechanism)).field("iterations", iterations);
    }
  };
  std::string name;
  std::vector<Credential> credentials;
  template <class V>
  void fields(V& v) const {
    v.field("name", name).field("credentials", credentials);
  }
};

/// Errors: invalid_argument, which never quotes the password.
Status check_user_name(const std::string& name);
Status check_password(const std::string& password);

/// The users are sorted by name.
Result<std::vector<User>> list_users(client::Client& client);
/// Sets it for both mechanisms, and adds the user if need be. Only salted hashes are sent.
Status set_password(client::Client& client, const std::string& name, const std::string& password, int32_t iterations);
Status remove_user(client::Client& client, const User& user);

}  // namespace weir::manage
