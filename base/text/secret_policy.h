#pragma once
#include <set>
#include <string>
#include <string_view>

#include "base/text/private_files.h"

namespace weir {

/// How jobs and receivers may use the secrets that a node keeps for them. Whoever writes a job or a receiver also
/// chooses the server that gets its secret.
struct SecretPolicy {
  /// A node sets it before any job or receiver runs.
  static SecretPolicy& of_process();

  std::string hosts{};                 // WEIR_SECRETS_HOSTS: HOST or HOST:PORT, with commas; `*` stands for all
  bool serves_strangers = false;       // other machines can submit jobs without a login
  std::set<FileIdentity> own_files{};  // the node's own keys and passwords, which may lie among the secrets

  /// Whether secrets may go only to the hosts that allows() accepts.
  bool restricts_hosts() const;
  /// `port` may be empty.
  bool allows(std::string_view host, std::string_view port) const;
  /// Why a secret is not sent to `address`, with the next step.
  std::string refusal(std::string_view address) const;
  /// Why the file must not be used as a password or key; empty if it may.
  std::string refuse_file(const std::string& path) const;
};

}  // namespace weir
