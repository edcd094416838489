#include "base/text/secret_policy.h"

#include <algorithm>
#include <sstream>

#include <fmt/format.h>

#include "base/text/ascii.h"

namespace weir {

SecretPolicy& SecretPolicy::of_process() {
  static auto* const policy = new SecretPolicy;  // never destroyed: threads may send while the process ends
  return *policy;
}

bool SecretPolicy::restricts_hosts() const { return hosts != "*" && (serves_strangers || !hosts.empty()); }

bool SecretPolicy::allows(std::string_view host, std::string_view port) const {
  std::string list = hosts;
  std::ranges::replace(list, ',', ' ');
  std::istringstream listed(list);
  const std::string with_port = fmt::format("{}:{}", host, port);
  for (std::string one; listed >> one;)
    if (hosts == "*" || equals_ignore_case(one, host) || equals_ignore_case(one, with_port)) return true;
  return false;
}

std::string SecretPolicy::refusal(std::string_view address) const {
  return fmt::format(
      "{} is not in the nodes' WEIR_SECRETS_HOSTS. {}Add it to that variable on each node, and restart; "
      "`*` allows every host",
      address, hosts.empty() ? "Other machines reach this node without a login, so it needs that list. " : "");
}

std::string SecretPolicy::refuse_file(const std::string& path) const {
  const auto file = FileIdentity::at(path);
  if (!file || !own_files.contains(*file)) return {};
  return "the node uses that file for its own settings; save the secret in a file of its own";
}

}  // namespace weir
