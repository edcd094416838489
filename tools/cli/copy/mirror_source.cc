#include "tools/cli/copy/mirror_source.h"

#include <algorithm>
#include <cstdlib>

#include "base/config/providers.h"
#include "base/text/saved_text.h"
#include "base/text/split.h"
#include "tools/admin/copy/topic_pattern.h"
#include "tools/services/mirror/state/source.h"

namespace weir::cli {

void MirrorSourceArgs::add_to(Command& command) {
  const auto filled = [](const std::string& text) { return text.empty() ? "the value must not be empty" : ""; };
  command.add_option("--from", &from, "Brokers of the source, with commas")
      ->value_name("HOST:PORT")
      ->required()
      ->check(filled);
  command
      .add_option("--from-config", &from_config,
                  "Client properties for the source's TLS and login, as for Kafka's tools")
      ->value_name("FILE")
      ->check(filled);
  command.add_option("--topics", &topics, copy::kTopicPatternHelp)->value_name("PATTERN")->check(filled);
  registry.add_to(command);
  command.option("--registry")
      ->help(
          "The source's schema registry, http[s]://[USER:PASSWORD@]HOST:PORT. Its login may also be "
          "basic.auth.user.info of --from-config, or $WEIR_REGISTRY_TOKEN");
  command.option("--registry-ca")->needs("--registry");
}

Result<config::Values> MirrorSourceArgs::secrets() const {
  if (secrets_) return *secrets_;
  config::Values out, file;
  if (!from_config.empty()) {
    const auto bytes = read_saved_bytes(from_config, config::kFileBytesMax);
    if (!bytes) return usage("--from-config " + bytes.error().detail);
    TRY_ASSIGN(const auto parsed, client::CommandConfig::parse(*bytes, from_config));
    TRY_ASSIGN(file, config::parse_properties(*bytes));
    TRY_ASSIGN(out, mirror::portable_settings(*parsed.security));
    out.try_emplace("security.protocol", "PLAINTEXT");
  }
  if (!registry.url.empty()) {
    file.try_emplace("basic.auth.user.info", file["schema.registry.basic.auth.user.info"]);
    TRY_ASSIGN(const std::string user_info,
               config::resolve_placeholders(trim_blanks(file["basic.auth.user.info"]), file));
    const char* token = std::getenv("WEIR_REGISTRY_TOKEN");
    const schema::OutsideRegistry outside{registry.url, user_info, token ? token : "", {.ca_file = registry.ca_file}};
    auto more = mirror::portable_settings(outside);
    if (!more) return usage("--registry-ca: " + more.error().detail);
    out.merge(*more);
  }
  return *(secrets_ = std::move(out));
}

Result<client::Client> MirrorSourceArgs::connect(int timeout_s) const {
  client::ClientOptions options;
  TRY_ASSIGN(options.bootstrap, client::parse_bootstrap(from));
  TRY_ASSIGN(const config::Values settings, secrets());
  TRY_ASSIGN(options.connection.security, mirror::source_security({settings}));
  const int usual_connect_ms = options.connection.connect_timeout_ms;
  options.set_timeout(timeout_s * 1000);
  options.connection.connect_timeout_ms = usual_connect_ms;  // a firewall must not use up the time
  client::Client client(options);
  if (const auto reached = client.retry([&] { return client.any(); }); !reached)
    return failed("cannot connect to the source: " + mirror::source_failure(reached.error()), reached.code());
  return client;
}

Result<schema::Transport> MirrorSourceArgs::registry_transport() const {
  TRY_ASSIGN(const config::Values settings, secrets());
  return mirror::source_registry_of({settings});
}

}  // namespace weir::cli
