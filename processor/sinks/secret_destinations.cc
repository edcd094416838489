#include "processor/sinks/secret_destinations.h"

#include <re2/re2.h>

#include "base/config/properties.h"
#include "base/text/split.h"
#include "base/text/url_text.h"
#include "processor/plan/touches.h"

namespace weir::processor {

Status check_secret_destinations(const OutsideTable& table, const SecretPolicy& policy) {
  if (!policy.restricts_hosts()) return {};
  static const RE2 kServers(R"((?:[\w:+]+://)?([^/?#]*)((?:[/?].*)?))");
  static const RE2 kServer(R"((?:\[([\da-fA-F:.]+)\]|([\w.-]+))(?::(\d+))?)");
  static const RE2 kOtherServer(R"((?i)[?&]\s*(host|hostaddr|port|service)\s*=)");  // libpq prefers these
  for (const auto& [option, address] : table.options) {
    if (!is_address_option(option) || address.empty()) continue;
    std::string servers, rest;
    const bool is_plain = RE2::FullMatch(address, kServers, &servers, &rest) && !servers.empty() &&
                          !RE2::PartialMatch(path_decode(rest), kOtherServer);
    const auto refuse = [&](const std::string& what) {
      return Error(ErrorCode::invalid_config, "job", "the table has a secret, and " + policy.refusal(what));
    };
    if (!is_plain) return refuse("the host in '" + option + "'");
    for (const std::string& server : split_list(servers)) {
      std::string ip, name, port;
      if (!RE2::FullMatch(server, kServer, &ip, &name, &port)) return refuse("the host in '" + option + "'");
      if (!policy.allows(ip + name, port)) return refuse(server);
    }
  }
  return {};
}

}  // namespace weir::processor
