#include "tools/cli/sql/handover_options.h"

#include <re2/re2.h>

#include <cstdlib>

#include <fmt/format.h>

#include "base/config/properties.h"
#include "base/http/secret_parts.h"
#include "base/text/saved_text.h"
#include "tools/cli/sql/flink_gateway.h"

namespace weir::cli {
namespace {

Result<config::Values> flink_client_properties(const std::string& file) {
  const auto bytes = read_saved_bytes(file, size_t{64} << 10);
  if (!bytes) return usage("--flink-client-config " + bytes.error().detail);
  auto properties = config::parse_properties(*bytes);
  if (!properties) return usage(file + ": " + properties.error().detail);
  // The cluster knows Flink's clients by these.
  for (const char* key : {"client.id", "client.id.prefix", "group.id"}) properties->erase(key);
  // It refuses their rows until the handover is stored, so they must send these again, and in order.
  for (const auto& [key, unsafe] :
       {std::pair("acks", "0|1"), {"retries", R"(\d{1,3})"}, {"enable.idempotence", "(?i)false"}}) {
    if (const auto set = properties->find(key);
        set != properties->end() && RE2::FullMatch(set->second, fmt::format(R"((?:{})\s*)", unsafe)))
      return usage(fmt::format("{}: with {}={}, Flink may lose or reorder its first rows; remove that line", file, key,
                               set->second));
  }
  return properties;
}

}  // namespace

void HandoverOptions::add_to(Command& command) {
  const auto add = [&](const char* names, std::string& into, const char* value_name, const char* help) {
    return command.add_option(names, &into, help)->value_name(value_name)->check([](const std::string& text) {
      return text.empty() ? "a value is missing" : "";
    });
  };
  command.add_option("NAME", &name, "Name of the job")->required();
  add("--flink", url, "URL",
      "Flink's SQL Gateway, http[s]://[USER:PASSWORD@]HOST:PORT[/PATH]; $WEIR_FLINK_TOKEN is sent as a bearer token")
      ->required();
  command.add_flag("--dry-run", &dry_run,
                   "Print the differences and the statements, and let Flink check them; change nothing");
  command
      .add_option("--parallelism", &parallelism,
                  "Parallelism of Flink's job (default: the script's, else the gateway's)")
      ->value_name("N")
      ->range(1, 32'768);
  command.add_option("--set", &settings, "A setting of Flink's job; may be repeated")
      ->value_name("KEY=VALUE")
      ->one_value_each();
  add("--flink-bootstrap", bootstrap, "HOST:PORT,…", "The nodes as Flink reaches them (default: as this command does)");
  add("--flink-client-config", client_config, "FILE", "Properties of Flink's Kafka clients, for TLS and the login");
  add("--flink-registry", registry_url, "URL", "The cluster's schema registry as Flink reaches it");
  add("--flink-ca", ca_file, "FILE", "Trust the CA in this file for the gateway");
  add("--flink-cert", cert_file, "FILE", "Certificate and key (PEM) to present to the gateway");
  cluster.timeout_s = 60;
  add_cluster_options(command, cluster);
  command.option("--timeout")->help("How long each step may take: seconds, or 5m or 1h");
}

Result<HttpRequest> HandoverOptions::gateway() const {
  HttpRequest request;
  TRY_ASSIGN(request.url, flink_gateway_url(url));
  request.timeout = std::chrono::seconds(cluster.timeout_s);
  request.config.ca_file = ca_file;
  request.config.cert_file = cert_file;
  if (!request.url.has_tls() && !(ca_file + cert_file).empty())
    return usage("--flink-ca and --flink-cert need a URL with https://");
  if (const char* token = std::getenv("WEIR_FLINK_TOKEN"); token && *token != '\0' && request.url.user_info.empty())
    request.headers.emplace_back("Authorization", std::string("Bearer ") + token);
  return request;
}

Result<processor::host::HandoverRequest> HandoverOptions::target() const {
  static const RE2 kSetting(R"((?s)\s*([\w.$-]+)\s*=\s*(.*))");
  static const RE2 kFixed(
      R"(\$internal\..*|execution\.(runtime-mode|state-recovery\.path|savepoint\.path)|table\.(dml-sync|local-time-zone))");
  processor::host::HandoverRequest request{.bootstrap = bootstrap, .registry_url = registry_url};
  if (!client_config.empty()) {
    TRY_ASSIGN(request.properties, flink_client_properties(client_config));
  }
  if (const auto servers = request.properties.extract("bootstrap.servers"); servers && bootstrap.empty())
    request.bootstrap = servers.mapped();
  if (!request.bootstrap.empty()) TRY(client::parse_bootstrap(request.bootstrap));
  if (!registry_url.empty()) TRY(Url::parse(registry_url));
  for (const std::string& setting : settings) {
    std::string key, value;
    if (!RE2::FullMatch(setting, kSetting, &key, &value))
      return usage("--set takes KEY=VALUE, such as state.backend.type=rocksdb");
    if (RE2::FullMatch(key, kFixed)) return usage("--set cannot change " + key + ": the handover depends on it");
    request.settings[key] = value;
  }
  if (parallelism) request.settings["parallelism.default"] = std::to_string(*parallelism);
  return request;
}

std::string hide_flink_secrets(std::string text, const processor::host::HandoverRequest& target) {
  static const RE2 kInnerSecret(std::string("(?i)(?:") + kSecretNames +
                                R"re()\s*=\s*(?:"([^"]+)"|'([^']+)'|([^\s;]+)))re");
  const auto hide = [&](const std::string& secret) {
    std::string pattern = RE2::QuoteMeta(secret);
    RE2::GlobalReplace(&pattern, "'", "'{1,2}");  // SQL doubles it
    if (!secret.empty()) RE2::GlobalReplace(&text, RE2(pattern, RE2::Quiet), "***");
  };
  for (const auto* values : {&target.properties, &target.settings}) {
    for (const auto& [key, value] : *values) {
      if (!is_secret_option(key)) continue;
      hide(value);
      if (std::string a, b, c; RE2::PartialMatch(value, kInnerSecret, &a, &b, &c)) hide(a + b + c);
    }
  }
  return hide_url_passwords(std::move(text));
}

}  // namespace weir::cli
