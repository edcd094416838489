#include "tools/cli/registry_options.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/schema/registry_transports.h"
#include "tools/admin/client/registry_transport.h"

namespace weir::cli {

void RegistryArgs::add_to(Command& command) {
  command
      .add_option("--registry", &url,
                  "An outside schema registry, http[s]://[USER:PASSWORD@]HOST:PORT (default: $WEIR_REGISTRY, else the "
                  "cluster's own)")
      ->value_name("URL")
      ->check([](const std::string& text) { return text.empty() ? "the URL must not be empty" : ""; });
  command.add_option("--registry-ca", &ca_file, "Trust the CA in this file for an outside registry")
      ->value_name("FILE");
}

std::string RegistryArgs::outside_url() const {
  const char* variable = std::getenv("WEIR_REGISTRY");
  return url.empty() && variable ? variable : url;
}

Result<schema::Transport> RegistryArgs::transport(client::ClientOptions cluster, int patience_ms) const {
  if (outside_url().empty()) {
    cluster.retry_ms = patience_ms;
    for (auto* limit : {&cluster.connection.connect_timeout_ms, &cluster.connection.request_timeout_ms})
      *limit = std::min(*limit, patience_ms);
    return client::registry_transport(std::move(cluster));
  }
  const char* token = std::getenv("WEIR_REGISTRY_TOKEN");
  return schema::http_transport({.urls = outside_url(),
                                 .bearer_token = token ? token : "",
                                 .http = {.ca_file = ca_file},
                                 .timeout = std::chrono::milliseconds(patience_ms)});
}

}  // namespace weir::cli
