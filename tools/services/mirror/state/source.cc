#include "tools/services/mirror/state/source.h"

#include <algorithm>
#include <array>

#include "base/auth/jaas.h"
#include "base/auth/token_text.h"
#include "base/tls/inline_stores.h"

namespace weir::mirror {
namespace {

constexpr const char *kIssuerUrlKey = "sasl.oauthbearer.token.endpoint.url", *kJaasKey = "sasl.jaas.config",
                     *kIssuerCaOption = "ssl.truststore.location";
constexpr std::array kPortableKeys{"security.protocol",
                                   "ssl.key.pem",
                                   "ssl.ca.pem",
                                   "ssl.endpoint.identification.algorithm",
                                   "enable.ssl.certificate.verification",
                                   "ssl.enabled.protocols",
                                   "ssl.protocol",
                                   "ssl.cipher.suites",
                                   "sasl.mechanism",
                                   kJaasKey,
                                   "sasl.username",
                                   "sasl.password",
                                   kIssuerUrlKey,
                                   "sasl.oauthbearer.client.id",
                                   "sasl.oauthbearer.client.secret",
                                   "sasl.oauthbearer.client.credentials.client.id",
                                   "sasl.oauthbearer.client.credentials.client.secret",
                                   "sasl.oauthbearer.scope",
                                   "https.ca.pem",
                                   "registry.url",
                                   "registry.user.info",
                                   "registry.token",
                                   "registry.ca.pem"};

Error unportable(const std::string& why) { return Error::complete(ErrorCode::invalid_config, "mirror", why); }

Result<std::string> certificates_in(const std::string& file) {
  TRY_ASSIGN(config::Values stores, tls::inline_stores({{"ssl.ca.location", file}}));
  return stores["ssl.ca.pem"];
}

}  // namespace

Result<config::Values> portable_settings(const client::Security& security) {
  config::Values out;
  if (security.tls) {
    TRY_ASSIGN(out, tls::inline_stores(security.settings));
  }
  for (const auto& setting : security.settings)
    if (std::ranges::count(kPortableKeys, setting.first) > 0) out.insert(setting);
  if (!out.contains(kJaasKey)) return out;
  TRY_ASSIGN(auth::LoginModules modules, auth::parse_jaas(out[kJaasKey]));
  for (auth::LoginModule& login : modules) {
    if (const auto file = login.options.extract(kIssuerCaOption)) {
      TRY_ASSIGN(out["https.ca.pem"], certificates_in(file.mapped()));
    }
  }
  out[kJaasKey] = auth::jaas_text(modules);
  return out;
}

Result<config::Values> portable_settings(const schema::OutsideRegistry& registry) {
  TRY_ASSIGN(const std::string ca, certificates_in(registry.http.ca_file));
  return config::Values{{"registry.url", registry.urls},
                        {"registry.user.info", registry.user_info},
                        {"registry.token", registry.bearer_token},
                        {"registry.ca.pem", ca}};
}

Result<std::shared_ptr<const client::Security>> source_security(const Properties& secrets) {
  config::Values settings = secrets.all;
  for (const auto& [key, value] : settings) {
    if (std::ranges::count(kPortableKeys, key) == 0)
      return unportable("a mirror does not take the setting " + key.substr(0, 60) +
                        "; give keys and certificates as text, in ssl.key.pem and ssl.ca.pem");
  }
  if (auth::path_of_file_url(settings[kIssuerUrlKey]))
    return unportable(std::string(kIssuerUrlKey) +
                      ": the nodes read no token from a file for a mirror; name the issuer's URL");
  TRY_ASSIGN(const auth::LoginModules modules, auth::parse_jaas(settings[kJaasKey]));
  for (const auth::LoginModule& login : modules)
    if (login.options.contains(kIssuerCaOption))
      return unportable(
          "sasl.jaas.config: the nodes read no file for a mirror; give the issuer's CA as text, in https.ca.pem");
  return client::Security::from(settings, "the file for --from-config");
}

Result<schema::Transport> source_registry_of(const Properties& secrets) {
  config::Values all = secrets.all;
  if (all["registry.url"].empty()) return schema::Transport();
  return schema::http_transport(
      {all["registry.url"], all["registry.user.info"], all["registry.token"], {.ca_pem = all["registry.ca.pem"]}});
}

std::string shown_registry(const Properties& secrets) {
  const auto urls = secrets.all.find("registry.url");
  if (urls == secrets.all.end() || urls->second.empty()) return "";
  const std::string& text = urls->second;
  const auto url = Url::parse(text.substr(0, std::min({text.find(",http"), text.find(", "), text.find(' ')})));
  return url ? url->origin() : "(hidden)";
}

Result<std::vector<io::Endpoint>> bootstrap_of(const Definition& definition) {
  TRY_ASSIGN(auto all, client::parse_bootstrap(definition.from));
  for (const std::string& address : definition.brokers)
    if (const auto more = client::parse_bootstrap(address);
        more && std::ranges::count(all, address, &io::Endpoint::to_string) == 0)
      all.push_back(more->front());
  return all;
}

bool learn_brokers(Definition& definition, const wire::MetadataResponse& metadata) {
  constexpr size_t kBrokersMax = 5;
  if (metadata.cluster_id.value_or("") != definition.source_cluster_id) return false;
  std::vector<std::string> live;
  for (const auto& broker : metadata.brokers)
    if (broker.host.size() < 256)
      live.push_back(io::Endpoint{broker.host, static_cast<uint16_t>(broker.port)}.to_string());
  std::ranges::sort(live);
  live.resize(std::min(live.size(), kBrokersMax));
  if (std::ranges::includes(definition.brokers, live)) return false;
  definition.brokers = std::move(live);
  return true;
}

std::string source_failure(const Error& error) {
  const bool says_all = error.form != Error::Form::fragment || error.code == ErrorCode::connection_failed;
  if (says_all && !error.detail.empty()) return error.detail;
  return std::string(error_phrase(error.code)) + (error.detail.empty() ? "" : ": " + error.detail);
}

}  // namespace weir::mirror
